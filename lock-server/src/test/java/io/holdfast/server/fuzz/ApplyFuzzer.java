package io.holdfast.server.fuzz;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.server.ports.NodeKeyspaces;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/**
 * Applies random log entries to two lock tables, of which one is often restored from its snapshot. Ends with exit code
 * 1 if an entry exhausts the heap or takes too long, if a keyspace has a bug, if a refused command changes a key, if a
 * snapshot cannot be loaded, or if the tables differ.
 *
 * <p>Arguments: the seed, the number of entries, the feature level, the size of large strings, and the number of
 * entries between two snapshots.
 */
@SuppressWarnings("SystemOut") // a program, whose output the test reads
final class ApplyFuzzer {
    /** The limit of processor time for one entry. Other load on the machine does not count. */
    private static final Duration MAX_ENTRY_TIME = Duration.ofSeconds(5);

    private static final int STORE_MIB = 24;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Thread applier = Thread.currentThread();
    private final long seed;
    private volatile String running = "";
    private volatile long startedNanos = Long.MAX_VALUE;
    private long slowestNanos;
    private long refused;
    private long deferred;
    private long commands;

    /** The labels of the holders that were seen after an entry, which name their protocols. */
    private final SortedSet<String> holders = new TreeSet<>();

    private ApplyFuzzer(long seed) {
        this.seed = seed;
    }

    public static void main(String[] arguments) {
        ApplyFuzzer fuzzer = new ApplyFuzzer(Long.parseLong(arguments[0]));
        Thread.ofPlatform().daemon().start(fuzzer::watch);
        try {
            fuzzer.run(
                    Integer.parseInt(arguments[1]),
                    Integer.parseInt(arguments[2]),
                    Integer.parseInt(arguments[3]),
                    Integer.parseInt(arguments[4]));
        } catch (OutOfMemoryError | StackOverflowError | RuntimeException e) {
            fuzzer.fail(e + " at " + Arrays.stream(e.getStackTrace()).limit(8).toList());
        }
    }

    private void watch() {
        while (THREADS.getThreadCpuTime(applier.threadId()) - startedNanos < MAX_ENTRY_TIME.toNanos()) {
            LockSupport.parkNanos(100_000_000);
        }
        fail("no result after " + MAX_ENTRY_TIME.toSeconds() + " s");
    }

    private void fail(String problem) {
        System.out.println("FAILED: seed " + seed + ": " + problem + "; " + running);
        Runtime.getRuntime().halt(1);
    }

    private void run(int entries, int featureLevel, int size, int restoreEvery) {
        RandomEntries random = new RandomEntries(seed, size, featureLevel);
        LockTable table = new LockTable(Limits.DEFAULT, NodeKeyspaces.ALL);
        List<Command> setup = List.of(
                new Command.RaiseFeatureLevel(featureLevel),
                new Command.SetLimit(
                        Limit.STORE_MIB, STORE_MIB, new RequestIdentity.Identified(new RequestId(0, 1), 0)));
        table.apply(new Position(1, 0, 1), setup);
        LockTable restored = restore(table);
        int replies = 0;
        for (int number = 1; number <= entries; number++) {
            List<Command> entry = random.next();
            running = "entry " + number + " with " + entry.size() + " commands: " + describe(entry);
            Position position = new Position(number + 1L, random.nowNanos(), 1);
            List<Outcome> outcomes = applyAndCheck(table, restored, position, entry);
            if (!outcomes.equals(restored.apply(position, entry).outcomes())) {
                fail("the restored table has other outcomes");
            }
            replies = 31 * replies + hashOfReplies(entry, outcomes);
            if (number % restoreEvery == 0 || number == entries) {
                var digest = table.digest();
                if (!restored.digest().equals(digest)) {
                    fail("the restored table has another state");
                }
                restored = restore(table);
                if (!restored.digest().equals(digest)) {
                    fail("the snapshot has another state");
                }
                if (!restored.limits().equals(table.limits())) {
                    fail("the snapshot has another use of the limits");
                }
            }
            table.locks("", "", 1_000, 0).forEach(lock -> lock.holders().forEach(hold -> holders.add(hold.label())));
        }
        System.out.println("passed: seed " + seed + ", " + commands + " commands, " + refused + " refused, " + deferred
                + " deferred, slowest entry " + slowestNanos / 1_000_000 + " ms, state " + table.digest() + ", replies "
                + Integer.toHexString(replies) + ", holders " + holders);
    }

    private static LockTable restore(LockTable table) {
        return LockTable.restore(Limits.DEFAULT, table.takeChanges().store(), table.images(), NodeKeyspaces.ALL);
    }

    private List<Outcome> applyAndCheck(LockTable table, LockTable before, Position position, List<Command> entry) {
        startedNanos = THREADS.getCurrentThreadCpuTime();
        List<Outcome> outcomes = table.apply(position, entry).outcomes();
        slowestNanos = Math.max(slowestNanos, THREADS.getCurrentThreadCpuTime() - startedNanos);
        startedNanos = Long.MAX_VALUE;
        commands += outcomes.size();
        for (Outcome outcome : outcomes) {
            deferred += outcome.getClass().getSimpleName().equals("Deferred") ? 1 : 0;
            if (outcome instanceof Outcome.KeyspaceReply it && it.failure().isPresent()) {
                throw it.failure().get();
            }
            if (outcome instanceof Outcome.KeyspaceReply it
                    && it.reply().latin1().startsWith("-")) {
                boolean isRefused = it.reply().latin1().contains("nothing was changed");
                refused += isRefused ? 1 : 0;
                // Keys can expire in the same entry, so only those that remain are compared.
                if (isRefused
                        && entry.size() == 1
                        && !keys(before).entrySet().containsAll(keys(table).entrySet())) {
                    fail("a refused command has changed a key");
                }
            }
        }
        return outcomes;
    }

    /** Leaves out the replies to principals, in which newer nodes hide the ids of owners at every feature level. */
    private static int hashOfReplies(List<Command> entry, List<Outcome> outcomes) {
        int hash = 0;
        for (int i = 0; i < entry.size(); i++) {
            if (entry.get(i) instanceof Command.OnKeyspace on
                    && !on.command().latin1().contains("holdfast.as")
                    && outcomes.get(i) instanceof Outcome.KeyspaceReply reply) {
                hash = 31 * (31 * hash + reply.reply().latin1().hashCode())
                        + reply.messages().stream().map(Bytes::latin1).toList().hashCode();
            }
        }
        return hash;
    }

    private static Map<String, Integer> keys(LockTable table) {
        Map<String, Integer> hashes = new HashMap<>();
        for (Map.Entry<String, String> record :
                table.keyspace(ReplicatedKeyspace.TYPE).records()) {
            if (record.getKey().startsWith("key:")) {
                hashes.put(record.getKey(), record.getValue().hashCode());
            }
        }
        return hashes;
    }

    private static String describe(List<Command> entry) {
        return entry.stream()
                .limit(20)
                .map(it -> it instanceof Command.OnKeyspace on
                        ? on.command().latin1()
                        : it.getClass().getSimpleName())
                .map(text -> text.substring(0, Math.min(300, text.length())))
                .toList()
                .toString();
    }
}
