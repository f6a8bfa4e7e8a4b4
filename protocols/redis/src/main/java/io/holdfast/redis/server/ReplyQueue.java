package io.holdfast.redis.server;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.redis.value.RedisReply;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The replies of one connection in the order of their commands. Published messages keep their place among them. Used
 * only by the thread of the connection.
 *
 * <p>The size of a reply is unknown until its command has run. So the number of commands under way starts small, grows
 * while replies are small, and falls after a large one. While the connection exceeds its fair share of memory, it is
 * one.
 */
final class ReplyQueue {
    /** The most commands that wait for their replies. */
    static final int MAX_PENDING = 1_000;

    private static final int FIRST_WINDOW = 16;

    /** What a command needs besides its bytes on its way to the leader and back. */
    private static final int UNDER_WAY_BYTES = 1_536;

    /** No further command runs while the known replies have this many bytes. */
    private static final long MAX_KNOWN_BYTES = 4L << 20;

    /** The expected size of the replies to all commands under way. They can arrive before the next time slice. */
    private static final long WINDOW_BYTES = 1L << 20;

    /** Bytes after which a buffer with replies is sent. */
    private static final int OUTPUT_CHUNK = 64 << 10;

    /** Messages up to this size wait for further ones. Each of many subscribers can hold that much. */
    private static final int COLLECTED_BYTES = 2 << 10;

    private final ConnectionLimits limits;
    private final Runnable onSlice;
    private final Deque<PendingReply> pending = new ArrayDeque<>();
    private int window = FIRST_WINDOW;
    private int unknown;
    private long knownBytes;
    private boolean isSliceDue;

    /** A reply that may not be known yet. */
    final class PendingReply {
        private @Nullable RedisReply reply;
        private long bytes;
        private boolean wasSubmitted;
        private boolean isPush;
        private boolean closesConnection;

        /** Sets the reply to a command that was submitted. */
        void set(RedisReply result) {
            // Only a full window has shown that the client needs a larger one.
            int wanted = pending.size() >= window / 2 ? window + 1 : window;
            wasSubmitted = true;
            unknown--;
            limits.add(-UNDER_WAY_BYTES);
            keep(result);
            window = Math.clamp(WINDOW_BYTES / bytes, 1, Math.min(wanted, MAX_PENDING));
        }

        private void keep(RedisReply result) {
            if (result instanceof RedisReply.ErrorReply error) {
                limits.activity().error();
                UnsupportedCommands.kindOf(error).ifPresent(limits.activity()::recordUnsupported);
            }
            reply = result;
            bytes = RedisReply.bytes(result);
            knownBytes += bytes;
            limits.add(bytes);
        }
    }

    /** Creates an empty queue. It runs {@code onSlice} when {@link #send} can continue. */
    ReplyQueue(ConnectionLimits limits, Runnable onSlice) {
        this.limits = limits;
        this.onSlice = onSlice;
    }

    int size() {
        return pending.size();
    }

    /** {@return whether another command can run} */
    boolean hasRoom(ChannelHandlerContext context) {
        // Replies that wait only for the node must not grow until the limit of memory closes the connection.
        boolean isNodeBehind = knownBytes >= OUTPUT_CHUNK && canSend(context);
        return !isNodeBehind
                && pending.size() < MAX_PENDING
                && unknown < (limits.exceedsFairShare() ? 1 : window)
                && knownBytes < MAX_KNOWN_BYTES;
    }

    /** {@return whether a message can be added} Replies that wait only for a time slice do not prevent that. */
    boolean hasRoomForMessage(ChannelHandlerContext context) {
        return context.channel().isWritable() && (pending.size() <= 2 * MAX_PENDING || isNextKnown());
    }

    /** {@return whether the known replies should not wait for further ones} */
    boolean isWorthSending() {
        return knownBytes >= COLLECTED_BYTES;
    }

    long knownBytes() {
        return knownBytes;
    }

    /** Keeps the place for a reply that is not known yet. */
    PendingReply reserve() {
        unknown++;
        limits.add(UNDER_WAY_BYTES);
        pending.add(new PendingReply());
        return pending.getLast();
    }

    void add(RedisReply reply) {
        pending.add(new PendingReply());
        pending.getLast().keep(reply);
    }

    /** Adds a message that is not the reply to a command. */
    void push(RedisReply message) {
        add(message);
        pending.getLast().isPush = true;
    }

    /** Adds a reply after which the connection is closed. */
    void addLast(RedisReply reply) {
        add(reply);
        pending.getLast().closesConnection = true;
    }

    /**
     * Sends the replies that are known, up to the first that is not, with one chunk in each time slice. If a client
     * reads as fast as TLS encrypts, a full socket never interrupts this work, and renewals would wait (invariant I11).
     *
     * <p>Only replies to commands on data need time slices. The others are sent at once, so that a client which closes
     * its sending side still gets them.
     */
    void send(ChannelHandlerContext context, int version) {
        while (!isSliceDue && canSend(context)) {
            sendChunk(context, version);
        }
    }

    /** Sends the next chunk if the client has room for it, also if a time slice is due. */
    void sendChunk(ChannelHandlerContext context, int version) {
        if (!canSend(context)) {
            return;
        }
        ByteBuf output = context.alloc().buffer();
        boolean close = false;
        boolean hasData = false;
        long freed = 0;
        while (!close && isNextKnown() && output.readableBytes() < OUTPUT_CHUNK) {
            PendingReply next = pending.remove();
            RedisReply reply = Objects.requireNonNull(next.reply);
            if (next.isPush && reply instanceof RedisReply.Array array) {
                ReplyWriter.writePush(output, array.items(), version);
            } else {
                ReplyWriter.write(output, reply, version);
            }
            freed += next.bytes;
            hasData |= next.wasSubmitted;
            close = next.closesConnection;
        }
        knownBytes -= freed;
        long unsent = output.capacity();
        limits.add(unsent - freed);
        // Before the write, because Netty can report new room, and so call send, from within it.
        if (hasData && output.readableBytes() >= OUTPUT_CHUNK && !isSliceDue) {
            isSliceDue = true;
            limits.inTimeSlice(context.executor(), () -> {
                isSliceDue = false;
                onSlice.run();
            });
        }
        ChannelFuture sent = context.write(output).addListener(done -> limits.add(-unsent));
        if (close) {
            sent.addListener(ChannelFutureListener.CLOSE);
        }
        context.flush();
    }

    private boolean canSend(ChannelHandlerContext context) {
        return isNextKnown() && context.channel().isWritable();
    }

    private boolean isNextKnown() {
        return !pending.isEmpty() && pending.element().reply != null;
    }
}
