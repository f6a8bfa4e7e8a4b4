package io.holdfast.statemachine.ratis.wire;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.nio.channels.Channel;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * Closes a connection on which a message makes no progress for some time. Thread safe.
 *
 * <p>With a timeout of the socket, each read needs seven system calls instead of one. This class sets a timer only if
 * none is set for an earlier time, so a busy connection needs one timer for each timeout period.
 */
final class ReadDeadline {
    private static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("holdfast-raft-deadlines").factory());

    static {
        TIMER.setRemoveOnCancelPolicy(true);
    }

    private static final int WRITE_SLICE = 64 << 10;

    private final Channel channel;
    private boolean isWaiting;
    private boolean hasPassed;
    private long deadlineNanos;
    private @Nullable Future<?> timer;
    private long timerNanos;

    ReadDeadline(Channel channel) {
        this.channel = channel;
    }

    /**
     * Reads a message as {@link Frames#read} does, from a socket that has no timeout.
     *
     * @throws SocketTimeoutException if the message does not begin in time, or stops. The connection is closed then
     */
    byte[] read(DataInputStream from, int limit, Duration timeout) throws IOException {
        return read(from, limit, timeout, wantsNotes -> {});
    }

    /** Does the same, and reports a slow arrival. */
    byte[] read(DataInputStream from, int limit, Duration timeout, Frames.SlowArrival slow) throws IOException {
        begin(System.nanoTime() + timeout.toNanos());
        try {
            return Frames.read(from, limit, wantsNotes -> {
                begin(System.nanoTime() + timeout.toNanos());
                slow.continues(wantsNotes);
            });
        } catch (IOException e) {
            throw hasPassed() ? new SocketTimeoutException("no message within " + timeout.toMillis() + " ms") : e;
        } finally {
            end();
        }
    }

    /**
     * Writes a message that need not fit the buffer of the socket.
     *
     * @throws SocketTimeoutException if the other side takes no more of it. The connection is closed then
     */
    void write(OutputStream to, byte[] frame, Duration timeout) throws IOException {
        try {
            for (int sent = 0; sent < frame.length; sent += WRITE_SLICE) {
                begin(System.nanoTime() + timeout.toNanos());
                to.write(frame, sent, Math.min(WRITE_SLICE, frame.length - sent));
            }
        } catch (IOException e) {
            throw hasPassed() ? new SocketTimeoutException("nothing was sent for " + timeout.toMillis() + " ms") : e;
        } finally {
            end();
        }
    }

    private synchronized void begin(long untilNanos) {
        isWaiting = true;
        deadlineNanos = untilNanos;
        if (timer == null || untilNanos - timerNanos < 0) {
            setTimer();
        }
    }

    private synchronized void end() {
        isWaiting = false;
    }

    private synchronized boolean hasPassed() {
        return hasPassed;
    }

    private synchronized void setTimer() {
        cancel();
        long at = deadlineNanos;
        timerNanos = at;
        timer = TIMER.schedule(() -> check(at), at - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    private void check(long at) {
        synchronized (this) {
            if (timer == null || timerNanos != at) {
                return; // this timer was replaced while it started
            }
            timer = null;
            if (!isWaiting) {
                return;
            }
            if (deadlineNanos - System.nanoTime() > 0) {
                setTimer();
                return;
            }
            hasPassed = true;
        }
        IOUtils.cleanup(null, channel);
    }

    /** Frees the timer of a connection that is closed. */
    synchronized void cancel() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
