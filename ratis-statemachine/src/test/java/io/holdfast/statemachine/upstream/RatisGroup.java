package io.holdfast.statemachine.upstream;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.TimeDuration;

/**
 * The servers n1, n2 and n3 of unchanged Ratis in one process. They call each other without a network. A test starts
 * those that it needs, and plays the others.
 */
final class RatisGroup implements AutoCloseable {
    static final RaftGroupId ID = RaftGroupId.randomId();

    /**
     * The settings of the next server that starts. Only the transport and one timeout differ from the defaults of
     * Ratis.
     */
    final RaftProperties settings = new RaftProperties();

    private final Path folder;
    private final Map<String, RaftServer> servers = new ConcurrentHashMap<>();
    private final Set<String> isolated = ConcurrentHashMap.newKeySet();

    RatisGroup(Path folder) {
        this.folder = folder;
        RaftConfigKeys.Rpc.setType(settings, new DirectCalls());
        // A server chooses its election timeout at random up to this, so no election starts by itself.
        RaftServerConfigKeys.Rpc.setTimeoutMax(settings, TimeDuration.ONE_DAY.multiply(20));
    }

    /** Starts a server, or restarts it with the data that it has stored. */
    RaftServer start(String id) throws IOException {
        RaftServer server = create(id, "n1", "n2", "n3");
        server.start();
        return server;
    }

    /** Starts or restarts a server that is being added, and so has no initial configuration. */
    RaftServer join(String id) throws IOException {
        RaftServer server = create(id);
        server.start();
        return server;
    }

    /** Creates a server without starting it. The group closes it, also if its start fails. */
    RaftServer create(String id, String... members) throws IOException {
        RaftProperties properties = new RaftProperties(settings);
        RaftServerConfigKeys.setStorageDir(
                properties, List.of(folder.resolve(id).toFile()));
        Parameters parameters = new Parameters();
        var unused = parameters.put("group", this, RatisGroup.class);
        RaftServer server = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(id))
                .setGroup(RaftGroup.valueOf(ID, peers(members)))
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setProperties(properties)
                .setParameters(parameters)
                .setStateMachine(new Commands())
                .build();
        servers.put(id, server);
        return server;
    }

    static List<RaftPeer> peers(String... ids) {
        return Stream.of(ids).map(id -> RaftPeer.newBuilder().setId(id).build()).toList();
    }

    RaftServer.Division division(String id) throws IOException {
        return servers.get(id).getDivision(ID);
    }

    Commands stateMachine(String id) throws IOException {
        return (Commands) division(id).getStateMachine();
    }

    /** {@return the folder with the log files and {@code raft-meta}} */
    Path files(String id) {
        return folder.resolve(id).resolve(ID.getUuid().toString()).resolve("current");
    }

    /** From now on, all requests from and to this server fail. */
    void isolate(String id) {
        isolated.add(id);
    }

    void stop(String id) throws IOException {
        stateMachine(id).resumeDisk();
        servers.remove(id).close();
    }

    @Override
    public void close() throws IOException {
        for (String id : servers.keySet()) {
            stop(id);
        }
    }

    /**
     * Records the applied commands and the loaded snapshots, and answers a query with the last command. A stalled disk
     * delays the sync of the log, the end of a truncation, and the end of the load of a received snapshot.
     */
    static final class Commands extends BaseStateMachine implements StateMachine.DataApi {
        final List<String> applied = new CopyOnWriteArrayList<>();
        final List<Long> loadedSnapshots = new CopyOnWriteArrayList<>();
        final AtomicInteger snapshotRequests = new AtomicInteger();
        volatile long lastSyncRequest = RaftLog.INVALID_LOG_INDEX;
        private final SimpleStateMachineStorage snapshots = new SimpleStateMachineStorage();
        private volatile CompletableFuture<Void> disk = completedFuture(null);
        private volatile LifeCycle.State state = LifeCycle.State.RUNNING;

        void stallDisk() {
            disk = new CompletableFuture<>();
        }

        void resumeDisk() {
            disk.complete(null);
        }

        /** Ratis waits for this future before it syncs its log. */
        @Override
        public CompletableFuture<Void> flush(long logIndex) {
            lastSyncRequest = logIndex;
            return disk;
        }

        /** Ratis waits for this future after it has truncated its files. */
        @Override
        public CompletableFuture<Void> truncate(long logIndex) {
            return disk;
        }

        @Override
        public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
            super.initialize(server, groupId, storage);
            snapshots.init(storage);
            loadSnapshot();
        }

        @Override
        public void pause() {
            state = LifeCycle.State.PAUSED;
        }

        @Override
        public void reinitialize() {
            state = LifeCycle.State.RUNNING;
            loadSnapshot();
            disk.join();
        }

        private void loadSnapshot() {
            SnapshotInfo snapshot = snapshots.loadLatestSnapshot();
            if (snapshot != null) {
                setLastAppliedTermIndex(snapshot.getTermIndex());
                loadedSnapshots.add(snapshot.getIndex());
            }
        }

        /** Counts the call, and takes no snapshot. */
        @Override
        public long takeSnapshot() {
            snapshotRequests.incrementAndGet();
            return RaftLog.INVALID_LOG_INDEX;
        }

        @Override
        public LifeCycle.State getLifeCycleState() {
            return state;
        }

        @Override
        public StateMachineStorage getStateMachineStorage() {
            return snapshots;
        }

        @Override
        public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            LogEntryProto entry = transaction.getLogEntry();
            applied.add(entry.getStateMachineLogEntry().getLogData().toStringUtf8());
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            return completedFuture(Message.EMPTY);
        }

        @Override
        public CompletableFuture<Message> query(Message request) {
            return completedFuture(Message.valueOf(applied.getLast()));
        }
    }

    /** The transport. Ratis creates this class by its name. */
    public static final class DirectCalls implements RpcType {
        @Override
        public String name() {
            return DirectCalls.class.getName();
        }

        @Override
        public RpcFactory newFactory(Parameters parameters) {
            return new ServerFactory() {
                @Override
                public RpcType getRpcType() {
                    return DirectCalls.this;
                }

                @Override
                public RaftServerRpc newRaftServerRpc(RaftServer server) {
                    return new Calls(parameters.getNonNull("group", RatisGroup.class));
                }
            };
        }
    }

    private record Calls(RatisGroup group) implements RaftServerRpc {
        private RaftServer recipient(RaftRpcRequestProto head) throws IOException {
            String from = head.getRequestorId().toStringUtf8();
            String to = head.getReplyId().toStringUtf8();
            RaftServer server = group.servers.get(to);
            if (server == null || group.isolated.contains(from) || group.isolated.contains(to)) {
                throw new IOException(from + " cannot reach " + to);
            }
            return server;
        }

        @Override
        public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
            return recipient(request.getServerRequest()).requestVote(request);
        }

        @Override
        public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
            return recipient(request.getServerRequest()).appendEntries(request);
        }

        @Override
        public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
            return recipient(request.getServerRequest()).installSnapshot(request);
        }

        @Override
        public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
                throws IOException {
            return recipient(request.getServerRequest()).startLeaderElection(request);
        }

        @Override
        public RpcType getRpcType() {
            return new DirectCalls();
        }

        @Override
        public InetSocketAddress getInetSocketAddress() {
            return InetSocketAddress.createUnresolved("unused", 0);
        }

        @Override
        public void start() {}

        @Override
        public void addRaftPeers(Collection<RaftPeer> peers) {}

        @Override
        public void handleException(RaftPeerId serverId, Exception e, boolean reconnect) {}

        @Override
        public void close() {}
    }
}
