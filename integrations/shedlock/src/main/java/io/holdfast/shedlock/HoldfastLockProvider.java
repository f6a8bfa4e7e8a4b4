package io.holdfast.shedlock;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HandOff;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.ReleaseResult;
import io.holdfast.client.Renewal;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks the jobs of ShedLock in a Holdfast cluster. Thread safe.
 *
 * <p>{@code lockAtMostFor} is the lease of the lock, and {@code lockAtLeastFor} is a second lease that starts when the
 * job ends earlier. The cluster measures both. The wall clocks of the hosts have no influence.
 *
 * <p>If no node answers, the job is skipped, and the provider logs a warning. If the lock of a running job is revoked,
 * the provider notices that within 3 s and interrupts the thread of the job.
 */
public final class HoldfastLockProvider implements ExtensibleLockProvider, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HoldfastLockProvider.class);

    /** The shortest lease of the cluster. */
    private static final Duration MIN_LEASE = Duration.ofMillis(100);

    private static final long RETRY_MILLIS = 100;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private static final ThreadLocal<@Nullable Run> INNERMOST_RUN = new ThreadLocal<>();

    private final HoldfastClient client;

    // By job: the owner of a request without an answer. It may hold the lock, although the job was skipped.
    private final Map<String, Owner> unanswered = new ConcurrentHashMap<>();

    private final AtomicInteger held = new AtomicInteger();

    /**
     * Creates a provider.
     *
     * @param client the caller closes it, after this provider
     */
    public HoldfastLockProvider(HoldfastClient client) {
        this.client = client;
    }

    /**
     * Returns the fencing token of the job that the current thread runs. Pass it to each resource that the job changes.
     *
     * @return positive, and greater than the token of each earlier run
     * @throws IllegalStateException if the current thread runs no job under a lock of this class
     */
    public static long currentToken() {
        Run run = unfinished(INNERMOST_RUN.get());
        if (run == null) {
            throw new IllegalStateException("the current thread runs no job that is locked with Holdfast");
        }
        return run.token;
    }

    /**
     * Takes the lock of a job. Does not wait for another holder.
     *
     * @param configuration the name and the durations
     * @return the lock; empty if another host holds it, no node answers, or the thread is interrupted
     * @throws HoldfastException.InvalidArgument if {@code lockAtMostFor} is longer than 24 h, or the name is invalid
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        String name = configuration.getName();
        LockRequest request = LockRequest.of(name).withTtl(atLeastMinimum(configuration.getLockAtMostFor()));
        try {
            releaseUnanswered(name);
            Acquisition result = client.acquire(request);
            if (result instanceof Acquisition.Granted granted) {
                if (!granted.grant().isHeld()) {
                    // This process was frozen while it waited for the response.
                    LOG.warn("Job {} is skipped, because the grant of its lock arrived too late", name);
                    client.release(granted.grant());
                    return Optional.empty();
                }
                Run run = new Run(
                        granted.grant().token(),
                        RevocationCheck.start(client, granted.grant()),
                        unfinished(INNERMOST_RUN.get()));
                INNERMOST_RUN.set(run);
                held.incrementAndGet();
                return Optional.of(new JobLock(configuration, granted.grant(), run));
            }
            if (!(result instanceof Acquisition.NotGranted no && no.reason() == Acquisition.Reason.HELD)) {
                LOG.warn("Job {} is skipped, because its lock was not granted: {}", name, result);
            }
        } catch (HoldfastException.InvalidArgument e) {
            throw e;
        } catch (HoldfastException e) {
            if (e.mayHaveTakenEffect()) {
                unanswered.put(name, request.owner());
            }
            LOG.warn("Job {} is skipped, because its lock cannot be requested: {}", name, e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return Optional.empty();
    }

    /** Waits until the running jobs have released their locks, 5 s at most. Then the client can be closed. */
    @Override
    public void close() {
        long end = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        try {
            while (held.get() > 0 && System.nanoTime() - end < 0) {
                TimeUnit.MILLISECONDS.sleep(1);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (held.get() > 0) {
            LOG.warn("{} jobs have not ended. Their locks become free when lockAtMostFor is over", held.get());
        }
    }

    /**
     * Releases a lock that may have been granted without an answer. Otherwise the job would be skipped until its lease
     * expires.
     */
    private void releaseUnanswered(String name) throws InterruptedException {
        Owner owner = unanswered.get(name);
        if (owner != null) {
            client.release(name, owner, OptionalLong.empty());
            unanswered.remove(name, owner);
        }
    }

    private static Duration atLeastMinimum(Duration lease) {
        return lease.compareTo(MIN_LEASE) < 0 ? MIN_LEASE : lease;
    }

    private static @Nullable Run unfinished(@Nullable Run innermost) {
        Run run = innermost;
        while (run != null && run.isFinished) {
            run = run.outer;
        }
        return run;
    }

    /** A job that a thread runs. */
    private static final class Run {
        final long token;
        final RevocationCheck check;
        final @Nullable Run outer;

        // Written by the thread that unlocks or extends.
        volatile boolean isFinished;

        Run(long token, RevocationCheck check, @Nullable Run outer) {
            this.check = check;
            this.token = token;
            this.outer = outer;
        }

        void finish() {
            check.stop();
            isFinished = true;
            if (unfinished(INNERMOST_RUN.get()) == null) {
                INNERMOST_RUN.remove();
            }
        }
    }

    /** The lock of a job, from the start of the job or its last extension. */
    private final class JobLock extends AbstractSimpleLock {
        private final String name;
        private final Grant grant;
        private final Run run;

        // The client's monotonic clock is only visible as the time that is left of a grant.
        private final Duration remainingAtStart;
        private final long deadlineAtStartNanos;

        JobLock(LockConfiguration configuration, Grant grant, Run run) {
            super(configuration);
            this.name = configuration.getName();
            this.grant = grant;
            this.run = run;
            this.remainingAtStart = grant.remaining();
            this.deadlineAtStartNanos = grant.deadlineNanos();
        }

        private Duration age() {
            // A notice brings the deadline forward, although no time has passed.
            return remainingAtStart.minus(grant.remaining()).minusNanos(deadlineAtStartNanos - grant.deadlineNanos());
        }

        @Override
        protected void doUnlock() {
            run.finish();
            try {
                if (!uninterruptibly(this::release)) {
                    LOG.warn(
                            "The lock of job {} was lost before the job ended, and another host may have run the job at"
                                    + " the same time. Is lockAtMostFor ({}) too short?",
                            name,
                            lockConfiguration.getLockAtMostFor());
                }
            } catch (HoldfastException e) {
                LOG.warn(
                        "The lock of job {} is not released, and becomes free when lockAtMostFor ({}) is over: {}",
                        name,
                        lockConfiguration.getLockAtMostFor(),
                        e.getMessage());
            } finally {
                held.decrementAndGet();
            }
        }

        /** Releases the lock when {@code lockAtLeastFor} is over. Returns false if it was lost before. */
        private boolean release() throws InterruptedException {
            Duration rest = lockConfiguration.getLockAtLeastFor().minus(age());
            if (rest.compareTo(MIN_LEASE) >= 0) {
                // An owner that nobody uses: its lease expires, even if this process ends now.
                HandOff result = client.holds()
                        .handOff(
                                name,
                                grant.owner(),
                                OptionalLong.of(grant.token()),
                                Owner.random(),
                                rest,
                                "lockAtLeastFor of a finished job");
                return result instanceof HandOff.Done;
            }
            TimeUnit.NANOSECONDS.sleep(rest.toNanos());
            return client.release(grant) instanceof ReleaseResult.Released;
        }

        /** Repeats the request while no node answers, because the job continues in any case and needs the lock. */
        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
            Duration lease = atLeastMinimum(extended.getLockAtMostFor());
            while (age().compareTo(lockConfiguration.getLockAtMostFor()) < 0
                    && !grant.remaining().isZero()) {
                try {
                    Renewal result = uninterruptibly(() -> client.renew(
                            name,
                            ((Owner.OneShot) grant.owner()).id(),
                            OptionalLong.of(grant.token()),
                            Optional.of(lease)));
                    if (result instanceof Renewal.Renewed renewed) {
                        run.check.extended(renewed.grant());
                        return Optional.of(new JobLock(extended, renewed.grant(), run));
                    }
                    break;
                } catch (HoldfastException.Unavailable e) {
                    LOG.warn("The lock of job {} is not extended yet: {}", name, e.getMessage());
                    uninterruptibly(() -> {
                        Thread.sleep(RETRY_MILLIS);
                        return true;
                    });
                }
            }
            doUnlock();
            return Optional.empty();
        }
    }

    /** A call that an interrupt ends. */
    private interface Call<T> {
        T run() throws InterruptedException;
    }

    /** Repeats a call until it is not interrupted: the end of a job must release its lock, also at shutdown. */
    private static <T> T uninterruptibly(Call<T> call) {
        boolean isInterrupted = Thread.interrupted();
        try {
            while (true) {
                try {
                    return call.run();
                } catch (InterruptedException e) {
                    isInterrupted = true;
                }
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
