package io.holdfast.core.jobs;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.command.JobTerms.Period;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.view.HoldView;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The record of jobs, which each lock table has.
 *
 * <p>An acquire with {@link JobTerms} announces a run, and the run begins with its grant. It ends with the
 * {@linkplain JobCommand.Report report} of its host. If its hold ends first, the run has failed, whatever its host
 * reports later. So a success is only recorded under the lock.
 *
 * <p>The record also decides whether a start runs. It refuses the acquire if the job is paused or the period of the
 * start is taken, and checks a waiting start again before its grant. The grant takes the period in the same log entry.
 */
public final class JobKeyspace implements HostedKeyspace {
    /** Creates this keyspace. */
    public static final KeyspaceType TYPE = new KeyspaceType() {
        @Override
        public String id() {
            return "jobs";
        }

        @Override
        public int featureLevel() {
            return ReplayLevels.JOBS;
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            JobKeyspace jobs = new JobKeyspace(locks);
            return Loader.of(jobs.store::load, () -> jobs);
        }
    };

    /** The reply to a command that has changed nothing: its job is unknown, or the store has no room for it. */
    public static final Bytes UNCHANGED = new Bytes("unchanged");

    private static final Bytes CHANGED = new Bytes("");

    /** The work of a command, which copies one record a few times. */
    private static final int WORK = 500;

    /**
     * The maximum number of open runs that are examined to find one that is within its time limit. This bounds the work
     * for a job with very many waiting starts (invariant I8).
     */
    private static final int MAX_EXAMINED_RUNS = 1_000;

    private final KeyspaceLocks locks;
    private final JobStore store;

    private JobKeyspace(KeyspaceLocks locks) {
        this.locks = locks;
        this.store = new JobStore(locks);
    }

    // ---- queries

    /** {@return the record of a job} */
    public Optional<JobRecord> job(LockName name) {
        return store.job(name);
    }

    /**
     * Returns jobs in the order of the bytes of their names.
     *
     * @param prefix only names that start with this text; empty for all
     * @param after only names after this one; empty for all
     * @return a view that is valid until the next entry
     */
    public Collection<JobRecord> jobs(String prefix, String after) {
        return store.jobs(prefix, after);
    }

    /** {@return the runs of a job that hold its lock, newest first} */
    public List<RecordedRun> running(LockName name) {
        return store.hasOpenRuns()
                ? store.openRuns(name).stream()
                        .filter(it -> !it.isWaiting())
                        .map(OpenRun::run)
                        .sorted(Comparator.comparingLong(RecordedRun::token).reversed())
                        .toList()
                : List.of();
    }

    /** {@return whether a job has failed, and is neither acknowledged nor paused} */
    public boolean isFailing(JobRecord job, long nowMillis) {
        return job.hasFailed() && !job.isPaused(nowMillis);
    }

    /**
     * {@return whether a job is overdue} A job is never overdue while it is paused, or while one of its runs is within
     * its time limit.
     */
    public boolean isOverdue(JobRecord job, long nowMillis) {
        return job.isPastDue(nowMillis) && !job.isPaused(nowMillis) && !runsWithinTimeLimit(job.name(), nowMillis);
    }

    private boolean runsWithinTimeLimit(LockName job, long nowMillis) {
        return store.openRuns(job).stream().limit(MAX_EXAMINED_RUNS).anyMatch(it -> it.isWithinTimeLimit(nowMillis));
    }

    /** {@return the state of a job at a time of the wall clock} */
    public JobState state(JobRecord job, long nowMillis) {
        if (job.isPaused(nowMillis)) {
            return JobState.PAUSED;
        }
        if (job.hasFailed()) {
            return JobState.FAILED;
        }
        if (isOverdue(job, nowMillis)) {
            return JobState.OVERDUE;
        }
        if (!running(job.name()).isEmpty()) {
            return JobState.RUNNING;
        }
        if (job.notes().isAcknowledged()) {
            return JobState.ACKNOWLEDGED;
        }
        if (job.runs().isEmpty()) {
            return JobState.NOT_RUN;
        }
        return job.runs().getFirst().end().isUnknown() ? JobState.UNKNOWN : JobState.OK;
    }

    /** {@return a job as it is at a time of the wall clock} */
    public JobView view(JobRecord job, long nowMillis) {
        return new JobView(job, state(job, nowMillis), isOverdue(job, nowMillis), running(job.name()));
    }

