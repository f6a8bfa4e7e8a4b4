package io.holdfast.zookeeper.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.door.ConnectionLimits;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;

/**
 * Sends the frames of one connection in the order in which they are added. Thread safe.
 *
 * <p>Each frame is a promise: a client relies on its locks for two thirds of the session timeout after it has received
 * one. Frames therefore wait while the last renewal is older than a third of the timeout (invariant I3).
 */
final class FrameOutput {
    private static final int NOTIFICATION_XID = -1;
    private static final int CONNECTED = 3;

    /** What a waiting frame needs besides its bytes. */
    private static final int FRAME_BYTES = 64;

    private final Channel channel;
    private final ConnectionLimits limits;
    private final LongSupplier nanoTime;

    // This object's lock guards the fields below.
    private List<String> frames = new ArrayList<>();
    private boolean isFlushScheduled;
    private boolean isEnded;
    private long renewedNanos;
    private long timeoutNanos = Long.MAX_VALUE;

    FrameOutput(Channel channel, ConnectionLimits limits, LongSupplier nanoTime) {
        this.channel = channel;
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.renewedNanos = nanoTime.getAsLong();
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

    void sendReply(int xid, long zxid, int error, String body) {
        send(new JuteWriter().addInt(xid).addLong(zxid).addInt(error).addRaw(body));
    }

    /** As in ZooKeeper before 3.9, a notification has no zxid. */
    void sendNotification(ZnodeEvent event) {
        String body = new JuteWriter()
                .addInt(event.type())
                .addInt(CONNECTED)
                .addString(event.path())
                .toString();
        sendReply(NOTIFICATION_XID, -1, KeeperError.OK, body);
    }

    void send(JuteWriter record) {
        String frame = record.toString();
        limits.add(FRAME_BYTES + frame.length());
        synchronized (this) {
            if (!isEnded) {
                frames.add(frame);
                flushLater();
            }
        }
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
            frames.clear();
        }
        var unused = channel.close();
    }

    synchronized boolean isEnded() {
        return isEnded;
    }

    /** Runs a task on the thread of the connection, unless the node stops. */
    void later(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            // The port is closed, and so are its connections.
        }
    }

    private synchronized void flushLater() {
        if (!isFlushScheduled) {
            isFlushScheduled = true;
            later(this::flush);
        }
    }

    private void flush() {
        List<String> taken = List.of();
        boolean isLast;
        synchronized (this) {
            isFlushScheduled = false;
            isLast = isEnded;
            if (!isHeldBack()) {
                taken = frames;
                frames = new ArrayList<>();
            }
        }
        int length = taken.stream().mapToInt(String::length).sum();
        long counted = length + (long) FRAME_BYTES * taken.size();
        ByteBuf bytes = channel.alloc().buffer(length + Integer.BYTES * taken.size());
        taken.forEach(frame -> bytes.writeInt(frame.length()).writeBytes(frame.getBytes(ISO_8859_1)));
        var unused = channel.writeAndFlush(bytes).addListener(written -> {
            limits.add(-counted);
            if (isLast || !written.isSuccess()) {
                var unusedToo = channel.close();
            }
        });
    }
}
