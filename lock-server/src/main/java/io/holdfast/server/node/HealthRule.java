package io.holdfast.server.node;

import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.health.Trouble.Kind;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.disk.DiskState;
import io.holdfast.statemachine.ratis.ClusterProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides whether a node is healthy, and lists its problems.
 *
 * <p>A node serves requests while it can answer them correctly: it takes part in the cluster, knows a leader, and has
 * {@linkplain io.holdfast.statemachine.ratis.CatchUp caught up} with a moment at most a few seconds ago. That is the
 * state of Raft. The path of a request must work too: its ports run, its certificate is valid, and a request has lately
 * reached the leader.
 */
final class HealthRule {
    /** Longer than an election takes. */
    static final Duration MAX_AGE = Duration.ofSeconds(5);

    // The notice for a certificate is a quarter of its lifetime, within these limits. Programs that renew certificates
    // do so earlier.
    private static final Duration MIN_NOTICE = Duration.ofDays(14);
    private static final Duration MAX_NOTICE = Duration.ofDays(180);

    private HealthRule() {}

    /**
     * The state of a node at one moment.
     *
     * @param isStopping whether the node is stopping
     * @param view the state of the cluster
     * @param ageMillis maximum age of the node's state; empty if it was never up to date since the start
     * @param heard the progress of the cluster, if the leader has lately named it
     * @param leaderFailure why the leader has not named it at the last attempt
     * @param path what keeps requests from reaching the leader
     * @param dataFolder the data folder
     * @param disk the state of the disk
     * @param snapshotFailure the reason if the last snapshot failed
     * @param certificateExpires when the certificate of the node expires, if there is one
     * @param certificateLifetime the time from its start to its end
     * @param others the problems that other parts of the node have found
     * @param now the wall clock
     */
    record Observation(
            boolean isStopping,
            Cluster.View view,
            OptionalLong ageMillis,
            Optional<ClusterProgress> heard,
            Optional<String> leaderFailure,
            Optional<Trouble> path,
            String dataFolder,
            DiskState disk,
            Optional<String> snapshotFailure,
            Optional<Instant> certificateExpires,
            Duration certificateLifetime,
            List<Trouble> others,
            Instant now) {}

    static Health judge(String node, Observation seen) {
        List<Trouble> troubles = new ArrayList<>();
        Optional<Trouble> idle = notServing(node, seen).or(seen::path);
        idle.ifPresent(troubles::add);
        disk(seen.disk()).ifPresent(troubles::add);
        seen.snapshotFailure()
                .ifPresent(reason ->
                        troubles.add(new Trouble(Kind.SNAPSHOT_FAILED, "the last snapshot failed: " + reason)));
        seen.certificateExpires()
                .flatMap(expiry -> certificate(expiry, seen.certificateLifetime(), seen.now()))
                .ifPresent(troubles::add);
        troubles.addAll(seen.others());
        // A leader cannot commit anything while its disk does not respond.
        boolean isBlocked = seen.disk().isStalled() && seen.view().role() == Cluster.Role.LEADER;
        boolean hasStalledPort = troubles.stream().anyMatch(it -> it.kind() == Kind.PORT_STALLED);
        // Open connections continue, but no client or node can open a new one.
        boolean isExpired =
                seen.certificateExpires().filter(seen.now()::isAfter).isPresent();
        return new Health(
                node,
                idle.isEmpty() && !isBlocked && !hasStalledPort && !isExpired,
                seen.view().leaderId(),
                troubles,
                seen.dataFolder(),
                seen.disk().usableBytes() == Long.MAX_VALUE
                        ? OptionalLong.empty()
                        : OptionalLong.of(seen.disk().usableBytes()),
                seen.certificateExpires());
    }

