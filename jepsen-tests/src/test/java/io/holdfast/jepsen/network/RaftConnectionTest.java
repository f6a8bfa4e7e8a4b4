package io.holdfast.jepsen.network;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.jepsen.network.ReplyFault.Kind;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Replies at a Raft port. This JVM asks, and a node that counts its requests replies with the number. */
class RaftConnectionTest {
    private static final NetworkPath REPLIES = new NetworkPath("n1", "harness");
    private static final String GREETING = "HFR1";

    /** The first bytes of requests: the fields 2 and 3 of a message. */
    private static final byte APPEND = 2 << 3 | 2;

    private static final byte SNAPSHOT = 3 << 3 | 2;
    private static final int SILENCE_MILLIS = 200;
    private static final int PATIENCE_MILLIS = 20_000;

    private final ProxyNetwork network = new ProxyNetwork();
    private final Site site = network.site("n1");
    private ServerSocket node;
    private Socket peer;
    private DataInputStream replies;
    private DataOutputStream requests;

    @BeforeEach
    void connect() throws IOException {
        node = new ServerSocket(site.listens().raftPort(), 50, InetAddress.getLoopbackAddress());
        Thread.startVirtualThread(this::serve);
        peer = new Socket(InetAddress.getLoopbackAddress(), site.reached().raftPort());
        peer.setTcpNoDelay(true);
        peer.setSoTimeout(PATIENCE_MILLIS);
        replies = new DataInputStream(peer.getInputStream());
        requests = new DataOutputStream(peer.getOutputStream());
        assertThat(new String(replies.readNBytes(GREETING.length()), US_ASCII)).isEqualTo(GREETING);
        assertThat(reply(APPEND)).isEqualTo(1);
    }

    @AfterEach
    void close() throws IOException {
        peer.close();
        node.close();
        network.close();
    }

    @Test
    void a_lost_reply_never_arrives_but_the_next_one_does() throws IOException {
        disturb(Kind.LOST);
        ask(APPEND);
        peer.setSoTimeout(SILENCE_MILLIS);
        assertThatThrownBy(replies::readInt).isInstanceOf(SocketTimeoutException.class);

        network.clear();
        peer.setSoTimeout(PATIENCE_MILLIS);
        assertThat(reply(APPEND)).isEqualTo(3);
        assertThat(network.disturbed(REPLIES)).isEqualTo(1);
    }

    @Test
    void the_connection_breaks_before_a_reply_that_is_cut_off() {
        disturb(Kind.CUT_OFF);

        assertThatThrownBy(() -> reply(APPEND)).isInstanceOf(IOException.class);
    }

    @Test
    void a_late_reply_comes_later() throws IOException {
        disturb(Kind.LATE);
        long asked = System.nanoTime();

        assertThat(reply(APPEND)).isEqualTo(2);
        assertThat(System.nanoTime() - asked).isGreaterThanOrEqualTo(SILENCE_MILLIS * 1_000_000L);
    }

    @Test
    void a_repeated_request_is_answered_twice_and_the_second_reply_counts() throws IOException {
        disturb(Kind.REPEATED);

        assertThat(reply(APPEND)).isEqualTo(3);
        assertThat(reply(APPEND)).isEqualTo(5);
    }

    @Test
    void replies_to_pieces_of_a_snapshot_can_be_chosen() throws IOException {
        network.set(
                REPLIES,
                request -> request == PeerRequest.SNAPSHOT ? new ReplyFault(Kind.REPEATED, 0) : ReplyFault.NONE);

        assertThat(reply(APPEND)).isEqualTo(2);
        assertThat(reply(SNAPSHOT)).isEqualTo(4);
    }

    private void disturb(Kind kind) {
        network.set(REPLIES, request -> new ReplyFault(kind, SILENCE_MILLIS));
    }

    private int reply(byte request) throws IOException {
        ask(request);
        assertThat(replies.readInt()).isEqualTo(Integer.BYTES);
        return replies.readInt();
    }

    private void ask(byte request) throws IOException {
        requests.writeInt(2);
        requests.writeByte(request);
        requests.writeByte(0); // an empty message in that field
    }

    private void serve() {
        try (Socket socket = node.accept()) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            out.writeBytes(GREETING);
            for (int count = 1; ; count++) {
                byte[] request = in.readNBytes(in.readInt());
                assertThat(request).hasSize(2);
                out.writeInt(Integer.BYTES);
                out.writeInt(count);
            }
        } catch (IOException e) {
            return; // the test is over
        }
    }
}
