package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Position;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.Entry;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * A store in memory, for tests of applications: the real proposer and lock table without disk, network and threads. The
 * test controls the time. Thread safe.
 *
 * <p>The calling thread executes and answers a command, or another thread that is executing one at that moment.
 */
public final class MemoryStore implements ReplicatedStore {
    private static final ProposerConfig CONFIG = new ProposerConfig(
            Duration.ofSeconds(1),
            Duration.ofSeconds(2),
            Duration.ZERO,
            Duration.ofSeconds(1),
            2_048,
            256 << 10,
            1 << 20);

    private final Proposer proposer;
    private final RequestTimer timer;
    private final Consumer<Applied> watchers;
    private final LockTable table;

    // Guards the table.
    private final ReentrantLock lock = new ReentrantLock();

    // Held by the thread that executes commands. Guards the fields below.
    private final ReentrantLock working = new ReentrantLock();
    private Runnable cancelTick = () -> {};
    private boolean hasMore;

    /**
     * Creates a store that accepts commands.
     *
     * @param nanoTime the monotonic clock, in ns; the wall clock of the store starts now and advances with it
     * @param timer runs later actions
     * @param watchers receives the effects of each entry; must not block
     * @param table the first state, which belongs to this store from now on
     */
    public MemoryStore(LongSupplier nanoTime, RequestTimer timer, Consumer<Applied> watchers, LockTable table) {
        this.table = table;
        this.timer = timer;
        this.watchers = watchers;
        long startMillis = System.currentTimeMillis();
        long startNanos = nanoTime.getAsLong();
        LongSupplier wallTimeMillis = () -> startMillis
                + Duration.ofNanos(nanoTime.getAsLong() - startNanos).toMillis();
        State state = new State();
        this.proposer = new Proposer(CONFIG, state, state, nanoTime, wallTimeMillis, 1, Runnable::run, timer);
        proposer.onLeaderReady(1, table);
        var unused = submit(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
    }

    @Override
    public CompletionStage<Answer<Outcome>> submit(Command command, Classification classification) {
        return worked(proposer.submit(command, classification));
    }

    @Override
    public CompletionStage<Answer<Outcome>> acquire(Command acquire, Duration block, Classification classification) {
        return worked(proposer.acquire(acquire, block, classification));
    }

    @Override
    public <T> CompletionStage<Answer<T>> read(Function<LockTable, T> query, Classification classification) {
        return worked(proposer.read(query, classification));
    }

    @Override
    public <T> CompletionStage<Answer<T>> readAfterTick(Function<LockTable, T> query, Classification classification) {
        return worked(proposer.readAfterTick(query, classification));
    }

    @Override
    public <T> Answer<T> readStale(Function<LockTable, T> query) {
        return proposer.readStale(query);
    }

    @Override
    public OptionalLong staleMillis() {
        return OptionalLong.of(0);
    }

    private <T> T worked(T answer) {
        work();
        return answer;
    }

    /**
     * Executes everything that is due. Afterwards all earlier commands are answered, except those that wait for a lock.
     */
    private void work() {
        if (working.isHeldByCurrentThread()) {
            hasMore = true; // an answer has led to another command, which is executed next
            return;
        }
        working.lock();
        try {
            do {
                hasMore = false;
                long wait = proposer.step();
                while (wait == 0) {
                    wait = proposer.step();
                }
                cancelTick.run();
                cancelTick = wait == Long.MAX_VALUE ? () -> {} : timer.after(Duration.ofNanos(wait), this::work);
            } while (hasMore);
        } finally {
            working.unlock();
        }
    }

    /** The table, as a log that commits each entry at once. */
    private final class State implements EntryLog, Replica {
        @Override
        public CompletableFuture<Fate> append(Entry entry) {
            lock.lock();
            try {
                Position position =
                        new Position(table.appliedIndex() + 1, entry.leaseTimeNanos(), entry.wallTimeMillis());
                Applied applied = table.apply(position, entry.commands());
                proposer.onApplied(entry, applied, table);
                watchers.accept(applied);
            } finally {
                lock.unlock();
            }
            return CompletableFuture.completedFuture(Fate.COMMITTED);
        }

        @Override
        public CompletableFuture<Boolean> confirmLeadership() {
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public <T> T read(Function<LockTable, T> query) {
            lock.lock();
            try {
                return query.apply(table);
            } finally {
                lock.unlock();
            }
        }

        @Override
        public OptionalLong ageMillis() {
            return OptionalLong.of(0);
        }
    }
}
