package io.holdfast.acceptance.ports;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;

/** Renews a hold as the manual tells programs without a library: it is lost after a refusal, or after its TTL. */
final class RenewalLoop implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private volatile long deadlineNanos;
    private volatile boolean isOver;

    /**
     * Starts the renewals.
     *
     * @param renewal returns whether the hold still exists
     */
    RenewalLoop(Duration ttl, Callable<Boolean> renewal) {
        deadlineNanos = System.nanoTime() + ttl.toNanos();
        Thread.startVirtualThread(() -> {
            for (LockSupport.parkNanos(PAUSE.toNanos()); !isLost(); LockSupport.parkNanos(PAUSE.toNanos())) {
                renew(ttl, renewal);
            }
        });
    }

    private void renew(Duration ttl, Callable<Boolean> renewal) {
        long sentNanos = System.nanoTime();
        try {
            if (renewal.call() && !isLost()) {
                deadlineNanos = sentNanos + ttl.toNanos();
            } else {
                isOver = true;
            }
        } catch (Exception e) {
            LoggerFactory.getLogger(RenewalLoop.class).debug("A renewal has failed, and is repeated", e);
        }
        Duration took = Duration.ofNanos(System.nanoTime() - sentNanos);
        if (took.compareTo(PAUSE) > 0) {
            LoggerFactory.getLogger(RenewalLoop.class).warn("A renewal has taken {} ms", took.toMillis());
        }
    }

    boolean isLost() {
        return isOver || System.nanoTime() - deadlineNanos > 0;
    }

    @Override
    public void close() {
        isOver = true;
    }
}
