package io.holdfast.guard;

import io.holdfast.guard.internal.OpenTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * A transaction whose end is not reported, so that the database must be asked.
 *
 * @param id distinguishes it from later transactions of the connection
 * @param thread the thread that has written in it
 */
record JdbcTransaction(Connection connection, SqlDialect dialect, String id, Thread thread) implements OpenTransaction {
    @Override
    public boolean isOpen() {
        try {
            // A query from another thread could wait for a statement of the owner, or disturb it.
            return thread.equals(Thread.currentThread())
                    && !connection.isClosed()
                    && dialect.isInTransaction(connection)
                    && dialect.transactionId(connection).equals(Optional.of(id));
        } catch (SQLException e) {
            return false; // a transaction that has failed cannot be committed
        }
    }

    @Override
    public boolean hasEndedBefore(OpenTransaction later) {
        if (later instanceof JdbcTransaction next && next.connection.equals(connection)) {
            return !equals(next);
        }
        try {
            return connection.isClosed();
        } catch (SQLException e) {
            return true;
        }
    }
}
