package io.holdfast.transaction;

import io.holdfast.guard.internal.SpringTransactions;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Begins the transactions of one library for {@link LockedTransactions}. Two sources must be equal if they use the same
 * pool, because a nested call joins only a transaction of an equal source.
 *
 * @param <S> what the application works with, such as a connection or a session
 */
public interface TransactionSource<S> {
    /**
     * Begins a transaction with a fresh session.
     *
     * @return the transaction, which the caller closes
     * @throws SQLException as the database says
     */
    Open<S> begin() throws SQLException;

    /**
     * Is called before the wait for the lock. Refuses the call if the thread is in a transaction already.
     *
     * @throws IllegalStateException if it is in one
     */
    default void prepare() {
        if (SpringTransactions.isActive()) {
            throw new IllegalStateException("no lock was taken, because this thread is in a transaction of Spring,"
                    + " which can have read old values. Take the lock outside of it, as @Locked does");
        }
    }

    /**
     * One open transaction. It belongs to the thread that has begun it.
     *
     * @param <S> as in the source
     */
    interface Open<S> extends AutoCloseable {
        /** {@return what the application works with} */
        S session();

        /**
         * Sends the changes of the session to the database, and then runs statements of the guard.
         *
         * @param statements get the connection of the transaction
         * @throws SQLException as the database says
         */
        void run(Statements statements) throws SQLException;

        /**
         * {@return whether this thread's statements run in this transaction; false while the transaction is suspended}
         */
        default boolean isCurrent() {
            return true;
        }

        /**
         * Commits.
         *
         * @throws SQLException as the database says
         */
        void commit() throws SQLException;

        /** Rolls back unless the transaction is committed, and frees its connection. */
        @Override
        void close() throws SQLException;
    }

    /** Statements of the guard. */
    @FunctionalInterface
    interface Statements {
        /**
         * Runs the statements.
         *
         * @param connection in the transaction
         * @throws SQLException as the database says
         */
        void run(Connection connection) throws SQLException;
    }
}
