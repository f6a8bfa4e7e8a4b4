package io.holdfast.statemachine.ratis;

import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.DiskState;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftPeers;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.flow.FollowerReport;
import io.holdfast.statemachine.ratis.flow.FollowerReports;
import io.holdfast.statemachine.ratis.flow.HeartbeatRounds;
import io.holdfast.statemachine.ratis.folder.ConfigurationFile;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.GroupFolderSync;
import io.holdfast.statemachine.ratis.folder.NewClusterMark;
import io.holdfast.statemachine.ratis.folder.PendingData;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.FormerMembers;
import io.holdfast.statemachine.ratis.identity.LogCopy;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.members.AddressCheck;
import io.holdfast.statemachine.ratis.members.Bootstrap;
import io.holdfast.statemachine.ratis.members.CurrentFollowers;
import io.holdfast.statemachine.ratis.members.LeaderTransfers;
import io.holdfast.statemachine.ratis.members.MembershipChanges;
import io.holdfast.statemachine.ratis.members.MembershipResult;
import io.holdfast.statemachine.ratis.members.OtherNode;
import io.holdfast.statemachine.ratis.members.PeerProbe;
import io.holdfast.statemachine.ratis.members.RemovalCheck;
import io.holdfast.statemachine.ratis.members.RemovedException;
import io.holdfast.statemachine.ratis.members.SuccessorCheck;
import io.holdfast.statemachine.ratis.members.TransferResult;
import io.holdfast.statemachine.ratis.snapshot.SnapshotTaken;
import io.holdfast.statemachine.ratis.wire.PeerCheck;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerRpc;
import io.holdfast.statemachine.ratis.wire.RaftPortCounts;
import io.holdfast.statemachine.ratis.wire.WrongPeers;
import io.holdfast.statemachine.snapshot.PinnedState;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs Ratis on this node: appends log entries, reports the state of the cluster, changes members and leader, and takes
 * snapshots. Thread safe.
 */
