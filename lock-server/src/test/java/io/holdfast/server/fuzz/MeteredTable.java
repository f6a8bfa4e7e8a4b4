package io.holdfast.server.fuzz;

import com.sun.management.ThreadMXBean;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import io.holdfast.server.api.StateDigests;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.server.proposer.WaitingCallers;
import io.holdfast.statemachine.codec.EntryCodec;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * A lock table with default limits that packs commands into entries as the leader does, and measures each entry.
 *
 * <p>The units of an entry are what its limits count: the work that keyspaces charge, its commands, and the bytes of
 * commands and output. An event counts like the change of a key, so a native command may take time in proportion to the
 * holds and waiters that it changes, but not to those that exist. Expiry has no budget and counts by what it frees.
 */
final class MeteredTable {
    static final long SECOND = 1_000_000_000L;

    /** The defaults of {@code proposer.max-entry-commands} and {@code proposer.max-entry-bytes}. */
    static final int ENTRY_COMMANDS = 2_048;

    private static final int ENTRY_BYTES = 256 << 10;

    private static final int UNITS_PER_COMMAND = 100;
    private static final int UNITS_PER_EVENT = 100;
    private static final int BYTES_PER_UNIT = 16;
    private static final int FREED_BYTES_PER_UNIT = 64;

    /** Small entries would show only noise. Full entries of the same commands show their price. */
    private static final int UNITS_PER_ENTRY = 20_000;

    /** A digest also reads the histories, whose sizes have fixed limits. */
    private static final int UNITS_OF_HISTORIES = 200_000;

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    final LockTable table;
    final List<Cost> costs = new ArrayList<>();

    private final WaitingCallers callers = new WaitingCallers();
    private final Predicate<Cost> isLast;
    private boolean hasStopped;
    private long nowNanos;
    private long work;

    /** The charged units, the processor time and the allocated bytes of one entry. */
    record Cost(String step, long units, long nanos, long bytes) {
        double nanosPerUnit() {
            return (double) nanos / units;
        }

        double bytesPerUnit() {
            return (double) bytes / units;
        }

        Cost least(Cost other) {
            return new Cost(step, units, Math.min(nanos, other.nanos), Math.min(bytes, other.bytes));
        }
    }

