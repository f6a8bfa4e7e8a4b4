package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioEventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Uses a real Netty server with one thread, and a clock that only the test moves. */
class ReadTurnsTest {
    private static final int CONNECTIONS = 100;

    /** A socket accepts this much although nobody reads. */
    private static final int SENT_BYTES = 16 << 10;

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final EventLoopGroup thread = new NioEventLoopGroup(1);
    private final List<Socket> sockets = new ArrayList<>();
    private final AtomicInteger connected = new AtomicInteger();
    private final AtomicInteger received = new AtomicInteger();
    private final AtomicInteger receivedBeforeLastTurn = new AtomicInteger();

    private final AtomicLong nanos = new AtomicLong();
    private volatile Duration work = Duration.ZERO;
    private volatile int firstSlowPass = 2;

    /** The connections that each pass has read. */
    private final List<Set<Channel>> passes = new ArrayList<>();

    @ChannelHandler.Sharable
    private final class Counter extends SimpleChannelInboundHandler<ByteBuf> {
        private final Set<Channel> served = new HashSet<>();
        private boolean isInPass;

        @Override
        public void channelActive(ChannelHandlerContext context) {
            connected.incrementAndGet();
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            if (passes.size() >= firstSlowPass && passes.size() < 6) {
                nanos.addAndGet(work.toNanos());
            }
            if (served.add(context.channel())) {
                receivedBeforeLastTurn.set(received.get());
            }
            if (!isInPass) {
                isInPass = true;
                passes.add(new HashSet<>());
                context.executor().execute(() -> isInPass = false);
            }
            passes.getLast().add(context.channel());
            received.addAndGet(bytes.readableBytes());
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void the_last_of_many_busy_connections_does_not_wait_for_all_bytes_of_the_others() throws IOException {
        sendAtOnce();

        assertThat(receivedBeforeLastTurn).hasValueLessThan(CONNECTIONS * SENT_BYTES / 2);
    }

    @Test
    void few_of_many_busy_connections_are_read_in_the_same_pass() throws IOException {
        sendAtOnce();

        assertThat(passes.getFirst()).hasSize(CONNECTIONS); // none was busy before
        assertThat(passes.subList(1, passes.size())).allMatch(it -> it.size() <= ReadTurns.TURNS_PER_PASS);
    }

    @Test
    void a_busy_connection_with_expensive_requests_ends_the_pass_for_other_busy_ones() throws IOException {
        work = Duration.ofNanos(ReadTurns.MAX_PASS_NANOS);

        sendAtOnce();

        assertThat(passes.subList(2, 5)).allMatch(it -> it.size() == 1);
    }

    @Test
    void a_connection_that_was_idle_sends_a_long_request_in_one_turn() throws Exception {
        connect();
        sockets.getLast().getOutputStream().write(1);
        await().atMost(TIMEOUT).until(() -> received.get() == 1);
        thread.submit(() -> {}).syncUninterruptibly(); // the turn has ended
        received.set(0);
        nanos.addAndGet(Duration.ofMillis(700).toNanos());

        send();

        assertThat(passes.stream().filter(it -> it.containsAll(passes.getFirst())))
                .as("the passes that have read it")
                .hasSize(2);
    }

    @Test
    void saved_bytes_do_not_extend_a_turn_beyond_its_time() throws Exception {
        connect();
        sockets.getLast().getOutputStream().write(1);
        await().atMost(TIMEOUT).until(() -> received.get() == 1);
        thread.submit(() -> {}).syncUninterruptibly(); // the turn has ended
        nanos.addAndGet(Duration.ofSeconds(2).toNanos());
        work = Duration.ofNanos(ReadTurns.MAX_PASS_NANOS);
        firstSlowPass = 0;

        thread.submit(() -> {
                    sockets.getLast().getOutputStream().write(new byte[SENT_BYTES]);
                    return true;
                })
                .syncUninterruptibly();
        await().atMost(TIMEOUT).until(() -> received.get() == 1 + SENT_BYTES);

        assertThat(passes).hasSizeGreaterThan(4);
    }

    @Test
    void a_new_connection_with_expensive_requests_ends_the_pass_for_other_new_ones() throws IOException {
        work = Duration.ofNanos(ReadTurns.MAX_PASS_NANOS);
        firstSlowPass = 0;

        sendAtOnce();

        assertThat(passes.getFirst()).hasSize(1);
    }

    private void sendAtOnce() throws IOException {
        connect();
        send();
    }

    private void connect() throws IOException {
        ClientLimits limits = new ClientLimits(Optional.empty(), Optional.empty(), nanos::get);
        Channel server = new ServerBootstrap()
                .group(thread)
                .channelFactory(() -> new LimitedServerChannel(CONNECTIONS, ClientLimits.Port.CLIENT, limits))
                .childHandler(new Counter())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
        int port = ((InetSocketAddress) server.localAddress()).getPort();
        for (int i = 0; i < CONNECTIONS; i++) {
            sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
        }
        await().atMost(TIMEOUT).until(() -> connected.get() == CONNECTIONS);
    }

    private void send() {
        // On the thread of the server, so that it finds all bytes at once.
        thread.submit(() -> {
                    for (Socket socket : sockets) {
                        socket.getOutputStream().write(new byte[SENT_BYTES]);
                    }
                    return true;
                })
                .syncUninterruptibly();

        await().atMost(TIMEOUT).until(() -> received.get() == CONNECTIONS * SENT_BYTES);
    }
}
