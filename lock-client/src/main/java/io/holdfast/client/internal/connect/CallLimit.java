package io.holdfast.client.internal.connect;

import io.grpc.MethodDescriptor;
import io.holdfast.client.HoldfastException;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits how many calls a client has open. If all callers sent their requests at once, busy nodes would spend their
 * time on requests that have already timed out. So the others wait here, in order.
 *
 * <p>The limit follows the response time, because nodes have other clients too: it grows slowly while responses are
 * fast, and shrinks quickly when they are slow (additive increase, multiplicative decrease, as in TCP).
 *
 * <p>Calls that renew or release something are not limited. Thread safe.
 */
final class CallLimit {
    static final int MAX = 1_024;
    static final int MIN = 32;

    /** The limit before the first response. */
    static final int INITIAL = 256;

    /** A response counts as no slower than this: this process may have been frozen. */
    private static final long MAX_RESPONSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2_000);

    /** Weight of the average against one new response. */
    private static final int SMOOTHING = 16;

    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long CHANGE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Set<MethodDescriptor<?, ?>> UNLIMITED = Set.of(
            LockServiceGrpc.getRenewMethod(),
            LockServiceGrpc.getReleaseMethod(),
            LockServiceGrpc.getReleaseAllMethod(),
            LockServiceGrpc.getGiveUpMethod(),
            LockServiceGrpc.getGiveUpAllMethod(),
            SessionServiceGrpc.getRenewSessionsMethod(),
            SessionServiceGrpc.getCloseSessionMethod());

    private final Permits permits = new Permits();

    // Average time of a response, without the time that a node waits for a lock.
    private final AtomicLong usualNanos = new AtomicLong();

    // When the limit last changed.
    private final AtomicLong changedAt;

    // Written by the thread that has just set changedAt.
    private volatile int limit = INITIAL;

    private volatile LastAnswer lastAnswer = new LastAnswer("", 0);

    /** The node that answered last, and when. */
    private record LastAnswer(String endpoint, long atNanos) {}

    CallLimit(long nowNanos) {
        changedAt = new AtomicLong(nowNanos);
    }

    /** A semaphore whose capacity can shrink while permits are in use. */
    private static final class Permits extends Semaphore {
        private static final long serialVersionUID = 1L;

        Permits() {
            super(INITIAL, true);
        }

        void resize(int difference) {
            if (difference > 0) {
                release(difference);
            } else {
                reducePermits(-difference);
            }
        }
    }

    /** {@return how many calls may be open now} */
    int limit() {
        return limit;
    }

    /** {@return the average time of a response, in ns, without the time that a node waits for a lock} */
    long usualNanos() {
        return usualNanos.get();
    }

    /** Records the response to a call that did not wait for a lock. */
    void answered(String endpoint, long nowNanos, long tookNanos) {
        lastAnswer = new LastAnswer(endpoint, nowNanos);
        long took = Math.min(MAX_RESPONSE_NANOS, tookNanos);
        change(nowNanos, usualNanos.updateAndGet(usual -> usual + (took - usual) / SMOOTHING) > SLOW_NANOS);
    }

    /**
     * Records that a node did not answer in time, or reported that it is overloaded. The average does not change,
     * because the node may be dead.
     *
     * @param sentNanos when the call was sent
     * @return whether the node has answered another call since then
     */
    boolean isBusy(String endpoint, long nowNanos, long sentNanos) {
        change(nowNanos, true);
        LastAnswer last = lastAnswer;
        return last.endpoint.equals(endpoint) && last.atNanos - sentNanos > 0;
    }

    private void change(long nowNanos, boolean isSlow) {
        long last = changedAt.get();
        if (nowNanos - last < CHANGE_INTERVAL_NANOS || !changedAt.compareAndSet(last, nowNanos)) {
            return;
        }
        int before = limit;
        int next = isSlow ? Math.max(MIN, before * 3 / 4) : Math.min(MAX, before + MIN);
        limit = next;
        permits.resize(next - before);
    }

    /**
     * Waits until a call may be sent.
     *
     * @return the permit, to be closed when the call has ended
     * @throws HoldfastException.Unavailable if there is none in time; nothing was sent
     */
    Permit enter(MethodDescriptor<?, ?> method, long timeoutNanos) throws InterruptedException {
        if (UNLIMITED.contains(method)) {
            return () -> {};
        }
        if (!permits.tryAcquire(timeoutNanos, TimeUnit.NANOSECONDS)) {
            throw new HoldfastException.Unavailable(
                    false,
                    "too many requests: this client has " + limit + " open calls, and none ended within "
                            + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms; use fewer threads, or try later");
        }
        AtomicBoolean isReleased = new AtomicBoolean();
        return () -> {
            if (isReleased.compareAndSet(false, true)) {
                permits.release();
            }
        };
    }

    /** Allows one call. Only the first {@link #close} counts. */
    interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * Releases the permit of a call that takes longer than a response needs: it waits for a lock at the node, where
     * that costs nothing.
     */
    void releaseAfter(Permit permit, long nanos) {
        if (permits.availablePermits() < limit / 2) {
            CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(permit::close);
        }
    }
}
