package io.holdfast.statemachine.ratis;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy.ChangeCounts;
import io.holdfast.statemachine.ratis.wire.RaftTrace;
import io.holdfast.statemachine.snapshot.LoadedTable;
import io.holdfast.statemachine.snapshot.SnapshotChanges;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Holds the lock table of a node and lets one thread use it at a time: the thread that applies log entries, or a
 * reader. Thread safe.
 */
final class GuardedTable {
    // Fair, so that a thread with one read after the other cannot keep log entries out (invariant I8).
    private final ReentrantLock lock = new ReentrantLock(true);

    // Null while a snapshot is loaded, and for good if that has failed.
    private @Nullable LoadedTable loaded = new LoadedTable(new LockTable(Limits.DEFAULT), Optional.empty(), 0);
    // Term of the last applied log entry.
    private long appliedTerm;

    /** Reads a table from the disk. */
    interface Source {
        LoadedTable load() throws IOException;
    }

    /**
     * Replaces the table. The old one is dropped first, because both together need not fit the heap (invariant I8).
     * Readers wait meanwhile.
     *
     * @param onLoaded is called before another thread can read the new table
     */
    void replace(Source source, Consumer<LoadedTable> onLoaded) throws IOException {
        lock.lock();
        try {
            loaded = null;
            LoadedTable replacement = source.load();
            loaded = replacement;
            appliedTerm = replacement.term();
            onLoaded.accept(replacement);
        } finally {
            lock.unlock();
        }
    }

    private LoadedTable current() {
        if (loaded == null) {
            throw new IllegalStateException("this node has no state, because its snapshot could not be loaded");
        }
        return loaded;
    }

    <T> T read(Function<LockTable, T> query) {
        lock.lock();
        try {
            return query.apply(current().table());
        } finally {
            lock.unlock();
        }
    }

    /** {@return the result of a query; empty if another thread uses the table, or there is none} */
    <T> Optional<T> readUnlessBusy(Function<LockTable, T> query) {
        if (!lock.tryLock()) {
            return Optional.empty();
        }
        try {
            return Optional.ofNullable(loaded).map(it -> query.apply(it.table()));
        } finally {
            lock.unlock();
        }
    }

    void use(Consumer<LockTable> action) {
        lock.lock();
        try {
            action.accept(current().table());
        } finally {
            lock.unlock();
        }
    }

    /**
     * Applies a log entry and informs the listener before another thread can read the new state.
     *
     * @return number of records that have changed since the last call of {@link #takeChanges}
     */
    ChangeCounts apply(TermIndex position, Entry entry, ReplicaListener listener) {
        lock.lock();
        try {
            LockTable table = current().table();
            listener.beforeApply();
            Applied applied = table.apply(
                    new Position(position.getIndex(), entry.leaseTimeNanos(), entry.wallTimeMillis()),
                    entry.commands());
            appliedTerm = position.getTerm();
            RaftTrace.applied(position, entry.leaseTimeNanos(), applied);
            listener.onApplied(entry, applied, table);
            int history = table.historyChangeCount();
            return new ChangeCounts(table.changeCount() - history, history, table.deletedBytes());
        } finally {
            lock.unlock();
        }
    }

    /** {@return the records that changed since the previous call} */
    SnapshotChanges takeChanges() {
        lock.lock();
        try {
            return new SnapshotChanges(
                    current().table().takeChanges(), appliedTerm, current().generation());
        } finally {
            lock.unlock();
        }
    }
}
