package io.holdfast.statemachine.ratis.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyExceptionReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends requests over real connections to a listener with fixed answers. */
class PeerConnectionsTest {
    private static final RaftPeerId PEER = RaftPeerId.valueOf("n2");
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(100);

    private final PeerTls tls = tls();
    private final PeerConnections connections = new PeerConnections(tls, PATIENCE);
    private final List<RaftPortListener> listeners = new ArrayList<>();
    private final List<Socket> idle = new ArrayList<>();
    private final RaftPortCounts counts = new RaftPortCounts();
    private final CountDownLatch isWaiting = new CountDownLatch(1);
    private final CountDownLatch silence = new CountDownLatch(1);
    private InetSocketAddress address = new InetSocketAddress(0);

    PeerTls tls() {
        return PeerTls.none();
    }

    @BeforeEach
    void choosePort() throws IOException {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = new InetSocketAddress(InetAddress.getLoopbackAddress(), free.getLocalPort());
        }
        connections.setAddresses(List.of(RaftPeer.newBuilder()
                .setId(PEER)
                .setAddress("127.0.0.1:" + address.getPort())
                .build()));
    }

    @AfterEach
    void close() throws IOException {
        silence.countDown();
        connections.close();
        for (Socket socket : idle) {
            socket.close();
        }
        for (RaftPortListener listener : listeners) {
            listener.close();
        }
    }

    private RaftPortListener listen(Function<RaftNettyServerRequestProto, RaftNettyServerReplyProto> handler)
            throws IOException {
        RaftPortListener listener = new RaftPortListener(handler, "127.0.0.1:7401", tls, counts, Duration.ofMinutes(2));
        listeners.add(listener);
        listener.listen(address);
        return listener;
    }

    private static RaftNettyServerRequestProto request(long term) {
        return RaftNettyServerRequestProto.newBuilder()
                .setRequestVoteRequest(RequestVoteRequestProto.newBuilder().setCandidateTerm(term))
                .build();
    }

    private static RaftNettyServerReplyProto vote(RaftNettyServerRequestProto request) {
        return RaftNettyServerReplyProto.newBuilder()
                .setRequestVoteReply(RequestVoteReplyProto.newBuilder()
                        .setTerm(request.getRequestVoteRequest().getCandidateTerm()))
                .build();
    }

    private long ask(long term) throws IOException {
        return connections
                .ask(PEER, request(term), PATIENCE, reply -> {})
                .getRequestVoteReply()
                .getTerm();
    }

    @Test
    void each_request_has_its_own_reply() throws Exception {
        listen(PeerConnectionsTest::vote);

        List<CompletableFuture<Long>> replies = new ArrayList<>();
        for (long term = 1; term <= 20; term++) {
            long asked = term;
            replies.add(CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return ask(asked);
                        } catch (IOException e) {
                            throw new IllegalStateException(e);
                        }
                    },
                    Thread::startVirtualThread));
        }

        for (int i = 0; i < replies.size(); i++) {
            assertThat(replies.get(i).get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isEqualTo(i + 1);
        }
    }

    @Test
    void a_restarted_node_gets_a_new_connection() throws Exception {
        listen(PeerConnectionsTest::vote).close();
        assertThatThrownBy(() -> ask(1)).isInstanceOf(IOException.class);
        RaftPortListener first = listen(PeerConnectionsTest::vote);
        ask(1);
        first.close();
        listen(PeerConnectionsTest::vote);

        assertThat(ask(2)).isEqualTo(2);
    }

    @Test
    void a_refused_request_does_not_break_the_connection() throws Exception {
        listen(request -> request.getRequestVoteRequest().getCandidateTerm() > 1
                ? vote(request)
                : RaftNettyServerReplyProto.newBuilder()
                        .setExceptionReply(RaftNettyExceptionReplyProto.newBuilder()
                                .setException(ByteString.copyFromUtf8("not now")))
                        .build());

        assertThatThrownBy(() -> ask(1)).isInstanceOf(RefusedException.class).hasMessage("not now");
        assertThat(ask(2)).isEqualTo(2);
    }

    /** Delays the answer for term 1 until the latch is released. */
    private RaftNettyServerReplyProto voteWithDelayInTermOne(RaftNettyServerRequestProto request) {
        if (request.getRequestVoteRequest().getCandidateTerm() == 1) {
            isWaiting.countDown();
            try {
                silence.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return vote(request);
    }

    /** Waits for a reply that does not come, and expects an exception. */
    private CompletableFuture<Void> askWithoutReply() throws InterruptedException {
        CompletableFuture<Void> waiting = CompletableFuture.runAsync(
                () -> assertThatThrownBy(() -> ask(1)).isInstanceOf(IOException.class), Thread::startVirtualThread);
        assertThat(isWaiting.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        return waiting;
    }

    @Test
    void a_late_reply_is_not_taken_for_that_of_the_next_request() throws Exception {
        listen(this::voteWithDelayInTermOne);

        assertThatThrownBy(() -> connections.ask(PEER, request(1), SHORT_TIMEOUT, reply -> {}))
                .isInstanceOf(SocketTimeoutException.class);
        silence.countDown();

        assertThat(ask(2)).isEqualTo(2);
    }

    @Test
    void closing_the_connections_to_a_member_ends_the_wait_for_its_reply() throws Exception {
        listen(this::voteWithDelayInTermOne);
        ask(3);
        CompletableFuture<Void> waiting = askWithoutReply();

        connections.closeAll(PEER);

        waiting.get(PATIENCE.toSeconds() / 2, TimeUnit.SECONDS);
        assertThat(ask(2)).isEqualTo(2);
    }

    @Test
    void closing_ends_the_wait_for_a_reply() throws Exception {
        listen(this::voteWithDelayInTermOne);
        CompletableFuture<Void> waiting = askWithoutReply();

        connections.close();

        waiting.get(PATIENCE.toSeconds() / 2, TimeUnit.SECONDS);
        assertThatThrownBy(() -> ask(2)).hasMessageContaining("closed");
    }

    @Test
    void another_service_at_the_address_is_reported() throws Exception {
        try (ServerSocket other = new ServerSocket(address.getPort(), 1, InetAddress.getLoopbackAddress())) {
            Thread.startVirtualThread(() -> {
                try (Socket accepted = other.accept()) {
                    accepted.getOutputStream().write("SSH-2.0-Other".getBytes(StandardCharsets.US_ASCII));
                } catch (IOException e) {
                    throw new IllegalStateException(e);
                }
            });

            assertThatThrownBy(() -> ask(1))
                    .hasMessageContaining("127.0.0.1:" + address.getPort())
                    .hasMessageContaining("is not a Holdfast node");
        }
    }

    @Test
    void a_connection_with_invalid_data_is_closed_and_others_are_served() throws Exception {
        listen(PeerConnectionsTest::vote);

        for (byte[] invalid :
                List.of(new byte[] {-1, -1, -1, -1}, new byte[] {127, 0, 0, 0}, new byte[] {0, 0, 0, 3, 7, 7, 7})) {
            try (Socket client = new Socket(address.getAddress(), address.getPort())) {
                client.setSoTimeout((int) PATIENCE.toMillis());
                DataInputStream in = new DataInputStream(client.getInputStream());
                assertThat(in.readNBytes(PeerConnection.GREETING.length)).isEqualTo(PeerConnection.GREETING);
                client.getOutputStream().write(invalid);

                assertThat(in.read()).isNegative();
            }
        }

        assertThat(ask(1)).isEqualTo(1);
    }

    /** Opens 50 connections more than the port keeps, and waits until it has closed that many. */
    private void exceedLimit(boolean beginsRequests) throws IOException {
        for (int i = 0; i < RaftPortListener.MAX_CONNECTIONS + 50; i++) {
            idle.add(new Socket(address.getAddress(), address.getPort()));
            if (beginsRequests) {
                idle.getLast().getOutputStream().write(new byte[] {0, 0, 0, 9});
            }
        }
        await().atMost(PATIENCE).until(() -> counts.tooMany() >= 50);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_new_connection_is_served_although_idle_ones_have_reached_the_limit(boolean beginsRequests) throws Exception {
        listen(PeerConnectionsTest::vote);
        exceedLimit(beginsRequests);

        assertThat(ask(1)).isEqualTo(1);
        await().atMost(PATIENCE).until(() -> counts.tooMany() > 50);
    }

    @Test
    void a_request_that_arrives_byte_by_byte_is_answered() throws Exception {
        listen(PeerConnectionsTest::vote);
        try (Socket client = new Socket(address.getAddress(), address.getPort())) {
            client.setSoTimeout((int) PATIENCE.toMillis());
            client.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(client.getInputStream());
            assertThat(in.readNBytes(PeerConnection.GREETING.length)).isEqualTo(PeerConnection.GREETING);

            for (byte next : Frames.of(request(7))) {
                client.getOutputStream().write(next);
                ask(1); // the listener reads the byte meanwhile
            }

            assertThat(RaftNettyServerReplyProto.parseFrom(Frames.read(in, Frames.LONGEST)))
                    .isEqualTo(vote(request(7)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void idle_connections_do_not_replace_one_that_was_used(boolean beginsRequests) throws Exception {
        listen(PeerConnectionsTest::vote);
        try (PeerConnection used = PeerConnection.open("127.0.0.1:" + address.getPort(), tls, PATIENCE)) {
            used.ask(request(1), PATIENCE, reply -> {});
            exceedLimit(beginsRequests);

            assertThat(used.ask(request(2), PATIENCE, reply -> {})
                            .getRequestVoteReply()
                            .getTerm())
                    .isEqualTo(2);
        }
    }

    @Test
    void a_client_at_the_raft_port_receives_the_address_for_clients() throws Exception {
        listen(PeerConnectionsTest::vote);
        try (Socket client = new Socket(address.getAddress(), address.getPort())) {
            client.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

            assertThat(new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .isEqualTo("HFR1HOLDFAST-CLIENT 127.0.0.1:7401\n");
        }
    }
}
