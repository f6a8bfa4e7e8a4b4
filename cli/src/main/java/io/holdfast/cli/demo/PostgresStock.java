package io.holdfast.cli.demo;

import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/** The stock in a table of a PostgreSQL database, in a schema of its own. */
final class PostgresStock implements Stock {
    private static final String SCHEMA = "holdfast_demo";
    private static final String TABLE = SCHEMA + ".stock";
    private static final FencedUpdate SELL =
            FencedUpdate.of(TABLE).set("amount = amount - 1").where("item = ?");

    private final Connection connection;

    PostgresStock(String jdbcUrl) {
        connection = check(() -> DriverManager.getConnection(jdbcUrl));
    }

    /** An operation on the database. */
    private interface Operation<T> {
        T run() throws SQLException;
    }

    private static <T> T check(Operation<T> operation) {
        try {
            return operation.run();
        } catch (SQLException e) {
            throw Demo.failure("the database refused a step of the demo: " + e.getMessage());
        }
    }

    private int number(String query) {
        return check(() -> {
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery(query)) {
                rows.next();
                return rows.getInt(1);
            }
        });
    }

    private void run(String sql) {
        var unused = check(() -> {
            try (Statement statement = connection.createStatement()) {
                return statement.execute(sql);
            }
        });
    }

    @Override
    public void create() {
        Demo.require(
                number("SELECT count(*) FROM pg_namespace WHERE nspname = '" + SCHEMA + "'") == 0,
                "the database has a schema " + SCHEMA + " already; if it is left from an earlier demo, remove it:"
                        + " DROP SCHEMA " + SCHEMA + " CASCADE");
        run("CREATE SCHEMA " + SCHEMA);
        run("CREATE TABLE " + TABLE + " (item int PRIMARY KEY, amount int NOT NULL, last_fencing_token bigint)");
        run("INSERT INTO " + TABLE + " VALUES (7, 0, NULL)");
    }

    @Override
    public void drop() {
        run("DROP SCHEMA " + SCHEMA + " CASCADE");
    }

    @Override
    public String guard() {
        return "UPDATE … AND last_fencing_token <= ? in PostgreSQL";
    }

    @Override
    public void set(int amount) {
        run("UPDATE " + TABLE + " SET amount = " + amount);
    }

    @Override
    public int amount() {
        return number("SELECT amount FROM " + TABLE + " WHERE item = 7");
    }

    @Override
    public int look(long token, boolean isGuarded) {
        if (isGuarded) {
            var _ = check(() -> SELL.claim(connection, token, 7)).orElseThrow();
        }
        return amount();
    }

    @Override
    public Optional<String> sell(long token, boolean isGuarded) {
        if (!isGuarded) {
            run("UPDATE " + TABLE + " SET amount = amount - 1 WHERE item = 7");
            return Optional.empty();
        }
        try {
            check(() -> SELL.execute(connection, token, 7));
            return Optional.empty();
        } catch (StaleTokenException e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    @Override
    public void close() {
        var unused = check(() -> {
            connection.close();
            return true;
        });
    }
}
