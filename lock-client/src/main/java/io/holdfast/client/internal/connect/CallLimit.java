package io.holdfast.client.internal.connect;

import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.connect.AdmissionLock.Turn;
import io.holdfast.client.spi.ClientClock;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Limits how many calls a client has open. Further callers wait here in a FIFO queue, where neither their leases nor
 * the time limits of their attempts have begun. Thread safe.
 *
 * <p>The limit works like the congestion window of TCP. Each fast response raises it by one. A slow or missing response
 * halves it, at most once per round trip.
 */
final class CallLimit {
    /** Also the limit before the first response. */
    static final int MIN = 32;

    static final int MAX = 1_024;

    /** A response is slow if it takes this much longer than twice the fastest one, which measures the distance. */
    private static final long MAX_QUEUEING_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /** The weight of the average response time against one new response. */
    private static final int SMOOTHING = 16;

    private final ClientClock clock;

    // Guards all changes.
    private final AdmissionLock lock = new AdmissionLock();
    private final Set<Permit> queue = new LinkedHashSet<>();
    private volatile int limit = MIN;
    private int openCalls;
    // How many streams of renewals are behind.
    private volatile int pauses;
    private long decreasedAtNanos;

    // The endpoint of the node that has answered last, and the shortest response time of that node.
    private String lastEndpoint = "";
    private long fastestNanos;

    // When any call was last answered.
    private volatile long answeredAtNanos;

    // The moving average of the response time, without the time that a node waits for a lock.
    private volatile long averageNanos;

    CallLimit(ClientClock clock) {
        this.clock = clock;
        this.decreasedAtNanos = clock.nanoTime();
        this.answeredAtNanos = decreasedAtNanos;
    }

    /** {@return how many calls may be open now} */
    int limit() {
        return pauses > 0 ? 0 : limit;
    }

    /** {@return the average time of a response, in ns, without the time that a node waits for a lock} */
    long averageNanos() {
        return averageNanos;
    }