    /** {@return whether a start must not run, because its job is paused or its period is taken} */
    public boolean skips(LockName name, JobTerms start, long nowMillis) {
        Optional<JobRecord> job = store.job(name);
        return job.filter(it -> it.isPaused(nowMillis)).isPresent()
                || start.period()
                        .filter(period -> hasMarker(name, period)
                                || job.filter(it -> it.taken().excludes(period, start.host(), nowMillis))
                                        .isPresent())
                        .isPresent();
    }

    private boolean hasMarker(LockName job, Period period) {
        return PeriodMarkers.nameOf(job, period).filter(locks::isInUse).isPresent();
    }

    /** {@return the run that has the period of a start, if the record still has it} */
    public Optional<RecordedRun> runOfPeriod(JobRecord job, JobTerms start) {
        return start.period()
                .flatMap(period -> job.taken()
                        .runOf(period, start.host())
                        // A run whose client sent no period has only a start time by the leader's clock, so find it by
                        // that time.
                        .or(() -> Stream.concat(running(job.name()).stream(), job.runs().stream())
                                .filter(it -> period.contains(it.startMillis() + PeriodMarkers.EARLY_MILLIS))
                                .findFirst()));
    }

    /**
     * {@return the simulated hold of a marker lock, if the record has taken the marker's period} This hold tells a host
     * with version 0.8.0 not to run the job; see {@link PeriodMarkers}.
     */
    public Optional<HoldView> markerHold(LockName name) {
        return name.isPeriodMarker()
                ? store.job(PeriodMarkers.jobOf(name))
                        .flatMap(job -> PeriodMarkers.holdOf(name, job, locks.wallTimeMillis()))
                : Optional.empty();
    }

    // ---- what the lock table tells

    /** Deletes records of a principal, because its job would otherwise not get a lock for lack of these bytes. */
    public void makeRoom(String principal, long storeBytes) {
        var unused = store.evictOwn(principal, Math.ceilDiv(storeBytes, StoreShare.KEYSPACE_COPIES));
    }

    /** Notes a new acquire, and returns whether it may get its lock or wait for it. */
    public boolean admit(Command.Acquire acquire) {
        if (acquire.job().isEmpty()) {
            return true;
        }
        JobTerms terms = acquire.job().get();
        LockName name = terms.name().orElse(acquire.name());
        long now = locks.wallTimeMillis();
        boolean isSkipped = skips(name, terms, now);
        // The scheduled time of this start does not count as missed if the start is skipped, or if an earlier run is
        // still within its time limit.
        if (terms.period().isPresent() && (isSkipped || runsWithinTimeLimit(name, now))) {
            JobRecord job = touch(name, acquire.principal(), terms);
            var unused = store.put(job.with(job.timetable().after(terms.period().get(), now)));
        }
        return !isSkipped;
    }

    /** Notes an admitted acquire that is about to get its lock or to wait for it. */
    public void announce(Command.Acquire acquire) {
        if (acquire.job().isPresent() && acquire.owner() instanceof LeaseOwner.OneShot(String owner)) {
            JobTerms terms = acquire.job().get();
            OpenRun run =
                    new OpenRun(acquire.name(), owner, acquire.principal(), started(terms.host(), 0), acquire.job());
            var unused = store.put(withLockOf(run, touch(run.job(), acquire.principal(), terms)));
            store.put(run);
        }
    }

    private static JobRecord withLockOf(OpenRun run, JobRecord job) {
        return job.with(job.notes()
                .withLock(run.lock().equals(job.name()) ? "" : run.lock().value()));
    }

    /** {@return whether a waiter must leave the queue instead of getting the lock} */
    public boolean skipsWaiter(LockName lock, LeaseOwner owner) {
        return store.hasOpenRuns()
                && open(lock, owner)
                        .filter(OpenRun::isWaiting)
                        .filter(it -> skips(
                                it.job(),
                                it.terms().orElseGet(() -> new JobTerms(it.run().host(), 0)),
                                locks.wallTimeMillis()))
                        .isPresent();
    }

    /** Begins the run of an announced acquire, which takes its period. */
    public void granted(LockName lock, LeaseOwner owner, FencingToken token) {
        open(lock, owner).filter(OpenRun::isWaiting).ifPresent(waiting -> {
            OpenRun open = waiting.with(waiting.owner(), started(waiting.run().host(), token.value()));
            store.put(open);
            long now = locks.wallTimeMillis();
            open.period().ifPresent(period -> {
                JobRecord job = recordOf(open);
                store.putInAnyCase(job.with(job.taken().with(period, open.run()))
                        .with(job.timetable().after(period, now)));
            });
            if (open.terms().isEmpty() && hasPeriods()) {
                JobRecord job = recordOf(open);
                var unused = store.put(job.with(job.taken().withUnscheduled(now + PeriodMarkers.EARLY_MILLIS)));
            }
        });
    }

