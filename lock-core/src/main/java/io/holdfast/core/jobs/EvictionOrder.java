package io.holdfast.core.jobs;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Chooses the record that is deleted when another one needs room, so that a job with a new name for each run only
 * deletes its own records.
 *
 * <p>The principal with the most bytes loses a record. If one namespace has most of these bytes, it is a record of that
 * namespace. Jobs that can become overdue are deleted last, and jobs with a period or a pause just before them. The
 * other jobs are ordered by the time of their last use plus the time for which they have been in use. For example, a
 * job that has run for a month and last ran yesterday is kept longer than a job that ran only once, today.
 */
final class EvictionOrder {
    private static final Comparator<JobRecord> FIRST_TO_GO = Comparator.comparing(JobRecord::isWatched)
            .thenComparingLong(JobRecord::decidesUntilMillis)
            .thenComparingLong(job -> 2 * job.lastMillis() - job.firstMillis())
            .thenComparing(JobRecord::name);

    private final Groups principals = new Groups();
    private final Groups namespaces = new Groups();

    void add(JobRecord job) {
        principals.change(job.principal(), job, true);
        namespaces.change(namespaceOf(job), job, true);
    }

    void remove(JobRecord job) {
        principals.change(job.principal(), job, false);
        namespaces.change(namespaceOf(job), job, false);
    }

    private static String namespaceOf(JobRecord job) {
        return job.principal() + "/" + job.name().namespace().orElse("");
    }

    /** {@return the record to delete if all records together are too large} */
    Optional<JobRecord> first() {
        return principals.bySize.stream().findFirst().flatMap(largest -> firstOf(largest.key));
    }

    /** {@return the record to delete if a principal needs room} */
    Optional<JobRecord> firstOf(String principal) {
        return Optional.ofNullable(principals.byKey.get(principal)).map(own -> {
            Group namespace = namespaces.bySize.first();
            JobRecord ofNamespace = namespace.jobs.first();
            boolean isCause = ofNamespace.principal().equals(principal) && 2 * namespace.bytes > own.bytes;
            return isCause && !ofNamespace.isWatched() ? ofNamespace : own.jobs.first();
        });
    }

    /** {@return the bytes of the records of a principal} */
    long bytesOf(String principal) {
        Group own = principals.byKey.get(principal);
        return own == null ? 0 : own.bytes;
    }

    private static final class Group {
        final String key;
        final NavigableSet<JobRecord> jobs = new TreeSet<>(FIRST_TO_GO);
        long bytes;

        Group(String key) {
            this.key = key;
        }
    }

    private static final class Groups {
        final Map<String, Group> byKey = new TreeMap<>();
        final NavigableSet<Group> bySize =
                new TreeSet<>(Comparator.<Group>comparingLong(it -> -it.bytes).thenComparing(it -> it.key));

        void change(String key, JobRecord job, boolean isAdded) {
            Group group = isAdded ? byKey.computeIfAbsent(key, Group::new) : Objects.requireNonNull(byKey.get(key));
            bySize.remove(group);
            if (isAdded) {
                group.jobs.add(job);
                group.bytes += job.bytes();
            } else {
                group.jobs.remove(job);
                group.bytes -= job.bytes();
            }
            if (group.jobs.isEmpty()) {
                byKey.remove(key);
            } else {
                bySize.add(group);
            }
        }
    }
}
