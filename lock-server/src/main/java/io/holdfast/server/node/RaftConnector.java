package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.model.LockName;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.membership.MemberMemory;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.ports.KeyspaceFailures;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.server.ports.PortListener;
import io.holdfast.server.proposer.EntryLog;
import io.holdfast.server.proposer.EntryLog.Fate;
import io.holdfast.server.proposer.Proposer;
import io.holdfast.server.proposer.Replica;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.watch.WatchHub;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.ratis.FatalListener;
import io.holdfast.statemachine.ratis.LockStateMachine;
import io.holdfast.statemachine.ratis.RaftNode;
import io.holdfast.statemachine.ratis.RaftStatus;
import io.holdfast.statemachine.ratis.ReplicaListener;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig.NewCluster;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.NewClusterMark;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.v1.Member;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects Raft with the other parts of the node, in both directions. They are created one after the other but need
 * each other, so this object receives them later. Until then it answers that the node is starting. Thread safe.
 */
final class RaftConnector implements EntryLog, Cluster, Replica, ReplicaListener, FatalListener {
    private static final Logger LOG = LoggerFactory.getLogger(RaftConnector.class);

    private final List<Member> knownMembers;
    private final NodeMetrics metrics;
    private final WatchHub watchers;
    private final List<PortListener> protocolPorts;
    private final AccessControl access;
    private final FatalListener fatal;
    private final LockStateMachine stateMachine = new LockStateMachine(this, this);

    private final KeyspaceFailures keyspaceFailures = new KeyspaceFailures(System::nanoTime);
    private volatile @Nullable RaftNode raft;
    private volatile @Nullable Proposer proposer;
    private volatile boolean isStopping;
    private volatile StoreMemory memory = StoreMemory.EMPTY;
    private volatile List<LockName> conflicts = List.of();
    /**
     * Creates a connector.
     *
     * @param knownMembers the configured and the remembered members, which are used until Raft knows the members
     * @param protocolPorts the open ports; the node adds them later
     * @param fatal is told if the node stops for good without being asked to
     */
    RaftConnector(
            List<Member> knownMembers,
            NodeMetrics metrics,
            WatchHub watchers,
            List<PortListener> protocolPorts,
            AccessControl access,
            FatalListener fatal) {
        this.knownMembers = knownMembers;
        this.metrics = metrics;
        this.watchers = watchers;
        this.protocolPorts = protocolPorts;
        this.access = access;
        this.fatal = fatal;
    }

    void connect(Proposer created) {
        proposer = created;
    }

    /** Starts Raft with the state machine of this node. */
    RaftNode start(ServerConfig config, PeerTls tls) throws IOException {
        // A node without data must not begin a new cluster if its host has data of an earlier one. In that case, remove
        // the mark that allows a new cluster. The node then joins a running cluster, or waits for one.
        boolean mayBegin = !GroupFolder.of(raftConfig(config, tls)).isEmpty()
                || EarlierData.of(config).objectionToNewCluster().isEmpty();
        if (!mayBegin) {
            NewClusterMark.remove(config.data());
        }
        NewCluster usual = config.hasOnlyLoopbackAddresses() ? NewCluster.ALWAYS : NewCluster.IF_MARKED;
        RaftNode started = RaftNode.start(
                raftConfig(config, knownMembers, tls, mayBegin ? usual : NewCluster.NEVER), stateMachine);
        raft = started;
        return started;
    }

    static RaftNodeConfig raftConfig(ServerConfig config, PeerTls tls) {
        return raftConfig(config, MemberMemory.merge(config, List.of()), tls, NewCluster.IF_MARKED);
    }

    static RaftNodeConfig raftConfig(ServerConfig config, List<Member> members, PeerTls tls, NewCluster newCluster) {
        return new RaftNodeConfig(
                config.cluster(),
                config.node(),
                members.stream()
                        .map(it -> new RaftNodeConfig.Member(it.id(), it.raftAddress(), it.endpoint()))
                        .toList(),
                config.get(ConfigKeys.BIND_RAFT).toString(),
                config.data(),
                config.get(ConfigKeys.ELECTION_TIMEOUT_MIN),
                config.get(ConfigKeys.ELECTION_TIMEOUT_MAX),
                config.get(ConfigKeys.DISK_RESERVE),
                new SnapshotPolicy(
                        config.get(ConfigKeys.SNAPSHOT_LOG_BYTES).intValue(),
                        config.get(ConfigKeys.SNAPSHOT_CHANGES),
                        config.get(ConfigKeys.SNAPSHOT_INTERVAL),
                        config.get(ConfigKeys.SNAPSHOT_KEEP)),
                NodeKeyspaces.of(config.protocolPorts()),
                tls,
                config.get(ConfigKeys.DEAD_PEER_TIMEOUT),
                newCluster);
    }

    /** From now on, it is normal that Raft stops. */
    void expectStop() {
        isStopping = true;
    }

