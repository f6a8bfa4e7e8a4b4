package io.holdfast.core.jobs;

import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.keyspace.UnsavedRecords;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Keeps the records of jobs and their open runs within their room, and tracks their changes for snapshots.
 *
 * <p>The records together can use a quarter of the store, and those of one principal half of its share. Above that, the
 * {@link EvictionOrder} deletes some. If other data has taken their room, they stop growing.
 */
final class JobStore {
    private static final int STORE_DIVISOR = 4;
    private static final int SHARE_DIVISOR = 2;
    private static final int MIB_SHIFT = 20;

    /** More than the largest record needs. After a limit was lowered, the records therefore shrink in steps (I8). */
    private static final int MAX_EVICTIONS = 64;

    // The first character of the id of a snapshot record.
    private static final String JOB = "j";
    private static final String OPEN = "o";

    private final KeyspaceLocks locks;
    private final NavigableMap<String, JobRecord> jobs = new TreeMap<>();
    private final NavigableMap<String, OpenRun> open = new TreeMap<>();
    private final NavigableMap<String, OpenRun> openByJob = new TreeMap<>();
    private final EvictionOrder evictions = new EvictionOrder();
    final UnsavedRecords<String> unsaved = new UnsavedRecords<>(String::length);
    private long jobBytes;
    private long openBytes;

    JobStore(KeyspaceLocks locks) {
        this.locks = locks;
    }

    private static String idOfJob(String name) {
        return JOB + Bytes.encodeUtf8(name);
    }

    private static String idOfOpen(LockName name, String owner) {
        return OPEN + Bytes.encodeUtf8(name.value() + "\0" + owner);
    }

    private static String keyByJob(OpenRun run) {
        return run.job().value() + "\0" + run.owner() + "\0" + run.lock().value();
    }

    // ---- records

    Optional<JobRecord> job(LockName name) {
        return Optional.ofNullable(jobs.get(idOfJob(name.value())));
    }

    /** {@return the jobs whose names have a prefix and follow a name, in the order of their bytes} */
    Collection<JobRecord> jobs(String prefix, String after) {
        String first = idOfJob(prefix);
        String end = first + Character.MAX_VALUE;
        String last = idOfJob(after);
        return last.compareTo(first) < 0
                ? jobs.subMap(first, true, end, false).values()
                : jobs.subMap(last.compareTo(end) < 0 ? last : end, false, end, false)
                        .values();
    }

    /** Stores a record, with fewer runs if there is no room for all. Returns whether it is stored. */
    boolean put(JobRecord wanted) {
        return put(wanted, false);
    }

    /**
     * Stores a record even if the store is full. Otherwise a taken period would not be recorded, and the job could run
     * twice in it. The growth is bounded, because the hold of the run was granted within the limits.
     */
    void putInAnyCase(JobRecord job) {
        var unused = put(job, true);
    }

    private boolean put(JobRecord wanted, boolean isForced) {
        Optional<JobRecord> before = job(wanted.name());
        String principal = wanted.principal();
        long room = room(principal) + before.map(JobRecord::bytes).orElse(0L);
        JobRecord job = wanted;
        while (job.bytes() > room && job.runs().size() > 1) {
            job = job.withRuns(job.runs().subList(0, job.runs().size() - 1));
        }
        // A known job must always show its latest result, so it can use the reserve.
        long growth = job.bytes() - before.map(JobRecord::bytes).orElse(0L);
        boolean fits = job.bytes() <= room
                || (before.isPresent() ? growth <= locks.freeBytesWithReserve() : evictOwn(principal, growth - room));
        if (!fits && !isForced) {
            return false;
        }
        before.ifPresent(this::uncount);
        add(job);
        unsaved.changed(idOfJob(job.name().value()), before.isPresent());
        evictAboveLimits(principal);
        return job(job.name()).isPresent();
    }

    private void evictAboveLimits(String principal) {
        Limits limits = locks.share("").limits();
        long store = ((long) limits.most(Limit.STORE_MIB) << MIB_SHIFT) / StoreShare.KEYSPACE_COPIES;
        long share = principal.isEmpty() ? store : store * limits.most(Limit.STORE_PERCENT_PER_PRINCIPAL) / 100;
        for (int i = 0; i < MAX_EVICTIONS && evictions.bytesOf(principal) > share / SHARE_DIVISOR; i++) {
            evictions.firstOf(principal).ifPresent(this::remove);
        }
        for (int i = 0; i < MAX_EVICTIONS && jobBytes > store / STORE_DIVISOR; i++) {
            evictions.first().ifPresent(this::remove);
        }
    }

