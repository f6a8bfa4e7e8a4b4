package io.holdfast.statemachine.upstream;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult.SUCCESS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test its own {@link RatisGroup}, and creates the requests of the servers that the test plays. */
abstract class RatisFixture {
    private static final long NOTHING_COMMITTED = RaftLog.INVALID_LOG_INDEX;
    static final LogEntryProto FIRST = configuration(1, 0, "n1", "n2", "n3");

    /** Describes an assertion that fails when Ratis no longer has the defect. */
    static final String REPAIRED = "Ratis has probably repaired this defect";

    RatisGroup group;

    @BeforeEach
    void createGroup(@TempDir Path folder) {
        group = new RatisGroup(folder);
    }

    @AfterEach
    void stopGroup() throws IOException {
        group.close();
    }

    /** Starts n3. It has entry 0 of the leader n1, and does not know whether that is committed. */
    RaftServer startFollower() throws Exception {
        RaftServer follower = group.start("n3");
        assertThat(answer(heartbeat("n1", "n3", 1).addEntries(FIRST)).getResult())
                .isEqualTo(SUCCESS);
        return follower;
    }

    /** Takes the place of an election timeout: the candidate gets the request with which a leader hands over. */
    void elect(String candidate, String leader, TermIndex last) throws IOException {
        startElection(candidate, leader, last);
        await().until(() -> info(candidate).isLeaderReady());
    }

    void startElection(String candidate, String leader, TermIndex last) throws IOException {
        group.division(candidate)
                .getRaftServer()
                .startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(head(leader, candidate))
                        .setLeaderLastEntry(last.toProto())
                        .build());
    }

    void write(String server, String value) throws Exception {
        submit(server, RaftClientRequest.writeRequestType(), value);
    }

    String read(String server) throws Exception {
        return submit(server, RaftClientRequest.readRequestType(), "");
    }

    private String submit(String id, RaftClientRequest.Type type, String content) throws Exception {
        RaftClientReply reply = submitAsync(id, type, content).get(30, SECONDS);
        assertThat(reply.getException()).isNull();
        return reply.getMessage().getContent().toStringUtf8();
    }

    CompletableFuture<RaftClientReply> submitAsync(String id, RaftClientRequest.Type type, String content)
            throws IOException {
        RaftServer server = group.division(id).getRaftServer();
        return server.submitClientRequestAsync(RaftClientRequest.newBuilder()
                .setClientId(ClientId.randomId())
                .setServerId(server.getId())
                .setGroupId(RatisGroup.ID)
                .setType(type)
                .setMessage(Message.valueOf(content))
                .build());
    }

    AppendEntriesReplyProto answer(AppendEntriesRequestProto.Builder request) throws Exception {
        return send(request).get(30, SECONDS);
    }

    /** Returns when n3 has accepted the request. The reply can come later. */
    CompletableFuture<AppendEntriesReplyProto> send(AppendEntriesRequestProto.Builder request) throws IOException {
        return group.division("n3").getRaftServer().appendEntriesAsync(request.build());
    }

    DivisionInfo info(String id) throws IOException {
        return group.division(id).getInfo();
    }

    RaftLog log() throws IOException {
        return group.division("n3").getRaftLog();
    }

    List<String> members() throws IOException {
        return group.division("n3").getRaftConf().getCurrentPeers().stream()
                .map(peer -> peer.getId().toString())
                .sorted()
                .toList();
    }

    static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofSeconds(30));
    }

    static AppendEntriesRequestProto.Builder request(
            String leader, long term, LogEntryProto previous, LogEntryProto... entries) {
        return heartbeat(leader, "n3", term).setPreviousLog(position(previous)).addAllEntries(List.of(entries));
    }

    static AppendEntriesRequestProto.Builder heartbeat(String leader, String follower, long term) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(head(leader, follower))
                .setLeaderTerm(term)
                .setLeaderCommit(NOTHING_COMMITTED);
    }

    static RaftRpcRequestProto.Builder head(String from, String to) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8(from))
                .setReplyId(ByteString.copyFromUtf8(to))
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(RatisGroup.ID.toByteString()));
    }

    static TermIndexProto position(LogEntryProto entry) {
        return TermIndex.valueOf(entry).toProto();
    }

    static LogEntryProto command(long term, long index, String content) {
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(ClientId.randomId().toByteString())
                        .setLogData(ByteString.copyFromUtf8(content)))
                .build();
    }

    static LogEntryProto configuration(long term, long index, String... members) {
        RaftConfigurationProto.Builder configuration = RaftConfigurationProto.newBuilder();
        RatisGroup.peers(members).forEach(peer -> configuration.addPeers(peer.getRaftPeerProto()));
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(configuration)
                .build();
    }
}
