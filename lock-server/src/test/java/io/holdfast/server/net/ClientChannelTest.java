package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.server.overload.FairExecutor;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses a real Netty server with one thread, and a clock that only the test moves. */
class ClientChannelTest {
    private static final int CONNECTIONS = 100;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** A socket accepts this much although nobody reads. */
    private static final int BACKLOG_BYTES = 8 * ClientChannel.READ_BYTES;

    private final EventLoopGroup thread = EventLoops.create(1, Thread::new);
    private final List<Socket> sockets = new ArrayList<>();
    private final List<Channel> channels = new CopyOnWriteArrayList<>();
    private final AtomicInteger received = new AtomicInteger();
    private final AtomicLong nanos = new AtomicLong();

    /** The number of the connection of each read. */
    private final List<Integer> reads = new CopyOnWriteArrayList<>();

    private volatile Duration workOfRead = FairExecutor.TIME_SLICE;
    private volatile boolean stopsReading;

    @ChannelHandler.Sharable
    private final class Counter extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            channels.add(context.channel());
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            nanos.addAndGet(workOfRead.toNanos());
            reads.add(channels.indexOf(context.channel()));
            received.addAndGet(bytes.readableBytes());
            context.channel().config().setAutoRead(!stopsReading);
        }
    }

    @BeforeEach
    void connect() throws IOException {
        ClientLimits limits = new ClientLimits(Optional.empty(), Optional.empty(), nanos::get);
        Channel server = new ServerBootstrap()
                .group(thread)
                .channelFactory(() -> new LimitedServerChannel(CONNECTIONS, ClientLimits.Port.HTTP, limits, nanos::get))
                .childHandler(new Counter())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
        for (int i = 0; i < CONNECTIONS; i++) {
            sockets.add(new Socket(
                    InetAddress.getLoopbackAddress(), ((InetSocketAddress) server.localAddress()).getPort()));
            await().pollInterval(Duration.ofMillis(1)).atMost(TIMEOUT).until(() -> channels.size() == sockets.size());
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Sends on the thread of the server, so that it finds all bytes at once. The last connection sends other bytes. */
    private int send(int bytesOfEach, int bytesOfLast) {
        thread.submit(() -> {
                    for (Socket socket : sockets) {
                        socket.getOutputStream()
                                .write(new byte[socket.equals(sockets.getLast()) ? bytesOfLast : bytesOfEach]);
                    }
                    return true;
                })
                .syncUninterruptibly();
        return (CONNECTIONS - 1) * bytesOfEach + bytesOfLast;
    }

    private void awaitBytes(int bytes) {
        await().atMost(TIMEOUT).until(() -> received.get() == bytes);
    }

    @Test
    void a_small_request_is_read_before_the_backlogs_of_all_other_connections() {
        awaitBytes(send(BACKLOG_BYTES, 100));

        assertThat(reads.indexOf(CONNECTIONS - 1)).isLessThan(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void clients_that_renew_and_other_clients_do_not_wait_for_all_small_requests_of_each_other(boolean lastRenews) {
        useAllConnections();
        channels.stream()
                .filter(it -> it.equals(channels.getLast()) == lastRenews)
                .forEach(it -> ClientEntry.of(it).recordRenewal());

        awaitBytes(send(100, 100));

        assertThat(reads.indexOf(CONNECTIONS - 1)).isLessThanOrEqualTo(FairExecutor.TASKS_PER_ITERATION);
        awaitBytes(2 * send(100, 100));
    }

    @Test
    void a_principal_with_one_connection_does_not_wait_for_all_connections_of_another() {
        useAllConnections();
        channels.forEach(it -> ClientEntry.of(it).setPrincipal(it.equals(channels.getLast()) ? "quiet" : "busy"));

        awaitBytes(send(100, 100));

        assertThat(reads.indexOf(CONNECTIONS - 1)).isLessThan(FairExecutor.TASKS_PER_ITERATION + 4);
    }

    @Test
    void a_request_and_a_single_event_do_not_wait_for_the_output_of_other_connections() {
        int events = 1_000;
        thread.submit(() -> {
                    ClientChannel.outputSlices(channels.getFirst()).execute(new FutureTask<>(() -> {
                        sockets.get(2).getOutputStream().write(1);
                        return true;
                    }));
                    for (int i = 0; i < events; i++) {
                        ClientChannel.outputSlices(channels.getFirst()).execute(() -> reads.add(0));
                    }
                    ClientChannel.outputSlices(channels.get(1)).execute(() -> reads.add(1));
                    return true;
                })
                .syncUninterruptibly();

        await().atMost(TIMEOUT).until(() -> reads.size() == events + 2);
        assertThat(reads.subList(0, events / 2)).contains(1, 2);
    }

    private void useAllConnections() {
        awaitBytes(send(1, 1));
        received.set(0);
        reads.clear();
    }

    @Test
    void the_first_read_of_a_connection_does_not_wait_for_other_small_requests() {
        awaitBytes(send(1, 0));
        received.set(0);
        reads.clear();

        awaitBytes(send(100, 100));

        assertThat(reads.indexOf(CONNECTIONS - 1)).isLessThanOrEqualTo(FairExecutor.TASKS_PER_ITERATION);
    }

    @Test
    void backlogs_that_need_little_time_get_as_many_turns_as_small_requests() {
        workOfRead = Duration.ZERO;
        useAllConnections();
        int large = FairExecutor.TASKS_PER_ITERATION;
        thread.submit(() -> {
                    for (int i = 0; i < CONNECTIONS; i++) {
                        sockets.get(i).getOutputStream().write(new byte[i < large ? ClientChannel.READ_BYTES : 1]);
                    }
                    return true;
                })
                .syncUninterruptibly();

        awaitBytes(large * ClientChannel.READ_BYTES + CONNECTIONS - large);

        assertThat(reads.getLast()).as("a small request").isGreaterThanOrEqualTo(large);
    }

    @Test
    void a_slice_ends_with_its_time_so_that_all_backlogs_begin_before_one_ends() {
        awaitBytes(send(BACKLOG_BYTES, BACKLOG_BYTES));

        assertThat(reads.subList(0, 2 * CONNECTIONS).stream().distinct()).hasSize(CONNECTIONS);
    }

    @Test
    void a_long_request_that_needs_little_time_is_read_in_one_slice() {
        workOfRead = Duration.ZERO;

        awaitBytes(send(BACKLOG_BYTES, BACKLOG_BYTES));

        assertThat(reads.lastIndexOf(0) - reads.indexOf(0)).isEqualTo(BACKLOG_BYTES / ClientChannel.READ_BYTES - 1);
    }

    @Test
    void a_handler_can_stop_the_reading_of_a_backlog_and_continue_it() {
        stopsReading = true;
        int bytes = send(0, BACKLOG_BYTES);
        awaitBytes(ClientChannel.READ_BYTES);
        sockets.forEach(any -> thread.schedule(() -> {}, 0, TimeUnit.SECONDS).syncUninterruptibly());
        assertThat(reads).hasSize(1);

        stopsReading = false;
        channels.getLast().config().setAutoRead(true);

        awaitBytes(bytes);
    }

    @Test
    void the_end_of_the_input_waits_while_the_connection_is_paused() throws IOException {
        ClientChannel paused = (ClientChannel) channels.getLast();
        thread.submit(paused::pause).syncUninterruptibly();

        sockets.getLast().shutdownOutput();
        sockets.getFirst().getOutputStream().write(1);
        awaitBytes(1);
        thread.submit(() -> {}).syncUninterruptibly();
        assertThat(paused.isActive()).isTrue();

        thread.execute(paused::resume);
        await().atMost(TIMEOUT).until(() -> !paused.isActive());
    }
}
