package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.ratis.wire.RefusedException;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the error messages of a node with wrong settings or invalid requests. */
@Order(1) // it takes longest
class RaftNodeTroubleIT {
    @TempDir
    Path folder;

    private final List<Replicas> clusters = new ArrayList<>();

    @AfterEach
    void stop() {
        clusters.forEach(Replicas::close);
    }

    @Test
    void a_port_in_use_is_named() throws IOException {
        Replicas replicas = cluster(1);
        RaftNodeConfig config = replicas.config("n1");
        try (ServerSocket taken = new ServerSocket(config.bindPort(), 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> replicas.start("n1"))
                    .isInstanceOf(BindException.class)
                    .hasMessageContaining("127.0.0.1:" + taken.getLocalPort())
                    .hasMessageContaining("in use");
        }

        replicas.start("n1");
        replicas.commit(acquire("a", "x"));
    }

    /** By default Ratis would end the process, which is that of the tests. */
    @Test
    void a_port_that_is_taken_after_the_check_is_named() throws IOException {
        Recorder recorder = new Recorder();
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            RaftNodeConfig.Member self =
                    new RaftNodeConfig.Member("n1", "127.0.0.1:" + taken.getLocalPort(), "client-of-n1:7400");
            RaftNodeConfig config = Replicas.config("test", "n1", List.of(self), folder.resolve("n1"));
            Files.createDirectories(RaftSettings.storage(config));
            assertThatThrownBy(() -> RaftNode.startUnchecked(
                            config, new LockStateMachine(recorder, recorder), RaftSettings.group(config)))
                    .isInstanceOf(BindException.class)
                    .hasMessageContaining("127.0.0.1:" + taken.getLocalPort())
                    .hasMessageContaining("in use");
        }
    }

    @Test
    @Tag("faults")
    void a_folder_in_use_and_a_file_instead_of_a_folder_are_named() throws IOException {
        Replicas replicas = cluster(1);
        replicas.startAll();
        RaftNodeConfig used = replicas.config("n1");
        Path file = Files.writeString(folder.resolve("file"), "not a folder");

        assertThatThrownBy(() -> start(Replicas.config("test", "n1", Replicas.members(1), used.folder())))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(used.folder().toString())
                .hasMessageContaining("lock");
        assertThatThrownBy(() -> start(Replicas.config("test", "n1", Replicas.members(1), file)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString());
        replicas.commit(acquire("a", "x"));
    }

    @Test
    void a_folder_of_another_cluster_is_rejected() throws IOException {
        Replicas replicas = cluster(1);
        replicas.startAll();
        RaftNodeConfig config = replicas.config("n1");
        replicas.stopAll();

        assertThatThrownBy(() -> start(Replicas.config("other", "n1", config.members(), config.folder())))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(config.folder().toString())
                .hasMessageContaining("another cluster than other");
    }

    @Test
    @Tag("faults")
    void an_invalid_entry_stops_the_nodes_and_is_never_skipped() throws Exception {
        Replicas replicas = cluster(3);
        replicas.startAll();
        replicas.commit(acquire("a", "x"));
        replicas.agreement();
        long invalidIndex = replicas.leader().appliedIndex() + 1;

        var unused = replicas.leader().node().append("not an entry".getBytes(StandardCharsets.UTF_8), null);
        assertStopsAt(invalidIndex, replicas.all());

        // The entry is still there after a restart.
        replicas.stopAll();
        replicas.startAll();
        assertStopsAt(invalidIndex, replicas.all());
    }

    /**
     * The leader and the next leader stop when they apply the entry. The third node can be left without a majority and
     * wait.
     */
    private static void assertStopsAt(long invalidIndex, List<Replica> all) {
        await().atMost(PATIENCE)
                .until(() -> all.stream()
                                .filter(replica -> !replica.recorder().fatal.isEmpty())
                                .count()
                        >= 2);
        assertThat(all).allSatisfy(replica -> {
            assertThat(replica.appliedIndex()).isLessThan(invalidIndex);
            assertThat(replica.recorder().fatal)
                    .hasSizeLessThan(2)
                    .allSatisfy(reason -> assertThat(reason)
                            .startsWith("Log entry " + invalidIndex + " cannot be applied: the log entry is damaged"));
        });
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(all)
                        .filteredOn(replica -> !replica.recorder().fatal.isEmpty())
                        .allSatisfy(stopped -> {
                            assertThatThrownBy(() -> stopped.node().status()).isInstanceOf(IOException.class);
                            assertThat(stopped.appliedIndex()).isEqualTo(invalidIndex - 1);
                            assertThat(stopped.recorder().leads()).isFalse();
                        }));
    }

    @Test
    void a_client_cannot_write_log_entries_through_the_raft_port() throws Exception {
        Replicas replicas = cluster(1);
        replicas.startAll();
        replicas.leader();
        RaftNodeConfig config = replicas.config("n1");
        RaftClientRequest write = RaftClientRequest.newBuilder()
                .setClientId(ClientId.randomId())
                .setServerId(RaftPeerId.valueOf("n1"))
                .setGroupId(RaftSettings.groupId(config))
                .setMessage(Message.valueOf("not an entry"))
                .setType(RaftClientRequest.writeRequestType())
                .build();

        try (PeerConnection client =
                PeerConnection.open(config.members().get(0).raftAddress(), PeerTls.none(), PATIENCE)) {
            RaftNettyServerRequestProto request = RaftNettyServerRequestProto.newBuilder()
                    .setRaftClientRequest(ClientProtoUtils.toRaftClientRequestProto(write))
                    .build();

            assertThatThrownBy(() -> client.ask(request, PATIENCE, reply -> {}))
                    .isInstanceOf(RefusedException.class)
                    .hasMessageContaining("nodes do not send each other this request");
        }
        replicas.commit(acquire("a", "x"));
        assertThat(replicas.get("n1").recorder().entries).hasSize(1);
    }

    @Test
    void an_entry_that_is_too_large_is_rejected() throws IOException {
        Replicas replicas = cluster(1);
        replicas.startAll();
        Replica node = replicas.leader();

        assertThatThrownBy(() -> node.node().append(new byte[4 << 20], null))
                .isInstanceOf(IllegalArgumentException.class);

        replicas.commit(acquire("a", "x"));
    }

    @Test
    void a_closed_node_appends_nothing() throws Exception {
        Replicas replicas = cluster(1);
        replicas.startAll();
        Replica node = replicas.leader();
        replicas.stopAll();

        assertThat(node.node().append(new Entry(1, 1, List.of())).get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS))
                .isFalse();
        assertThatThrownBy(() -> node.node().status()).isInstanceOf(IOException.class);
        assertThat(node.node().transferLeadership(Duration.ofSeconds(1)).isDone())
                .isFalse();
        node.node().close();
        assertThat(node.recorder().fatal).isEmpty();
    }

    private Replicas cluster(int size) {
        Replicas replicas = Replicas.of(folder, size);
        clusters.add(replicas);
        return replicas;
    }

    private static RaftNode start(RaftNodeConfig config) throws IOException {
        Recorder recorder = new Recorder();
        return RaftNode.start(config, new LockStateMachine(recorder, recorder));
    }
}
