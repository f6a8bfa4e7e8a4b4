package io.holdfast.guard;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

/** The databases that the guards treat differently, and what each can tell about the transaction of a connection. */
enum SqlDialect {
    POSTGRESQL,
    /** MySQL and MariaDB. */
    MYSQL,
    SQLITE,
    OTHER;

    private static final String MARK = "holdfast:";
    private static final String POSTGRES_DRIVER = "org.postgresql.core.BaseConnection";
    private static final String MARIADB_DRIVER = "org.mariadb.jdbc.Connection";
    private static final String MYSQL_DRIVER = "com.mysql.cj.jdbc.JdbcConnection";
    private static final int MAX_NAME_LENGTH = 63; // PostgreSQL cuts a longer application_name
    private static final int MYSQL_IN_TRANSACTION = 1;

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
        return !connection.getAutoCommit() || hasBegun(connection);
    }

    /**
     * Marks the open transaction of a connection, if that is necessary to recognize it.
     *
     * @return as {@link #transactionId}
     */
    Optional<String> mark(Connection connection) throws SQLException {
        if (!hasBegun(connection)) {
            return Optional.empty();
        }
        Optional<String> id = transactionId(connection);
        if (this == POSTGRESQL && id.filter(it -> it.startsWith(MARK)).isEmpty()) {
            // The server tells the driver of each change of this setting, and resets it when the transaction ends.
            // With the start time, a transaction gets the same mark again after the application has changed the name.
            try (Statement statement = connection.createStatement()) {
                statement.execute(
                        "SELECT set_config('application_name', '" + MARK
                                + "' || to_hex((extract(epoch FROM now()) * 1000000)::bigint) || ' ' || current_setting('application_name'), true)");
            }
            return transactionId(connection);
        }
        return id;
    }

    /**
     * Returns a text that changes when a {@linkplain #mark marked} transaction ends. Only MySQL needs a query for it.
     *
     * @return empty if the database or its driver cannot tell
     */
    Optional<String> transactionId(Connection connection) throws SQLException {
        if (this != MYSQL) {
            return askDriver(connection, POSTGRES_DRIVER, "getParameterStatuses")
                    .map(it -> String.valueOf(((Map<?, ?>) it).get("application_name")));
        }
        StringBuilder counts = new StringBuilder();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "SHOW SESSION STATUS WHERE Variable_name IN ('Com_begin', 'Com_commit', 'Com_rollback')")) {
            while (rows.next()) {
                counts.append(rows.getString(2)).append(' ');
            }
        }
        return counts.isEmpty() ? Optional.empty() : Optional.of(counts.toString());
    }

    /** {@return whether a later {@link #transactionId} can be that of a marked transaction} */
    boolean isSameTransaction(String marked, String later) {
        if (this != POSTGRESQL) {
            return marked.equals(later);
        }
        String mark = marked.substring(0, marked.indexOf(' ') + 1);
        if (later.startsWith(MARK)) {
            return later.startsWith(mark);
        }
        // The end restores the earlier name. The application can set any other one inside the transaction.
        return marked.length() < MAX_NAME_LENGTH ? !marked.equals(mark + later) : !(mark + later).startsWith(marked);
    }

    /** {@return the driver's own connection behind the wrappers of pools and of Spring; empty for an unknown driver} */
    static Optional<Object> unwrap(Connection connection) {
        return Stream.of(POSTGRES_DRIVER, MARIADB_DRIVER, MYSQL_DRIVER)
                .flatMap(driver -> askDriver(connection, driver).stream())
                .findFirst();
    }

    /**
     * {@return whether a transaction has begun; false for an unknown driver}. Asks the driver, because JDBC has no such
     * method and a query can begin a transaction.
     */
    boolean hasBegun(Connection connection) {
        Optional<Boolean> answer = switch (this) {
            case POSTGRESQL ->
                askDriver(connection, POSTGRES_DRIVER, "getTransactionState")
                        .map(it -> !it.toString().equals("IDLE"));
            case MYSQL ->
                askDriver(connection, MARIADB_DRIVER, "getContext", "getServerStatus")
                        .map(it -> ((Integer) it & MYSQL_IN_TRANSACTION) != 0)
                        .or(() -> askMysqlDriver(connection));
            case SQLITE, OTHER -> Optional.empty();
        };
        return answer.orElse(false);
    }

    /** This driver clears its status while a statement runs. Version 9 has a lock for that, and version 8 a monitor. */
    private static Optional<Boolean> askMysqlDriver(Connection connection) {
        if (askDriver(connection, MYSQL_DRIVER, "getConnectionLock").orElse(connection) instanceof Lock lock) {
            if (!lock.tryLock()) {
                return Optional.of(true);
            }
            try {
                return readMysqlStatus(connection);
            } finally {
                lock.unlock();
            }
        }
        synchronized (askDriver(connection, MYSQL_DRIVER, "getConnectionMutex").orElseGet(Object::new)) {
            return readMysqlStatus(connection);
        }
    }

    private static Optional<Boolean> readMysqlStatus(Connection connection) {
        return askDriver(connection, MYSQL_DRIVER, "getSession", "getServerSession", "inTransactionOnServer")
                .map(Boolean.class::cast);
    }

    /** {@return the result of a chain of getters; empty if the connection is closed or has another driver} */
    private static Optional<Object> askDriver(Connection connection, String driver, String... getters) {
        try {
            Class<?> type = Class.forName(driver);
            Object value = connection.unwrap(type);
            for (String name : getters) {
                Method getter = type.getMethod(name);
                value = getter.invoke(value);
                type = getter.getReturnType();
            }
            return Optional.ofNullable(value);
        } catch (ReflectiveOperationException | SQLException e) {
            return Optional.empty();
        }
    }
}
