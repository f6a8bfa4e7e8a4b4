package io.holdfast.server.net;

import io.holdfast.port.UnlessStopped;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Lets the new connections of one port start a few at a time, and computes their TLS handshakes on other threads, so
 * that a crowd delays no renewal (invariant I11). All time limits of a connection start when it leaves this queue. Only
 * the accepting thread calls it.
 *
 * <p>A connection has a place only while the node works for it. A client that stops in the middle of its handshake
 * therefore keeps nobody out.
 */
final class HandshakeQueue {
    static final int PLACES = 8;

    private final Executor acceptThread;
    private final Executor handshakeThreads;
    private final Optional<SslContext> tls;
    private final Deque<Runnable> waiting = new ArrayDeque<>();

    /** The connections whose first bytes are not read yet, and the steps of handshakes that wait or run. */
    private final AtomicInteger usedPlaces = new AtomicInteger();

    private boolean wasNewestLast;

    HandshakeQueue(Executor acceptThread, Executor handshakeThreads, Optional<SslContext> tls) {
        this.acceptThread = acceptThread;
        this.handshakeThreads = handshakeThreads;
        this.tls = tls;
    }

    /** Adds a connection whose first bytes have arrived. The action must call {@link #begin}, or close it. */
    void add(Runnable start) {
        waiting.add(start);
        startNext();
    }

    /**
     * The oldest and the newest connection alternate. In a long queue, the clients of the oldest ones are about to give
     * up, so serving only these could finish no handshake at all.
     */
    private void startNext() {
        while (usedPlaces.get() < PLACES && !waiting.isEmpty()) {
            wasNewestLast = !wasNewestLast;
            (wasNewestLast ? waiting.removeLast() : waiting.removeFirst()).run();
        }
    }

    /** Runs the actions of all waiting connections, after the port was closed. */
    void startAll() {
        while (!waiting.isEmpty()) {
            waiting.remove().run();
        }
    }

    /** Gives a connection a place until its first bytes are read, and adds TLS. */
    void begin(Channel connection) {
        usedPlaces.incrementAndGet();
        FirstRead firstRead = new FirstRead();
        connection.pipeline().addLast(firstRead);
        var unused = connection.closeFuture().addListener(closed -> firstRead.free());
        AtomicInteger steps = new AtomicInteger();
        tls.ifPresent(it -> connection
                .pipeline()
                .addLast(it.newHandler(
                        connection.alloc(), step -> run(connection, step, steps.getAndIncrement() == 0))));
    }

    /**
     * A request can arrive together with a later step, and the end of the input must not overtake it. During the first
     * step the socket is read, so that the node notices a client that has given up.
     */
    private void run(Channel connection, Runnable step, boolean isFirst) {
        Optional<ClientChannel> paused =
                !isFirst && connection instanceof ClientChannel client ? Optional.of(client) : Optional.empty();
        paused.ifPresent(ClientChannel::pause);
        usedPlaces.incrementAndGet();
        handshakeThreads.execute(() -> {
            try {
                if (connection.isActive()) {
                    step.run();
                    paused.ifPresent(it -> it.eventLoop().execute(it::resume));
                }
            } catch (RejectedExecutionException e) {
                // The port is closed, and so is the connection.
            } finally {
                freePlace();
            }
        });
    }

    private void freePlace() {
        usedPlaces.decrementAndGet();
        UnlessStopped.execute(acceptThread, this::startNext);
    }

    private final class FirstRead extends ChannelInboundHandlerAdapter {
        private boolean isFreed;

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            context.fireChannelRead(bytes);
            free();
            if (!context.isRemoved()) {
                context.pipeline().remove(this);
            }
        }

        synchronized void free() {
            if (!isFreed) {
                isFreed = true;
                freePlace();
            }
        }
    }
}
