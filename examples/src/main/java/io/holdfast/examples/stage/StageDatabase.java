package io.holdfast.examples.stage;

import io.holdfast.support.server.PostgresServer;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** A PostgreSQL database with a schema for the example programs, which is dropped at the end. Thread safe. */
final class StageDatabase implements AutoCloseable {
    private static final String SCHEMA = "holdfast_examples";

    private final String server;
    private final Optional<PostgresServer> own;

    private StageDatabase(String server, Optional<PostgresServer> own) {
        this.server = server;
        this.own = own;
    }

    /**
     * Opens the database.
     *
     * @param url the JDBC URL of a server; if empty, a server is started
     */
    static StageDatabase open(Optional<String> url) {
        StageDatabase database =
                url.map(it -> new StageDatabase(it, Optional.empty())).orElseGet(StageDatabase::started);
        try {
            run(database.server, "CREATE SCHEMA " + SCHEMA); // fails if the schema exists
            return database;
        } catch (RuntimeException e) {
            database.stop();
            throw e;
        }
    }

    private static StageDatabase started() {
        try {
            PostgresServer postgres = new PostgresServer(Map.of());
            return new StageDatabase(postgres.url(), Optional.of(postgres));
        } catch (UncheckedIOException e) {
            throw new UncheckedIOException(
                    "PostgreSQL does not start; name one that runs with --postgres",
                    Objects.requireNonNull(e.getCause()));
        }
    }

    /** {@return the JDBC URL for the programs} */
    String url() {
        return server + (server.contains("?") ? "&" : "?") + "currentSchema=" + SCHEMA;
    }

    void run(String sql) {
        run(url(), sql);
    }

    /** {@return the number that a query returns} */
    long number(String query) {
        try (Connection connection = DriverManager.getConnection(url());
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            rows.next();
            return rows.getLong(1);
        } catch (SQLException e) {
            throw new IllegalStateException(query + ": " + e.getMessage(), e);
        }
    }

    private static void run(String url, String sql) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        } catch (SQLException e) {
            throw new IllegalStateException("the database reports: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        if (own.isEmpty()) {
            run(server, "DROP SCHEMA " + SCHEMA + " CASCADE");
        }
        stop();
    }

    private void stop() {
        own.ifPresent(PostgresServer::close);
    }
}
