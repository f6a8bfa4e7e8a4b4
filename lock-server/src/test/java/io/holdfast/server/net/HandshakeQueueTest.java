package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.tls.CertificateAuthority;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients send a real TLS hello and nothing more. The test runs the steps of the handshakes itself. */
class HandshakeQueueTest {
    private static final int CLIENTS = 3 * HandshakeQueue.PLACES;

    private static Path certificate;
    private static Path key;

    private final Queue<Runnable> acceptThread = new ArrayDeque<>();
    private final Queue<Runnable> handshakeThread = new ArrayDeque<>();
    private final List<EmbeddedChannel> connections = new ArrayList<>();
    private final List<Integer> started = new ArrayList<>();

    @BeforeAll
    static void makeCertificate(@TempDir Path folder) throws Exception {
        certificate = folder.resolve("node.pem");
        key = folder.resolve("node.key");
        CertificateAuthority authority =
                CertificateAuthority.create(folder.resolve("ca.pem"), folder.resolve("ca.key"));
        authority.issue("node", List.of("localhost"), certificate, key);
    }

    @BeforeEach
    void connectAll() throws Exception {
        HandshakeQueue queue = new HandshakeQueue(
                acceptThread::add,
                handshakeThread::add,
                Optional.of(SslContextBuilder.forServer(certificate.toFile(), key.toFile())
                        .sslProvider(SslProvider.JDK)
                        .build()));
        SSLEngine client = SSLContext.getDefault().createSSLEngine();
        client.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(1 << 16);
        client.wrap(ByteBuffer.allocate(0), hello);
        hello.flip();
        for (int i = 0; i < CLIENTS; i++) {
            int number = i;
            queue.add(() -> {
                started.add(number);
                connections.add(new EmbeddedChannel());
                queue.begin(connections.getLast());
                connections.getLast().writeInbound(Unpooled.copiedBuffer(hello));
            });
        }
    }

    private void runSteps() {
        while (!handshakeThread.isEmpty() || !acceptThread.isEmpty()) {
            (acceptThread.isEmpty() ? handshakeThread : acceptThread).remove().run();
            assertThat(handshakeThread).hasSizeLessThanOrEqualTo(HandshakeQueue.PLACES);
        }
        connections.forEach(EmbeddedChannel::runPendingTasks);
    }

    @Test
    void few_handshakes_start_at_a_time_and_the_thread_of_the_connections_computes_none() {
        assertThat(started).hasSize(HandshakeQueue.PLACES);
        assertThat(connections).allMatch(it -> it.outboundMessages().isEmpty());
    }

    @Test
    void clients_that_stop_in_their_handshake_keep_nobody_out_and_the_newest_does_not_wait_for_all() {
        runSteps();

        assertThat(connections)
                .hasSize(CLIENTS)
                .noneMatch(it -> it.outboundMessages().isEmpty());
        assertThat(started.subList(HandshakeQueue.PLACES, HandshakeQueue.PLACES + 2))
                .containsExactlyInAnyOrder(HandshakeQueue.PLACES, CLIENTS - 1);
    }

    @Test
    void connections_that_have_closed_free_their_places() {
        connections.forEach(it -> it.unsafe().close(it.voidPromise()));

        runSteps();

        assertThat(started).hasSize(CLIENTS);
    }
}
