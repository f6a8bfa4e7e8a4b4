package io.holdfast.guard;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/** The databases that the guards treat differently, and what each can tell about the transaction of a connection. */
enum SqlDialect {
    POSTGRESQL,
    /** MySQL and MariaDB. */
    MYSQL,
    SQLITE,
    OTHER;

    static SqlDialect of(Connection connection) throws SQLException {
        return switch (connection.getMetaData().getDatabaseProductName()) {
            case "PostgreSQL" -> POSTGRESQL;
            case "MySQL", "MariaDB" -> MYSQL;
            case "SQLite" -> SQLITE;
            default -> OTHER;
        };
    }

    /** {@return whether the application must commit the next statement}. Needs no network. */
    boolean isInTransaction(Connection connection) throws SQLException {
        // In auto-commit mode, the application can have sent BEGIN.
        return !connection.getAutoCommit() || (this == POSTGRESQL && hasBegun(connection));
    }

    /**
     * Returns a text that changes when the transaction of a connection ends. Does not begin a transaction.
     *
     * @return empty if the database or its driver cannot tell
     */
    Optional<String> transactionId(Connection connection) throws SQLException {
        return switch (this) {
            case POSTGRESQL ->
                hasBegun(connection)
                        ? values(connection, "SELECT extract(epoch FROM transaction_timestamp())", 1)
                        : Optional.empty();
            case MYSQL ->
                values(
                        connection,
                        "SHOW SESSION STATUS WHERE Variable_name IN ('Com_begin', 'Com_commit', 'Com_rollback')",
                        2);
            case SQLITE, OTHER -> Optional.empty();
        };
    }

    private static Optional<String> values(Connection connection, String query, int column) throws SQLException {
        StringBuilder values = new StringBuilder();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                values.append(rows.getString(column)).append(' ');
            }
        }
        return values.isEmpty() ? Optional.empty() : Optional.of(values.toString());
    }

    /** Asks the PostgreSQL driver, because JDBC has no such method and a query would begin a transaction. */
    private static boolean hasBegun(Connection connection) throws SQLException {
        try {
            Class<?> driver = Class.forName("org.postgresql.core.BaseConnection");
            if (!connection.isWrapperFor(driver)) {
                return false;
            }
            Object state = driver.getMethod("getTransactionState").invoke(connection.unwrap(driver));
            return !String.valueOf(state).equals("IDLE");
        } catch (ReflectiveOperationException e) {
            return false; // another driver
        }
    }
}
