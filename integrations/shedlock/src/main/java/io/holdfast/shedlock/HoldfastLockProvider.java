package io.holdfast.shedlock;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HandOff;
import io.holdfast.client.History;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobResult;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockEvent;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.ReleaseResult;
import io.holdfast.client.Renewal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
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
 * <p>If {@code lockAtMostFor} is above 24 h, the lease lasts 24 h or {@code lockAtLeastFor}, whichever is longer, and
 * the provider renews it while its process lives. ShedLock allows a provider to free the lock of a dead process
 * earlier.
 *
 * <p>If no node answers, the job is skipped, and the provider logs a warning. If the lock of a running job is revoked,
 * the provider notices that within 3 s and interrupts the thread of the job.
 *
 * <p>The cluster records each run. ShedLock does not tell a provider whether a job has thrown an exception. The result
 * of a run is therefore unknown, unless the job runs within {@link #recordResult}, as with the Spring starter.
 */
public final class HoldfastLockProvider implements ExtensibleLockProvider, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HoldfastLockProvider.class);

    private static final long RETRY_MILLIS = 100;

    /** The most events that the cluster returns for one lock. */
    static final int MAX_EVENTS = 1000;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private static final ThreadLocal<@Nullable Run> INNERMOST_RUN = new ThreadLocal<>();

    private final HoldfastClient client;

    // By job: the owner of a request without a response. It may hold the lock, although the job was skipped.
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
     * An extension that shortens the lock replaces the token by a greater one.
     *
     * @return positive, and greater than the token of each earlier run
     * @throws IllegalStateException if the current thread runs no job under a lock of this class
     */
    public static long currentToken() {
        Run run = unfinished(INNERMOST_RUN.get());
        if (run == null) {
            throw new IllegalStateException("the current thread runs no job that is locked with Holdfast");
        }
        return run.lease.grant().token();
    }

    /**
     * Runs the work of the job that the current thread runs, and records it as a success, or as a failure if it throws
     * an exception. Outside of a job, it only runs the work.
     *
     * @param <T> type of the result
     * @param work all its work
     * @return the result of the work
     * @throws Throwable what the work throws
     */
    public static <T> @Nullable T recordResult(LockingTaskExecutor.TaskWithResult<T> work) throws Throwable {
        Run run = unfinished(INNERMOST_RUN.get());
        if (run == null) {
            return work.call();
        }
        try {
            T result = work.call();
            run.ended(JobResult.SUCCESS, "");
            return result;
        } catch (Throwable e) {
            // Record only the class of the exception, because its message can contain secrets.
            run.ended(JobResult.EXCEPTION, e.getClass().getName());
            throw e;
        }
    }

    /**
     * Takes the lock of a job. Does not wait for another holder.
     *
     * @param configuration the name and the durations
     * @return the lock; empty if another host holds it, no node answers, or the thread is interrupted
     * @throws HoldfastException.InvalidArgument if {@code lockAtLeastFor} is longer than 400 days, or the name is
     *     invalid
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        String name = configuration.getName();
        requireLockAtLeastForFits(configuration);
        LockRequest request = LockRequest.of(name).withTtl(JobLease.ttl(configuration));
        JobStart start = client.jobs().start(name, "", Duration.ZERO);
        try {
            releaseUnanswered(name);
            Acquisition result = start.acquire(request, holder -> {});
            if (result instanceof Acquisition.Granted granted) {
                if (!granted.grant().isHeld()) {
                    // This process was frozen while it waited for the response.
                    LOG.warn("Job {} is skipped, because the grant of its lock arrived too late", name);
                    record(name, () -> start.ended(granted.grant(), JobResult.NO_LOCK, 0));
                    client.release(granted.grant());
                    return Optional.empty();
                }
                Run run = new Run(
                        start,
                        JobLease.start(client, granted.grant(), configuration.getLockAtMostFor()),
                        unfinished(INNERMOST_RUN.get()));
                INNERMOST_RUN.set(run);
                held.incrementAndGet();
                return Optional.of(new JobLock(configuration, run));
            }
            boolean isHeld = result instanceof Acquisition.NotGranted no && no.reason() == Acquisition.Reason.HELD;
            if (!isHeld) {
                LOG.warn("Job {} is skipped, because its lock was not granted: {}", name, result);
            }
            record(name, () -> start.endedWithoutLock(isHeld ? JobResult.SKIPPED : JobResult.NO_LOCK, 0));
        } catch (HoldfastException.InvalidArgument | HoldfastException.FeatureLevelTooLow e) {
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
     * Releases a lock that may have been granted without a response. Otherwise the job would be skipped until its lease
     * expires.
     */
    private void releaseUnanswered(String name) throws InterruptedException {
        Owner owner = unanswered.get(name);
        if (owner != null) {
            client.release(name, owner, OptionalLong.empty());
            unanswered.remove(name, owner);
        }
    }

    /** A request to the record of jobs. */
    private interface Report {
        void send() throws InterruptedException;
    }

    /** No job fails because of its record. */
    private static void record(String name, Report report) throws InterruptedException {
        try {
            report.send();
        } catch (HoldfastException e) {
            LOG.warn("A start of job {} is not recorded: {}", name, e.getMessage());
        }
    }

    private static void requireLockAtLeastForFits(LockConfiguration configuration) {
        if (configuration.getLockAtLeastFor().compareTo(JobLease.LONGEST) > 0) {
            throw new HoldfastException.InvalidArgument(
                    "lockAtLeastFor",
                    "lockAtLeastFor of job " + configuration.getName() + " is " + configuration.getLockAtLeastFor()
                            + "; it must be at most 400 days, because the cluster keeps no lock for longer after its"
                            + " process has ended");
        }
    }

    /** {@return whether a history has all events after a log index, and none of them revokes the token} */
    static boolean excludesRevocation(History history, long token, long index) {
        List<LockEvent> events = history.events();
        boolean isCut = events.size() >= MAX_EVENTS && events.stream().allMatch(it -> it.logIndex() > index);
        return history.firstIndex() <= index + 1
                && !isCut
                && events.stream().noneMatch(it -> it.kind() == LockEvent.Kind.REVOKING && it.token() == token);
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
        final JobStart start;
        final JobLease lease;
        final @Nullable Run outer;

        // Written by the thread that unlocks or extends.
        volatile boolean isFinished;

        // Written by the thread of the job.
        volatile JobResult result = JobResult.FINISHED;
        volatile String error = "";

        Run(JobStart start, JobLease lease, @Nullable Run outer) {
            this.start = start;
            this.lease = lease;
            this.outer = outer;
        }

        void ended(JobResult how, String why) {
            result = how;
            error = why;
        }

        void finish() {
            lease.stop();
            isFinished = true;
            if (unfinished(INNERMOST_RUN.get()) == null) {
                INNERMOST_RUN.remove();
            }
        }
    }

    /** The lock of a job, from the start of the job or its last extension. */
    private final class JobLock extends AbstractSimpleLock {
        private final String name;
        private final Run run;

        JobLock(LockConfiguration configuration, Run run) {
            super(configuration);
            this.name = configuration.getName();
            this.run = run;
        }

        @Override
        protected void doUnlock() {
            run.finish();
            try {
                if (!uninterruptibly(this::release)) {
                    LOG.warn(
                            "The lock of job {} was lost before the job ended, and another host may have run the job at"
                                    + " the same time. If it was not revoked, lockAtMostFor ({}) is too short",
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
            Grant grant = run.lease.grant();
            JobResult end = run.lease.hasInterrupted() ? JobResult.LOST_LOCK : run.result;
            record(name, () -> run.start.ended(grant, end, 0, run.error));
            Duration rest = lockConfiguration.getLockAtLeastFor().minus(run.lease.age());
            if (rest.compareTo(JobLease.SHORTEST) >= 0) {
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

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
            requireLockAtLeastForFits(extended);
            Duration ttl = JobLease.ttl(extended);
            Grant before = run.lease.grant();
            run.lease.setExtending(true);
            try {
                Optional<Grant> after = ttl.compareTo(before.remaining()) < 0
                        ? shorten(before, ttl)
                        : persistently(() -> renew(before, ttl));
                if (after.isPresent()) {
                    run.lease.extended(after.get(), extended.getLockAtMostFor());
                    return Optional.of(new JobLock(extended, run));
                }
                doUnlock();
                return Optional.empty();
            } finally {
                run.lease.setExtending(false);
            }
        }

        /**
         * Hands the lock to a new owner of this job, because a renewal never shortens a lease. A hand-off drops the
         * notice of a revocation. So a lock with a notice is not handed off, and if a notice has arrived just before
         * the hand-off, the lock is released.
         */
        private Optional<Grant> shorten(Grant grant, Duration ttl) {
            // Read before the renewal: a notice that the renewal does not show has a greater index. A node that is far
            // behind reports an index whose events are no longer stored; the lock then keeps its length.
            Optional<Long> index = persistently(() -> {
                long applied = client.stale().get(name).appliedIndex();
                return client.inspect().history(name, 1).firstIndex() <= applied + 1
                        ? Optional.of(applied)
                        : Optional.empty();
            });
            Optional<Grant> renewed = persistently(() -> renew(grant, ttl));
            if (index.isEmpty() || renewed.isEmpty() || renewed.get().notice().isPresent()) {
                return renewed;
            }
            Owner next = Owner.random();
            OptionalLong token = OptionalLong.of(grant.token());
            return persistently(() -> {
                try {
                    // The result does not matter: NotHeld can mean that an earlier attempt has succeeded.
                    HandOff unused = client.holds().handOff(name, grant.owner(), token, next, ttl, "an extended job");
                } catch (HoldfastException.LimitReached | HoldfastException.FeatureLevelTooLow e) {
                    LOG.warn("The lock of job {} is not shortened: {}", name, e.getMessage());
                }
                Optional<Grant> shortened = renew(next, OptionalLong.empty(), ttl);
                if (shortened.isEmpty()) {
                    return renew(grant, ttl);
                }
                if (excludesRevocation(client.inspect().history(name, MAX_EVENTS), grant.token(), index.get())) {
                    return shortened;
                }
                LOG.warn("The lock of job {} is released, because it may have been revoked during the extension", name);
                client.release(shortened.get());
                return Optional.empty();
            });
        }

        private Optional<Grant> renew(Grant grant, Duration ttl) throws InterruptedException {
            return renew(grant.owner(), OptionalLong.of(grant.token()), ttl);
        }

        private Optional<Grant> renew(Owner owner, OptionalLong token, Duration ttl) throws InterruptedException {
            Renewal result = client.renew(name, ((Owner.OneShot) owner).id(), token, Optional.of(ttl));
            return result instanceof Renewal.Renewed renewed ? Optional.of(renewed.grant()) : Optional.empty();
        }

        /** Repeats a call while no node answers, because the job continues in any case and needs the lock. */
        private <T> Optional<T> persistently(Call<Optional<T>> call) {
            while (run.lease.age().compareTo(lockConfiguration.getLockAtMostFor()) < 0
                    && !run.lease.grant().remaining().isZero()) {
                try {
                    return uninterruptibly(call);
                } catch (HoldfastException.Unavailable e) {
                    LOG.warn("The lock of job {} is not extended yet: {}", name, e.getMessage());
                    uninterruptibly(() -> {
                        Thread.sleep(RETRY_MILLIS);
                        return true;
                    });
                }
            }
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