    private static Optional<Trouble> notServing(String node, Observation seen) {
        Cluster.View view = seen.view();
        if (seen.isStopping()) {
            return Optional.of(new Trouble(Kind.STOPPING, "the node is stopping"));
        }
        if (view.waiting().isPresent()) {
            return Optional.of(new Trouble(Kind.WAITING, view.waiting().get()));
        }
        if (view.leaderId().isEmpty()) {
            return Optional.of(new Trouble(Kind.NO_LEADER, "no leader is known"));
        }
        boolean isOld = seen.ageMillis().isEmpty() || seen.ageMillis().getAsLong() > MAX_AGE.toMillis();
        boolean isUnready = view.leaderId().get().equals(node) && !view.isLeaderReady();
        if (!isOld && !isUnready) {
            return Optional.empty();
        }
        Optional<ClusterProgress> behind = seen.heard().filter(heard -> !heard.isCaughtUp());
        if (isUnready || behind.isPresent()) {
            return Optional.of(new Trouble(Kind.CATCHING_UP, "the node is still catching up" + progress(behind)));
        }
        return Optional.of(new Trouble(
                Kind.OUT_OF_TOUCH,
                "the node has heard nothing from the cluster" + age(seen)
                        + seen.leaderFailure().map(why -> ": " + why).orElse("")));
    }

    private static String progress(Optional<ClusterProgress> behind) {
        return behind.map(it ->
                        ": it has applied log index " + Math.max(0, it.appliedIndex()) + " of " + it.commitIndex())
                .orElse("");
    }

    private static String age(Observation seen) {
        return seen.ageMillis().isPresent() ? " for " + seen.ageMillis().getAsLong() / 1_000 + " s" : " yet";
    }

    private static Optional<Trouble> disk(DiskState disk) {
        if (disk.isStalled()) {
            return Optional.of(new Trouble(
                    Kind.DISK_STALLED,
                    "the disk has accepted no log entry for " + disk.stalled().toSeconds() + " s"));
        }
        if (disk.isFull()) {
            return Optional.of(new Trouble(Kind.DISK_FULL, "the disk is full: " + free(disk)));
        }
        if (disk.isLow()) {
            return Optional.of(new Trouble(
                    Kind.DISK_NEARLY_FULL,
                    "the disk is nearly full: " + free(disk) + ", and disk.reserve is " + mib(disk.reserveBytes())));
        }
        return disk.isSlow()
                ? Optional.of(new Trouble(
                        Kind.DISK_SLOW,
                        "the disk is slow: it took " + disk.slowest().toMillis() / 1_000.0
                                + " s to write a log entry within the last minute"))
                : Optional.empty();
    }

    private static String free(DiskState disk) {
        return mib(disk.usableBytes()) + " are free";
    }

    private static String mib(long bytes) {
        return (bytes >> 20) + " MiB";
    }

    /** Names no principal, because everybody can read the health of a node. */
    static Optional<Trouble> tokens(List<Instant> nearEnds, Instant now) {
        return nearEnds.stream()
                .findFirst()
                .map(first -> new Trouble(
                        Kind.TOKEN_EXPIRES,
                        (nearEnds.size() == 1
                                        ? "an access token"
                                        : "the first of " + nearEnds.size() + " access tokens")
                                + " expires in " + Duration.between(now, first).toDays() + " days, on " + first));
    }

    static Optional<Trouble> certificate(Instant expiry, Duration lifetime, Instant now) {
        if (expiry.isBefore(now)) {
            return Optional.of(new Trouble(Kind.CERTIFICATE_EXPIRES, "the certificate expired on " + expiry));
        }
        Duration left = Duration.between(now, expiry);
        long notice = Math.clamp(lifetime.toSeconds() / 4, MIN_NOTICE.toSeconds(), MAX_NOTICE.toSeconds());
        return left.toSeconds() < notice
                ? Optional.of(new Trouble(
                        Kind.CERTIFICATE_EXPIRES,
                        "the certificate expires in " + left.toDays() + " days, on " + expiry))
                : Optional.empty();
    }
}
