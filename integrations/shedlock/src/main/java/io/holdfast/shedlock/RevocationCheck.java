package io.holdfast.shedlock;

import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.TokenCheck;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Interrupts the thread of a job once if its lock is revoked. The lock of a job is not renewed, so no renewal would
 * bring the notice, and this class asks the cluster instead. Thread safe.
 */
final class RevocationCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RevocationCheck.class);

    /** As often as a lock with the default TTL is renewed. */
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    private final HoldfastClient client;
    private final Thread job = Thread.currentThread();

    // Replaced when the lock is extended.
    private volatile Grant grant;

    // Guarded by this object's monitor.
    private boolean isOver;

    private RevocationCheck(HoldfastClient client, Grant grant) {
        this.client = client;
        this.grant = grant;
    }

    /** Starts to check the lock of the job that the current thread runs. */
    static RevocationCheck start(HoldfastClient client, Grant grant) {
        RevocationCheck check = new RevocationCheck(client, grant);
        Thread thread = new Thread(check::run, "holdfast-job " + grant.name());
        thread.setDaemon(true);
        thread.start();
        return check;
    }

    void extended(Grant next) {
        grant = next;
    }

    /** Ends the checks. The job is not interrupted after this. */
    synchronized void stop() {
        isOver = true;
        notifyAll();
    }

    private void run() {
        try {
            while (awaitNext()) {
                revocation().ifPresent(this::interruptJob);
            }
        } catch (InterruptedException | HoldfastException.ClientClosed e) {
            LOG.debug("The lock of job {} is no longer checked", grant.name(), e);
        }
    }

    private synchronized boolean awaitNext() throws InterruptedException {
        long pause = Math.min(INTERVAL.toNanos(), grant.ttl().toNanos() / 3);
        long end = System.nanoTime() + pause;
        for (long left = pause; left > 0 && !isOver; left = end - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return !isOver && job.isAlive() && !grant.remaining().isZero();
    }

    /** {@return why the job must stop; empty if it may continue, or if that is not known} */
    private Optional<String> revocation() throws InterruptedException {
        Grant checked = grant;
        try {
            if (client.check(checked.name(), checked.token()) instanceof TokenCheck.Current current) {
                return current.holder()
                        .notice()
                        .map(it ->
                                "is being revoked and ends in " + it.remaining().toMillis() + " ms: " + it.reason());
            }
            // By the rules of ShedLock, a job may run for longer than lockAtMostFor.
            return checked.remaining().isZero() ? Optional.empty() : Optional.of("was revoked or is lost");
        } catch (HoldfastException.ClientClosed e) {
            throw e;
        } catch (HoldfastException e) {
            LOG.debug("The lock of job {} cannot be checked", checked.name(), e);
            return Optional.empty();
        }
    }

    private synchronized void interruptJob(String why) {
        if (!isOver) {
            isOver = true;
            LOG.warn("Job {} is interrupted, because its lock {}", grant.name(), why);
            job.interrupt();
        }
    }
}
