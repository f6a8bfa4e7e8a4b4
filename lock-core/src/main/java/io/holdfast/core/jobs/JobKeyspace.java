package io.holdfast.core.jobs;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The record of jobs, which each lock table has.
 *
 * <p>An acquire with {@link JobTerms} announces a run, and the run begins with its grant. It ends with the
 * {@linkplain JobCommand.Report report} of its host. If its hold ends first, the run has failed, whatever its host
 * reports later. So a success is only recorded under the lock.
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

    // ---- what the lock table tells

    /** Deletes records of a principal, because its job would otherwise not get a lock for lack of these bytes. */
    public void makeRoom(String principal, long storeBytes) {
        var unused = store.evictOwn(principal, Math.ceilDiv(storeBytes, StoreShare.KEYSPACE_COPIES));
    }

    /** Notes a new acquire that is about to get its lock or to wait for it. */
    public void announce(Command.Acquire acquire) {
        if (acquire.job().isPresent() && acquire.owner() instanceof LeaseOwner.OneShot(String owner)) {
            JobTerms terms = acquire.job().get();
            var unused = store.put(touch(acquire.name(), acquire.principal(), terms));
            store.put(new OpenRun(acquire.name(), owner, acquire.principal(), started(terms.host(), 0)));
        }
    }

    /** Begins the run of an announced acquire. */
    public void granted(LockName name, LeaseOwner owner, FencingToken token) {
        open(name, owner)
                .filter(OpenRun::isWaiting)
                .ifPresent(it -> store.put(new OpenRun(
                        name, it.owner(), it.principal(), started(it.run().host(), token.value()))));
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
                holding(it.name(), it.owner(), it.token())
                        .ifPresent(
                                run -> end(run, it.how() == EndReason.EXPIRED ? RunEnd.VANISHED : RunEnd.LOST_LOCK, 0));
            case Event.Converted it ->
                holding(it.name(), it.owner(), it.before()).ifPresent(run -> move(run, it.owner(), it.token()));
            case Event.HandedOff it -> {
                holding(it.name(), it.from(), it.before()).ifPresent(run -> move(run, it.to(), it.token()));
                granted(it.name(), it.to(), it.token());
            }
            default -> {}
        }
    }

    /** A job can give its lock to a new owner of its own, as ShedLock's provider does to shorten the lease. */
    private void move(OpenRun run, LeaseOwner to, FencingToken token) {
        if (to instanceof LeaseOwner.OneShot(String owner)
                && (owner.equals(run.owner()) || open(run.name(), to).isEmpty())) {
            store.remove(run);
            store.put(new OpenRun(run.name(), owner, run.principal(), run.run().withToken(token.value())));
        } else {
            end(run, RunEnd.LOST_LOCK, 0);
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

    private void end(OpenRun open, RunEnd how, int code) {
        store.remove(open);
        RecordedRun ended = open.run().ended(how, code, locks.wallTimeMillis());
        var unused = store.put(touch(open.name(), open.principal()).with(ended));
    }

    private JobRecord touch(LockName name, String principal) {
        long now = locks.wallTimeMillis();
        return store.job(name).orElseGet(() -> JobRecord.of(name, now)).touched(principal, now);
    }

    private JobRecord touch(LockName name, String principal, JobTerms terms) {
        JobRecord job = touch(name, principal);
        return terms.expectedMillis() == 0 ? job : job.expecting(terms.expectedMillis());
    }

    // ---- commands

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
        budget.chargeWork(WORK);
        boolean isChanged = switch (JobCommand.decode(command)) {
            case JobCommand.Report it -> it.token() == 0 ? reportWithoutLock(it) : report(it);
            case JobCommand.Expect it ->
                (it.everyMillis() != 0 || store.job(it.name()).isPresent())
                        && store.put(touch(it.name(), it.principal()).expecting(it.everyMillis()));
            case JobCommand.Forget it -> {
                Optional<JobRecord> job = store.job(it.name());
                job.ifPresent(store::remove);
                yield job.isPresent();
            }
        };
        return new Outcome.KeyspaceReply(isChanged ? CHANGED : UNCHANGED);
    }

    private boolean reportWithoutLock(JobCommand.Report report) {
        RecordedRun run = started(report.terms().host(), 0).ended(report.end(), report.code(), 0);
        return store.put(
                touch(report.name(), report.principal(), report.terms()).with(run));
    }

    private boolean report(JobCommand.Report report) {
        Optional<OpenRun> open =
                store.open(report.name(), report.owner()).filter(it -> it.run().token() == report.token());
        if (open.isPresent()) {
            end(open.get(), report.end(), report.code());
            return true;
        }
        // The host of an expired lease has not vanished after all.
        return store.job(report.name())
                .map(job -> job.withRuns(job.runs().stream()
                        .map(run -> run.token() == report.token() && run.end() == RunEnd.VANISHED
                                ? run.ended(RunEnd.LOST_LOCK, 0, run.endMillis())
                                : run)
                        .toList()))
                .map(store::put)
                .orElse(false);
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