    /**
     * Records a response.
     *
     * @param sentNanos when the call was sent
     * @param mayHaveWaited whether the node was allowed to wait for a lock; then a slow response says nothing about
     *     load
     */
    void answered(String endpoint, long sentNanos, boolean mayHaveWaited) {
        lock.run(Turn.OPEN_CALL, () -> adjust(endpoint, sentNanos, mayHaveWaited));
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // under the lock
    private void adjust(String endpoint, long sentNanos, boolean mayHaveWaited) {
        answeredAtNanos = clock.nanoTime();
        // This process may have been frozen, so one response cannot count for much more than an attempt.
        long took = Math.min(2 * RetrySchedule.ATTEMPT_NANOS, answeredAtNanos - sentNanos);
        if (!endpoint.equals(lastEndpoint)) {
            lastEndpoint = endpoint;
            fastestNanos = MAX_QUEUEING_DELAY_NANOS; // a node that is slow from the start is busy, not far away
        }
        fastestNanos = Math.min(fastestNanos, took);
        boolean isSlow = took > 2 * fastestNanos + MAX_QUEUEING_DELAY_NANOS;
        if (isSlow && mayHaveWaited) {
            return;
        }
        averageNanos = averageNanos + (took - averageNanos) / SMOOTHING;
        if (isSlow) {
            decrease(sentNanos);
        } else {
            limit = Math.min(MAX, limit + 1);
            admit();
        }
    }

    /**
     * Records that a node did not answer in time, or reported that it is overloaded. The average does not change,
     * because the node may be dead.
     *
     * @param sentNanos when the call was sent
     * @return whether the node has answered another call since then, so that it is busy and not dead
     */
    boolean overloaded(String endpoint, long sentNanos) {
        return lock.get(Turn.OPEN_CALL, () -> {
            decrease(sentNanos);
            return lastEndpoint.equals(endpoint) && answeredAtNanos - sentNanos > 0;
        });
    }

    /** A call that was sent before the last decrease says nothing about the present limit. */
    private void decrease(long sentNanos) {
        if (sentNanos - decreasedAtNanos >= 0) {
            decreasedAtNanos = clock.nanoTime();
            limit = Math.max(MIN, limit / 2);
        }
    }

    /** Admits no further call until {@link #resume}. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // under the lock
    void pause() {
        lock.run(Turn.RENEWAL, () -> pauses++);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // under the lock
    void resume() {
        lock.run(Turn.RENEWAL, () -> {
            pauses--;
            admit();
        });
    }

    /** Records that the cluster has answered a renewal, so that calls do not time out during a pause. */
    void answeredDuringPause() {
        answeredAtNanos = clock.nanoTime();
    }

    private void admit() {
        while (openCalls < limit() && !queue.isEmpty()) {
            Iterator<Permit> first = queue.iterator();
            first.next().grant();
            first.remove();
        }
    }

    /**
     * Waits until a call may be sent. The timeout starts again whenever another call is answered.
     *
     * @param maxWaitNanos the time after which responses no longer extend the timeout; can be {@link Long#MAX_VALUE}
     * @return the permit, to be closed when the call has ended
     * @throws HoldfastException.Unavailable if the timeout ends; nothing was sent
     */
    Permit acquire(long timeoutNanos, long maxWaitNanos) throws InterruptedException {
        NodeCalls.requireNotInterrupted();
        Permit permit = new Permit(timeoutNanos);
        if (lock.get(Turn.NEW_CALL, permit::grantOrQueue)) {
            return permit;
        }
        try {
            permit.await(Math.max(timeoutNanos, maxWaitNanos));
            return permit;
        } catch (InterruptedException | RuntimeException e) {
            permit.close();
            throw e;
        }
    }

    /** {@return a permit at once, even above the limit; other calls then wait longer} */
    Permit acquireNow(long timeoutNanos) {
        return lock.get(Turn.NEW_CALL, () -> {
            Permit permit = new Permit(timeoutNanos);
            permit.grant();
            return permit;
        });
    }

    /** A place in the queue, and then the right to one open call. */
    final class Permit implements AutoCloseable {
        private final CountDownLatch granted = new CountDownLatch(1);
        private long leftNanos;
        private boolean hasWaited;

        // Whether this permit counts as an open call. Guarded by the lock of the limit.
        private boolean isOpen;

        private Permit(long timeoutNanos) {
            this.leftNanos = timeoutNanos;
        }

        /** {@return what the wait in the queue has left of the timeout, in ns} */
        long leftNanos() {
            return leftNanos;
        }

        /** {@return whether the call was in the queue} */
        boolean hasWaited() {
            return hasWaited;
        }

        /** {@return whether the call may be sent now} */
        private boolean grantOrQueue() {
            if (openCalls < limit()) {
                grant();
            } else {
                queue.add(this);
            }
            return isOpen;
        }

        private void grant() {
            isOpen = true;
            openCalls++;
            granted.countDown();
        }

        private void await(long maxWaitNanos) throws InterruptedException {
            long start = clock.nanoTime();
            long timeoutNanos = leftNanos;
            hasWaited = true;
            while (true) {
                boolean isGranted = granted.await(leftNanos, TimeUnit.NANOSECONDS);
                long now = clock.nanoTime();
                long silence = Math.min(now - start, now - answeredAtNanos);
                leftNanos = Math.max(0, Math.min(timeoutNanos - Math.max(0, silence), maxWaitNanos - (now - start)));
                if (isGranted) {
                    return;
                }
                if (leftNanos == 0) {
                    throw timedOut(now - start, silence >= timeoutNanos);
                }
            }
        }

        /** Only the first call has an effect. */
        @Override
        public void close() {
            lock.run(Turn.OPEN_CALL, () -> {
                if (isOpen) {
                    isOpen = false;
                    openCalls--;
                    admit();
                } else {
                    queue.remove(this);
                }
            });
        }
    }

    private HoldfastException timedOut(long waitedNanos, boolean isSilent) {
        long millis = TimeUnit.NANOSECONDS.toMillis(waitedNanos);
        return new HoldfastException.Unavailable(
                false,
                isSilent
                        ? "no leader answered the earlier calls of this client, so this one was not sent within "
                                + millis + " ms" + Router.NEXT_STEP
                        : "too many requests: this call was not sent within " + millis + " ms, because this client "
                                + (pauses > 0
                                        ? "is behind with its renewals; hold fewer locks, or use a longer TTL"
                                        : "has " + limit
                                                + " open calls; use fewer threads, or a longer timeout or wait"));
    }
}
