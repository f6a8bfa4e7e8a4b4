package io.holdfast.server.net;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioTask;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.ThreadFactory;

/**
 * Creates the threads that serve sockets.
 *
 * <p>A node comes with Netty 4.2. But {@code lock-testing} runs a node inside an application, and Spring Boot 3 selects
 * Netty 4.1 for it. This class therefore uses the event loop that both versions have, although 4.2 has a newer one.
 */
@SuppressWarnings("deprecation")
public final class EventLoops {
    /**
     * A thread gives its tasks as much time as its sockets. By default, Netty 4.2 runs tasks for up to a second before
     * it reads a renewal (invariant I11).
     */
    private static final int SOCKET_PERCENT = 50;

    private EventLoops() {}

    /** {@return a group of this many threads, each of which starts with its first task} */
    public static EventLoopGroup create(int threads, ThreadFactory factory) {
        EventLoopGroup group = new io.netty.channel.nio.NioEventLoopGroup(threads, factory);
        group.forEach(thread -> ((io.netty.channel.nio.NioEventLoop) thread).setIoRatio(SOCKET_PERCENT));
        return group;
    }

    /** Lets a thread of such a group call the task when a socket that is no channel of Netty has bytes to read. */
    static void whenReadable(EventLoop thread, SocketChannel socket, NioTask<SocketChannel> task) {
        ((io.netty.channel.nio.NioEventLoop) thread).register(socket, SelectionKey.OP_READ, task);
    }
}
