package io.holdfast.guard;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * Presents tokens to the table that has the newest token of each lock, in PostgreSQL, MariaDB and SQLite. Applications
 * use {@code LockedTransactions}, which calls this class.
 *
 * <p>Presenting a token locks the table's row for that lock until the transaction ends. The next holder therefore waits
 * for the transaction and then reads current data, even if the lock itself has ended earlier. The row with the empty
 * name contains a minimum: each token below it is refused, so rows with older tokens can be deleted. The clients for
 * the other languages send the same statements.
 */
public final class FencingTable {
    /** Creates the table in MariaDB and MySQL. For PostgreSQL, see {@link PostgresFence#ddl()}. */
    public static final String MARIADB_DDL = "CREATE TABLE IF NOT EXISTS holdfast_fencing"
            + " (resource VARBINARY(512) PRIMARY KEY, token BIGINT NOT NULL) ENGINE=InnoDB;";

    /** Creates the table in SQLite. */
    public static final String SQLITE_DDL =
            "CREATE TABLE IF NOT EXISTS holdfast_fencing (resource TEXT PRIMARY KEY, token INTEGER NOT NULL);";

    private static final Set<String> NOT_INSTALLED = Set.of("3F000", "42883", "42S02");
    private static final Set<String> CONFLICT = Set.of("40001", "40P01");
    private static final int CHANGED_SINCE_SNAPSHOT = 1020; // an error of MariaDB

    private FencingTable() {}

    /**
     * Presents a token, as the first statement of a transaction. Call {@link #end} before the commit.
     *
     * @param connection in a new transaction
     * @param resources the names of the locks
     * @param hold the lock
     * @throws StaleTokenException if one of the resources has seen a newer token
     * @throws IllegalStateException if the database lacks the table
     * @throws SQLException as the database says; see {@link #isConflict}
     */
    public static void begin(Connection connection, Collection<String> resources, FencingHold hold)
            throws SQLException {
        present(connection, resources, Tokens.of(hold), WritesPerGrant.MANY);
        SqlDialect.execute(connection, "SAVEPOINT holdfast_transaction");
    }

    /**
     * Checks that the transaction of {@link #begin} is still open, and can commit. After an error that the application
     * has caught, a commit could otherwise report success although the database has rolled back.
     *
     * @param connection as in {@link #begin}
     * @throws SQLException if the transaction has failed or ended
     */
    public static void end(Connection connection) throws SQLException {
        try {
            SqlDialect.execute(connection, "RELEASE SAVEPOINT holdfast_transaction");
        } catch (SQLException e) {
            throw new SQLException(
                    "the transaction had failed or ended before its work returned. The work must not ignore the error of"
                            + " a statement, commit or roll back. Only what it has committed itself is stored",
                    e.getSQLState(),
                    e);
        }
    }

    /**
     * Tells whether {@link #begin} can succeed in a new transaction.
     *
     * @param error from {@link #begin}
     * @return true for a serialization failure or a deadlock
     */
    public static boolean isConflict(SQLException error) {
        return CONFLICT.contains(String.valueOf(error.getSQLState())) || error.getErrorCode() == CHANGED_SINCE_SNAPSHOT;
    }

    static void present(Connection connection, Collection<String> resources, long token, WritesPerGrant writes)
            throws SQLException {
        List<String> sorted = resources.stream().distinct().sorted().toList();
        if (sorted.isEmpty() || sorted.contains("")) {
            throw new IllegalArgumentException("the resources are " + sorted + "; each must be the name of a lock");
        }
        SqlDialect dialect = SqlDialect.of(connection);
        try {
            switch (dialect) {
                case POSTGRESQL -> callFunction(connection, sorted, token, writes);
                case MYSQL, SQLITE -> writeTable(connection, dialect, sorted, token);
                case OTHER ->
                    throw new IllegalArgumentException(
                            "the database is " + connection.getMetaData().getDatabaseProductName()
                                    + "; it must be PostgreSQL, MariaDB, MySQL or SQLite");
            }
        } catch (SQLException e) {
            if (NOT_INSTALLED.contains(String.valueOf(e.getSQLState()))
                    || String.valueOf(e.getMessage()).contains("no such table")) {
                String command = switch (dialect) {
                    case POSTGRESQL -> "postgres";
                    case MYSQL -> "mariadb";
                    default -> "sqlite";
                };
                throw new IllegalStateException(
                        "the database has no table for fencing tokens; create it with the SQL of `holdfast guard "
                                + command + "`",
                        e);
            }
            throw e;
        }
    }

    private static void callFunction(Connection connection, List<String> resources, long token, WritesPerGrant writes)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("SELECT holdfast.present(?, ?, ?)")) {
            for (String resource : resources) {
                statement.setString(1, resource);
                statement.setLong(2, token);
                statement.setBoolean(3, writes == WritesPerGrant.MANY);
                long newest = number(statement);
                if (newest != 0) {
                    throw new StaleTokenException(resource, token, newest);
                }
            }
        }
    }

    /**
     * Writes the token to the rows of the resources, and then reads their newest token. The query must come after the
     * write, because the first query begins the snapshot of the transaction. A snapshot from before all rows are locked
     * could miss the commit of the previous holder.
     */
    private static void writeTable(Connection connection, SqlDialect dialect, List<String> resources, long token)
            throws SQLException {
        String insert = "INSERT INTO holdfast_fencing (resource, token) VALUES "
                + String.join(", ", Collections.nCopies(resources.size(), "(?, ?)"))
                + (dialect == SqlDialect.MYSQL
                        ? " ON DUPLICATE KEY UPDATE token = GREATEST(token, VALUES(token))"
                        : " ON CONFLICT (resource) DO UPDATE SET token = max(token, excluded.token)");
        String select =
                "SELECT max(token) FROM holdfast_fencing WHERE resource IN (''" + ", ?".repeat(resources.size()) + ")";
        try (PreparedStatement write = connection.prepareStatement(insert);
                PreparedStatement read = connection.prepareStatement(select)) {
            for (int i = 0; i < resources.size(); i++) {
                write.setString(2 * i + 1, resources.get(i));
                write.setLong(2 * i + 2, token);
                read.setString(i + 1, resources.get(i));
            }
            write.executeUpdate();
            long newest = number(read);
            if (newest != token) {
                throw new StaleTokenException(String.join(", ", resources), token, newest);
            }
        }
    }

    /** {@return the only value of a query; 0 for null} */
    private static long number(PreparedStatement query) throws SQLException {
        try (ResultSet rows = query.executeQuery()) {
            rows.next();
            return rows.getLong(1);
        }
    }
}
