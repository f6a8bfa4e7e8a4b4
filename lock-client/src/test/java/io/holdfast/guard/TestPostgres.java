package io.holdfast.guard;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import java.util.Objects;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A real PostgreSQL, started once for all test classes; each has a database of its own. If the tests run as root, it
 * runs in a user namespace, because PostgreSQL refuses to run as root.
 */
public final class TestPostgres implements BeforeAllCallback {
    private String url = "";

    private record Running(EmbeddedPostgres server) implements AutoCloseable {
        static Running start() {
            try {
                // Tests write a lot and do not need durability.
                return new Running(EmbeddedPostgres.builder()
                        .setServerConfig("fsync", "off")
                        .setServerConfig("max_connections", "60")
                        .start());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() throws IOException {
            server.close();
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) throws SQLException {
        Running running = (Running) context.getRoot()
                .getStore(ExtensionContext.Namespace.GLOBAL)
                .getOrComputeIfAbsent("PostgreSQL", key -> Running.start());
        EmbeddedPostgres server = Objects.requireNonNull(running).server();
        String database = context.getRequiredTestClass().getSimpleName().toLowerCase(Locale.ROOT);
        try (Connection connection = server.getPostgresDatabase().getConnection()) {
            connection.createStatement().execute("CREATE DATABASE " + database);
        }
        url = server.getJdbcUrl("postgres", database);
    }

    String url() {
        return url;
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url);
    }

    static String lockTimeout(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SHOW lock_timeout")) {
            rows.next();
            return rows.getString(1);
        }
    }
}
