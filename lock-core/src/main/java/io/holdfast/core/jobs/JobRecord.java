package io.holdfast.core.jobs;

import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.LockName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the store remembers of one job, without the runs that have not ended. Times are those of the leader's wall
 * clock, in ms since 1970.
 *
 * @param name the job
 * @param principal the principal that has last changed the record, and for which it counts; can be empty
 * @param firstMillis when the record was created
 * @param lastMillis when it was last changed
 * @param expected how often the job must succeed
 * @param skipped the number of starts that ended as {@link RunEnd#SKIPPED}
 * @param withoutLock the number of starts that ended as {@link RunEnd#NO_LOCK}
 * @param lastSuccess the latest successful run, also if {@code runs} no longer has it
 * @param runs the latest runs in the order of their ends, newest first
 * @param timetable its schedule
 * @param taken the periods that have had a run
 * @param notes its lock, its pause, and its latest error
 */
public record JobRecord(
        LockName name,
        String principal,
        long firstMillis,
        long lastMillis,
        Expectation expected,
        long skipped,
        long withoutLock,
        Optional<RecordedRun> lastSuccess,
        List<RecordedRun> runs,
        Timetable timetable,
        TakenPeriods taken,
        JobNotes notes) {
    /** The number of runs that a record keeps. */
    public static final int MAX_RUNS = 20;

    /** A record with its list, and its places in the map of all jobs and in the {@link EvictionOrder}. */
    private static final int RECORD_BYTES = 400;

    private static final int RUN_BYTES = 56;

    /** A job is overdue after its expected time and this part of it, because the duration of its runs varies. */
    private static final int SLACK_DIVISOR = 10;

    /** If a time in the record is more than this far in the future, it was set by a clock that was wrong. */
    private static final long WRONG_CLOCK_MILLIS = 86_400_000;

    /**
     * How often a job must succeed.
     *
     * @param everyMillis the longest time between two successes, in ms; 0 if there is none
     * @param sinceMillis when the job began to have such a time
     */
    public record Expectation(long everyMillis, long sinceMillis) {
        static final Expectation NONE = new Expectation(0, 0);
    }

    /** Copies the list. Runs of the same host share one string, so that {@link #bytes} can count it once. */
    public JobRecord {
        Map<String, String> hosts = new LinkedHashMap<>();
        runs = runs.stream().map(run -> withSharedHost(run, hosts)).toList();
        lastSuccess = lastSuccess.map(run -> withSharedHost(run, hosts));
    }

    private static RecordedRun withSharedHost(RecordedRun run, Map<String, String> hosts) {
        return run.withHost(hosts.computeIfAbsent(run.host(), it -> it));
    }

    static JobRecord of(LockName name, long nowMillis) {
        return new JobRecord(
                name,
                "",
                nowMillis,
                nowMillis,
                Expectation.NONE,
                0,
                0,
                Optional.empty(),
                List.of(),
                Timetable.NONE,
                TakenPeriods.NONE,
                JobNotes.NONE);
    }

    /** {@return the lock of its latest start} */
    public String lock() {
        return notes.lock().isEmpty() ? name.value() : notes.lock();
    }

    /** {@return whether its starts are skipped at a time} */
    public boolean isPaused(long nowMillis) {
        return nowMillis < notes.pausedUntilMillis();
    }

    /** {@return whether the latest run that has ended was a failure, and nobody has acknowledged that} */
    public boolean hasFailed() {
        return !runs.isEmpty() && runs.getFirst().end().isFailure() && !notes.isAcknowledged();
    }

    /** {@return when the job becomes overdue without another run; 0 if it never does} */
    public long dueMillis() {
        return isWatched() ? Math.min(dueBySchedule(), dueByExpectation()) : 0;
    }

    private long dueBySchedule() {
        return timetable.isWatched() ? timetable.nextMillis() + timetable.graceMillis() : Long.MAX_VALUE;
    }

    private long dueByExpectation() {
        long every = expected.everyMillis;
        return every == 0 ? Long.MAX_VALUE : expectedFromMillis() + every + every / SLACK_DIVISOR;
    }

    private long expectedFromMillis() {
        return notes.watchFromMillis() != 0
                ? notes.watchFromMillis()
                : lastSuccess.map(RecordedRun::endMillis).orElse(expected.sinceMillis);
    }

    /**
     * Returns whether the job has missed a scheduled time or an expected success. That is also the case if the record's
     * times are more than a day in the future. The clock has then been set back, and the record shows no run at the
     * true time.
     */
    boolean isPastDue(long nowMillis) {
        return hasMissedSchedule(nowMillis)
                || nowMillis > dueByExpectation()
                || (expected.everyMillis != 0 && expectedFromMillis() - nowMillis > WRONG_CLOCK_MILLIS);
    }

    boolean hasMissedSchedule(long nowMillis) {
        return nowMillis > dueBySchedule()
                || (timetable.isWatched() && timetable.setAtMillis() - nowMillis > WRONG_CLOCK_MILLIS);
    }

    boolean isWatched() {
        return expected.everyMillis != 0 || timetable.isWatched();
    }

    /** {@return the time until which a pause or a taken period can make a start skip; 0 if there is neither} */
    long decidesUntilMillis() {
        return taken.latest().stream()
                .mapToLong(TakenPeriods.Taken::endMillis)
                .reduce(notes.pausedUntilMillis(), Math::max);
    }

    /** {@return a copy that a principal has changed now} */
    JobRecord touched(String by, long nowMillis) {
        long last = Math.max(lastMillis, nowMillis);
        return new JobRecord(
                name,
                by,
                firstMillis,
                last,
                expected,
                skipped,
                withoutLock,
                lastSuccess,
                runs,
                timetable,
                taken,
                notes);
    }

    /** {@return a copy that must succeed this often; 0 for never} */
    JobRecord expecting(long everyMillis) {
        Expectation next = everyMillis == 0
                ? Expectation.NONE
                : new Expectation(everyMillis, expected.everyMillis != 0 ? expected.sinceMillis : lastMillis);
        return new JobRecord(
                name,
                principal,
                firstMillis,
                lastMillis,
                next,
                skipped,
                withoutLock,
                lastSuccess,
                runs,
                timetable,
                taken,
                notes);
    }

    /** {@return a copy with one more start that has ended} */
    JobRecord with(RecordedRun run, boolean isSuccess, String errorOutput) {
        List<RecordedRun> latest = new ArrayList<>(runs);
        if (!run.end().isOnlyCounted()) {
            latest.addFirst(run);
        }
        return new JobRecord(
                name,
                principal,
                firstMillis,
                lastMillis,
                expected,
                skipped + (run.end() == RunEnd.SKIPPED ? 1 : 0),
                withoutLock + (run.end() == RunEnd.NO_LOCK ? 1 : 0),
                isSuccess ? Optional.of(run) : lastSuccess,
                latest.subList(0, Math.min(MAX_RUNS, latest.size())),
                timetable,
                taken.changed(run.token(), run),
                run.end().isOnlyCounted() ? notes : notes.after(run, errorOutput));
    }

    JobRecord withRuns(List<RecordedRun> other) {
        return new JobRecord(
                name,
                principal,
                firstMillis,
                lastMillis,
                expected,
                skipped,
                withoutLock,
                lastSuccess,
                other,
                timetable,
                taken,
                notes);
    }

    JobRecord with(Timetable other) {
        return with(other, taken, notes);
    }

    JobRecord with(TakenPeriods other) {
        return with(timetable, other, notes);
    }

    JobRecord with(JobNotes other) {
        return with(timetable, taken, other);
    }

    private JobRecord with(Timetable times, TakenPeriods periods, JobNotes others) {
        return new JobRecord(
                name,
                principal,
                firstMillis,
                lastMillis,
                expected,
                skipped,
                withoutLock,
                lastSuccess,
                runs,
                times,
                periods,
                others);
    }

    /** {@return an upper estimate of its heap} The name also counts as a key and as a namespace. */
    long bytes() {
        List<RecordedRun> all = new ArrayList<>(runs);
        lastSuccess.ifPresent(all::add);
        return RECORD_BYTES
                + extensionBytes()
                + 3L * HeapSizes.of(name.value())
                + HeapSizes.of(principal)
                + (long) RUN_BYTES * all.size()
                + all.stream()
                        .map(RecordedRun::host)
                        .distinct()
                        .mapToInt(HeapSizes::of)
                        .sum();
    }

    private long extensionBytes() {
        return timetable.bytes() + taken.bytes() + notes.bytes();
    }

    String stored() {
        StoredFields.Writer out = new StoredFields.Writer()
                .add(name.value())
                .add(principal)
                .add(firstMillis)
                .add(lastMillis)
                .add(expected.everyMillis)
                .add(expected.sinceMillis)
                .add(skipped)
                .add(withoutLock)
                .add(lastSuccess.isPresent() ? 1 : 0);
        lastSuccess.ifPresent(run -> run.writeTo(out));
        runs.forEach(run -> run.writeTo(out));
        return extensionBytes() == 0
                ? out.stored()
                : out.storedWith(notes.writeTo(taken.writeTo(timetable.writeTo(new StoredFields.Writer()))));
    }

    static JobRecord read(String stored) {
        StoredFields in = new StoredFields(stored);
        Optional<StoredFields> more = in.extension();
        return new JobRecord(
                new LockName(in.text()),
                in.text(),
                in.number(),
                in.number(),
                new Expectation(in.number(), in.number()),
                in.number(),
                in.number(),
                in.number() == 0 ? Optional.empty() : Optional.of(RecordedRun.read(in)),
                readRuns(in),
                more.map(Timetable::read).orElse(Timetable.NONE),
                more.map(TakenPeriods::read).orElse(TakenPeriods.NONE),
                more.map(JobNotes::read).orElse(JobNotes.NONE));
    }

    private static List<RecordedRun> readRuns(StoredFields in) {
        List<RecordedRun> runs = new ArrayList<>();
        while (in.hasNext()) {
            runs.add(RecordedRun.read(in));
        }
        return runs;
    }
}
