package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Uses the socket that all ports for clients have. */
@Tag("slow")
class StalledOutputTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** More than the buffers of a socket take. */
    private static final int LARGE_BYTES = 32 << 20;

    private final EventLoopGroup thread = EventLoops.create(1, Thread::new);
    private final ClientLimits limits =
            new ClientLimits(Optional.empty(), Optional.empty(), 1 << 20, TIMEOUT, System::nanoTime);
    private final BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
    private final Logger log = (Logger) await("the start of logging")
            .pollInSameThread()
            .until(() -> LoggerFactory.getLogger(StalledOutput.class), Logger.class::isInstance);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final Channel server = new ServerBootstrap()
            .group(thread)
            .channelFactory(() -> new LimitedServerChannel(10, ClientLimits.Port.HTTP, limits))
            .childHandler(new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel connection) {
                    accepted.add(connection);
                }
            })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();

    @AfterEach
    void stop() throws IOException {
        log.detachAppender(lines);
        for (Socket socket : sockets) {
            socket.close();
        }
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Connects a further socket, sends it a large message, and returns the server's end. */
    private Channel connectAndSend() throws IOException, InterruptedException {
        sockets.add(new Socket());
        sockets.getLast().setReceiveBufferSize(4 << 10);
        sockets.getLast().connect(server.localAddress());
        Channel connection = accepted.take();
        var unused = connection.writeAndFlush(Unpooled.wrappedBuffer(new byte[LARGE_BYTES]));
        return connection;
    }

    @Test
    void a_client_that_reads_nothing_is_disconnected_but_no_slow_or_idle_one() throws Exception {
        Channel idle = connectAndSend();
        sockets.get(0).getInputStream().skipNBytes(LARGE_BYTES);
        Channel slow = connectAndSend();
        lines.start();
        log.addAppender(lines);

        // Twice, so that the others outlast the timeout for certain.
        for (int i = 0; i < 2; i++) {
            long start = System.nanoTime();
            Channel stalled = connectAndSend();
            await().pollInterval(Duration.ofMillis(20))
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> {
                        sockets.get(1).getInputStream().skipNBytes(4 << 10);
                        return !stalled.isOpen();
                    });
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(TIMEOUT);
        }

        assertThat(List.of(idle, slow)).allMatch(Channel::isOpen);
        assertThat(limits.counts(ClientLimits.Port.HTTP).tooSlow().sum()).isEqualTo(2);
        assertThat(lines.list)
                .map(ILoggingEvent::getFormattedMessage)
                .anySatisfy(line -> assertThat(line)
                        .contains(":" + sockets.getLast().getLocalPort() + " ", "network.dead-peer-timeout"));
    }
}
