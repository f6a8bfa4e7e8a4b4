package io.holdfast.zookeeper.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.port.NodeMemory.SharedBytes;
import io.holdfast.port.UnlessStopped;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Sends the frames of one connection in the order in which they are added. Thread safe.
 *
 * <p>Each frame is a promise: a client relies on its locks for two thirds of the session timeout after it has received
 * one. Frames therefore wait while the last renewal is older than a third of the timeout (invariant I3). They also wait
 * here while the client does not keep up, because Netty cannot hold them back.
 */
final class FrameOutput {
    private static final int NOTIFICATION_XID = -1;
    private static final int CONNECTED = 3;

    /** About this much is given to Netty at once, so that the progress of a slow client shows. */
    private static final int CHUNK_BYTES = 16 << 10;

    private final Channel channel;
    private final ConnectionLimits limits;
    private final LongSupplier nanoTime;

    /** Whether the last chunk has left frames behind. Only the thread of the connection uses it. */
    private boolean hasBacklog;

    /** Only the thread of the connection uses it. */
    private BooleanSupplier mayWatch = () -> true;

    // This object's lock guards the fields below.
    private final Deque<Counted<FrameSelection>> frames = new ArrayDeque<>();

    /** Netty has the frames of the first element before this one, and some bytes of the next. */
    private int unsentFrame;

    private int sentBytes;

    private boolean hasNotifications;
    private boolean isFlushScheduled;
    private boolean hasSlice;
    private boolean isEnded;
    private long renewedNanos;
    private long timeoutNanos = Long.MAX_VALUE;

    FrameOutput(Channel channel, ConnectionLimits limits, LongSupplier nanoTime) {
        this.channel = channel;
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.renewedNanos = nanoTime.getAsLong();
    }

    /** Sets the check before notifications leave. No request precedes them, and permissions can end (invariant I9). */
    void checkNotifications(BooleanSupplier isAllowed) {
        mayWatch = isAllowed;
    }

    /** Sets the timeout, once the connection has a session. */
    synchronized void setTimeout(long nanos) {
        timeoutNanos = nanos;
    }

    /** Reports that the cluster has renewed the session for a request that arrived at this time. */
    synchronized void renewed(long arrivedNanos) {
        if (arrivedNanos - renewedNanos > 0) {
            renewedNanos = arrivedNanos;
        }
        if (!frames.isEmpty()) {
            flushLater();
        }
    }

    /** {@return the time since the last renewal, or since the connection was opened, in ns} */
    synchronized long nanosSinceRenewal() {
        return nanoTime.getAsLong() - renewedNanos;
    }

    /** {@return whether frames wait for a renewal} */
    synchronized boolean isHeldBack() {
        return nanosSinceRenewal() > timeoutNanos / 3;
    }

    /** {@return whether a renewal should start now, so that no frame has to wait for it} */
    synchronized boolean needsRenewalSoon() {
        return !isEnded && nanosSinceRenewal() > timeoutNanos / 8;
    }

    /** Runs a task on the thread of the connection when {@link #needsRenewalSoon} would become true. */
    synchronized void whenRenewalIsDue(Runnable task) {
        var unused =
                channel.eventLoop().schedule(task, timeoutNanos / 8 + 1 - nanosSinceRenewal(), TimeUnit.NANOSECONDS);
    }

    /** {@return whether a renewal that starts now can come too late for the next frame} */
    synchronized boolean isNearlyHeldBack() {
        return nanosSinceRenewal() > timeoutNanos / 4;
    }

    void sendReply(int xid, long zxid, int error, String body) {
        send(header(xid, zxid, error).addRaw(body).toString());
    }

    private static JuteWriter header(int xid, long zxid, int error) {
        return new JuteWriter().addInt(xid).addLong(zxid).addInt(error);
    }

    /** {@return the frame for an event} As in ZooKeeper before 3.9, it has no zxid. */
    static String notification(ZnodeEvent event) {
        return header(NOTIFICATION_XID, -1, KeeperError.OK)
                .addInt(event.type())
                .addInt(CONNECTED)
                .addString(event.path())
                .toString();
    }

    void send(String frame) {
        send(frame, false);
    }

    void sendNotification(String frame) {
        send(frame, true);
    }

    private void send(String frame, boolean isNotification) {
        long bytes = (long) FrameSelection.OVERHEAD_BYTES + frame.length();
        if (add(limits.buffers().hold(FrameSelection.of(frame), bytes), isNotification)) {
            flushLater();
        }
    }

