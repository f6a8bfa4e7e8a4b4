package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftPeers;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.ratis.wire.PeerCheck;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerHeader;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.ratis.wire.RefusedException;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.GroupInfoReplyProto;
import org.apache.ratis.proto.RaftProtos.GroupInfoRequestProto;
import org.apache.ratis.proto.RaftProtos.LogInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks other nodes for their state in the cluster, and asks a leader to change the members. Keeps its connections until
 * it is closed. Thread safe.
 */
public final class PeerProbe implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerProbe.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The leader first waits for a majority. A later answer could not make this node ready anyway. */
    private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(5);

    private final ClientId clientId = ClientId.randomId();
    private final RaftGroupId groupId;
    private final PeerTls tls;
    private final PeerCheck check;
    private final Map<RaftNodeConfig.Member, PeerConnection> connections = new ConcurrentHashMap<>();

    public PeerProbe(RaftNodeConfig config, PeerCheck check) {
        this.check = check;
        this.groupId = RaftSettings.groupId(config);
        this.tls = config.tls();
    }

    /** {@return why nodes do not answer one request on a new connection, by node id} */
    public Map<String, String> failures(Collection<RaftNodeConfig.Member> nodes) {
        Map<String, String> failures = new TreeMap<>();
        forEachAtOnce(nodes, this::failureOf)
                .forEach((nodeId, failure) -> failure.ifPresent(why -> failures.put(nodeId, why)));
        return failures;
    }

    private Optional<String> failureOf(RaftNodeConfig.Member node) {
        try (PeerConnection connection = PeerConnection.open(node.raftAddress(), tls, TIMEOUT)) {
            var unused = askForGroups(connection, RaftPeerId.valueOf(node.nodeId()));
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            return Optional.of(reason(e));
        }
    }

    /** {@return the answers of the nodes, by node id} */
    Map<String, ProbeResult> ask(Collection<RaftNodeConfig.Member> nodes) {
        return forEachAtOnce(nodes, this::ask);
    }

    static <T> Map<String, T> forEachAtOnce(
            Collection<RaftNodeConfig.Member> nodes, Function<RaftNodeConfig.Member, T> question) {
        Map<String, CompletableFuture<T>> answers = new TreeMap<>();
        for (RaftNodeConfig.Member node : nodes) {
            answers.put(
                    node.nodeId(),
                    CompletableFuture.supplyAsync(
                            () -> question.apply(node),
                            task -> Thread.ofVirtual().name("holdfast-probe").start(task)));
        }
        Map<String, T> results = new TreeMap<>();
        answers.forEach((nodeId, answer) -> results.put(nodeId, answer.join()));
        return results;
    }

    ProbeResult ask(RaftNodeConfig.Member node) {
        PeerConnection connection = connections.remove(node);
        try {
            if (connection == null) {
                connection = PeerConnection.open(node.raftAddress(), tls, TIMEOUT);
            }
            ProbeResult result = ask(connection, RaftPeerId.valueOf(node.nodeId()));
            close(connections.put(node, connection));
            return result;
        } catch (IOException | RuntimeException e) {
            // The next request opens a new connection, because another process can have taken over the address.
            close(connection);
            return new ProbeResult.NoAnswer(reason(e));
        }
    }

    private ProbeResult ask(PeerConnection connection, RaftPeerId node) throws IOException {
        // A node that is asked about a group that it does not have refuses in the same way as for other reasons.
        RaftNettyServerReplyProto reply = askForGroups(connection, node);
        List<RaftGroupId> groups =
                ClientProtoUtils.toGroupListReply(reply.getGroupListReply()).getGroupIds();
        if (groups.contains(groupId)) {
            return state(connection, node);
        }
        if (!groups.isEmpty()) {
            return new ProbeResult.NoAnswer("it belongs to another cluster");
        }
        return PeerHeader.hasEarlierData(reply.getGroupListReply())
                ? ProbeResult.NoAnswer.EARLIER_DATA
                : new ProbeResult.NoData();
    }

    private RaftNettyServerReplyProto askForGroups(PeerConnection connection, RaftPeerId node) throws IOException {
        GroupListRequest request = new GroupListRequest(clientId, node, groupId, CallId.getAndIncrement());
        return send(
                connection,
                node,
                request(OptionalLong.empty()).setGroupListRequest(ClientProtoUtils.toGroupListRequestProto(request)),
                TIMEOUT);
    }

    /**
     * Asks the leader for a log index that contains each entry that was committed before this call.
     *
     * @throws IOException if it does not answer, or cannot prove that it is the leader
     */
    public long readIndex(RaftNodeConfig.Member leader) throws IOException {
        RaftPeerId node = RaftPeerId.valueOf(leader.nodeId());
        GroupInfoRequestProto question = ClientProtoUtils.toGroupInfoRequestProto(
                        new GroupInfoRequest(clientId, node, groupId, CallId.getAndIncrement()))
                .toBuilder()
                .setUnknownFields(PeerHeader.readIndex(0))
                .build();
        PeerConnection connection = connections.remove(leader);
        GroupInfoReplyProto reply;
        try {
            if (connection == null) {
                connection = PeerConnection.open(leader.raftAddress(), tls, READ_INDEX_TIMEOUT);
            }
            reply = send(
                            connection,
                            node,
                            request(OptionalLong.empty()).setGroupInfoRequest(question),
                            READ_INDEX_TIMEOUT)
                    .getGroupInfoReply();
        } catch (RefusedException e) {
            close(connections.put(leader, Objects.requireNonNull(connection)));
            throw e;
        } catch (IOException | RuntimeException e) {
            close(connection);
            throw e;
        }
        close(connections.put(leader, connection));
        return PeerHeader.readIndexOf(reply).orElseThrow(() -> new IOException(PeerCheck.tooOld(leader.nodeId())));
    }

    /** {@return the progress of each node that answers in time and has a log entry, by node id} */
    public Map<String, LogProgress> progress(Collection<RaftPeer> nodes, Duration timeout) throws InterruptedException {
        Map<String, LogProgress> entries = new ConcurrentHashMap<>();
        CountDownLatch open = new CountDownLatch(nodes.size());
        for (RaftPeer node : nodes) {
            Thread.ofVirtual().name("holdfast-probe").start(() -> {
                progressOf(node).ifPresent(it -> entries.put(node.getId().toString(), it));
                open.countDown();
            });
        }
        boolean unused = open.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
        return Map.copyOf(entries);
    }

    private Optional<LogProgress> progressOf(RaftPeer node) {
        try (PeerConnection connection = PeerConnection.open(node.getAddress(), tls, TIMEOUT)) {
            LogInfoProto log =
                    groupInfo(connection, node.getId()).getGroupInfoReply().getLogInfo();
            return log.hasLastEntry()
                    ? Optional.of(new LogProgress(
                            TermIndex.valueOf(log.getLastEntry()),
                            log.getApplied().getIndex()))
                    : Optional.empty();
        } catch (IOException | RuntimeException e) {
            LOG.debug("{} did not report its last log entry", node.getId(), e);
            return Optional.empty();
        }
    }

    private RaftNettyServerReplyProto groupInfo(PeerConnection connection, RaftPeerId node) throws IOException {
        GroupInfoRequest request = new GroupInfoRequest(clientId, node, groupId, CallId.getAndIncrement());
        return send(
                connection,
                node,
                request(OptionalLong.empty()).setGroupInfoRequest(ClientProtoUtils.toGroupInfoRequestProto(request)),
                TIMEOUT);
    }

    private RaftNettyServerRequestProto.Builder request(OptionalLong membersIndex) {
        return RaftNettyServerRequestProto.newBuilder().setUnknownFields(check.header(membersIndex));
    }

    private RaftNettyServerReplyProto send(
            PeerConnection connection, RaftPeerId node, RaftNettyServerRequestProto.Builder request, Duration timeout)
            throws IOException {
        return connection.ask(request.build(), timeout, reply -> check.checkReply(node.toString(), reply));
    }

    private ProbeResult state(PeerConnection connection, RaftPeerId node) throws IOException {
        RaftNettyServerReplyProto reply = groupInfo(connection, node);
        PeerHeader header = PeerHeader.of(reply).orElseThrow();
        GroupInfoReply info = ClientProtoUtils.toGroupInfoReply(reply.getGroupInfoReply());
        RaftConfigurationProto members = info.getConf().orElseGet(RaftConfigurationProto::getDefaultInstance);
        LogInfoProto log = info.getLogInfoProto();
        return new ProbeResult.HasData(
                node.toString(),
                members(members.getPeersList()),
                members(members.getOldPeersList()),
                endOf(log),
                info.getRoleInfoProto().getRole() == RaftPeerRole.LEADER,
                header.clusterId(),
                header.membersIndex().orElseThrow());
    }

    static TermIndex endOf(LogInfoProto log) {
        TermIndex entry = log.hasLastEntry() ? TermIndex.valueOf(log.getLastEntry()) : TermIndex.INITIAL_VALUE;
        TermIndex snapshot = log.hasLastSnapshot() ? TermIndex.valueOf(log.getLastSnapshot()) : entry;
        return entry.compareTo(snapshot) >= 0 ? entry : snapshot;
    }

    private static List<RaftNodeConfig.Member> members(List<RaftPeerProto> peers) {
        return RaftPeers.members(ProtoUtils.toRaftPeers(peers));
    }

    /** Shortens the message, which the log and 'cluster status' show while nodes start. */
    private static String reason(Exception e) {
        String reason = StartChecks.reason(e);
        return reason.contains("is uninitialized")
                ? "it is still starting"
                : reason.replaceFirst("^(?:[a-z]+\\.)+([A-Z]\\w*Exception): ", "");
    }

    /**
     * Asks a leader to change the members. It refuses if its members have changed since its answer.
     *
     * @param answer what the leader answered to a probe
     * @param after the new members
     * @param timeout the longest time to wait for the result
     * @throws IOException if the leader refuses, or the result is unknown
     */
    void change(ProbeResult.HasData answer, List<RaftNodeConfig.Member> after, Duration timeout) throws IOException {
        String leaderId = answer.nodeId();
        List<RaftNodeConfig.Member> before = answer.members();
        RaftNodeConfig.Member leader = before.stream()
                .filter(member -> member.nodeId().equals(leaderId))
                .findFirst()
                .orElseThrow();
        SetConfigurationRequest request = RaftPeers.change(RaftPeerId.valueOf(leaderId), groupId, before, after);
        try (PeerConnection connection = PeerConnection.open(leader.raftAddress(), tls, TIMEOUT)) {
            RaftNettyServerReplyProto result = send(
                    connection,
                    request.getServerId(),
                    request(OptionalLong.of(answer.membersIndex()))
                            .setSetConfigurationRequest(ClientProtoUtils.toSetConfigurationRequestProto(request)),
                    timeout);
            RaftClientReply reply = ClientProtoUtils.toRaftClientReply(result.getRaftClientReply());
            if (!reply.isSuccess()) {
                throw new IOException(StartChecks.reason(reply.getException()), reply.getException());
            }
        }
    }

    private static void close(@Nullable PeerConnection connection) {
        if (connection != null) {
            try {
                connection.close();
            } catch (IOException e) {
                LOG.debug("A connection did not close cleanly", e);
            }
        }
    }

    @Override
    public void close() {
        List.copyOf(connections.keySet()).forEach(node -> close(connections.remove(node)));
    }
}
