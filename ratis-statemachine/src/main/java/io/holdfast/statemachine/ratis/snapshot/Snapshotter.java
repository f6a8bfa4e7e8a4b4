package io.holdfast.statemachine.ratis.snapshot;

import io.holdfast.core.LockTable;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.snapshot.Checkpoint;
import io.holdfast.statemachine.snapshot.FailedSyncException;
import io.holdfast.statemachine.snapshot.PinnedState;
import io.holdfast.statemachine.snapshot.SnapshotChanges;
import io.holdfast.statemachine.snapshot.StateFacts;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots when {@link SnapshotPolicy} or an operator requires one, and deletes old ones.
 *
 * <p>It uses its own thread, so that applying log entries stops only while the changed records are collected, not while
 * they are written. Thread safe.
 */
public final class Snapshotter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Snapshotter.class);

    // After a failure the disk gets some time to recover. The log keeps growing and contains everything.
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private final StateStore store;
    private final SnapshotPolicy policy;
    private final Replica replica;
    private final LongSupplier nanoTime;
    private final ExecutorService thread;

    // Size of the log entries since the last changes were taken.
    private final AtomicLong logBytes = new AtomicLong();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile long notBeforeNanos;
    private volatile long lastChangesNanos;

    // Why the last snapshot failed; empty if it succeeded. Written only by the thread.
    private volatile Optional<String> failure = Optional.empty();

    // Changes that were taken from the lock table but are not saved yet. Only the thread uses them.
    private @Nullable SnapshotChanges unsaved;

    // True from finding a damaged file until a snapshot of all records is saved. Only the thread uses it.
    private boolean isDamaged;

    /** The lock table of this node and its connection to Ratis. */
    public interface Replica {
        /** {@return the result of a query, during which no log entry is applied} */
        <T> T read(Function<LockTable, T> query);

        /** {@return the records that changed since the previous call} */
        SnapshotChanges takeChanges();

        /** Tells Ratis that there is a new checkpoint, so that it deletes older log entries. */
        void announce(Checkpoint checkpoint);

        /** Stops the node, because its disk has failed. */
        void fail(String reason);
    }

    /** The changes of a snapshot, and the facts of the state in it. */
    private record ChangesWithFacts(SnapshotChanges changes, StateFacts facts) {}

    /** Work for the thread. */
    private interface Job<T> {
        T run() throws IOException;
    }

    public Snapshotter(StateStore store, SnapshotPolicy policy, Replica replica, LongSupplier nanoTime) {
        this.store = store;
        this.policy = policy;
        this.replica = replica;
        this.nanoTime = nanoTime;
        this.notBeforeNanos = nanoTime.getAsLong();
        this.lastChangesNanos = notBeforeNanos - policy.interval().toNanos();
        // The thread ends after 10 s without work.
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                1,
                1,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().daemon().name("holdfast-snapshot").factory());
        pool.allowCoreThreadTimeOut(true);
        this.thread = pool;
    }

    /**
     * Counts an applied log entry and starts a snapshot if one is due. Returns at once.
     *
     * @param bytes size of the entry in the log
     * @param changes number of records that have changed since the last snapshot
     */
    public void applied(int bytes, SnapshotPolicy.ChangeCounts changes) {
        long logged = logBytes.addAndGet(policy.countedBytes(bytes));
        long now = nanoTime.getAsLong();
        if (policy.isDue(logged, changes, now - lastChangesNanos)
                && now - notBeforeNanos >= 0
                && isScheduled.compareAndSet(false, true)) {
            try {
                thread.execute(this::takeScheduled);
            } catch (RejectedExecutionException e) {
                LOG.debug("The node is closed");
            }
        }
    }

    private void takeScheduled() {
        try {
            var unused = run(this::takeCurrent);
        } catch (IOException e) {
            LOG.debug("The snapshot failed", e);
        } finally {
            isScheduled.set(false);
        }
    }

    /**
     * Takes a snapshot of the current state, and verifies the files that it shares with the previous one.
     *
     * @return the newest snapshot. Fails with an {@link IOException} if there is no state yet or the disk fails
     */
    public CompletableFuture<SnapshotTaken> request() {
        return submit(() -> {
            verify();
            return takeCurrent();
        });
    }

    /**
     * Takes a snapshot for a backup. Its facts come from the lock table, because a second copy of the state need not
     * fit the heap (invariant I8).
     *
     * @return the snapshot, which the caller must close. Fails like {@link #request}
     */
    public CompletableFuture<PinnedState> requestPinned(boolean withDigest) {
        return submit(() -> takePinned(withDigest));
    }

    private <T> CompletableFuture<T> submit(Job<T> job) {
        CompletableFuture<T> taken = new CompletableFuture<>();
        try {
            thread.execute(() -> {
                try {
                    taken.complete(run(job));
                } catch (IOException | RuntimeException e) {
                    taken.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            taken.completeExceptionally(new IOException("the node is stopping", e));
        }
        return taken;
    }

    /** {@return why the last snapshot failed; empty if it succeeded or there was none} */
    public Optional<String> failure() {
        return failure;
    }

    private <T> T run(Job<T> job) throws IOException {
        try {
            return runOrRepair(job);
        } catch (FailedSyncException e) {
            replica.fail(String.valueOf(e.getMessage()));
            throw e;
        } catch (IOException | RuntimeException e) {
            notBeforeNanos = nanoTime.getAsLong() + RETRY_DELAY.toNanos();
            throw e;
        }
    }

    private <T> T runOrRepair(Job<T> job) throws IOException {
        try {
            if (unsaved != null && !isDamaged) {
                var unused = save(unsaved, 0, nanoTime.getAsLong());
            }
            return job.run();
        } catch (DamagedDataException e) {
            if (isDamaged) {
                throw e;
            }
            LOG.warn(
                    "A file of the snapshot is damaged, so the whole state is saved again: {}: {}",
                    e.file(),
                    e.damage());
            isDamaged = true;
            return job.run();
        }
    }

    private void verify() throws IOException {
        if (!isDamaged) {
            store.verifyNewest();
        }
    }

    /**
     * Takes the changes from the table. After damage it also writes all records. No entry is applied meanwhile, because
     * a second copy of the state need not fit the heap (invariant I8).
     */
    private <T> T take(BiFunction<LockTable, SnapshotChanges, T> result) throws IOException {
        try {
            return replica.read(table -> {
                SnapshotChanges changes = replica.takeChanges();
                if (isDamaged) {
                    try {
                        store.refill(changes, table.images());
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
                return result.apply(table, changes);
            });
        } catch (UncheckedIOException e) {
            throw failed(Objects.requireNonNull(e.getCause()));
        }
    }

    private SnapshotTaken takeCurrent() throws IOException {
        Optional<Checkpoint> newest = isDamaged ? Optional.empty() : store.newest();
        if (replica.read(LockTable::appliedIndex).longValue()
                == newest.map(Checkpoint::index).orElse(0L)) {
            return newest.map(it -> new SnapshotTaken(it.term(), it.index(), false, 0, 0, 0, it.bytes()))
                    .orElseThrow(Snapshotter::noState);
        }
        long startNanos = nanoTime.getAsLong();
        return saveNew(take((table, changes) -> changes), startNanos);
    }

    private PinnedState takePinned(boolean withDigest) throws IOException {
        verify();
        long savedIndex = isDamaged ? 0 : store.newest().map(Checkpoint::index).orElse(0L);
        long startNanos = nanoTime.getAsLong();
        ChangesWithFacts taken = take((table, changes) -> new ChangesWithFacts(
                changes,
                withDigest
                        ? StateFacts.of(table, changes.changes().store())
                        : StateFacts.withoutDigest(changes.changes().store())));
        if (taken.changes().index() != savedIndex) {
            var unused = saveNew(taken.changes(), startNanos);
        }
        StateStore.Pin pin = store.pinNewest().orElseThrow(Snapshotter::noState);
        if (pin.checkpoint().index() != taken.changes().index()) {
            pin.close();
            throw replaced();
        }
        return new PinnedState(pin, taken.facts());
    }

    private static IOException noState() {
        return new IOException("there is no state yet: no log entry has been applied");
    }

    private static IOException replaced() {
        return new IOException("this node received a snapshot from the leader in the meantime");
    }

    private SnapshotTaken saveNew(SnapshotChanges changes, long startNanos) throws IOException {
        long blockedNanos = nanoTime.getAsLong() - startNanos;
        logBytes.set(0);
        lastChangesNanos = startNanos;
        return save(changes, blockedNanos, startNanos);
    }

    private SnapshotTaken save(SnapshotChanges changes, long blockedNanos, long startNanos) throws IOException {
        unsaved = changes;
        Optional<Checkpoint> saved = write(changes);
        unsaved = null;
        Checkpoint checkpoint = saved.orElseThrow(Snapshotter::replaced);
        isDamaged = false;
        replica.announce(checkpoint);
        store.deleteOld(policy.keep());
        SnapshotTaken taken = new SnapshotTaken(
                checkpoint.term(),
                checkpoint.index(),
                true,
                changes.changes().present().size() + changes.changes().gone().size(),
                blockedNanos,
                nanoTime.getAsLong() - startNanos,
                checkpoint.bytes());
        LOG.info(
                "Snapshot at log index {}: {} changed records, took {} ms, blocked the log for {} ms, total size {} KiB",
                taken.index(),
                taken.changes(),
                TimeUnit.NANOSECONDS.toMillis(taken.tookNanos()),
                TimeUnit.NANOSECONDS.toMillis(taken.blockedNanos()),
                taken.bytes() >> 10);
        return taken;
    }

    private Optional<Checkpoint> write(SnapshotChanges changes) throws IOException {
        try {
            Optional<Checkpoint> saved = store.save(changes);
            failure = Optional.empty();
            return saved;
        } catch (IOException e) {
            // The first damage is no failure yet, because it is repaired at once.
            throw e instanceof DamagedDataException && !isDamaged ? e : failed(e);
        }
    }

    private IOException failed(IOException e) {
        String reason = StartChecks.reason(e);
        if (failure.isEmpty()) { // logged once, because it is retried every few seconds
            LOG.warn("The snapshot failed and will be retried: {}", reason);
        }
        failure = Optional.of(reason);
        return e;
    }

    /** Starts no more snapshots. A snapshot in progress is completed. */
    @Override
    public void close() {
        thread.shutdown();
    }
}
