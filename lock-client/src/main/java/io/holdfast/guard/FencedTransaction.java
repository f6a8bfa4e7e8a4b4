package io.holdfast.guard;

import io.holdfast.guard.internal.ReportingTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs work with a presented token: in a transaction of its own, or behind a savepoint of an open one. */
final class FencedTransaction {
    /** The transactions that this class has begun and not ended. */
    private static final Map<Connection, ReportingTransaction> BEGUN =
            Collections.synchronizedMap(new IdentityHashMap<>());

    private final Connection connection;
    private final String resource;
    private final FencingHold hold;

    FencedTransaction(Connection connection, String resource, FencingHold hold) {
        this.connection = connection;
        this.resource = resource;
        this.hold = hold;
    }

    static Optional<ReportingTransaction> begunOn(Connection connection) {
        return Optional.ofNullable(BEGUN.get(connection));
    }

    <T extends @Nullable Object, E extends Exception> T call(Optional<Commit> commit, PostgresFence.Call<T, E> work)
            throws SQLException, E {
        SqlDialect dialect = SqlDialect.of(connection);
        if (dialect == SqlDialect.MYSQL || dialect == SqlDialect.SQLITE) {
            throw new IllegalArgumentException("a fenced transaction needs PostgreSQL, but the connection leads to "
                    + connection.getMetaData().getDatabaseProductName() + "; use FencedUpdate");
        }
        hold.check();
        if (!dialect.isInTransaction(connection)) {
            if (commit.equals(Optional.of(Commit.BY_CALLER))) {
                throw new IllegalStateException("Commit.BY_CALLER needs an open transaction, but the connection is in"
                        + " auto-commit mode. Begin one, or use Commit.BY_GUARD");
            }
            return begin(work);
        }
        SpringConnections.Relation toSpring = SpringConnections.relationOf(connection);
        boolean canBeInBlock = begunOn(connection).isPresent() || toSpring != SpringConnections.Relation.FOREIGN;
        boolean isInBlock =
                begunOn(connection).isPresent() || (canBeInBlock && toSpring != SpringConnections.Relation.UNKNOWN);
        if (commit.equals(Optional.of(Commit.BY_GUARD))) {
            if (canBeInBlock) {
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
        long token = hold.token(); // a Lock no longer has it if the work unlocks it
        boolean hasOwnCheck = hold.uncommittedWrites().isPresent();
        ReportingTransaction transaction = new ReportingTransaction();
        boolean wasAutoCommit = connection.getAutoCommit();
        connection.setAutoCommit(false);
        BEGUN.put(connection, transaction);
        try {
            PostgresFence.present(connection, resource, hold).orElseThrow();
            T result = work.call(connection);
            // This fails if the work has caught the error of a statement. Then a commit would silently roll back.
            PostgresFence.present(connection, resource, token, WritesPerGrant.MANY)
                    .orElseThrow();
            if (!hasOwnCheck) {
                hold.check();
            }
            transaction.commitBegins();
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
            transaction.end();
        }
    }

    private <T extends @Nullable Object, E extends Exception> T join(PostgresFence.Call<T, E> work)
            throws SQLException, E {
        // A savepoint hides earlier ones with the same name until it is released, so blocks can nest.
        execute("SAVEPOINT holdfast_fence");
        Runnable forget = () -> {};
        try {
            PostgresFence.present(connection, resource, hold.token(), WritesPerGrant.MANY)
                    .orElseThrow();
            forget = UncommittedWrites.record(hold, connection);
            T result = work.call(connection);
            execute("RELEASE SAVEPOINT holdfast_fence");
            return result;
        } catch (Throwable e) {
            try {
                execute("ROLLBACK TO SAVEPOINT holdfast_fence; RELEASE SAVEPOINT holdfast_fence");
                forget.run();
            } catch (SQLException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
