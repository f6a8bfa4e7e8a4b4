package io.holdfast.guard;

import io.holdfast.guard.internal.OpenTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A transaction whose end is not reported, so that the driver must be asked.
 *
 * @param id distinguishes it from later transactions of the connection
 * @param thread the thread that has written in it
 */
record JdbcTransaction(Connection connection, SqlDialect dialect, String id, Thread thread) implements OpenTransaction {
    private static final long MAX_POLL_MILLIS = 50;

    @Override
    public boolean isOpen() {
        // A query from another thread would disturb the statements of the application.
        return isOpen(thread.equals(Thread.currentThread()));
    }

    private boolean isOpen(boolean mayQuery) {
        try {
            return !connection.isClosed()
                    && dialect.hasBegun(connection)
                    && ((dialect == SqlDialect.MYSQL && !mayQuery)
                            || dialect.transactionId(connection).equals(Optional.of(id)));
        } catch (SQLException e) {
            return false; // the connection is closed or broken
        }
    }

    @Override
    public boolean hasEndedBefore(OpenTransaction later) {
        if (later instanceof JdbcTransaction next && next.connection.equals(connection)) {
            return !id.equals(next.id);
        }
        try {
            return connection.isClosed();
        } catch (SQLException e) {
            return true;
        }
    }

    @Override
    public void afterEnd(Runnable action) {
        if (!isOpen()) {
            action.run();
            return;
        }
        inBackground(() -> {
            for (long pause = 1; isOpen(); pause = Math.min(2 * pause, MAX_POLL_MILLIS)) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pause));
            }
            action.run();
        });
    }

    /** After a mere rollback, the application would commit its later statements without an error. */
    @Override
    public void preventCommit() {
        inBackground(() -> {
            try {
                if (isOpen(true)) {
                    connection.abort(Runnable::run);
                }
            } catch (SQLException e) {
                // The connection has just ended.
            }
        });
    }

    /** The driver can block while a statement runs. */
    private static void inBackground(Runnable work) {
        Thread thread = new Thread(work, "holdfast-commit");
        thread.setDaemon(true);
        thread.start();
    }
}
