package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.flow.FollowerReport;
import io.holdfast.statemachine.ratis.flow.FollowerReports;
import io.holdfast.statemachine.ratis.flow.HeartbeatRounds;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.server.RaftServer;

/**
 * Tells the leader which followers can confirm its next log entry. A change of the members or of the leader that
 * depends on another follower would stop the cluster. Thread safe.
 *
 * <p>A follower is <em>current</em> if, within one election timeout, it accepts a new request and has all entries that
 * were committed at the beginning of that time. A follower that merely answers can be minutes behind.
 */
public final class CurrentFollowers {
    /** How long a change waits for a follower that is about to catch up. Clients allow 7 s for the whole change. */
    static final Duration MAX_WAIT = Duration.ofSeconds(2);

    /** A follower that runs answers within this time and two round trips. */
    private static final long ANSWER_NANOS = Duration.ofMillis(300).toNanos();

    private static final long POLL_NANOS = Duration.ofMillis(2).toNanos();

    private final FollowerReports reports;
    private final HeartbeatRounds rounds;
    private final long electionTimeoutNanos;

    public CurrentFollowers(RaftNodeConfig config, FollowerReports reports, HeartbeatRounds rounds) {
        this.reports = reports;
        this.rounds = rounds;
        this.electionTimeoutNanos = config.electionTimeoutMax().toNanos();
    }

    /** {@return the ids of the current followers, as soon as they are enough, or else after the timeout} */
    Set<String> await(RaftServer.Division leader, Predicate<Set<String>> areEnough, Duration timeout) {
        long endNanos = System.nanoTime() + timeout.toNanos();
        while (true) {
            long beganNanos = System.nanoTime();
            long goal = leader.getRaftLog().getLastCommittedIndex();
            var unused = rounds.start(leader); // sends a request to each follower at once
            do {
                Set<String> current = reports.all().stream()
                        .filter(it -> it.storedIndex() >= goal && it.acceptedNanos() - beganNanos >= 0)
                        .map(FollowerReport::nodeId)
                        .collect(Collectors.toSet());
                if (areEnough.test(current)
                        || System.nanoTime() - endNanos >= 0
                        || !leader.getInfo().isLeader()
                        || Thread.currentThread().isInterrupted()) {
                    return current;
                }
                LockSupport.parkNanos(POLL_NANOS);
            } while (System.nanoTime() - beganNanos < electionTimeoutNanos);
        }
    }

    /** {@return the ids of the followers that accept a new request soon, however far behind they are} */
    Set<String> answering(RaftServer.Division leader) {
        List<FollowerReport> expected = accepting();
        long longestTrip = expected.stream()
                .mapToLong(FollowerReport::roundTripNanos)
                .max()
                .orElse(0);
        long beganNanos = System.nanoTime();
        var unused = rounds.start(leader);
        while (true) {
            Set<String> answering = reports.all().stream()
                    .filter(it -> it.acceptedNanos() - beganNanos >= 0)
                    .map(FollowerReport::nodeId)
                    .collect(Collectors.toSet());
            if (answering.size() >= expected.size()
                    || System.nanoTime() - beganNanos > ANSWER_NANOS + 2 * longestTrip
                    || Thread.currentThread().isInterrupted()) {
                return answering;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** {@return the followers that have lately accepted a request} */
    List<FollowerReport> accepting() {
        long now = System.nanoTime();
        return reports.all().stream()
                .filter(it -> now - it.acceptedNanos() <= 2 * electionTimeoutNanos)
                .toList();
    }

    /** {@return why these followers are not current, as clauses} */
    String describe(RaftServer.Division leader, Collection<String> nodeIds) {
        long commitIndex = leader.getRaftLog().getLastCommittedIndex();
        return reports.all().stream()
                .filter(it -> nodeIds.contains(it.nodeId()))
                .map(it -> describe(it, commitIndex, silenceMillis(leader, it.nodeId())))
                .collect(Collectors.joining(", and "));
    }

    private String describe(FollowerReport follower, long commitIndex, long silenceMillis) {
        if (Duration.ofMillis(silenceMillis).toNanos() > electionTimeoutNanos) {
            return follower.nodeId() + " has not answered for " + Math.max(1, silenceMillis / 1_000) + " s";
        }
        return follower.storedIndex() < commitIndex
                ? follower.describeLag(commitIndex)
                : follower.nodeId() + " confirms requests too slowly";
    }

    private static long silenceMillis(RaftServer.Division leader, String nodeId) {
        return leader.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                .filter(it -> it.getId().getId().toStringUtf8().equals(nodeId))
                .mapToLong(it -> it.getLastRpcElapsedTimeMs())
                .min()
                .orElse(0);
    }
}
