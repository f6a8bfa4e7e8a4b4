package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Guards PostgreSQL tables that cannot have a column for the token. A transaction first presents its token for a
 * resource. Triggers then permit it to write only to rows of that resource.
 *
 * <p>The schema {@code holdfast} has a table with the newest token of each resource, a function that compares and
 * stores it, and the functions of the triggers. {@code holdfast guard postgres --install} or {@link #install} creates
 * them. Presenting locks the resource's row until the transaction ends. So a later holder waits until the transaction
 * of an earlier one has ended, and an earlier holder that comes too late is refused. The writes to one resource are
 * committed in the order of their tokens, also with READ COMMITTED.
 *
 * <pre>{@code
 * PostgresFence.runInTransaction(connection, "orders/42", lock, Commit.BY_GUARD, transaction -> {
 *     … // any statements on rows of order 42
 * });
 * }</pre>
 *
 * <p>Presenting waits at most 20 s, unless the application has set {@code lock_timeout}, and then fails with SQLSTATE
 * 55P03. If you also take the lock, {@code LockedTransactions} does all of this with one call.
 *
 * <p>This stops late writes, not attacks: a client that can write to the tables can also drop the triggers, or present
 * any token.
 */
public final class PostgresFence {
    private PostgresFence() {}

    /**
     * A table whose rows belong to resources.
     *
     * @param table its name, in lower case and with a schema if it is not on the search path: {@code shop.reservations}
     * @param key the column that identifies the resource of a row
     * @param prefix the start of the resource's name, before the key: {@code tickets/} makes {@code tickets/7} of the
     *     key 7
     */
    public record GuardedTable(String table, String key, String prefix) {
        /** Refuses names that need quotes, and a prefix with control characters. */
        public GuardedTable {
            if (!table.matches("([a-z_][a-z0-9_]*\\.)?[a-z_][a-z0-9_]*")) {
                throw new IllegalArgumentException("table is \"" + table
                        + "\"; it must be a name, or schema.name, in lower case letters, digits and _");
            }
            if (!key.matches("[a-z_][a-z0-9_]*")) {
                throw new IllegalArgumentException(
                        "key is \"" + key + "\"; it must be a name in lower case letters, digits and _");
            }
            if (prefix.length() > 256 || prefix.chars().anyMatch(Character::isISOControl)) {
                throw new IllegalArgumentException(
                        "prefix must have at most 256 characters, and no control characters");
            }
        }
    }

    /**
     * Creates the SQL that installs the schema. It can be run again without effect.
     *
     * @return SQL, several statements
     */
    public static String ddl() {
        try (InputStream sql = PostgresFence.class.getResourceAsStream("postgres-fence.sql")) {
            return new String(
                    Objects.requireNonNull(sql, "postgres-fence.sql is missing from the jar")
                            .readAllBytes(),
                    UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Creates the SQL that installs the triggers of a table, its partitions and child tables. Run {@link #ddl()} first.
     * Run it again after you have added a partition or a child table: before that, {@code TRUNCATE} of a new partition
     * is not refused, nor is any write to a new child table.
     *
     * @param it the table
     * @return SQL, several statements
     */
    public static String ddl(GuardedTable it) {
        return """
            DROP TRIGGER IF EXISTS holdfast_guard ON TABLE;
            CREATE TRIGGER holdfast_guard
              AFTER INSERT OR UPDATE OR DELETE ON TABLE
              FOR EACH ROW EXECUTE FUNCTION holdfast.guard_row(PREFIX, 'KEY');
            DROP TRIGGER IF EXISTS holdfast_guard_truncate ON TABLE;
            CREATE TRIGGER holdfast_guard_truncate
              BEFORE TRUNCATE ON TABLE
              FOR EACH STATEMENT EXECUTE FUNCTION holdfast.guard_truncate();
            SELECT holdfast.guard_children('TABLE', PREFIX, 'KEY');
            """.replace("TABLE", it.table()).replace("KEY", it.key()).replace("PREFIX", literal(it.prefix()));
    }

    /**
     * Creates the SQL that removes the triggers of a table, its partitions and child tables. The newest tokens stay
     * stored.
     *
     * @param it the table
     * @return SQL, several statements
     */
    public static String removal(GuardedTable it) {
        return """
            DROP TRIGGER IF EXISTS holdfast_guard ON TABLE;
            DROP TRIGGER IF EXISTS holdfast_guard_truncate ON TABLE;
            DO $$
            DECLARE
              child regclass;
            BEGIN
              FOR child IN
                WITH RECURSIVE below AS (
                  SELECT inhrelid FROM pg_inherits WHERE inhparent = 'TABLE'::regclass
                  UNION SELECT it.inhrelid FROM pg_inherits AS it JOIN below ON it.inhparent = below.inhrelid)
                SELECT inhrelid FROM below
              LOOP
                EXECUTE format('DROP TRIGGER IF EXISTS holdfast_guard ON %s', child);
                EXECUTE format('DROP TRIGGER IF EXISTS holdfast_guard_truncate ON %s', child);
              END LOOP;
            END $$;
            """.replace("TABLE", it.table());
    }

    /**
     * Runs {@link #ddl()} and the triggers of some tables, all or nothing.
     *
     * @param connection as a role that may create a schema, and owns the tables
     * @param tables the tables to guard; can be none
     * @throws SQLException as the database says; nothing has changed then
     */
    public static void install(Connection connection, GuardedTable... tables) throws SQLException {
        StringBuilder sql = new StringBuilder(ddl());
        for (GuardedTable table : tables) {
            sql.append(ddl(table));
        }
        run(connection, sql.toString());
    }

    /**
     * Runs SQL that this class has created, all or nothing.
     *
     * @param connection as a role that may create a schema, and owns the tables
     * @param sql several statements
     * @throws SQLException as the database says; nothing has changed then
     */
    public static void run(Connection connection, String sql) throws SQLException {
        boolean wasAutoCommit = connection.getAutoCommit();
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            connection.commit();
        } catch (SQLException e) {
            connection.rollback();
            throw e;
        } finally {
            connection.setAutoCommit(wasAutoCommit);
        }
    }

    /**
     * The statements of a fenced transaction.
     *
     * @param <E> the application's own exception
     */
    @FunctionalInterface
    public interface Work<E extends Exception> {
        /**
         * Runs the statements, without a commit or rollback.
         *
         * @param connection the connection that was given to the guard
         * @throws SQLException as the database says
         * @throws E to undo the statements
         */
        void run(Connection connection) throws SQLException, E;
    }

    /**
     * The statements of a fenced transaction that has a result.
     *
     * @param <T> the result
     * @param <E> the application's own exception
     */
    @FunctionalInterface
    public interface Call<T extends @Nullable Object, E extends Exception> {
        /**
         * Runs the statements, without a commit or rollback.
         *
         * @param connection the connection that was given to the guard
         * @return the result
         * @throws SQLException as the database says
         * @throws E to undo the statements
         */
        T call(Connection connection) throws SQLException, E;
    }

    /**
     * Presents the token of a lock, and runs statements under it. An exception undoes these statements and no others.
     *
     * <p>If the connection is in auto-commit mode, this begins a transaction, and commits it if the lock is still held
     * after the work. Inside a transaction of Spring or another fenced transaction, it joins that one with a savepoint.
     * On any other connection without auto-commit, it cannot tell who commits: use the form with a {@link Commit}.
     *
     * @param <E> the application's own exception
     * @param connection to PostgreSQL
     * @param resource what will be written to, for example the name of the lock
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param work the statements
     * @throws StaleTokenException if the resource has seen a newer token
     * @throws IllegalStateException if it is in doubt who commits; nothing is written
     * @throws IllegalArgumentException if the connection leads to MySQL, MariaDB or SQLite
     * @throws SQLException as the database says
     * @throws E if the work throws it
     */
    public static <E extends Exception> void runInTransaction(
            Connection connection, String resource, FencingHold hold, Work<E> work) throws SQLException, E {
        var unused = PostgresFence.<Boolean, E>callInTransaction(connection, resource, hold, same -> {
            work.run(same);
            return true;
        });
    }

    /**
     * Does the same as {@link #runInTransaction(Connection, String, FencingHold, Work)}, and returns a result.
     *
     * @param <T> the result
     * @param <E> the application's own exception
     * @param connection to PostgreSQL
     * @param resource what will be written to
     * @param hold the lock
     * @param work the statements
     * @return the result of the work
     * @throws SQLException as the database says
     * @throws E if the work throws it
     */
    public static <T extends @Nullable Object, E extends Exception> T callInTransaction(
            Connection connection, String resource, FencingHold hold, Call<T, E> work) throws SQLException, E {
        return new FencedTransaction(connection, resource, hold).call(Optional.empty(), work);
    }

    /**
     * Presents the token of a lock, and runs statements under it. The guard commits only if the lock is still held
     * after the work.
     *
     * @param <E> the application's own exception
     * @param connection to PostgreSQL
     * @param resource what will be written to, for example the name of the lock
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param commit who commits the statements
     * @param work the statements
     * @throws StaleTokenException if the resource has seen a newer token
     * @throws IllegalStateException if {@code commit} does not suit the connection; nothing is written
     * @throws SQLException as the database says
     * @throws E if the work throws it
     */
    public static <E extends Exception> void runInTransaction(
            Connection connection, String resource, FencingHold hold, Commit commit, Work<E> work)
            throws SQLException, E {
        var unused = PostgresFence.<Boolean, E>callInTransaction(connection, resource, hold, commit, same -> {
            work.run(same);
            return true;
        });
    }

    /**
     * Does the same as {@link #runInTransaction(Connection, String, FencingHold, Commit, Work)}, and returns a result.
     *
     * @param <T> the result
     * @param <E> the application's own exception
     * @param connection to PostgreSQL
     * @param resource what will be written to
     * @param hold the lock
     * @param commit who commits the statements
     * @param work the statements
     * @return the result of the work
     * @throws SQLException as the database says
     * @throws E if the work throws it
     */
    public static <T extends @Nullable Object, E extends Exception> T callInTransaction(
            Connection connection, String resource, FencingHold hold, Commit commit, Call<T, E> work)
            throws SQLException, E {
        return new FencedTransaction(connection, resource, hold).call(Optional.of(commit), work);
    }

    /**
     * Presents a token for a resource, for the rest of the transaction. Many transactions can present the same token.
     *
     * @param connection in a transaction
     * @param resource what will be written to
     * @param hold the lock
     * @return as {@link #present(Connection, String, FencingHold, WritesPerGrant)}
     * @throws SQLException as the database says
     */
    public static WriteResult present(Connection connection, String resource, FencingHold hold) throws SQLException {
        return present(connection, resource, hold, WritesPerGrant.MANY);
    }

    /**
     * Presents a bare token; see {@link #present(Connection, String, FencingHold)}.
     *
     * @param connection in a transaction
     * @param resource what will be written to
     * @param token of the grant under which to write
     * @return that the token is accepted
     * @throws SQLException as the database says
     */
    public static WriteResult present(Connection connection, String resource, long token) throws SQLException {
        return present(connection, resource, FencingHold.unchecked(token));
    }

    /**
     * Presents a token for a resource, for the rest of the transaction. Waits for other transactions that have
     * presented a token for it, so present the token before you read values on which the write depends. For several
     * resources, use the same order everywhere to prevent deadlocks.
     *
     * @param connection in a transaction: not in auto-commit mode
     * @param resource what will be written to, for example the name of the lock
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param writes whether a token may be presented by one transaction, or by many
     * @return that the token is accepted
     * @throws StaleTokenException if the resource has seen a newer token. Roll the transaction back
     * @throws IllegalStateException if the connection is in auto-commit mode, in which the token would be valid for
     *     this call only
     * @throws SQLException as the database says; above READ COMMITTED that includes 40001; then retry the transaction
     */
    public static WriteResult present(Connection connection, String resource, FencingHold hold, WritesPerGrant writes)
            throws SQLException {
        long token = Tokens.of(hold);
        if (!FencedTransaction.isInTransaction(connection)) {
            throw new IllegalStateException("the connection is in auto-commit mode: a token is presented to a"
                    + " transaction. Begin one, or use PostgresFence.runInTransaction");
        }
        FencingTable.present(connection, List.of(resource), token, writes);
        return WriteResult.ACCEPTED;
    }

    private static String literal(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
