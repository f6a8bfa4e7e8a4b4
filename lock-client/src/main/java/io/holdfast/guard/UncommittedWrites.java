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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The fenced writes of one hold whose transactions have not ended. Guards add them, and the lock asks for them before
 * it is released. Applications do not use this class. Thread safe.
 */
public final class UncommittedWrites {
    // Guarded by this object.
    private final List<OpenTransaction> writes = new ArrayList<>();

    private volatile Runnable protection = () -> {};

    // What this block has written, if an earlier block had the same token; otherwise null.
    private final @Nullable Set<String> written;

    /** Creates an empty set of writes. */
    public UncommittedWrites() {
        this.written = null;
    }

    private UncommittedWrites(UncommittedWrites earlier) {
        this.written = ConcurrentHashMap.newKeySet();
        this.protection = earlier.protection;
        writes.addAll(earlier.all());
    }

    /** {@return a copy for a block that gets the same lock again, with the same token} */
    public UncommittedWrites forNextBlock() {
        return new UncommittedWrites(this);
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
     * Sets what each commit must check.
     *
     * @param check throws an exception unless the lock is held, or is kept after its release
     */
    public void protectWith(Runnable check) {
        protection = check;
    }

    /**
     * Records a write, if its connection is in a transaction.
     *
     * @return removes the record, for a write that a rollback to a savepoint has undone
     */
    static Runnable record(FencingHold hold, Connection connection) throws SQLException {
        Optional<UncommittedWrites> writes = hold.uncommittedWrites();
        List<Runnable> removals = new ArrayList<>();
        if (writes.isPresent()) {
            transactionsOf(connection).forEach(it -> removals.add(writes.get().add(it)));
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
        SpringConnections.Relation relation = SpringConnections.relationOf(connection);
        if (relation != SpringConnections.Relation.FOREIGN) {
            SpringTransactions.current().ifPresent(found::add);
        }
        // Spring reports only the end of its innermost transaction, which can be that of another data source.
        if (relation != SpringConnections.Relation.ONLY) {
            dialect.mark(connection).ifPresent(id -> found.add(JdbcTransaction.of(connection, dialect, id)));
        }
        return found;
    }

    private synchronized Runnable add(OpenTransaction transaction) {
        // A lock can be held for millions of transactions, so only the open ones are stored.
        writes.removeIf(OpenTransaction::hasEnded);
        if (writes.contains(transaction)) {
            return () -> {};
        }
        writes.add(transaction);
        transaction.beforeCommit(() -> {
            if (all().contains(transaction)) {
                protection.run();
            }
        });
        return () -> remove(transaction);
    }

    private synchronized void remove(OpenTransaction transaction) {
        writes.remove(transaction);
    }

    private synchronized List<OpenTransaction> all() {
        return List.copyOf(writes);
    }

    /** {@return whether a transaction is open}. Can send a query on a connection with which this thread has written. */
    public boolean isOpen() {
        return all().stream().anyMatch(OpenTransaction::isOpen);
    }

    /** {@return whether all open transactions are of Spring or of a guard, and so belong to a thread} */
    public boolean areReported() {
        return all().stream().allMatch(it -> it instanceof ReportingTransaction || !it.isOpen());
    }

    /**
     * Runs an action when all transactions have ended, by commit or rollback.
     *
     * @param action runs once; at once if none is open
     */
    public void afterTransactions(Runnable action) {
        Runnable chain = action;
        List<OpenTransaction> all = all();
        for (int i = all.size() - 1; i >= 0; i--) {
            OpenTransaction first = all.get(i);
            Runnable rest = chain;
            chain = () -> first.afterEnd(rest);
        }
        chain.run();
    }

    /** {@return whether {@link #preventUnprotectedCommits} can have anything to do}. Does not block. */
    public boolean hasUnreported() {
        return all().stream().anyMatch(it -> it instanceof JdbcTransaction && !it.hasEnded());
    }

    /** If the lock is lost, ends the transactions that would not check it before their commit. Can block briefly. */
    public void preventUnprotectedCommits() {
        for (OpenTransaction it : all()) {
            if (it instanceof JdbcTransaction unreported) {
                unreported.preventUnprotectedCommit();
            }
        }
    }

    /** Asks the databases whether the transactions in which the current thread has written have ended. */
    public static void noticeEnds() {
        JdbcTransaction.noticeEnds();
    }
}
