package io.holdfast.statemachine.ratis;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.UnreadableRecordException;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy.ChangeCounts;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.GroupFolderSync;
import io.holdfast.statemachine.ratis.folder.ReceivedMembers;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.ratis.folder.Truncation;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.snapshot.KeptLog;
import io.holdfast.statemachine.ratis.snapshot.RatisSnapshots;
import io.holdfast.statemachine.ratis.snapshot.SnapshotTaken;
import io.holdfast.statemachine.ratis.snapshot.Snapshotter;
import io.holdfast.statemachine.ratis.wire.FolderSync;
import io.holdfast.statemachine.ratis.wire.RaftTrace;
import io.holdfast.statemachine.ratis.wire.StoredLog;
import io.holdfast.statemachine.snapshot.Checkpoint;
import io.holdfast.statemachine.snapshot.LoadedTable;
import io.holdfast.statemachine.snapshot.PinnedState;
import io.holdfast.statemachine.snapshot.SnapshotChanges;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed log entries to the lock table of this node, in log order, on a single thread of Ratis.
 *
 * <p>Followers decode each entry from its bytes in the log. The leader applies the entry from which it made these
 * bytes, which is equal (invariant I5 in {@code docs/contributors/architecture.md}). If an entry cannot be applied, the
 * node stops. It never skips an entry.
 *
 * <p>The state starts from the newest checkpoint, or from a snapshot that the leader has sent. {@link Snapshotter}
 * creates new checkpoints.
 */
