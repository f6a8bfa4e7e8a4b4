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
 * @param name the job and its lock
 * @param principal the principal that has last changed the record, and for which it counts; can be empty
 * @param firstMillis when the record was created
 * @param lastMillis when it was last changed
 * @param expected how often the job must succeed
 * @param skipped the number of starts that ended as {@link RunEnd#SKIPPED}
 * @param withoutLock the number of starts that ended as {@link RunEnd#NO_LOCK}
 * @param lastSuccess the latest good run, also if {@code runs} no longer has it
 * @param runs the latest runs in the order of their ends, newest first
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
        List<RecordedRun> runs) {
    /** The number of runs that a record keeps. */
    public static final int MAX_RUNS = 20;

    /** A record with its list, and its places in the map of all jobs and in the {@link EvictionOrder}. */
    private static final int RECORD_BYTES = 400;

    private static final int RUN_BYTES = 56;

    /** A job is overdue after its expected time and this part of it, because the duration of its runs varies. */
    private static final int SLACK_DIVISOR = 10;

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
        return new JobRecord(name, "", nowMillis, nowMillis, Expectation.NONE, 0, 0, Optional.empty(), List.of());
    }

    /** {@return whether the latest run that has ended was a failure} */
    public boolean hasFailed() {
        return !runs.isEmpty() && !runs.getFirst().end().isGood();
    }

    /** {@return when the job becomes overdue without another success; 0 if it never does} */
    public long dueMillis() {
        long every = expected.everyMillis;
        long from = lastSuccess.map(RecordedRun::endMillis).orElse(expected.sinceMillis);
        return every == 0 ? 0 : from + every + every / SLACK_DIVISOR;
    }

    /** {@return whether the job has not succeeded as often as it must} */
    public boolean isOverdue(long nowMillis) {
        return isWatched() && nowMillis > dueMillis();
    }

    boolean isWatched() {
        return expected.everyMillis != 0;
    }

    /** {@return a copy that a principal has changed now} */
    JobRecord touched(String by, long nowMillis) {
        long last = Math.max(lastMillis, nowMillis);
        return new JobRecord(name, by, firstMillis, last, expected, skipped, withoutLock, lastSuccess, runs);
    }

    /** {@return a copy that must succeed this often; 0 for never} */
    JobRecord expecting(long everyMillis) {
        Expectation next = everyMillis == 0
                ? Expectation.NONE
                : new Expectation(everyMillis, isWatched() ? expected.sinceMillis : lastMillis);
        return new JobRecord(name, principal, firstMillis, lastMillis, next, skipped, withoutLock, lastSuccess, runs);
    }

    /** {@return a copy with one more start that has ended} */
    JobRecord with(RecordedRun run) {
        List<RecordedRun> latest = new ArrayList<>(runs);
        if (run.end() != RunEnd.SKIPPED && run.end() != RunEnd.NO_LOCK) {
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
                run.end().isGood() ? Optional.of(run) : lastSuccess,
                latest.subList(0, Math.min(MAX_RUNS, latest.size())));
    }

    JobRecord withRuns(List<RecordedRun> other) {
        return new JobRecord(
                name, principal, firstMillis, lastMillis, expected, skipped, withoutLock, lastSuccess, other);
    }

    /** {@return an upper estimate of its heap} The name also counts as a key and as a namespace. */
    long bytes() {
        List<RecordedRun> all = new ArrayList<>(runs);
        lastSuccess.ifPresent(all::add);
        return RECORD_BYTES
                + 3L * HeapSizes.of(name.value())
                + HeapSizes.of(principal)
                + (long) RUN_BYTES * all.size()
                + all.stream()
                        .map(RecordedRun::host)
                        .distinct()
                        .mapToInt(HeapSizes::of)
                        .sum();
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
        return out.stored();
    }

    static JobRecord read(String stored) {
        StoredFields in = new StoredFields(stored);
        return new JobRecord(
                new LockName(in.text()),
                in.text(),
                in.number(),
                in.number(),
                new Expectation(in.number(), in.number()),
                in.number(),
                in.number(),
                in.number() == 0 ? Optional.empty() : Optional.of(RecordedRun.read(in)),
                readRuns(in));
    }

    private static List<RecordedRun> readRuns(StoredFields in) {
        List<RecordedRun> runs = new ArrayList<>();
        while (in.hasNext()) {
            runs.add(RecordedRun.read(in));
        }
        return runs;
    }
}
