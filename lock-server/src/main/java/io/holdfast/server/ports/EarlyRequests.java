package io.holdfast.server.ports;

import io.holdfast.port.ConnectionLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Holds back what a client sends to a node that does not know the permissions. A port would have to refuse it
 * (invariant I9), and the clients of other protocols do not repeat a request. If the node needs long to catch up with
 * its leader, the connection is closed: that is the one signal on which all clients move to another node. Used only by
 * the thread of the connection.
 */
final class EarlyRequests extends ChannelInboundHandlerAdapter {
    static final long POLL_MILLIS = 20;

    /** Up to this size, the connection is read, so that the requests of a client that has left are dropped. */
    static final int MAX_BYTES = 64 << 10;

    /** How far the node has come. */
    enum Progress {
        SEEKS_LEADER,
        /** Another node leads, and can serve the client. */
        CATCHES_UP,
        /** This node leads. No node can serve until it has applied its log. */
        APPLIES_OWN_LOG,
        KNOWS_PERMISSIONS
    }

    private final Supplier<Progress> node;
    private final ConnectionLimits limits;
    private final long maxPolls;
    private final Deque<ByteBuf> held = new ArrayDeque<>(1);
    private long heldBytes;
    private long pollsWhileCatchingUp;

    /**
     * Creates it for a new connection.
     *
     * @param leaderWait how long requests wait while the node knows no leader, after which the port refuses them. They
     *     wait for the same time while the node catches up
     */
    EarlyRequests(Supplier<Progress> node, ConnectionLimits limits, Duration leaderWait) {
        this.node = node;
        this.limits = limits;
        this.maxPolls = leaderWait.toMillis() / POLL_MILLIS;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (held.isEmpty() && !mustWait(0)) {
            context.fireChannelRead(message);
            return;
        }
        if (held.isEmpty()) {
            pollsWhileCatchingUp = 0;
            pollLater(context, 1);
        }
        ByteBuf bytes = (ByteBuf) message;
        held.add(bytes);
        heldBytes += bytes.capacity();
        if (heldBytes >= MAX_BYTES) {
            context.channel().config().setAutoRead(false);
        }
        limits.add(bytes.capacity());
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (held.isEmpty()) { // a decoder that has received nothing would ask for more
            context.fireChannelReadComplete();
        }
    }

    private boolean mustWait(long polls) {
        return switch (node.get()) {
            case SEEKS_LEADER -> polls < maxPolls;
            case CATCHES_UP, APPLIES_OWN_LOG -> true;
            case KNOWS_PERMISSIONS -> false;
        };
    }

    private void pollLater(ChannelHandlerContext context, long polls) {
        var unused = context.executor().schedule(() -> poll(context, polls), POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void poll(ChannelHandlerContext context, long polls) {
        if (held.isEmpty()) {
            return;
        }
        if (node.get() == Progress.CATCHES_UP && ++pollsWhileCatchingUp >= maxPolls) {
            var unused = context.close();
            return;
        }
        if (mustWait(polls)) {
            pollLater(context, polls + 1);
            return;
        }
        if (heldBytes >= MAX_BYTES) {
            context.channel().config().setAutoRead(true);
        }
        limits.add(-heldBytes);
        heldBytes = 0;
        while (!held.isEmpty()) {
            context.fireChannelRead(held.remove());
        }
        context.fireChannelReadComplete();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        held.forEach(ByteBuf::release);
        held.clear();
        context.fireChannelInactive();
    }
}