public final class RaftNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(10);

    private final RaftNodeConfig config;
    private final RaftGroupId groupId;
    private final LockStateMachine stateMachine;
    private final RaftServer server;
    private final ClientId clientId = ClientId.randomId();
    private final NodeWatch watch;
    private final LeaderWatch leaderWatch;
    private final MembershipChanges members;
    private final RemovalCheck removal;
    private final PeerRpc.Settings port;
    private final PeerCheck check;
    private final LeaderTransfers transfers;
    private final CatchUp catchUp = new CatchUp(this::appliedIndex, System::nanoTime);
    private final LeaderQuestions questions;

    // Null if the node was certainly a member when it started.
    private volatile @Nullable Bootstrap bootstrap;
    private volatile Map.@Nullable Entry<RaftConfiguration, List<RaftNodeConfig.Member>> lastMembers;

    private RaftNode(RaftNodeConfig config, LockStateMachine stateMachine, RaftServer server, PeerRpc.Settings port) {
        this.config = config;
        this.port = port;
        this.check = new PeerCheck(server, port.groupId(), port.identity(), port.refusals());
        this.groupId = RaftSettings.groupId(config);
        this.stateMachine = stateMachine;
        this.server = server;
        CurrentFollowers followers = new CurrentFollowers(config, port.followers(), port.rounds());
        this.members = new MembershipChanges(config, server, check, followers);
        this.transfers = new LeaderTransfers(config, server, followers);
        this.watch = new NodeWatch(config, server, stateMachine, this::transferBecauseOfDisk);
        this.leaderWatch = new LeaderWatch(config, server, check);
        this.removal = new RemovalCheck(config, server, check, stateMachine::fail);
        PeerProbe toLeader = new PeerProbe(config, check);
        this.questions = new LeaderQuestions(
                this::leader,
                leader -> leader.nodeId().equals(config.nodeId())
                        ? port.rounds().readIndex(server.getDivision(groupId))
                        : toLeader.readIndex(leader),
                toLeader::close,
                catchUp);
        stateMachine.keepLogFor(this::neededByFollowers);
        stateMachine.explainClose(() -> waiting().isPresent()
                ? "Ratis has closed the log of this node while it was joining, probably because it was removed. "
                        + RemovedException.NEXT_STEP
                : removal.whyClosed());
    }

    /**
     * Starts a node. If it has data, it opens its log and applies the committed entries as soon as there is a leader.
     * If it has none, it first finds out on another thread whether it starts a new cluster, has lost its disk, or waits
     * to be added: see {@link #waiting}.
     *
     * @param config the configuration of the node
     * @param stateMachine applies committed entries, possibly before this method returns
     * @return the running node, which need not have a leader yet
     * @throws DamagedDataException if a file in the data folder is damaged; the message names it and the next step
     * @throws RemovedException if this node was removed from the cluster
     * @throws IOException if the data folder cannot be used or the port is in use; the message names it
     */
    public static RaftNode start(RaftNodeConfig config, LockStateMachine stateMachine) throws IOException {
        SavedMembership membership = SavedMembership.read(config.folder()).orElse(SavedMembership.MEMBER);
        PendingData pendingData = PendingData.of(config);
        pendingData.restore();
        StartChecks.check(config);
        boolean hasData = !GroupFolder.of(config).isEmpty();
        boolean isOnlyMember = config.members().size() == 1;
        if (membership == SavedMembership.REMOVED) {
            throw RemovedException.removed(config);
        }
        if (membership == SavedMembership.REPLACED || (hasData && isReplacedWhileAlone(config))) {
            SavedMembership.REPLACED.write(config.folder());
            throw RemovedException.replaced(config);
        }
        if (!hasData) {
            membership = StartChecks.checkWithoutLog(config, membership);
        }
        if (membership == SavedMembership.MEMBER && (hasData || (isOnlyMember && NewClusterMark.allows(config)))) {
            RaftNode member = startUnchecked(config, stateMachine, RaftSettings.group(config));
            try {
                NewClusterMark.remove(config.folder());
            } catch (IOException e) {
                member.close();
                throw e;
            }
            AddressCheck.warn(config.members(), member.members());
            return member;
        }
        if (hasData) {
            pendingData.hide();
        }
        RaftNode node = startUnchecked(config, stateMachine, null);
        Bootstrap started = new Bootstrap(
                config,
                node.server,
                node.check,
                node.port.identity(),
                node.port.copy(),
                membership,
                hasData,
                stateMachine::fail);
        node.bootstrap = started;
        started.start();
        return node;
    }

    /**
     * Returns whether this node is the only member of a restored cluster, and a running node has a later restore. This
     * must be checked before the start: a single member needs no vote, so it would serve clients before it has
     * contacted any other node.
     */
    private static boolean isReplacedWhileAlone(RaftNodeConfig config) throws IOException {
        Optional<ClusterId> own =
                NodeIdentity.read(config.nodeId(), config.folder()).clusterId().filter(ClusterId::isRestored);
        return own.isPresent()
                && ConfigurationFile.members(config).size() == 1
                && OtherNode.survey(config).stream()
                        .flatMap(it -> it.clusterId().stream())
                        .anyMatch(it -> own.get().isReplacedBy(it, true));
    }

    private void stopAsReplaced(String witness) {
        try {
            SavedMembership.REPLACED.write(config.folder());
        } catch (IOException e) {
            LOG.warn("Cannot save that this node is outdated: {}", StartChecks.reason(e));
        }
        stateMachine.fail("Node " + witness + " has a higher epoch. "
                + RemovedException.replaced(config).getMessage());
    }

    /** A leader whose disk is nearly full keeps no log for others. */
    private List<Long> neededByFollowers() {
        return disk().isBad()
                ? List.of()
                : port.followers().all().stream()
                        .flatMapToLong(it -> it.neededIndex().stream())
                        .boxed()
                        .toList();
    }

    /** {@return how many connections the Raft port has closed because of its limits} */
    public RaftPortCounts portCounts() {
        return port.counts();
    }

    /** {@return the id of the cluster; empty while this node does not know it, or the cluster has none} */
    public Optional<ClusterId> clusterId() {
        return port.identity().clusterId();
    }

    /** {@return why this node has refused messages of other nodes in the last seconds} */
    public List<String> wrongPeers() {
        return port.refusals().recent();
    }

    /** Adds a refusal at another port to {@link #wrongPeers}, and logs it unless it is a repetition. */
    public void reportWrongPeer(String reason) {
        port.refusals().report(reason);
    }

    /** {@return a probe with the identity of this node, which the caller must close} */
    PeerProbe newProbe() {
        return new PeerProbe(config, check);
    }

    /** Starts a node without checking folder and port. If the group is null, Ratis opens no log. */
    static RaftNode startUnchecked(RaftNodeConfig config, LockStateMachine stateMachine, @Nullable RaftGroup group)
            throws IOException {
        NodeIdentity identity = NodeIdentity.read(config.nodeId(), config.folder());
        stateMachine.configure(config, identity);
        RaftProperties properties = RaftSettings.of(config);
        config.members().forEach(it -> config.tls().addMembers(List.of(it.raftAddress(), it.clientAddress())));
        PeerRpc.Settings port = new PeerRpc.Settings(
                new InetSocketAddress(config.bindHost(), config.bindPort()),
                config.self().clientAddress(),
                config.tls(),
                new GroupFolderSync(GroupFolder.of(config)),
                stateMachine::storedIndex,
                new RaftPortCounts(),
                RaftSettings.groupId(config),
                identity,
                new LogCopy(config.folder(), group != null),
                new WrongPeers(System::nanoTime),
                new HeartbeatRounds(),
                new FollowerReports(),
                stateMachine::pin,
                config.deadPeerTimeout(),
                new AtomicLong(),
                config.newCluster() == RaftNodeConfig.NewCluster.NEVER,
                new AtomicBoolean(),
                stateMachine::awaitsCommits);
        RaftServer server = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(config.nodeId()))
                .setGroup(group)
                .setStateMachine(stateMachine)
                .setProperties(properties)
                .setParameters(PeerRpc.choose(properties, port))
                // The default FORMAT refuses a folder with data.
                .setOption(RaftStorage.StartupOption.RECOVER)
                .build();
        RaftNode node = new RaftNode(config, stateMachine, server, port);
        var _ = identity.replacement().thenAccept(node::stopAsReplaced);
        try {
            server.start();
        } catch (BindException e) {
            node.close();
            throw StartChecks.cannotListen(config, e);
        } catch (IOException | RuntimeException e) {
            node.close();
            throw StartChecks.unusable(config, e);
        }
        return node;
    }

    /** Returns whether Ratis has opened the log. Until then it cannot answer questions about it. */
    private boolean isLogOpen() {
        Bootstrap started = bootstrap;
        return started == null || started.isLogOpen();
    }

    /** {@return what this node waits for before it is a member, as a sentence; empty if it is a member} */
    public Optional<String> waiting() {
        Bootstrap started = bootstrap;
        return started == null ? Optional.empty() : started.waiting();
    }

    /**
     * Returns the members in the newest configuration that this node knows.
     *
     * @return the members, sorted by id
     * @throws IOException if the node is closed or not a member
     */
    public List<RaftNodeConfig.Member> members() throws IOException {
        return members.current();
    }

    /**
     * Adds a member if this node is the leader. The new node must run and {@linkplain #waiting wait} to be added. It
     * counts as a member after it has caught up with the log.
     *
     * @param member the new member
     * @param timeout the longest time to wait. The change can still be committed later
     * @return the result
     */
    public MembershipResult addMember(RaftNodeConfig.Member member, Duration timeout) {
        return members.add(member, timeout);
    }

    /**
     * {@return whether a node runs, and waits to be added} If the reply shows that the other node belongs to a later
     * restore of the cluster, this node stops.
     */
    public boolean isWaiting(RaftNodeConfig.Member node) {
        return members.isWaiting(node);
    }

    /** {@return the {@linkplain FormerMembers#keyOf key} that the node at a Raft address shows; empty if none} */
    public Optional<String> keyAt(String raftAddress) {
        return PeerConnection.keyAt(raftAddress, config.tls());
    }

    /**
     * Removes a member if this node is the leader. The member need not run. A leader cannot remove itself and must
     * transfer leadership first.
     *
     * @param nodeId id of the member
     * @param timeout the longest time to wait. The change can still be committed later
     * @return the result
     */
    public MembershipResult removeMember(String nodeId, Duration timeout) {
        return members.remove(nodeId, timeout);
    }

    /**
     * Appends an entry to the log if this node is the leader. This method can wait shortly for the log of this node,
     * but never for other nodes.
     *
     * @param entry the entry
     * @return true after the entry is committed and applied on this node, which {@link ReplicaListener#onApplied}
     *     reports first; false if the entry is certainly in no log; a failure if it can still be committed
     * @throws IllegalArgumentException if the entry is larger than about 4 MiB, which Ratis cannot send
     */
    public CompletableFuture<Boolean> append(Entry entry) {
        return append(EntryCodec.encode(entry), entry);
    }

    CompletableFuture<Boolean> append(byte[] bytes, @Nullable Entry entry) {
        if (bytes.length > RaftSettings.MAX_ENTRY_BYTES) {
            throw new IllegalArgumentException("a log entry can have at most " + RaftSettings.MAX_ENTRY_BYTES
                    + " bytes, but this one has " + bytes.length);
        }
        Proposal proposal = new Proposal(bytes, entry);
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(clientId)
                .setServerId(server.getId())
                .setGroupId(groupId)
                .setCallId(CallId.getAndIncrement())
                .setMessage(proposal)
                .setType(RaftClientRequest.writeRequestType())
                .build();
        CompletableFuture<RaftClientReply> reply;
        try {
            // The method of the server would pass the request to another thread, and wait for that thread.
            reply = ((RaftClientAsynchronousProtocol) server.getDivision(groupId)).submitClientRequestAsync(request);
        } catch (IOException | RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        return reply.thenApply(RaftNode::requireSuccess).exceptionallyCompose(proposal::resultAfter);
    }

    /**
     * Finds out with a round of heartbeats whether this node is the leader. Nothing is written.
     *
     * @return as {@link HeartbeatRounds#start}
     */
    public CompletableFuture<Boolean> confirmLeadership() {
        try {
            return port.rounds().start(server.getDivision(groupId));
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return CompletableFuture.completedFuture(false);
        }
    }

    /** {@return see {@link HeartbeatRounds#readIndexFor}} It never waits. */
    public OptionalLong readIndexFor(String followerId, long termOfFollower) {
        try {
            RaftServer.Division node = server.getDivision(groupId);
            // Ratis keeps each id that it creates, so only a member gets one.
            return node.getRaftConf().getCurrentPeers().stream()
                    .map(RaftPeer::getId)
                    .filter(id -> id.toString().equals(followerId))
                    .findFirst()
                    .map(id -> HeartbeatRounds.readIndexFor(node, id, termOfFollower))
                    .orElse(OptionalLong.empty());
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return OptionalLong.empty();
        }
    }

    /** {@return the round trip from this node to a majority, in ns; 0 if it is not known} It never waits. */
    public long roundTripNanos() {
        return port.rounds().roundTripNanos();
    }

    /** {@return how long a command that this node forwards is in the network, in ns; 0 if no leader has told it} */
    public long forwardTripNanos() {
        return port.forwardTripNanos().get();
    }

    private static boolean requireSuccess(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new IllegalStateException(String.valueOf(reply.getException()), reply.getException());
        }
        return true;
    }

    /**
     * Returns the state of Raft as this node sees it. A former leader can still consider itself the leader.
     *
     * @return the state
     * @throws IOException if the node is closed or not a member yet
     */
    public RaftStatus status() throws IOException {
        if (!isLogOpen()) {
            throw new IOException("node " + config.nodeId() + " is not a member of the cluster yet");
        }
        RaftServer.Division division = server.getDivision(groupId);
        DivisionInfo info = division.getInfo();
        if (!info.isAlive()) {
            throw new IOException("Raft is closed on node " + config.nodeId());
        }
        return new RaftStatus(
                switch (info.getCurrentRole()) {
                    case LEADER -> RaftStatus.Role.LEADER;
                    case FOLLOWER, LISTENER -> RaftStatus.Role.FOLLOWER;
                    case CANDIDATE, UNRECOGNIZED -> RaftStatus.Role.CANDIDATE;
                },
                info.getCurrentTerm(),
                // A candidate whose elections are paused still remembers its last leader.
                Optional.ofNullable(info.isCandidate() ? null : info.getLeaderId())
                        .map(RaftPeerId::toString),
                info.isLeaderReady(),
                info.getLastAppliedIndex(),
                division.getRaftLog().getLastCommittedIndex(),
                membersOf(division.getRaftConf()));
    }

    /** ProtocolPorts ask for the status with each response, so the members are converted only when they change. */
    @SuppressWarnings("ReferenceEquality") // Ratis compares only the ids of members, not their addresses
    private List<RaftNodeConfig.Member> membersOf(RaftConfiguration configuration) {
        Map.Entry<RaftConfiguration, List<RaftNodeConfig.Member>> last = lastMembers;
        if (last == null || last.getKey() != configuration) {
            last = Map.entry(configuration, RaftPeers.members(configuration.getCurrentPeers()));
            lastMembers = last;
        }
        return last.getValue();
    }

    /** {@return what knows when the state of this node was last current} It needs calls of {@link #poll}. */
    public CatchUp catchUp() {
        return catchUp;
    }

    /** {@return what examines the entries that this node has not applied} */
    public LogSearch logSearch() {
        return new LogSearch(server, groupId);
    }

    private Optional<RaftNodeConfig.Member> leader() {
        try {
            if (waiting().isPresent()) {
                return Optional.empty();
            }
            RaftStatus status = status();
            return status.members().stream()
                    .filter(it -> status.leaderId().equals(Optional.of(it.nodeId())))
                    .findFirst();
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return Optional.empty();
        }
    }

    private long appliedIndex() {
        try {
            return server.getDivision(groupId).getInfo().getLastAppliedIndex();
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return -1;
        }
    }

    /** Sets the priority of each member as the target of a transfer, by its id. */
    public void usePriorities(ToIntFunction<String> ofMember) {
        transfers.usePriorities(ofMember);
    }

    /** Sets what the target of each transfer must pass, in addition to having stored the log. */
    public void useSuccessorCheck(SuccessorCheck successors) {
        transfers.useCheck(successors);
    }

    /**
     * Opens new connections to the Raft ports of members, as this node would as their leader. Can take seconds.
     *
     * @return why that has failed, by node id
     * @throws IOException if the node is closed or not a member
     */
    public Map<String, String> unreachable(Collection<String> nodeIds) throws IOException {
        try (PeerProbe probe = newProbe()) {
            return probe.failures(members().stream()
                    .filter(it -> nodeIds.contains(it.nodeId()))
                    .toList());
        }
    }

    /** Transfers to the best member, which is chosen within three fifths of the timeout. */
    public TransferResult transferLeadership(Duration timeout) {
        return transferLeadership(timeout.multipliedBy(3).dividedBy(5), () -> {}, timeout);
    }

    /** See {@link LeaderTransfers#toBest}. It fails if this node is not the leader. */
    public TransferResult transferLeadership(Duration maxChoice, Runnable afterChoice, Duration timeout) {
        return transfers.toBest(maxChoice, afterChoice, timeout);
    }

    /** See {@link LeaderTransfers#to}. It fails if this node is not the leader. */
    public TransferResult transferLeadership(String nodeId, Duration timeout) {
        return transfers.to(nodeId, timeout);
    }

    private void transferBecauseOfDisk() {
        transferLeadership(TRANSFER_TIMEOUT)
                .failure()
                .ifPresentOrElse(
                        why -> LOG.warn("This node's disk is bad, but no other node can become the leader: {}", why),
                        () -> LOG.warn("Transferred leadership to another node, because of this node's disk"));
    }

    /**
     * Takes a snapshot of the current state and lets Raft delete older log entries. This can take seconds.
     *
     * @return the newest snapshot. Fails with an {@link IOException} if there is no state yet or the disk fails
     */
    public CompletableFuture<SnapshotTaken> takeSnapshot() {
        return stateMachine.requestSnapshot();
    }

    /**
     * Takes a snapshot for a backup, and protects it from deletion.
     *
     * @return the snapshot, which the caller must close. Fails like {@link #takeSnapshot}
     */
    public CompletableFuture<PinnedState> pinSnapshot() {
        return stateMachine.requestPinned(true);
    }

    /**
     * Like {@link #pinSnapshot}, but with an empty digest, so that the log does not wait while all records are read.
     */
    public CompletableFuture<PinnedState> pinSnapshotWithoutDigest() {
        return stateMachine.requestPinned(false);
    }

    /** {@return why the last snapshot failed; empty if it succeeded or there was none} */
    public Optional<String> snapshotFailure() {
        return stateMachine.snapshotFailure();
    }

    /** {@return the state of the data disk at the last call of {@link #poll}} */
    public DiskState disk() {
        return watch.disk();
    }

    /**
     * Checks the files, disk, leader and membership of this node. Must be called about every 100 ms, and returns
     * quickly.
     */
    public void poll() {
        if (!isLogOpen()) {
            return;
        }
        port.rounds().endIfConfirmed();
        watch.poll();
        port.hasBadDisk().set(watch.disk().isBad());
        leaderWatch.poll();
        if (waiting().isEmpty()) {
            removal.poll();
            questions.poll();
            stateMachine.memberLog().followersAre(silenceOfFollowers());
            stateMachine.memberLog().slowLinksAre(slowLinks());
        }
    }

    /**
     * {@return a description of each follower that its link keeps from catching up, by node id; empty at a follower}
     */
    public Map<String, String> slowLinks() {
        Map<String, String> slow = new TreeMap<>();
        for (FollowerReport follower : port.followers().all()) {
            follower.linkProblem()
                    .ifPresent(problem ->
                            slow.put(follower.nodeId(), follower.describeLag(appliedIndex()) + ": " + problem));
        }
        return slow;
    }

    /** {@return the time in ms since each follower has answered; empty unless this node is the leader} */
    public Map<String, Long> silenceOfFollowers() {
        if (!isLogOpen()) {
            return Map.of();
        }
        try {
            return server
                    .getDivision(groupId)
                    .getInfo()
                    .getRoleInfoProto()
                    .getLeaderInfo()
                    .getFollowerInfoList()
                    .stream()
                    .collect(Collectors.toMap(
                            follower -> follower.getId().getId().toStringUtf8(),
                            ServerRpcProto::getLastRpcElapsedTimeMs,
                            Math::min));
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return Map.of();
        }
    }

    /**
     * Stops this node within two seconds. The other nodes can still commit an entry that it has appended. The
     * {@link FatalListener} is not called.
     */
    @Override
    public void close() throws IOException {
        stateMachine.expectClose();
        leaderWatch.close();
        questions.close();
        Bootstrap started = bootstrap;
        if (started != null) {
            started.close();
        }
        // Ratis closes the log and the port at once. Then it waits up to five seconds for each node that does not
        // answer.
        Thread closing =
                Thread.ofPlatform().name("holdfast-raft-close").daemon().start(this::closeServer);
        try {
            if (!closing.join(CLOSE_TIMEOUT)) {
                LOG.info("Raft still waits for other nodes to close their connections. Stopping without them");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // Ratis closes the state machine as well, but possibly later.
        stateMachine.close();
    }

    private void closeServer() {
        try {
            server.close();
        } catch (IOException | RuntimeException e) {
            LOG.info("Raft did not close cleanly: {}", StartChecks.reason(e));
        }
        watch.close();
    }
}
