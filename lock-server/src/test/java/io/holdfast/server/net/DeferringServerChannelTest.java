package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses a real Netty server that sends back what it receives. */
class DeferringServerChannelTest {
    private static final int MAX_CONNECTIONS = 3;
    private static final Duration NEVER = Duration.ofHours(1);
    private static final int CLOSED = -1;

    private final EventLoopGroup acceptThread = EventLoops.create(1, Thread::new);
    private final EventLoopGroup ioThread = EventLoops.create(1, Thread::new);
    private final ClientLimits limits =
            new ClientLimits(Optional.of(MAX_CONNECTIONS + 1), Optional.empty(), System::nanoTime);
    private final PortCounts counts = limits.counts(ClientLimits.Port.CLIENT);
    private final AtomicInteger served = new AtomicInteger();
    private final List<Socket> sockets = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // each test starts it
    private Channel server;

    @ChannelHandler.Sharable
    private final class Echo extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            served.incrementAndGet();
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            var unused = context.writeAndFlush(bytes);
        }
    }

    private void listen(Duration maxSilence) {
        server = new ServerBootstrap()
                .group(acceptThread, ioThread)
                .channelFactory(() -> new DeferringServerChannel(
                        MAX_CONNECTIONS, ClientLimits.Port.CLIENT, limits, Optional.empty(), maxSilence))
                .childHandler(new Echo())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        acceptThread.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        ioThread.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private Socket connect() throws IOException {
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), ((InetSocketAddress) server.localAddress()).getPort());
        socket.setSoTimeout(30_000);
        sockets.add(socket);
        return socket;
    }

    private static Socket assertEchoes(Socket socket) throws IOException {
        socket.getOutputStream().write(42);
        assertThat(socket.getInputStream().read()).isEqualTo(42);
        return socket;
    }

    @Test
    void the_server_receives_a_connection_only_with_its_first_byte() throws IOException {
        listen(NEVER);
        Socket silent = connect();
        assertEchoes(connect());
        assertThat(served).hasValue(1);

        assertEchoes(silent);
        assertThat(served).hasValue(2);
    }

    @Test
    void silent_connections_count_against_the_limit() throws IOException {
        listen(NEVER);
        for (int i = 0; i < MAX_CONNECTIONS; i++) {
            connect();
        }

        assertThat(connect().getInputStream().read()).isEqualTo(CLOSED);
        assertThat(connect().getInputStream().read()).isEqualTo(CLOSED);
        assertThat(counts.tooMany().sum()).isEqualTo(2);
    }

    @Test
    void a_connection_that_stays_silent_is_closed_and_frees_its_place() throws IOException {
        listen(Duration.ofMillis(1));
        for (int i = 0; i < 2 * MAX_CONNECTIONS; i++) {
            assertThat(connect().getInputStream().read()).isEqualTo(CLOSED);
        }

        assertThat(counts.tooSlow().sum()).isEqualTo(2 * MAX_CONNECTIONS);
        assertThat(served).hasValue(0);
    }

    @Test
    @Tag("slow")
    void a_connection_that_has_sent_a_byte_has_no_time_limit() throws IOException {
        listen(Duration.ofSeconds(5));
        Socket active = assertEchoes(connect());
        assertThat(connect().getInputStream().read()).isEqualTo(CLOSED);

        assertEchoes(active);
        assertThat(counts.tooSlow().sum()).isEqualTo(1);
    }

    @Test
    void a_client_that_leaves_without_a_byte_frees_its_place() throws IOException {
        listen(NEVER);
        for (int i = 0; i < MAX_CONNECTIONS; i++) {
            connect().close();
        }

        await().ignoreExceptions().untilAsserted(() -> assertEchoes(connect()));
    }

    @Test
    void closing_the_port_closes_silent_connections_only() throws IOException {
        listen(NEVER);
        Socket silent = connect();
        Socket active = assertEchoes(connect());

        server.close().syncUninterruptibly();

        assertThat(silent.getInputStream().read()).isEqualTo(CLOSED);
        assertEchoes(active);
    }
}