    private boolean hasPeriods() {
        return locks.featureLevel() >= FeatureLevel.SCHEDULED_JOBS;
    }

    /** Follows the waits and holds of runs. Called during the change, so it does not change the lock table. */
    public void onEvent(Event event) {
        if (!store.hasOpenRuns()) {
            return;
        }
        switch (event) {
            case Event.Acquired it -> granted(it.name(), it.owner(), it.token());
            case Event.LeftQueue it ->
                open(it.name(), it.owner()).filter(OpenRun::isWaiting).ifPresent(store::remove);
            case Event.HoldEnded it ->
                holding(it.name(), it.owner(), it.token()).ifPresent(run -> end(run, withoutReport(it), 0, ""));
            case Event.Converted it ->
                holding(it.name(), it.owner(), it.before()).ifPresent(run -> move(run, it.owner(), it.token()));
            case Event.HandedOff it -> {
                holding(it.name(), it.from(), it.before()).ifPresent(run -> move(run, it.to(), it.token()));
                granted(it.name(), it.to(), it.token());
            }
            default -> {}
        }
    }

    private RunEnd withoutReport(Event.HoldEnded hold) {
        if (hasPeriods() && locks.isFromBackup(hold.token().value())) {
            return RunEnd.RESTORED;
        }
        return hold.how() == EndReason.EXPIRED ? RunEnd.VANISHED : RunEnd.LOST_LOCK;
    }

    /** A job can give its lock to a new owner of its own, as ShedLock's provider does to shorten the lease. */
    private void move(OpenRun run, LeaseOwner to, FencingToken token) {
        if (to instanceof LeaseOwner.OneShot(String owner)
                && (owner.equals(run.owner()) || open(run.lock(), to).isEmpty())) {
            store.remove(run);
            RecordedRun moved = run.run().withToken(token.value());
            store.put(run.with(owner, moved));
            if (run.period().isPresent()) {
                JobRecord job = recordOf(run);
                store.putInAnyCase(job.with(job.taken().changed(run.run().token(), moved)));
            }
        } else {
            end(run, RunEnd.LOST_LOCK, 0, "");
        }
    }

    private Optional<OpenRun> open(LockName name, LeaseOwner owner) {
        return owner instanceof LeaseOwner.OneShot(String id) ? store.open(name, id) : Optional.empty();
    }

    private Optional<OpenRun> holding(LockName name, LeaseOwner owner, FencingToken token) {
        return open(name, owner).filter(it -> it.run().token() == token.value());
    }

    private RecordedRun started(String host, long token) {
        return RecordedRun.started(host, token, locks.wallTimeMillis());
    }

    private void end(OpenRun open, RunEnd how, int code, String errorOutput) {
        store.remove(open);
        RecordedRun ended = open.run().ended(how, code, locks.wallTimeMillis());
        boolean isSuccess = how == RunEnd.SUCCESS || (how == RunEnd.FINISHED && !hasPeriods());
        JobRecord job = recordOf(open);
        // The job has not run, so the timetable must wait for this scheduled time again. The other hosts may have
        // skipped their starts, and the job would otherwise not become overdue.
        if (how == RunEnd.NO_LOCK && open.period().isPresent()) {
            job = job.with(job.timetable().reopening(open.period().get(), locks.wallTimeMillis()));
        }
        // If the record does not fit with the error output, store the result without the output.
        if (!store.put(job.with(ended, isSuccess, errorOutput)) && !errorOutput.isEmpty()) {
            var unused = store.put(job.with(ended, isSuccess, ""));
        }
    }

    /**
     * {@return the record of a run's job} If the record was deleted during the run, it is recreated from the terms of
     * that run.
     */
    private JobRecord recordOf(OpenRun run) {
        return store.job(run.job()).isEmpty() && run.terms().isPresent()
                ? withLockOf(run, touch(run.job(), run.principal(), run.terms().get()))
                : touch(run.job(), run.principal());
    }

    private JobRecord touch(LockName name, String principal) {
        long now = locks.wallTimeMillis();
        return store.job(name).orElseGet(() -> JobRecord.of(name, now)).touched(principal, now);
    }