public final class LockStateMachine extends BaseStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(LockStateMachine.class);

    private static final String WAY_OUT =
            ". If this stops all nodes, make a backup that ends before the entry with 'holdfast backup --up-to', and restore it";

    private final GuardedTable table = new GuardedTable();
    private final ReplicaListener listener;
    private final FatalListener fatalListener;

    // Keeps the calls about leadership in order, because they come from several threads. It is never taken while the
    // lock of the table is held.
    private final ReentrantLock leadershipLock = new ReentrantLock();

    // True when the node has failed or is being closed. The fatal listener is called only if it was false before.
    private final AtomicBoolean isStopped = new AtomicBoolean();

    private final RatisSnapshots snapshots = new RatisSnapshots();
    private final SnapshotReloads reloads = new SnapshotReloads();
    // These are set before a node starts with this state machine.
    private @Nullable RaftNodeConfig config;
    private @Nullable FolderSync folders;
    private @Nullable NodeIdentity identity;
    // Both are set when Ratis opens the log.
    private volatile @Nullable StateStore store;
    private volatile @Nullable Snapshotter snapshotter;

    // Finds the reason if Ratis closes this state machine. This can take seconds.
    private volatile Supplier<String> closeReason = () -> "Ratis has closed the log of this node";

    // True after an entry could not be applied. Only the applying thread uses it.
    private boolean hasFailedEntry;

    private volatile boolean hasLogFailed;

    private volatile Supplier<List<Long>> neededByFollowers = List::of;

    // The index that Ratis has from the last snapshot that was loaded or taken.
    private volatile long deletedIndex = RaftLog.INVALID_LOG_INDEX;

    // True after a missing leader was logged, until there is a leader again.
    private final AtomicBoolean isMissingLeaderLogged = new AtomicBoolean();

    // Term of the last list of members in the log. Only the applying thread uses it.
    private long configurationTerm;

    private final MemberLog memberLog = new MemberLog();

    /**
     * Creates a state machine with an empty lock table.
     *
     * @param listener is informed about applied entries and leadership
     * @param fatalListener is informed when this node cannot continue
     */
    public LockStateMachine(ReplicaListener listener, FatalListener fatalListener) {
        this.listener = listener;
        this.fatalListener = fatalListener;
    }

    /**
     * Reads the lock table of this node, which can be behind that of the leader. No log entries are applied meanwhile.
     *
     * @param <T> type of the result
     * @param query reads the table and must not keep a reference to it
     * @return the result of the query
     */
    public <T> T read(Function<LockTable, T> query) {
        return table.read(query);
    }

    /** {@return the same as {@link #read}; empty if that would have to wait, such as for a snapshot to load} */
    public <T> Optional<T> readUnlessBusy(Function<LockTable, T> query) {
        return table.readUnlessBusy(query);
    }

    /** {@return why the last snapshot failed; empty if it succeeded or there was none} */
    Optional<String> snapshotFailure() {
        Snapshotter taker = snapshotter;
        return taker == null ? Optional.empty() : taker.failure();
    }

    /** Sets the configuration of the node. Must be called before Ratis uses this state machine. */
    void configure(RaftNodeConfig node, NodeIdentity nodeIdentity) {
        identity = nodeIdentity;
        config = node;
        RaftTrace.started(node.nodeId());
        folders = new GroupFolderSync(GroupFolder.of(node));
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        super.initialize(server, groupId, storage);
        getLifeCycle().startAndTransition(() -> open(storage), IOException.class);
    }

    private void open(RaftStorage storage) throws IOException {
        RaftNodeConfig node = Objects.requireNonNull(config, "configure() was not called");
        StateStore opened = new StateStore(
                storage.getStorageDir().getRoot().toPath(), node.cluster(), Limits.DEFAULT, node.keyspaces());
        store = opened;
        loadTable(opened);
        List<String> ids = node.members().stream()
                .map(RaftNodeConfig.Member::nodeId)
                .sorted()
                .toList();
        SnapshotPolicy policy = node.snapshots().staggered(ids.indexOf(node.nodeId()), ids.size());
        snapshotter = new Snapshotter(opened, policy, new SnapshotSource(), System::nanoTime);
    }

    private void loadTable(StateStore from) throws IOException {
        table.replace(from::load, this::onLoaded);
    }

    private void onLoaded(LoadedTable loaded) {
        // Ratis continues with the log entry after this checkpoint, so it must be the one that was loaded and not a
        // newer one.
        loaded.checkpoint().ifPresent(snapshots::set);
        deletedIndex = snapshots.index();
        listener.onReplaced(loaded.table());
        setLastAppliedTermIndex(
                loaded.index() == 0 ? TermIndex.INITIAL_VALUE : TermIndex.valueOf(loaded.term(), loaded.index()));
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshots;
    }

    /**
     * Is called just before Ratis replaces the checkpoints of this node by a snapshot of the leader. Older versions of
     * Ratis call it several times.
     *
     * @throws IllegalStateException if the previous snapshot is still being loaded. The leader then sends this one
     *     again
     */
    @Override
    public void pause() {
        reloads.awaitEnd();
        if (getLifeCycleState() == LifeCycle.State.RUNNING) {
            getLifeCycle().transition(LifeCycle.State.PAUSING);
            getLifeCycle().transition(LifeCycle.State.PAUSED);
        }
        StateStore opened = store;
        if (opened != null) {
            opened.pause();
        }
    }

    /** Loads the snapshot of the leader. Is called on the applying thread after Ratis has replaced the checkpoints. */
    @Override
    public void reinitialize() throws IOException {
        StateStore opened = Objects.requireNonNull(store);
        try {
            reloads.begin(getServer().join().getDivision(getGroupId()));
            opened.checkInstalled();
            loadTable(opened);
            // Only this thread writes the file with the members while the node runs.
            ReceivedMembers.recover(GroupFolder.of(Objects.requireNonNull(config)), snapshots.index());
        } catch (IOException e) {
            throw stop("The snapshot from the leader cannot be used: " + e.getMessage(), e);
        }
        LOG.info("Continuing from the leader's snapshot at log index {}", snapshots.index());
        getLifeCycle().transition(LifeCycle.State.STARTING);
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    /**
     * Tells Ratis about the newest checkpoint. {@link RatisSnapshots#announce} causes this call.
     *
     * @return the log index up to which Ratis deletes the log; −1 if it must delete nothing
     */
    @Override
    public long takeSnapshot() throws IOException {
        StateStore opened = store;
        Optional<Checkpoint> newest = opened == null ? Optional.empty() : opened.newest();
        if (newest.isEmpty()) {
            return snapshots.index();
        }
        snapshots.set(newest.get());
        long index = deletableIndex(newest.get());
        if (index < deletedIndex) {
            return RaftLog.INVALID_LOG_INDEX; // Ratis stops if the index falls
        }
        deletedIndex = index;
        return index;
    }

    private long deletableIndex(Checkpoint newest) {
        try {
            Path log = GroupFolder.of(Objects.requireNonNull(config)).current();
            return KeptLog.deletableIndex(log, newest.index(), newest.bytes(), neededByFollowers.get());
        } catch (IOException e) {
            LOG.debug("Ratis has just renamed or deleted a file of the log; the next snapshot deletes more", e);
            return RaftLog.INVALID_LOG_INDEX;
        }
    }

    /** Sets what returns the log entries that followers still need, see {@link KeptLog}. */
    void keepLogFor(Supplier<List<Long>> followers) {
        neededByFollowers = followers;
    }

    /**
     * Takes a snapshot of the current state.
     *
     * @return the newest snapshot. Fails with an {@link IOException} if there is no state yet or the disk fails
     */
    CompletableFuture<SnapshotTaken> requestSnapshot() {
        return request(Snapshotter::request);
    }

    /** Does the same for a backup. The caller must close the result. */
    CompletableFuture<PinnedState> requestPinned(boolean withDigest) {
        return request(it -> it.requestPinned(withDigest));
    }

    /** Protects a checkpoint that this node sends from deletion, until the returned action has run. */
    Runnable pin(TermIndex snapshot) {
        return Objects.requireNonNull(store).pin(snapshot.getTerm(), snapshot.getIndex());
    }

    private <T> CompletableFuture<T> request(Function<Snapshotter, CompletableFuture<T>> request) {
        Snapshotter taker = snapshotter;
        return taker == null
                ? CompletableFuture.failedFuture(new IOException("this node is not a member of the cluster yet"))
                : request.apply(taker);
    }

    /** Gives the {@link Snapshotter} access to the lock table and to Ratis. */
    private final class SnapshotSource implements Snapshotter.Replica {
        @Override
        public <T> T read(Function<LockTable, T> query) {
            return table.read(query);
        }

        @Override
        public SnapshotChanges takeChanges() {
            return table.takeChanges();
        }

        @Override
        public void announce(Checkpoint checkpoint) {
            // Ratis does not ask for a checkpoint that has replaced a damaged one with the same index.
            table.use(current -> {
                if (checkpoint.index() == snapshots.index()) {
                    snapshots.set(checkpoint);
                }
            });
            RatisSnapshots.announce(getServer().join(), getGroupId());
        }

        @Override
        public void fail(String reason) {
            LockStateMachine.this.fail(reason);
        }
    }

    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) {
        if (transaction.getClientRequest().getMessage() instanceof Proposal proposal) {
            proposal.onAppend();
        }
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto logged = transaction.getLogEntry();
        if (hasFailedEntry) {
            throw new IllegalStateException(
                    "log entry " + logged.getIndex() + " is not applied, because an earlier one failed");
        }
        try {
            apply(logged, transaction);
            updateLastAppliedTermIndex(logged.getTerm(), logged.getIndex());
        } catch (RuntimeException | Error e) {
            hasFailedEntry = true;
            String failure = "Log entry " + logged.getIndex() + " cannot be applied: ";
            throw e instanceof UnreadableRecordException
                    ? stop(failure + e.getMessage(), null)
                    : stop(failure + e + WAY_OUT, e);
        }
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    private void apply(LogEntryProto logged, TransactionContext transaction) {
        // Without this check a missing entry would go unnoticed, and this node would have other lock holders than the
        // rest.
        long last = getLastAppliedTermIndex().getIndex();
        if (logged.getIndex() != last + 1) {
            throw new IllegalStateException("the last applied entry is " + last);
        }
        if (transaction.getClientRequest() != null) {
            forceFileNames();
        }
        Entry entry = Proposal.entryOf(transaction);
        learnClusterId(logged, entry);
        ChangeCounts changes = table.apply(TermIndex.valueOf(logged.getTerm(), logged.getIndex()), entry, listener);
        Snapshotter taker = snapshotter;
        if (taker != null) {
            taker.applied(logged.getSerializedSize(), changes);
        }
    }

    /**
     * Makes the cluster id from the entry that raises the feature level to {@link ReplayLevels#CLUSTER_ID}, because all
     * members check ids from then on. It is saved before the entry is applied, so no snapshot contains the entry
     * earlier.
     */
    private void learnClusterId(LogEntryProto logged, Entry entry) {
        NodeIdentity node = identity;
        if (node != null
                && node.clusterId().isEmpty()
                && entry.commands().stream()
                        .anyMatch(it -> it instanceof Command.RaiseFeatureLevel raise
                                && raise.level() >= ReplayLevels.CLUSTER_ID)
                && read(LockTable::featureLevel) < ReplayLevels.CLUSTER_ID) {
            try {
                byte[] bytes = logged.getStateMachineLogEntry().getLogData().toByteArray();
                node.learn(ClusterId.ofEntry(logged.getIndex(), bytes));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Syncs the name of the log file that contains the entry. The leader answers clients after the entry is applied, so
     * the file must not lose its name in a power failure afterwards (invariant I6). A follower syncs the name before it
     * confirms the entry.
     */
    private void forceFileNames() {
        FolderSync sync = folders;
        if (sync != null) {
            try {
                sync.forceLog();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    @SuppressWarnings("NullAway") // Ratis does not declare that a Void is null
    public CompletableFuture<@Nullable Void> truncate(long logIndex) {
        return new Truncation(GroupFolder.of(Objects.requireNonNull(config)).current(), logIndex).begin();
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        configurationTerm = term;
        RaftTrace.applied(TermIndex.valueOf(term, index), configuration);
        // While there are old members too, the change is not complete.
        List<RaftPeerProto> members =
                configuration.getOldPeersCount() > 0 ? configuration.getOldPeersList() : configuration.getPeersList();
        memberLog.membersAre(
                index, members.stream().map(peer -> peer.getId().toStringUtf8()).collect(Collectors.toSet()));
    }

    boolean awaitsCommits() {
        return listener.awaitsCommits();
    }

    MemberLog memberLog() {
        return memberLog;
    }

    /** Is called on the applying thread after the first entry of a new leader, which contains the members. */
    @Override
    public void notifyLeaderReady() {
        leadershipLock.lock();
        try {
            table.use(current -> listener.onLeaderReady(configurationTerm, current));
            // Ratis ends leadership on other threads. It can have done so just before this method took the lock.
            if (!isLeader(configurationTerm)) {
                listener.onNotLeader();
            }
        } finally {
            leadershipLock.unlock();
        }
    }

    private boolean isLeader(long term) {
        try {
            DivisionInfo division = getServer().join().getDivision(getGroupId()).getInfo();
            return division.isLeader() && division.getCurrentTerm() == term;
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return false;
        }
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        reportNotLeader();
    }

    private void reportNotLeader() {
        leadershipLock.lock();
        try {
            listener.onNotLeader();
        } finally {
            leadershipLock.unlock();
        }
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        isMissingLeaderLogged.set(false);
        LOG.info("{} is the leader now", leader);
        if (!leader.equals(member.getPeerId())) {
            reportNotLeader();
        }
    }

    @Override
    public void notifyExtendedNoLeader(RoleInfoProto role) {
        if (isMissingLeaderLogged.compareAndSet(false, true)) {
            LOG.warn("There has been no leader for a while: a majority of the nodes must be up and reach each other");
        }
    }

    /** Stops the node. After a failed write Ratis writes nothing more to the log. */
    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto failed) {
        hasLogFailed = true;
        RaftNodeConfig node = config;
        String folder = node == null ? "" : " in " + GroupFolder.of(node).current();
        fail("The log" + folder + " cannot be written: " + StartChecks.reason(cause));
    }

    /** Implements {@link StoredLog}. Ratis reports a failed write before it completes a later write. */
    long storedIndex() throws IOException {
        long index = getServer().join().getDivision(getGroupId()).getRaftLog().getFlushIndex();
        if (hasLogFailed) {
            throw new IOException("the log of this node cannot be written");
        }
        return index;
    }

    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean all) {
        close();
    }

    /** Stops this node for a reason that Ratis does not know. */
    void fail(String reason) {
        var unused = stop(reason, null);
    }

    /** Sets a function that finds the reason if Ratis closes this state machine. It can take seconds. */
    void explainClose(Supplier<String> reason) {
        closeReason = reason;
    }

    /** Must be called before the node is closed on purpose, so that this is not reported as a failure. */
    void expectClose() {
        isStopped.set(true);
    }

    /**
     * Is also called by Ratis when its server stops by itself, for example because of the disk, a bug, or a long pause
     * of the process.
     */
    @Override
    public void close() {
        if (isStopped.compareAndSet(false, true)) {
            reportFatal(() -> closeReason.get(), null);
        }
        Snapshotter taker = snapshotter;
        if (taker != null) {
            taker.close();
        }
        StateStore opened = store;
        if (opened != null) {
            opened.close();
        }
    }

    /**
     * Stops this node for good.
     *
     * @return an exception for Ratis, which closes the server when it is thrown
     */
    private IllegalStateException stop(String reason, @Nullable Throwable bug) {
        if (isStopped.compareAndSet(false, true)) {
            reportFatal(() -> reason, bug);
        }
        return new IllegalStateException(reason, bug);
    }

    /** Uses another thread, because the listener can close the server, which waits for the thread of the caller. */
    private void reportFatal(Supplier<String> reason, @Nullable Throwable bug) {
        Thread.ofPlatform().name("holdfast-fatal").start(() -> {
            String text = reason.get();
            LOG.error("This node stops. {}", text, bug);
            fatalListener.onFatal(text);
        });
    }
}
