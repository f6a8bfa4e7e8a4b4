package io.holdfast.guard;

import io.holdfast.guard.internal.OpenTransaction;
import io.holdfast.guard.internal.ReportingTransaction;
import io.holdfast.guard.internal.SpringTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The fenced writes of one hold whose transactions have not ended. Guards add them, and the lock asks for them before
 * it is released. Applications do not use this class. Thread safe.
 *
 * <p>Spring and {@link PostgresFence#runInTransaction} report the end of their transactions, so the release can wait
 * for it. JDBC does not, so the lock can only warn.
 */
public final class UncommittedWrites {
    // Guarded by this object.
    private final List<Write> writes = new ArrayList<>();

    private volatile boolean delaysRelease;

    // What this block has written, if an earlier block had the same token; otherwise null.
    private final @Nullable Set<String> written;

    private record Write(OpenTransaction transaction, String resource, boolean isAccepted) {}

    /** Creates an empty set of writes. */
    public UncommittedWrites() {
        this.written = null;
    }

    private UncommittedWrites(List<Write> earlier) {
        this.written = ConcurrentHashMap.newKeySet();
        writes.addAll(earlier);
    }

    /** {@return a copy for a block that gets the same lock again, with the same token} */
    public UncommittedWrites forNextBlock() {
        return new UncommittedWrites(all());
    }

    /**
     * Returns how often a token may write to a row or resource now. {@link WritesPerGrant#ONE} permits one write each
     * time that the application takes the lock, also if it gets the token of an earlier block.
     */
    static WritesPerGrant permitted(FencingHold hold, Supplier<String> target, WritesPerGrant wanted) {
        boolean isFirstOfBlock = hold.uncommittedWrites()
                .filter(it -> it.written != null && it.written.add(target.get()))
                .isPresent();
        return isFirstOfBlock ? WritesPerGrant.MANY : wanted;
    }

    /**
     * Records a write, if its connection is in a transaction. A stale token has written nothing, and does not count. A
     * missing row counts, because the application can insert it under the lock.
     *
     * @return removes the record, for a write that a rollback to a savepoint has undone
     */
    static Runnable record(FencingHold hold, Connection connection, String resource, WriteResult result)
            throws SQLException {
        Optional<UncommittedWrites> writes = hold.uncommittedWrites();
        if (writes.isEmpty() || result instanceof WriteResult.Stale) {
            return () -> {};
        }
        List<Runnable> removals = new ArrayList<>();
        for (OpenTransaction it : transactionsOf(connection)) {
            removals.add(writes.get().add(new Write(it, resource, result instanceof WriteResult.Accepted)));
        }
        return () -> removals.forEach(Runnable::run);
    }

    /** {@return the transactions that can be that of a connection; empty if its end cannot be detected} */
    private static List<OpenTransaction> transactionsOf(Connection connection) throws SQLException {
        SqlDialect dialect = SqlDialect.of(connection);
        if (!dialect.isInTransaction(connection)) {
            return List.of();
        }
        Optional<ReportingTransaction> own = FencedTransaction.begunOn(connection);
        if (own.isPresent()) {
            return List.of(own.get());
        }
        List<OpenTransaction> found = new ArrayList<>();
        SpringTransactions.current().ifPresent(found::add);
        // Spring reports only the end of its innermost transaction, which can be that of another data source.
        if (found.isEmpty() || SpringTransactions.usesSeveralDataSources()) {
            dialect.transactionId(connection)
                    .ifPresent(id -> found.add(new JdbcTransaction(connection, dialect, id, Thread.currentThread())));
        }
        return found;
    }

    private synchronized Runnable add(Write write) {
        // A lock can be held for millions of transactions, so only the first writes of each open one are stored.
        writes.removeIf(it -> it.transaction().hasEndedBefore(write.transaction()));
        if (writes.stream()
                .anyMatch(it ->
                        it.transaction().equals(write.transaction()) && (it.isAccepted() || !write.isAccepted()))) {
            return () -> {};
        }
        writes.add(write);
        return () -> remove(write);
    }

    private synchronized void remove(Write write) {
        writes.remove(write);
    }

    /** {@return whether the program has released the lock, which is kept for its transactions} */
    boolean delaysRelease() {
        return delaysRelease;
    }

    private synchronized List<Write> all() {
        return List.copyOf(writes);
    }

    private List<ReportingTransaction> reporting() {
        return all().stream()
                .map(Write::transaction)
                .filter(ReportingTransaction.class::isInstance)
                .map(ReportingTransaction.class::cast)
                .filter(ReportingTransaction::isOpen)
                .distinct()
                .toList();
    }

    /** {@return whether transactions that will report their end are open, and the guards have found no row in them} */
    public boolean hasOnlyMissingRows() {
        List<Write> open = all().stream()
                .filter(it -> it.transaction() instanceof ReportingTransaction
                        && it.transaction().isOpen())
                .toList();
        return !open.isEmpty() && open.stream().noneMatch(Write::isAccepted);
    }

    /** {@return the threads whose transactions are open and will report their end; empty if there is none} */
    public Set<Thread> reportingThreads() {
        return reporting().stream().map(ReportingTransaction::thread).collect(Collectors.toSet());
    }

    /**
     * Runs an action when the transactions that report their end have ended, by commit or rollback.
     *
     * @param action runs once, in the thread that ends the last transaction; at once if none is open
     */
    public void afterTransactions(Runnable action) {
        delaysRelease = true;
        List<ReportingTransaction> open = reporting();
        AtomicInteger left = new AtomicInteger(open.size() + 1);
        Runnable countDown = () -> {
            if (left.decrementAndGet() == 0) {
                action.run();
            }
        };
        open.forEach(it -> it.afterEnd(countDown));
        countDown.run();
    }

    /**
     * Finds the writes that are certainly not committed. Can send a query on a connection with which the current thread
     * has written.
     *
     * @return a table or resource for each transaction that is known to be open
     */
    public List<String> openResources() {
        return all().stream()
                .filter(it -> it.transaction().isOpen())
                .map(Write::resource)
                .toList();
    }
}
