package io.holdfast.guard;

import io.holdfast.guard.internal.SpringTransactions;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs work with a presented token on a connection: in a new transaction, or behind a savepoint of an open one. */
final class FencedTransaction {
    /** The connections on which this class has begun a transaction, and not ended it. */
    private static final Set<Connection> BEGUN =
            Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

    private final Connection connection;
    private final String resource;
    private final FencingHold hold;

    FencedTransaction(Connection connection, String resource, FencingHold hold) {
        this.connection = connection;
        this.resource = resource;
        this.hold = hold;
    }

    /**
     * {@return whether the next statement is part of a transaction that the application must commit} Throws an
     * exception if the database is not PostgreSQL.
     */
    static boolean isInTransaction(Connection connection) throws SQLException {
        if (SqlDialect.of(connection) != SqlDialect.POSTGRESQL) {
            throw new IllegalArgumentException("PostgresFence needs PostgreSQL, but the connection leads to "
                    + connection.getMetaData().getDatabaseProductName() + "; use LockedTransactions");
        }
        if (!connection.getAutoCommit()) {
            return true;
        }
        // Even in auto-commit mode, the application can have sent BEGIN. To find out, set a value that lasts until the
        // end of the transaction. The next statement sees the value only if a transaction is open.
        try (Statement statement = connection.createStatement()) {
            statement.execute("SELECT set_config('holdfast.probe', 'open', true)");
            try (ResultSet rows = statement.executeQuery("SELECT current_setting('holdfast.probe', true)")) {
                return rows.next() && "open".equals(rows.getString(1));
            }
        }
    }

    <T extends @Nullable Object, E extends Exception> T call(Optional<Commit> commit, PostgresFence.Call<T, E> work)
            throws SQLException, E {
        hold.check();
        if (!isInTransaction(connection)) {
            if (commit.equals(Optional.of(Commit.BY_CALLER))) {
                throw new IllegalStateException("Commit.BY_CALLER needs an open transaction, but the connection is in"
                        + " auto-commit mode. Begin one, or use Commit.BY_GUARD");
            }
            return begin(work);
        }
        boolean isInBlock = BEGUN.contains(connection) || SpringTransactions.commits(connection);
        if (commit.equals(Optional.of(Commit.BY_GUARD))) {
            if (isInBlock || SpringTransactions.hidesConnections()) {
                throw new IllegalStateException("Commit.BY_GUARD would commit a part of the transaction of Spring or of"
                        + " another fenced transaction. Use Commit.BY_CALLER");
            }
            return begin(work);
        }
        // A pool can have switched auto-commit off. Then the application may not know that it has a transaction.
        if (commit.isEmpty() && !isInBlock && !connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "the fenced transaction cannot tell who commits, because its connection has no"
                            + " auto-commit. Pass Commit.BY_GUARD, or Commit.BY_CALLER if you commit it yourself");
        }
        return join(work);
    }

    private <T extends @Nullable Object, E extends Exception> T begin(PostgresFence.Call<T, E> work)
            throws SQLException, E {
        boolean wasAutoCommit = connection.getAutoCommit();
        connection.setAutoCommit(false);
        BEGUN.add(connection);
        try {
            FencingTable.begin(connection, List.of(resource), hold);
            T result = work.call(connection);
            FencingTable.end(connection);
            hold.check();
            connection.commit();
            connection.setAutoCommit(wasAutoCommit);
            return result;
        } catch (Throwable e) {
            try {
                connection.rollback();
                connection.setAutoCommit(wasAutoCommit); // not after a failed rollback, because it commits
            } catch (SQLException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        } finally {
            BEGUN.remove(connection);
        }
    }

    private <T extends @Nullable Object, E extends Exception> T join(PostgresFence.Call<T, E> work)
            throws SQLException, E {
        // A savepoint hides earlier ones with the same name until it is released, so blocks can nest.
        SqlDialect.execute(connection, "SAVEPOINT holdfast_fence");
        try {
            FencingTable.present(connection, List.of(resource), Tokens.of(hold), WritesPerGrant.MANY);
            T result = work.call(connection);
            SqlDialect.execute(connection, "RELEASE SAVEPOINT holdfast_fence");
            return result;
        } catch (Throwable e) {
            try {
                SqlDialect.execute(
                        connection, "ROLLBACK TO SAVEPOINT holdfast_fence; RELEASE SAVEPOINT holdfast_fence");
            } catch (SQLException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }
}