    /** Creates a table that ignores all entries after the one that {@code isLast} accepts. */
    MeteredTable(Predicate<Cost> isLast) {
        this.isLast = isLast;
        this.table = new LockTable(
                Limits.DEFAULT,
                NodeKeyspaces.ALL.stream().<KeyspaceType>map(Metered::new).toList());
        table.apply(new Position(1, 0, 1), List.of(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST)));
    }

    long nowNanos() {
        return nowNanos;
    }

    /** Applies commands in as many entries as they need. */
    void submit(String step, int count, IntFunction<Command> commands) {
        run(step, count, commands, Integer.MAX_VALUE);
    }

    void submit(String step, Command command) {
        submit(step, 1, i -> command);
    }

    /** Applies one entry with as many of the commands as fit. */
    void fill(String step, int count, IntFunction<Command> commands) {
        run(step, count, commands, 1);
    }

    /** Advances the lease time of the next entry. */
    void pass(long nanos) {
        nowNanos += nanos;
    }

    /** Applies ticks until nothing is due. */
    void expire(String step) {
        while (!hasStopped && table.nextDeadlineNanos().orElse(Long.MAX_VALUE) <= nowNanos) {
            apply(step, List.of(), 0);
        }
    }

    /** Computes the digest, if a node would. */
    void digest() {
        if (!hasStopped && StateDigests.work(table) <= Budget.MAX_WORK) {
            long bytes = THREADS.getCurrentThreadAllocatedBytes();
            long nanos = THREADS.getCurrentThreadCpuTime();
            table.digest();
            add("digest", UNITS_OF_HISTORIES + StateDigests.work(table), nanos, bytes);
        }
    }

    private void run(String step, int count, IntFunction<Command> commands, int entries) {
        Deque<Command> waiting = new ArrayDeque<>();
        int made = 0;
        for (int number = 0; number < entries && !hasStopped && (made < count || !waiting.isEmpty()); number++) {
            List<Command> entry = new ArrayList<>();
            int bytes = 0;
            while (entry.size() < ENTRY_COMMANDS && (made < count || !waiting.isEmpty())) {
                if (waiting.isEmpty()) {
                    waiting.add(commands.apply(made++));
                }
                int size = EntryCodec.sizeOf(waiting.getFirst());
                if (!entry.isEmpty() && bytes + size > ENTRY_BYTES) {
                    break;
                }
                bytes += size;
                entry.add(waiting.removeFirst());
            }
            List<Outcome> outcomes = apply(step, entry, bytes);
            for (int i = entry.size() - 1; i >= 0; i--) {
                if (outcomes.get(i) instanceof Outcome.Deferred) {
                    waiting.addFirst(entry.get(i));
                }
            }
        }
    }

    private List<Outcome> apply(String step, List<Command> entry, int entryBytes) {
        nowNanos += 1_000;
        Position position = new Position(table.appliedIndex() + 1, nowNanos, 1 + nowNanos / 1_000_000);
        work = 0;
        long stored = table.bytes();
        JdkExceptions.Applying applying = new JdkExceptions.Applying(step);
        applying.begin();
        long bytes = THREADS.getCurrentThreadAllocatedBytes();
        long nanos = THREADS.getCurrentThreadCpuTime();
        Applied applied = table.apply(position, entry);
        callers.onApplied(entry, applied, table);
        applying.commit();

        long units = UNITS_PER_ENTRY
                + work
                + (long) UNITS_PER_EVENT * applied.events().size();
        units += Math.max(0, stored - table.bytes()) / FREED_BYTES_PER_UNIT;
        long output = 0;
        for (Outcome outcome : applied.outcomes()) {
            units += outcome instanceof Outcome.Deferred ? 0 : UNITS_PER_COMMAND;
            if (outcome instanceof Outcome.KeyspaceReply reply) {
                if (reply.failure().isPresent()) {
                    throw reply.failure().get();
                }
                output += reply.reply().length();
                for (var message : reply.messages()) {
                    output += message.length();
                }
            }
        }
        for (Applied.Message message : applied.messages()) {
            output += message.content().length();
        }
        add(step, units + (entryBytes + output) / BYTES_PER_UNIT, nanos, bytes);
        return applied.outcomes();
    }

    private void add(String step, long units, long startNanos, long startBytes) {
        long nanos = THREADS.getCurrentThreadCpuTime() - startNanos;
        Cost cost = new Cost(step, units, nanos, THREADS.getCurrentThreadAllocatedBytes() - startBytes);
        costs.add(cost);
        hasStopped = isLast.test(cost);
    }

    /** Adds up what the commands of a keyspace charge. */
    private final class Metered implements KeyspaceType {
        private final KeyspaceType type;

        Metered(KeyspaceType type) {
            this.type = type;
        }

        @Override
        public String id() {
            return type.id();
        }

        @Override
        public int featureLevel() {
            return type.featureLevel();
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            Loader loader = type.loader(locks);
            return new Loader() {
                @Override
                public void add(String id, String content) {
                    loader.add(id, content);
                }

                @Override
                public HostedKeyspace finish() {
                    return metered(loader.finish());
                }
            };
        }

        private HostedKeyspace metered(HostedKeyspace keyspace) {
            return (HostedKeyspace) Proxy.newProxyInstance(
                    HostedKeyspace.class.getClassLoader(),
                    new Class<?>[] {HostedKeyspace.class},
                    (proxy, method, arguments) -> {
                        Object result = method.invoke(keyspace, arguments);
                        if (method.getName().equals("execute") && arguments[2] instanceof Budget budget) {
                            work += budget.work();
                        }
                        return result;
                    });
        }
    }
}