    /** {@return the memory of the store; the last known one while the table is in use} */
    StoreMemory memory() {
        stateMachine.readUnlessBusy(StoreMemory::of).ifPresent(now -> memory = now);
        return memory;
    }

    /** {@return the locks with two holders; the last known ones while the table is in use} */
    List<LockName> conflicts() {
        stateMachine.readUnlessBusy(LockConflicts::of).ifPresent(now -> conflicts = now);
        return conflicts;
    }

    KeyspaceFailures keyspaceFailures() {
        return keyspaceFailures;
    }

    @Override
    public CompletableFuture<Fate> append(Entry entry) {
        RaftNode started = raft;
        if (started == null) {
            return CompletableFuture.completedFuture(Fate.REFUSED);
        }
        long began = System.nanoTime();
        return started.append(entry).thenApply(isCommitted -> {
            if (isCommitted) {
                metrics.committed(System.nanoTime() - began);
            }
            return isCommitted ? Fate.COMMITTED : Fate.REFUSED;
        });
    }

    @Override
    public CompletableFuture<Boolean> confirmLeadership() {
        RaftNode started = raft;
        return started == null ? CompletableFuture.completedFuture(false) : started.confirmLeadership();
    }

    @Override
    public OptionalLong readIndexFor(String followerId, long termOfFollower) {
        RaftNode started = raft;
        return started == null ? OptionalLong.empty() : started.readIndexFor(followerId, termOfFollower);
    }

    @Override
    public long roundTripNanos() {
        RaftNode started = raft;
        return started == null ? 0 : started.roundTripNanos();
    }

    @Override
    public long forwardTripNanos() {
        RaftNode started = raft;
        return started == null || isLeading() ? roundTripNanos() : started.forwardTripNanos();
    }

    @Override
    public boolean isLeading() {
        Proposer created = proposer;
        return created != null && created.isLeading();
    }

    @Override
    public String clusterId() {
        return id().map(ClusterId::value).orElse("");
    }

    @Override
    public long restoredIndex() {
        return id().filter(ClusterId::isRestored).map(ClusterId::index).orElse(0L);
    }

    @Override
    public void reportWrongPeer(String reason) {
        RaftNode started = raft;
        if (started != null) {
            started.reportWrongPeer(reason);
        }
    }

    private Optional<ClusterId> id() {
        RaftNode started = raft;
        return started == null ? Optional.empty() : started.clusterId();
    }

    @Override
    public View view() {
        RaftNode started = raft;
        Optional<String> waiting = started == null ? Optional.empty() : started.waiting();
        if (started != null && waiting.isEmpty()) {
            try {
                RaftStatus status = started.status();
                return new View(
                        Role.valueOf(status.role().name()),
                        status.term(),
                        status.leaderId(),
                        status.isLeaderReady(),
                        status.members().stream()
                                .map(it -> new Member(it.nodeId(), it.clientAddress(), it.raftAddress()))
                                .toList(),
                        Optional.empty());
            } catch (IOException e) {
                LOG.debug("Raft is stopping", e);
            }
        }
        return new View(Role.CANDIDATE, 0, Optional.empty(), false, knownMembers, waiting);
    }

    @Override
    public <T> T read(Function<LockTable, T> query) {
        return stateMachine.read(query);
    }

    @Override
    public OptionalLong ageMillis() {
        RaftNode started = raft;
        return started == null ? OptionalLong.empty() : started.catchUp().ageMillis();
    }

    @Override
    public void beforeApply() {
        Objects.requireNonNull(proposer).beforeApply();
    }

    @Override
    public void onApplied(Entry entry, Applied applied, LockTable table) {
        Objects.requireNonNull(proposer).onApplied(entry, applied, table);
        watchers.onApplied(applied);
        keyspaceFailures.onApplied(table.appliedIndex(), entry.commands(), applied.outcomes());
        protocolPorts.forEach(port -> port.onApplied(table.appliedIndex(), entry.commands(), applied));
        if (entry.commands().stream().anyMatch(AccessKeyspace::isChange)) {
            access.update(table);
        }
        metrics.replica().count(applied, table);
    }

    @Override
    public boolean awaitsCommits() {
        return watchers.watcherCount() > 0 || protocolPorts.stream().anyMatch(PortListener::awaitsCommits);
    }

    @Override
    public void onReplaced(LockTable table) {
        Objects.requireNonNull(proposer).onReplaced(table);
        metrics.replica().update(table);
        watchers.onReplaced(table);
        protocolPorts.forEach(port -> port.onReplaced(table.appliedIndex()));
        access.update(table);
    }

    @Override
    public void onLeaderReady(long term, LockTable table) {
        Objects.requireNonNull(proposer).onLeaderReady(term, table);
    }

    @Override
    public void onNotLeader() {
        Objects.requireNonNull(proposer).onNotLeader();
    }

    @Override
    public void onFatal(String reason) {
        if (!isStopping) {
            fatal.onFatal(reason);
        }
    }
}