    private long room(String principal) {
        return Math.min(locks.freeBytes(), locks.share(principal).keyspaceBytes(StoreShare.Use.FOR_LOCK));
    }

    /**
     * Deletes records of a principal to free some bytes, and returns whether enough were freed. A record is never
     * deleted here if its job can become overdue, is paused, or has taken a period that has not ended.
     */
    boolean evictOwn(String principal, long bytes) {
        long goal = evictions.bytesOf(principal) - bytes;
        for (int i = 0; i < MAX_EVICTIONS && goal >= 0 && evictions.bytesOf(principal) > goal; i++) {
            evictions
                    .firstOf(principal)
                    .filter(job -> !job.isWatched() && job.decidesUntilMillis() <= locks.wallTimeMillis())
                    .ifPresent(this::remove);
        }
        return evictions.bytesOf(principal) <= goal;
    }

    void remove(JobRecord job) {
        String id = idOfJob(job.name().value());
        jobs.remove(id);
        uncount(job);
        unsaved.deleted(id);
    }

    private void add(JobRecord job) {
        jobs.put(idOfJob(job.name().value()), job);
        evictions.add(job);
        jobBytes += job.bytes();
        locks.countBytes(job.principal(), job.bytes());
    }

    private void uncount(JobRecord job) {
        evictions.remove(job);
        jobBytes -= job.bytes();
        locks.countBytes(job.principal(), -job.bytes());
    }

    // ---- open runs

    boolean hasOpenRuns() {
        return !open.isEmpty();
    }

    Optional<OpenRun> open(LockName lock, String owner) {
        return Optional.ofNullable(open.get(idOfOpen(lock, owner)));
    }

    Collection<OpenRun> openRuns(LockName job) {
        return openByJob.subMap(job.value() + "\0", job.value() + "\1").values();
    }

    Collection<OpenRun> openRuns(LockName job, String owner) {
        String key = job.value() + "\0" + owner;
        return openByJob.subMap(key + "\0", key + "\1").values();
    }

    /** Stores a run. It needs no check of the room, because the limits have admitted its hold or waiter. */
    void put(OpenRun run) {
        Optional<OpenRun> before = open(run.lock(), run.owner());
        before.ifPresent(this::uncount);
        add(run);
        unsaved.changed(idOfOpen(run.lock(), run.owner()), before.isPresent());
    }

    void remove(OpenRun run) {
        String id = idOfOpen(run.lock(), run.owner());
        open.remove(id);
        uncount(run);
        unsaved.deleted(id);
    }

    private void add(OpenRun run) {
        open.put(idOfOpen(run.lock(), run.owner()), run);
        openByJob.put(keyByJob(run), run);
        count(run, 1);
    }

    private void uncount(OpenRun run) {
        openByJob.remove(keyByJob(run));
        count(run, -1);
    }

    private void count(OpenRun run, int sign) {
        openBytes += sign * run.bytes();
        locks.countBytes(run.principal(), sign * run.bytes());
    }

    // ---- snapshots

    long bytes() {
        return jobBytes + openBytes;
    }

    void load(String id, String content) {
        if (id.startsWith(JOB)) {
            add(JobRecord.read(content));
        } else if (id.startsWith(OPEN)) {
            add(OpenRun.read(content));
        }
        if (record(id).isEmpty()) {
            throw new IllegalArgumentException("the id is not that of its job or run");
        }
    }

    SortedMap<String, Optional<String>> takeChanges() {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        unsaved.drain(id -> changes.put(id, record(id)));
        return changes;
    }

    private Optional<String> record(String id) {
        return id.startsWith(JOB)
                ? Optional.ofNullable(jobs.get(id)).map(JobRecord::stored)
                : Optional.ofNullable(open.get(id)).map(OpenRun::stored);
    }

    /** {@return all snapshot records, sorted by id} */
    Stream<Map.Entry<String, String>> records() {
        return Stream.concat(jobs.keySet().stream(), open.keySet().stream())
                .map(id -> Map.entry(id, record(id).orElseThrow()));
    }
}
