package io.holdfast.server.node;

import io.holdfast.server.api.Operations;
import io.holdfast.server.api.Operations.PinnedSnapshot;
import io.holdfast.server.api.Operations.SnapshotTaken;
import io.holdfast.server.backup.BackupFolder;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.error.OperationRefusedException;
import io.holdfast.server.error.OperationRefusedException.Why;
import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.leadership.LeaderReturn;
import io.holdfast.server.leadership.PriorityStatus;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.ratis.RaftNode;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.members.MembershipResult;
import io.holdfast.statemachine.ratis.members.TransferResult;
import io.holdfast.statemachine.snapshot.Checkpoint;
import io.holdfast.statemachine.snapshot.PinnedState;
import io.holdfast.statemachine.snapshot.StateFacts;
import io.micrometer.core.instrument.Timer;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Executes operations on the cluster with Raft. Only one change of the members or the leader runs at a time. Thread
 * safe.
 */
final class NodeOperations implements Operations, AutoCloseable {
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(5);

    private final String nodeId;
    private final String version;
    private final Cluster cluster;
    private final Timer commits;
    private final ExecutorService changes = new ThreadPoolExecutor(
            0, 1, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), new DefaultThreadFactory("holdfast-change", true));
    private volatile @Nullable RaftNode raft;
    private volatile @Nullable Supplier<Health> health;
    private volatile @Nullable LeaderReturn leaderReturn;
    private volatile ToIntFunction<String> httpPorts = _ -> 0;
    private volatile Runnable hostsRefresh = () -> {};
    private volatile Instant lastBackup = Instant.EPOCH;

    /**
     * Creates the operations of a node that is still starting.
     *
     * @param version version of the software, which backups contain
     */
    NodeOperations(String nodeId, String version, Cluster cluster, Timer commits) {
        this.commits = commits;
        this.nodeId = nodeId;
        this.version = version;
        this.cluster = cluster;
    }

    /** Sets the source of {@link #httpPortOf}. */
    void useHttpPorts(ToIntFunction<String> source) {
        httpPorts = source;
    }

    /** Sets what {@link #refreshKnownHosts} does. */
    void useHostsRefresh(Runnable refresh) {
        hostsRefresh = refresh;
    }

    @Override
    public void refreshKnownHosts() {
        hostsRefresh.run();
    }

    @Override
    public CompletionStage<Optional<String>> keyAt(String raftAddress) {
        return CompletableFuture.supplyAsync(
                () -> leading().keyAt(raftAddress),
                task -> Thread.ofVirtual().name("holdfast-probe").start(task));
    }

    /** {@return whether a node runs, and waits to be added} Can take seconds. */
    boolean isWaiting(Cluster.Member member) {
        return leading().isWaiting(new RaftNodeConfig.Member(member.id(), member.raftAddress(), member.endpoint()));
    }

    @Override
    public int httpPortOf(String member) {
        return httpPorts.applyAsInt(member);
    }

    /** Completes the start. */
    void start(RaftNode started, Supplier<Health> source, LeaderReturn ofPriority) {
        raft = started;
        leaderReturn = ofPriority;
        health = source;
    }

    @Override
    public Commits commits() {
        return new Commits(commits.count(), (long) commits.totalTime(TimeUnit.NANOSECONDS));
    }

    @Override
    public Health health() {
        Supplier<Health> source = health;
        return source == null
                ? new Health(
                        nodeId,
                        false,
                        Optional.empty(),
                        List.of(new Trouble(Trouble.Kind.WAITING, "the node is still starting")))
                : source.get();
    }

    @Override
    public Optional<PriorityStatus> priority(Health present) {
        return Optional.ofNullable(leaderReturn).map(it -> it.status(present));
    }

    /** {@return why this node cannot reach the Raft ports of members, by their id} */
    CompletionStage<Map<String, String>> tryRaftPorts(Collection<String> nodeIds) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return Optional.ofNullable(raft)
                                .orElseThrow(this::notStarted)
                                .unreachable(nodeIds);
                    } catch (IOException e) {
                        throw new OperationRefusedException(Why.NOT_READY, String.valueOf(e.getMessage()));
                    }
                },
                task -> Thread.ofVirtual().name("holdfast-probe").start(task));
    }

    @Override
    public CompletionStage<List<Cluster.Member>> addMember(Cluster.Member member, Duration catchUp) {
        RaftNodeConfig.Member added = new RaftNodeConfig.Member(member.id(), member.raftAddress(), member.endpoint());
        return change(() -> members(leading().addMember(added, catchUp)));
    }

    @Override
    public CompletionStage<List<Cluster.Member>> removeMember(String id) {
        return change(() -> {
            RaftNode leading = leading();
            MembershipResult result = leading.removeMember(id, REMOVAL_TIMEOUT);
            if (id.equals(nodeId)
                    && result instanceof MembershipResult.Refused refused
                    && refused.reason() == MembershipResult.Reason.NOT_LEADER) {
                String leader = transfer(leading(), Optional.empty());
                throw new NoAnswerException(
                        NoAnswerException.Why.NOT_LEADER,
                        "node " + nodeId + " has transferred leadership to " + leader);
            }
            return members(result);
        });
    }

    @Override
    public CompletionStage<String> transferLeadership(Optional<String> to) {
        return change(() -> transfer(leading(), to));
    }

    private String transfer(RaftNode leading, Optional<String> to) {
        List<Cluster.Member> members = cluster.view().members();
        if (to.isPresent() && members.stream().noneMatch(it -> it.id().equals(to.get()))) {
            throw new OperationRefusedException(Why.NO_SUCH_MEMBER, "no member has the id " + to.get());
        }
        if (to.isPresent() && to.get().equals(nodeId)) {
            return nodeId;
        }
        if (members.size() == 1) {
            throw new OperationRefusedException(
                    Why.LAST_MEMBER, nodeId + " is the only member, so no other node can lead");
        }
        TransferResult result = to.map(it -> leading.transferLeadership(it, TRANSFER_TIMEOUT))
                .orElseGet(() -> leading.transferLeadership(TRANSFER_TIMEOUT));
        Optional<String> leader = cluster.view().leaderId();
        if (!result.isDone() && leader.filter(nodeId::equals).isPresent()) {
            throw new OperationRefusedException(
                    result.wasStarted() ? Why.NOT_READY : Why.CANNOT_LEAD,
                    result.failure().orElseThrow());
        }
        return leader.or(() -> to)
                .orElseThrow(() -> new NoAnswerException(
                        NoAnswerException.Why.OUTCOME_UNKNOWN,
                        "leadership was transferred, but the new leader is not known yet"));
    }

    private RaftNode leading() {
        RaftNode leading = raft;
        if (leading == null || !cluster.isLeading()) {
            throw new NoAnswerException(NoAnswerException.Why.NOT_LEADER, "node " + nodeId + " is not the leader");
        }
        return leading;
    }

    private <T> CompletionStage<T> change(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, changes);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(
                    changes.isShutdown()
                            ? new NoAnswerException(NoAnswerException.Why.STOPPING, "node " + nodeId + " is stopping")
                            : new OperationRefusedException(
                                    Why.CHANGE_UNDER_WAY,
                                    "another change of the members or the leader is under way; try again later"));
        }
    }

    /**
     * Returns the members after a change.
     *
     * @throws OperationRefusedException if nothing was changed
     * @throws NoAnswerException if this node does not lead, or if the outcome is unknown
     */
    static List<Cluster.Member> members(MembershipResult result) {
        return switch (result) {
            case MembershipResult.Done done ->
                done.members().stream()
                        .map(it -> new Cluster.Member(it.nodeId(), it.clientAddress(), it.raftAddress()))
                        .toList();
            case MembershipResult.Refused refused ->
                throw switch (refused.reason()) {
                    case NOT_LEADER -> new NoAnswerException(NoAnswerException.Why.NOT_LEADER, refused.why());
                    case UNKNOWN -> new NoAnswerException(NoAnswerException.Why.OUTCOME_UNKNOWN, refused.why());
                    case BUSY -> new OperationRefusedException(Why.CHANGE_UNDER_WAY, refused.why());
                    case NO_ANSWER, NOT_WAITING, NOT_CAUGHT_UP, NO_MAJORITY ->
                        new OperationRefusedException(Why.NOT_READY, refused.why());
                    case UNKNOWN_MEMBER -> new OperationRefusedException(Why.NO_SUCH_MEMBER, refused.why());
                    case ALREADY_MEMBER, ADDRESS_TAKEN ->
                        new OperationRefusedException(Why.ALREADY_MEMBER, refused.why());
                    case LAST_MEMBER -> new OperationRefusedException(Why.LAST_MEMBER, refused.why());
                };
        };
    }

    @Override
    public CompletionStage<SnapshotTaken> takeSnapshot() {
        RaftNode started = raft;
        return started == null
                ? CompletableFuture.failedFuture(notStarted())
                : started.takeSnapshot().handle((taken, failure) -> {
                    if (failure != null) {
                        throw noSnapshot(failure);
                    }
                    return new SnapshotTaken(taken.term(), taken.index(), taken.isNew(), taken.bytes());
                });
    }

    @Override
    public PinnedSnapshot openBackup() throws IOException {
        return open(RaftNode::pinSnapshot);
    }

    /** Adds a backup to the node's own folder. Clients wait no longer for it than for any snapshot. */
    void backUpTo(BackupFolder folder, String clusterId) throws IOException {
        try (PinnedSnapshot snapshot = open(RaftNode::pinSnapshotWithoutDigest)) {
            folder.add(clusterId, snapshot.manifest(), snapshot.folder());
        }
    }

    private PinnedSnapshot open(Function<RaftNode, CompletableFuture<PinnedState>> pinning) throws IOException {
        RaftNode started = raft;
        if (started == null) {
            throw notStarted();
        }
        PinnedState pin;
        try {
            pin = pinning.apply(started).get();
        } catch (ExecutionException e) {
            throw noSnapshot(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the node is stopping", e);
        }
        try {
            return new Pinned(manifest(version, pin, started.clusterId()), pin);
        } catch (IOException | RuntimeException e) {
            pin.close();
            throw e;
        }
    }

    @Override
    public void backupSent() {
        lastBackup = Instant.now();
    }

    /** {@return when this node last sent a complete backup; the start of 1970 if it has not since its own start} */
    Instant lastBackup() {
        return lastBackup;
    }

    /** {@return the manifest of a backup with this state, made now by this version of the software} */
    static BackupManifest manifest(String version, PinnedState pin, Optional<ClusterId> id) throws IOException {
        Checkpoint checkpoint = pin.checkpoint();
        StateFacts facts = pin.facts();
        return BackupManifest.of(
                        version,
                        new BackupManifest.Facts(
                                checkpoint.cluster(),
                                checkpoint.term(),
                                checkpoint.index(),
                                facts.clockNanos(),
                                facts.lastToken(),
                                checkpoint.featureLevel(),
                                facts.digest()),
                        Instant.now(),
                        checkpoint.folder())
                .withIdentity(id.map(ClusterId::identity));
    }

    private record Pinned(BackupManifest manifest, PinnedState pin) implements PinnedSnapshot {
        @Override
        public Path folder() {
            return pin.checkpoint().folder();
        }

        @Override
        public void close() {
            pin.close();
        }
    }

    private OperationRefusedException notStarted() {
        return new OperationRefusedException(Why.NOT_READY, "node " + nodeId + " is still starting");
    }

    private static OperationRefusedException noSnapshot(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return new OperationRefusedException(Why.NOT_READY, "cannot take a snapshot: " + cause.getMessage());
    }

    @Override
    public void close() {
        changes.shutdownNow();
    }
}