    /** Sends notifications that other connections send too. */
    void send(FrameSelection selection, SharedBytes all) {
        if (add(
                limits.buffers()
                        .hold(
                                selection,
                                FrameSelection.OVERHEAD_BYTES
                                        + selection.selected().size() / Byte.SIZE,
                                all),
                true)) {
            flushInSlices();
        }
    }

    /** {@return whether the frames will be sent} */
    private synchronized boolean add(Counted<FrameSelection> counted, boolean isNotification) {
        if (isEnded || counted.get().isEmpty()) {
            counted.free();
            return false;
        }
        hasNotifications |= isNotification;
        return frames.add(counted);
    }

    /** Closes the connection after the frames that can be sent now. Later frames are dropped. */
    synchronized void end() {
        isEnded = true;
        flushLater();
    }

    /** Closes the connection at once. Later frames are dropped. */
    void abort() {
        synchronized (this) {
            isEnded = true;
            frames.forEach(Counted::free);
            frames.clear();
        }
        var unused = channel.close();
    }

    /** Like {@link #abort}, and the kernel drops its unsent bytes too, which would let the client trust its locks. */
    void reset() {
        try {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException e) {
            // The socket is closed already.
        }
        abort();
    }

    synchronized boolean isEnded() {
        return isEnded;
    }

    /** Runs a task on the thread of the connection, unless the node stops. */
    void later(Runnable task) {
        UnlessStopped.execute(channel.eventLoop(), task);
    }

    /** Sends the frames that can be sent. */
    synchronized void flushLater() {
        if (!isFlushScheduled) {
            isFlushScheduled = true;
            later(this::flush);
        }
    }

    private void flush() {
        synchronized (this) {
            isFlushScheduled = false;
        }
        if (hasBacklog || writeIfWritable()) {
            flushInSlices();
        }
    }

    private void flushInSlices() {
        if (claimSlice()) {
            limits.inTimeSlice(channel.eventLoop(), this::runSlice);
        }
    }

    /** {@return whether it had no time slice planned yet} */
    private synchronized boolean claimSlice() {
        boolean isNew = !hasSlice;
        hasSlice = true;
        return isNew;
    }

    private void runSlice() {
        synchronized (this) {
            hasSlice = false;
        }
        if (writeIfWritable()) {
            flushInSlices();
        }
    }

    /** {@return whether more can be sent now} */
    private boolean writeIfWritable() {
        if (!channel.isWritable()) {
            return false;
        }
        hasBacklog = writeChunk();
        return hasBacklog;
    }

    /** {@return whether more can be sent} */
    private boolean writeChunk() {
        ByteBuf bytes = channel.alloc().buffer();
        boolean hasMore;
        boolean isLast;
        synchronized (this) {
            if (hasNotifications && !mayWatch.getAsBoolean()) {
                isEnded = true;
                frames.forEach(Counted::free);
                frames.clear();
            }
            boolean isHeldBack = isHeldBack();
            hasMore = !isHeldBack && takeChunk(bytes);
            hasNotifications &= !frames.isEmpty();
            isLast = isEnded && !hasMore;
        }
        long counted = bytes.readableBytes();
        limits.add(counted);
        var unused = channel.writeAndFlush(bytes).addListener(written -> {
            limits.add(-counted);
            if (isLast || !written.isSuccess()) {
                var unusedToo = channel.close();
            }
        });
        return hasMore;
    }

    /**
     * {@return whether more can be sent} If the limit of memory has dropped a frame, the connection is being closed.
     */
    private synchronized boolean takeChunk(ByteBuf bytes) {
        while (!frames.isEmpty() && bytes.readableBytes() < CHUNK_BYTES) {
            FrameSelection first = frames.getFirst().get().orElse(null);
            if (first == null) {
                return false;
            }
            int next = first.selected().nextSetBit(unsentFrame);
            String frame = first.all().get(next);
            if (sentBytes == 0) {
                bytes.writeInt(frame.length());
            }
            int end = Math.min(frame.length(), sentBytes + CHUNK_BYTES);
            bytes.writeBytes(frame.substring(sentBytes, end).getBytes(ISO_8859_1));
            sentBytes = end == frame.length() ? 0 : end;
            unsentFrame = end == frame.length() ? next + 1 : next;
            if (unsentFrame == first.selected().length()) {
                frames.removeFirst().free();
                unsentFrame = 0;
            }
        }
        return !frames.isEmpty();
    }
}
