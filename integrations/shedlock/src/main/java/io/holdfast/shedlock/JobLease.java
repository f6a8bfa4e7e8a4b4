package io.holdfast.shedlock;

import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import io.holdfast.client.TokenCheck;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the lease of a running job until {@code lockAtMostFor} is over, and interrupts the thread of the job once if
 * the lock ends earlier. Most leases are never renewed, so no renewal would bring the notice of a revocation, and a
 * thread of this class asks the cluster instead. Thread safe.
 */
final class JobLease {
    private static final Logger LOG = LoggerFactory.getLogger(JobLease.class);

    /** The shortest lease of the cluster. */
    static final Duration SHORTEST = Duration.ofMillis(100);

    /** The longest lease of the cluster. */
    static final Duration LONGEST = Duration.ofDays(400);

    /** A longer {@code lockAtMostFor} is kept by renewals, so that a dead process blocks its job for a day at most. */
    private static final Duration RENEWED_TTL = Duration.ofHours(24);

    /** A lease that ends before {@code lockAtMostFor} is renewed when less than this is left. */
    private static final Duration RENEW_BELOW = Duration.ofHours(23);

    /** If it cannot be renewed, the job has this time to stop. */
    private static final Duration STOP_BELOW = Duration.ofMinutes(10);

    /** As often as a lock with the default TTL is renewed. */
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /**
     * The time from the start of the job or its last extension.
     *
     * @param isCovered whether the lease of the grant lasts until {@code lockAtMostFor} is over
     */
    private record Period(Grant grant, long startNanos, Duration lockAtMostFor, boolean isCovered) {
        static Period from(Grant grant, Duration lockAtMostFor) {
            boolean isCovered = lockAtMostFor.compareTo(RENEWED_TTL) <= 0 || lockAtMostFor.compareTo(grant.ttl()) <= 0;
            return new Period(grant, nowNanos(grant), lockAtMostFor, isCovered);
        }

        /** The client's monotonic clock is only visible as the time that is left of a grant, until its deadline. */
        private static long nowNanos(Grant grant) {
            return grant.deadlineNanos() - grant.remaining().toNanos();
        }

        Duration age() {
            return Duration.ofNanos(nowNanos(grant) - startNanos);
        }

        boolean endsEarlyWithin(Duration time) {
            return !isCovered && grant.remaining().compareTo(time) < 0;
        }
    }

    private final HoldfastClient client;
    private final String name;
    private final Thread job = Thread.currentThread();

    // Written under this object's monitor.
    private volatile Period period;

    // Guarded by this object's monitor.
    private boolean hasThread;
    private boolean isExtending;
    private boolean isInterrupted;
    private boolean isStopped;

    private JobLease(HoldfastClient client, Grant grant, Duration lockAtMostFor) {
        this.client = client;
        this.name = grant.name();
        this.period = Period.from(grant, lockAtMostFor);
    }

    /** Starts to keep the lease of the job that the current thread runs. */
    static JobLease start(HoldfastClient client, Grant grant, Duration lockAtMostFor) {
        JobLease lease = new JobLease(client, grant, lockAtMostFor);
        lease.startThread();
        return lease;
    }

    private synchronized void startThread() {
        hasThread = true;
        Thread thread = new Thread(this::run, "holdfast-job " + name);
        thread.setDaemon(true);
        thread.start();
    }

    /** {@return the TTL for a job} It covers {@code lockAtLeastFor}, which must also hold if the process dies. */
    static Duration ttl(LockConfiguration job) {
        Duration ttl = ttl(job.getLockAtMostFor());
        return ttl.compareTo(job.getLockAtLeastFor()) < 0 ? job.getLockAtLeastFor() : ttl;
    }

    private static Duration ttl(Duration wanted) {
        if (wanted.compareTo(RENEWED_TTL) > 0) {
            return RENEWED_TTL;
        }
        return wanted.compareTo(SHORTEST) < 0 ? SHORTEST : wanted;
    }

    Grant grant() {
        return period.grant();
    }

    /** {@return the time since the start of the job or its last extension; it stops growing when the lease ends} */
    Duration age() {
        return period.age();
    }

    /** Announces an extension. It can replace the token, which must not look like a loss of the lock. */
    synchronized void setExtending(boolean isUnderWay) {
        isExtending = isUnderWay;
    }

    synchronized void extended(Grant grant, Duration lockAtMostFor) {
        period = Period.from(grant, lockAtMostFor);
        if (!hasThread) {
            startThread(); // the job has moved to another thread, and its lease may need renewals now
        }
        notifyAll();
    }

    /** {@return whether the job was told to stop, because its lock ends} */
    synchronized boolean hasInterrupted() {
        return isInterrupted;
    }

    /** Ends the checks and renewals. The job is not interrupted after this. */
    synchronized void stop() {
        isStopped = true;
        notifyAll();
    }

    private void run() {
        try {
            while (awaitNext()) {
                Period checked = period;
                revocation(checked.grant()).ifPresent(why -> interruptJob(checked, why));
                if (checked.endsEarlyWithin(RENEW_BELOW)) {
                    renew(checked);
                }
                if (checked.endsEarlyWithin(STOP_BELOW)) {
                    interruptJob(checked, "cannot be renewed, and ends before lockAtMostFor is over");
                }
            }
        } catch (InterruptedException | HoldfastException.ClientClosed e) {
            LOG.debug("The lock of job {} is no longer checked", name, e);
        }
    }

    private synchronized boolean awaitNext() throws InterruptedException {
        long start = System.nanoTime();
        while (!isStopped) {
            long pause = Math.min(INTERVAL.toNanos(), grant().ttl().toNanos() / 3);
            long left = start + pause - System.nanoTime();
            if (left <= 0) {
                boolean isValid = !grant().remaining().isZero();
                // Another thread may have taken over the work, so a lease is renewed also after the first has ended.
                hasThread = period.isCovered() ? isExtending || (isValid && job.isAlive()) : isValid || !isInterrupted;
                return hasThread;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return false;
    }

    /** {@return why the job must stop; empty if it may continue, or if that is not known} */
    private Optional<String> revocation(Grant checked) throws InterruptedException {
        try {
            if (client.check(name, checked.token()) instanceof TokenCheck.Current current) {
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
            LOG.debug("The lock of job {} cannot be checked", name, e);
            return Optional.empty();
        }
    }

    private void renew(Period before) throws InterruptedException {
        Grant grant = before.grant();
        Duration rest = before.lockAtMostFor().minus(before.age());
        try {
            String owner = ((Owner.OneShot) grant.owner()).id();
            if (client.renew(name, owner, OptionalLong.of(grant.token()), Optional.of(ttl(rest)))
                    instanceof Renewal.Renewed renewed) {
                replace(
                        before,
                        new Period(
                                renewed.grant(),
                                before.startNanos(),
                                before.lockAtMostFor(),
                                rest.compareTo(RENEWED_TTL) <= 0));
            }
        } catch (HoldfastException.ClientClosed e) {
            throw e;
        } catch (HoldfastException e) {
            LOG.warn("The lock of job {} is not renewed yet: {}", name, e.getMessage());
        }
    }

    private synchronized void replace(Period before, Period after) {
        if (period.equals(before)) {
            period = after;
        }
    }

    private synchronized void interruptJob(Period checked, String why) {
        if (!isStopped && !isInterrupted && !isExtending && period.equals(checked)) {
            isInterrupted = true;
            LOG.warn("Job {} is interrupted, because its lock {}", name, why);
            job.interrupt();
        }
    }
}
