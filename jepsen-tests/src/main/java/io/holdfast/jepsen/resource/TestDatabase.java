package io.holdfast.jepsen.resource;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * A PostgreSQL server with a table of numbers. PostgreSQL refuses to run as root, so for root it runs in a user
 * namespace.
 */
public final class TestDatabase implements AutoCloseable {
    private final EmbeddedPostgres server;

    /** Starts the server. */
    public TestDatabase() {
        this(100);
    }

    /** Starts a server that accepts this many connections. */
    public TestDatabase(int maxConnections) {
        try {
            server = EmbeddedPostgres.builder()
                    .setServerConfig("max_connections", Integer.toString(maxConnections))
                    .start();
            try (Connection connection = server.getPostgresDatabase().getConnection();
                    Statement statement = connection.createStatement()) {
                statement.execute(PostgresResource.TABLE);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start PostgreSQL", e);
        } catch (SQLException e) {
            throw new IllegalStateException("cannot create the table", e);
        }
    }

    /** {@return the address for clients} */
    public String address() {
        return server.getJdbcUrl("postgres", "postgres");
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
