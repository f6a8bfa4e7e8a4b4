package io.holdfast.server.fuzz;

import io.holdfast.core.model.Limit;
import io.holdfast.server.fuzz.MeteredTable.Cost;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/**
 * Measures the holders of one lock, and the keys of one lease or session, at their limit and at a tenth of it. Ends
 * with exit code 1 if the time, the allocation or the heap for one of them grows much.
 */
@SuppressWarnings("SystemOut") // a program, whose output the test reads
final class GrowthCheck {
    /** Larger trees are deeper and miss the cache more often. Quadratic growth would give 10. */
    private static final double MAX_TIME_GROWTH = 4;

    private static final double MAX_MEMORY_GROWTH = 1.5;
    private static final int MAX_ROUNDS = 8;

    /** Stands for as many as the store admits. */
    private static final int FULL = 1_000_000;

    private static final String COMMON = "owners=short; values=no; keys=short; paths=short; value=1; permissions=no;"
            + " expiring=all; by=first; target=the lock; newest first=no; other session=no; sessions=one; ";

    private static final String READERS = "locks=one; mode=shared; leases=one-shot";
    private static final String SESSION = "locks=of one owner; mode=exclusive; leases=sessions";

    private static final List<Subject> SUBJECTS = List.of(
            new Subject("holders of one lock", "native", FULL, READERS + "; expiring=newer half; native=renew"),
            new Subject("locks of one session", "native", Limit.LOCKS_PER_SESSION.usual(), SESSION + "; native=close"),
            new Subject("keys of one etcd lease", "etcd", 10_000, "etcd data=one lease; etcd=leases"),
            new Subject("nodes of one ZooKeeper session", "zookeeper", 10_000, "nodes=ephemeral; zookeeper=get"));

    /** Elements that are created and then expire, in an entry that also has one command. */
    private record Subject(String name, String protocolPort, int limit, String decisions) {}

    private record Figures(int count, long createNanos, long endNanos, long allocated, long heap) {
        Figures least(Figures other) {
            return new Figures(
                    count,
                    Math.min(createNanos, other.createNanos),
                    Math.min(endNanos, other.endNanos),
                    Math.min(allocated, other.allocated),
                    Math.min(heap, other.heap));
        }

        boolean isLinearTo(Figures tenth) {
            double factor = (double) count / tenth.count;
            return createNanos <= MAX_TIME_GROWTH * factor * tenth.createNanos
                    && endNanos <= MAX_TIME_GROWTH * factor * tenth.endNanos
                    && allocated <= MAX_MEMORY_GROWTH * factor * tenth.allocated
                    && heap <= MAX_MEMORY_GROWTH * factor * tenth.heap;
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%d: create %.1f ms, end %.1f ms, allocated %.1f MiB, heap %.1f MiB",
                    count,
                    createNanos / 1e6,
                    endNanos / 1e6,
                    allocated / 1_048_576.0,
                    heap / 1_048_576.0);
        }
    }

    private GrowthCheck() {}

    /** Arguments: the least number of measurements, of which the best one counts, and the most elements. */
    public static void main(String[] arguments) {
        boolean hasPassed = true;
        for (Subject subject : SUBJECTS) {
            hasPassed &= check(subject, Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1]));
        }
        System.out.println(hasPassed ? "passed" : "failed");
        System.exit(hasPassed ? 0 : 1);
    }

    private static boolean check(Subject subject, int rounds, int most) {
        int limit = Math.min(most, subject.limit == FULL ? capacity(subject) : subject.limit);
        Figures full = measure(subject, limit);
        Figures tenth = measure(subject, limit / 10);
        for (int round = 1; round < rounds || (round < MAX_ROUNDS && !full.isLinearTo(tenth)); round++) {
            full = full.least(measure(subject, limit));
            tenth = tenth.least(measure(subject, limit / 10));
        }
        boolean isLinear = full.isLinearTo(tenth);
        System.out.println((isLinear ? "" : "FAILED: ") + subject.name + "\n    " + tenth + "\n    " + full);
        return isLinear;
    }

    /** {@return how many elements the store admits, less a margin of one percent} */
    private static int capacity(Subject subject) {
        int sample = 20_000;
        MeteredTable table = new MeteredTable(cost -> false);
        load(subject, table).prepare(sample);
        return (int) (0.99 * sample * ((long) table.table.storeMib() << 20) / table.table.bytes());
    }

    private static PriceInput.PortLoad load(Subject subject, MeteredTable table) {
        return PriceInput.load(subject.protocolPort, new Choices(COMMON + subject.decisions, new Random(0)), table);
    }

    private static Figures measure(Subject subject, int count) {
        long heapBefore = usedHeap();
        MeteredTable table = new MeteredTable(cost -> false);
        PriceInput.PortLoad load = load(subject, table);
        load.prepare(count);
        long heap = usedHeap() - heapBefore;
        int held = elements(table);
        long createNanos = table.costs.stream().mapToLong(Cost::nanos).sum();
        table.pass((PriceInput.SHORT_SECONDS + 1) * MeteredTable.SECOND);
        load.act(1);
        table.expire("expiry");
        if (held < count || elements(table) > count * 0.6) {
            throw new IllegalStateException(
                    subject.name + ": of " + count + ", " + held + " were created and " + elements(table) + " remain");
        }
        return new Figures(
                count,
                createNanos,
                table.costs.stream().mapToLong(Cost::nanos).sum() - createNanos,
                table.costs.stream().mapToLong(Cost::bytes).sum(),
                heap);
    }

    private static int elements(MeteredTable table) {
        return Math.max(table.table.leaseCount(), table.table.lockCount());
    }

    private static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
