package io.holdfast.server.withdrawal;

import io.holdfast.internal.v1.AccessReport;
import io.holdfast.internal.v1.RememberedAccess;
import io.holdfast.internal.v1.RestoreProgress;
import io.holdfast.internal.v1.TimedName;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AccessPolicy;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.tls.KnownHosts;
import io.holdfast.statemachine.ratis.identity.FormerMembers;
import io.holdfast.statemachine.ratis.members.RestoreGate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster what only this node knows about access: which tokens its file has or has lost, which it has
 * accepted, and what it knew before a restore. A thread of its own does that, and keeps the {@link AccessMemory} up to
 * date.
 */
public final class AccessReporter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AccessReporter.class);

    private static final long PAUSE_MILLIS = 100;
    private static final int MAX_ITEMS = 1_000;

    /** A file that is being written can lack tokens. The node reads it again within a second. */
    private static final long STABLE_FILE_NANOS = Duration.ofMillis(1_500).toNanos();

    /** If a host is a member this long after the record of its removal, the removal has failed or was undone. */
    private static final long RETURN_MILLIS = Duration.ofMinutes(1).toMillis();

    private final String nodeId;
    private final Path dataFolder;
    private final AccessControl access;
    private final Cluster cluster;
    private final AccessReports reports;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread =
            Thread.ofPlatform().name("holdfast-access").daemon().unstarted(this::run);

    /** As it is on the disk. Written only by the thread. */
    private volatile RememberedAccess memory;

    // Only for the thread.
    private Set<String> fileTokens = Set.of();
    private long fileTokensSinceNanos = System.nanoTime();
    private long warnedOfWithdrawn;
    private final Set<String> reportedTokens = new HashSet<>();
    private final Set<String> reportedAsExposed = new HashSet<>();

    /** Prepares the thread. */
    public AccessReporter(
            String nodeId, AccessMemory file, AccessControl access, Cluster cluster, AccessReports reports) {
        this.nodeId = nodeId;
        this.dataFolder = file.folder;
        this.memory = file.content;
        this.access = access;
        this.cluster = cluster;
        this.reports = reports;
    }

    /** Starts the thread. */
    public void start() {
        thread.start();
    }

    /** {@return what the cluster has yet to learn about the access before a restore; empty if nothing} Thread safe. */
    public Optional<String> restoreWait() {
        if (!isRestoring()) {
            return Optional.empty();
        }
        RestoreProgress progress = progress(access.stored());
        List<String> missing = missingMembers(progress);
        return Optional.of(
                progress.getIsComplete() || missing.isEmpty()
                        ? "this node was restored, and is reporting which access was removed after the backup; try again"
                        : "the restored cluster waits for " + String.join(", ", missing)
                                + ", which can know of access that was removed after the backup. Restore and start each"
                                + " member. To serve without that knowledge, create the file " + RestoreGate.SKIP_FILE
                                + " in the data folder of a running node");
    }

    /** A node that has rejoined has no restore of its own, but waits like the others. */
    private boolean isRestoring() {
        RestoreProgress progress = access.stored().restore();
        return memory.hasRestore() || (progress.getIndex() != 0 && !progress.getIsComplete());
    }

    /** Until the first report, the state has the progress of the backup, which can be from an earlier restore. */
    private RestoreProgress progress(AccessPolicy policy) {
        long own = memory.getRestore().getIndex();
        return policy.restore().getIndex() >= own
                ? policy.restore()
                : RestoreProgress.newBuilder().setIndex(own).build();
    }

    /**
     * {@return the members that the cluster waits for} A node that rejoins is not in the view for a moment. It has
     * given up its old data, and nobody has decided to do without it, so it also waits for itself.
     */
    private List<String> missingMembers(RestoreProgress progress) {
        Set<String> missing = new TreeSet<>(idsOf(cluster.view()));
        missing.addAll(memory.getRestore().getMembersList());
        missing.add(nodeId);
        if (memory.hasRestore() || missing.size() == 1) {
            missing.remove(nodeId);
        }
        progress.getReportedNodesList().forEach(missing::remove);
        return List.copyOf(missing);
    }

    /** {@return the present and the former members} Thread safe. */
    public KnownHosts knownHosts() {
        Cluster.View view = cluster.view();
        // Without a log, the members are those of the configuration, which can be old.
        boolean hasLog = view.term() > 0;
        Set<String> hosts = AccessReports.hostsOf(view.members().stream());
        AccessPolicy policy = access.stored();
        Set<String> removed = Stream.concat(
                        policy.removedHosts().stream(), memory.getState().getRemovedHostsList().stream())
                .map(TimedName::getName)
                .filter(it -> !hasLog || !hosts.contains(it))
                .collect(Collectors.toSet());
        Set<String> keys = new TreeSet<>(policy.withdrawn());
        keys.addAll(memory.getState().getWithdrawnList());
        return new KnownHosts(hosts, new FormerMembers(removed, keys));
    }

    private static Set<String> idsOf(Cluster.View view) {
        return view.members().stream().map(Cluster.Member::id).collect(Collectors.toUnmodifiableSet());
    }

    private void run() {
        try {
            do {
                try {
                    rememberFile();
                    if (access.hasCurrentState() && isRestoring()) {
                        reportRestore();
                    } else if (access.hasCurrentState()) {
                        rememberState();
                        report();
                    }
                } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
                    // The health of the node shows a lack of a leader, and a full disk.
                    LOG.debug("Access was not reported; the next attempt follows", e);
                }
            } while (!closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            LOG.debug("The node has stopped during a report");
        }
    }

    private void remember(RememberedAccess changed) throws IOException {
        if (!changed.equals(memory)) {
            AccessMemory.write(dataFolder, changed);
            memory = changed;
        }
    }

    private void rememberFile() throws IOException {
        Set<String> present =
                access.tokenFile().map(AccessTokens.Content::hashes).orElse(Set.of());
        if (!present.equals(fileTokens)) {
            fileTokens = present;
            fileTokensSinceNanos = System.nanoTime();
        }
        Set<String> known = new TreeSet<>(memory.getFileTokensList());
        Set<String> removed = new TreeSet<>(memory.getRemovedFileTokensList());
        if (System.nanoTime() - fileTokensSinceNanos > STABLE_FILE_NANOS) {
            known.stream().filter(it -> !present.contains(it)).forEach(removed::add);
            known.clear();
        }
        known.addAll(present);
        access.tokenFile().ifPresent(it -> removed.addAll(it.withdrawn()));
        Set<String> withdrawn = access.stored().withdrawn();
        removed.removeAll(withdrawn);
        remember(memory.toBuilder()
                .clearFileTokens()
                .addAllFileTokens(known)
                .clearRemovedFileTokens()
                .addAllRemovedFileTokens(removed)
                .build());
        long outdated = present.stream().filter(withdrawn::contains).count();
        if (outdated > warnedOfWithdrawn) {
            LOG.info(
                    "This node refuses {} of the tokens in access.tokens, because a node has had them removed",
                    outdated);
        }
        warnedOfWithdrawn = outdated;
    }

    private void rememberState() throws IOException {
        AccessPolicy policy = access.stored();
        if (policy.revision() != memory.getState().getRevision()) {
            remember(memory.toBuilder().setState(policy.state()).build());
        }
    }

    private void reportRestore() throws IOException, InterruptedException, ExecutionException, TimeoutException {
        if (!fileTokens.containsAll(memory.getFileTokensList())) {
            return; // a token has just left the file, and belongs into the report
        }
        AccessPolicy policy = access.stored();
        RestoreProgress progress = progress(policy);
        boolean hasReported = progress.getReportedNodesList().contains(nodeId);
        if (hasReported && progress.getIsComplete()) {
            remember(memory.toBuilder().clearRestore().setState(policy.state()).build());
            Files.deleteIfExists(dataFolder.resolve(RestoreGate.SKIP_FILE));
            return;
        }
        List<String> missing = missingMembers(progress);
        boolean isSkipping = !missing.isEmpty() && RestoreGate.skips(dataFolder, missing);
        boolean endsWait = missing.isEmpty()
                || isSkipping
                || (memory.hasRestore() && !memory.getRestore().getAwaitsOthers());
        if (!endsWait && (hasReported || !memory.hasRestore())) {
            return;
        }
        RestoredAccess.Differences differences = RestoredAccess.compare(memory, policy.state(), progress);
        send(AccessReport.newBuilder()
                .addAllWithdrawn(memory.getRemovedFileTokensList())
                .setRestore(differences.report().toBuilder().setNodeId(nodeId).setEndsWait(endsWait))
                .build());
        if (isSkipping) {
            LOG.warn("The restored cluster serves without {}, because of the file {}", missing, RestoreGate.SKIP_FILE);
        }
        if (!differences.conflicts().isEmpty()) {
            LOG.warn(
                    "This node knows changes of the principals {} after the backup, but the restored cluster has"
                            + " changed them too. Only the removal of tokens was applied; check 'holdfast auth list'",
                    differences.conflicts());
        }
    }

    private void report() throws InterruptedException, ExecutionException, TimeoutException {
        Cluster.View view = cluster.view();
        if (!reports.arePossible() || view.leaderId().isEmpty()) {
            return;
        }
        AccessPolicy policy = access.stored();
        long now = System.currentTimeMillis();
        // The file can name a host before its removal. The cluster can still need it for a majority then.
        Stream<String> keys =
                access.tokenFile().map(AccessTokens.Content::removedHosts).orElse(Map.of()).entrySet().stream()
                        .filter(it -> !idsOf(view).contains(it.getValue()))
                        .map(Map.Entry::getKey);
        List<TimedName> uses = access.uses().due(now, MAX_ITEMS);
        Optional<AccessTokens.Content> file = access.tokenFile();
        AccessReport report = AccessReport.newBuilder()
                .addAllFileTokens(unreported(file.stream().flatMap(it -> it.hashes().stream()), reportedTokens))
                .addAllExposedTokens(unreported(
                        file.stream().flatMap(it -> it.tokens().stream()).map(AccessTokens::hash), reportedAsExposed))
                .addAllWithdrawn(Stream.concat(memory.getRemovedFileTokensList().stream(), keys)
                        .filter(it -> !policy.withdrawn().contains(it))
                        .limit(MAX_ITEMS)
                        .toList())
                .addAllReturnedHosts(policy.removedHosts().stream()
                        .filter(it -> cluster.isLeading()
                                && now - it.getWallTimeMs() > RETURN_MILLIS
                                && AccessReports.hostsOf(view.members().stream())
                                        .contains(it.getName()))
                        .toList())
                .addAllUses(uses)
                .build();
        if (!report.equals(AccessReport.getDefaultInstance())) {
            send(report);
            access.uses().reported(uses, now);
            reportedTokens.addAll(report.getFileTokensList());
            reportedAsExposed.addAll(report.getExposedTokensList());
        }
    }

    private static List<String> unreported(Stream<String> hashes, Set<String> reported) {
        return hashes.filter(it -> !reported.contains(it)).limit(MAX_ITEMS).toList();
    }

    private void send(AccessReport report) throws InterruptedException, ExecutionException, TimeoutException {
        var unused =
                reports.send(report).toCompletableFuture().get(AccessReports.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Stops the thread, so that it no longer writes to the data folder. */
    @Override
    public void close() {
        closed.countDown();
        thread.interrupt();
        try {
            thread.join(PAUSE_MILLIS * 5);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