    private JobRecord touch(LockName name, String principal, JobTerms terms) {
        JobRecord job = touch(name, principal);
        if (terms.period().isPresent()) {
            Period period = terms.period().get();
            if (period.graceMillis() != 0 && !job.timetable().hasScheduleOf(period)) {
                // The new schedule replaces the expected time between two successes.
                job = job.expecting(0);
            }
            job = job.with(job.timetable().adopting(period, locks.wallTimeMillis()));
        }
        return terms.expectedMillis() == 0 ? job : job.expecting(terms.expectedMillis());
    }

    // ---- commands

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
        budget.chargeWork(WORK);
        boolean isChanged = switch (JobCommand.decode(command)) {
            case JobCommand.Report it -> it.token() == 0 ? reportWithoutLock(it) : report(it);
            case JobCommand.Expect it -> expect(it);
            case JobCommand.Pause it -> change(it.name(), job -> paused(job, it));
            case JobCommand.Acknowledge it -> change(it.name(), job -> acknowledged(job, it));
            case JobCommand.Forget it -> {
                Optional<JobRecord> job = store.job(it.name());
                job.ifPresent(store::remove);
                yield job.isPresent();
            }
        };
        return new Outcome.KeyspaceReply(isChanged ? CHANGED : UNCHANGED);
    }

    private boolean expect(JobCommand.Expect command) {
        JobRecord job = touch(command.name(), command.principal()).expecting(command.everyMillis());
        return command.everyMillis() != 0
                ? store.put(job)
                : change(command.name(), _ -> job.with(job.timetable().waitingFor(0, locks.wallTimeMillis())));
    }

    private JobRecord paused(JobRecord job, JobCommand.Pause pause) {
        long now = locks.wallTimeMillis();
        return pause.durationMillis() == 0 && !job.isPaused(now)
                ? job
                : job.with(job.notes().pausedUntil(now + pause.durationMillis()))
                        .with(job.timetable().waitingFor(pause.nextMillis(), now));
    }

    private JobRecord acknowledged(JobRecord job, JobCommand.Acknowledge command) {
        long now = locks.wallTimeMillis();
        if (!job.hasFailed() && !isOverdue(job, now)) {
            return job;
        }
        JobRecord known = job.with(job.notes().acknowledged(now));
        return job.hasMissedSchedule(now) ? known.with(job.timetable().waitingFor(command.nextMillis(), now)) : known;
    }

    private boolean change(LockName name, UnaryOperator<JobRecord> change) {
        return store.job(name).map(change).map(store::put).orElse(false);
    }

    private boolean reportWithoutLock(JobCommand.Report report) {
        RecordedRun run = started(report.terms().host(), 0).ended(report.end(), report.code(), 0);
        return store.put(
                touch(report.name(), report.principal(), report.terms()).with(run, false, report.errorOutput()));
    }

    private boolean report(JobCommand.Report report) {
        Optional<OpenRun> open = store.openRuns(report.name(), report.owner()).stream()
                .filter(it -> it.run().token() == report.token())
                .findFirst();
        if (open.isPresent()) {
            end(open.get(), report.end(), report.code(), report.errorOutput());
            return true;
        }
        // The host of an expired lease has not vanished after all.
        return change(
                report.name(),
                job -> job.runs().stream()
                        .filter(run -> run.token() == report.token())
                        .filter(run -> run.end() == RunEnd.VANISHED || run.end() == RunEnd.RESTORED)
                        .findFirst()
                        .map(run -> replaced(job, run, run.ended(RunEnd.LOST_LOCK, 0, run.endMillis())))
                        .orElse(job));
    }

    private static JobRecord replaced(JobRecord job, RecordedRun before, RecordedRun after) {
        return job.withRuns(job.runs().stream()
                        .map(it -> it.equals(before) ? after : it)
                        .toList())
                .with(job.taken().changed(before.token(), after));
    }

    // ---- snapshots

    @Override
    public long bytes() {
        return store.bytes();
    }

    @Override
    public int changeCount() {
        return store.unsaved.size();
    }

    @Override
    public long deletedBytes() {
        return store.unsaved.deletedBytes();
    }

    @Override
    public SortedMap<String, Optional<String>> takeChanges() {
        return store.takeChanges();
    }

    @Override
    public Iterable<Map.Entry<String, String>> records() {
        return () -> store.records().iterator();
    }

    @Override
    public long digest() {
        Digest digest = new Digest();
        store.records().forEach(it -> digest.add(it.getValue()));
        return bytes() == 0 ? 0 : digest.value();
    }
}
