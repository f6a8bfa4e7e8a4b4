package io.holdfast.support.server;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;

/** A real PostgreSQL in a temporary folder. It refuses to run as root, so for root it runs in a user namespace. */
public final class PostgresServer implements AutoCloseable {
    private static final String USER = "postgres";

    private final EmbeddedPostgres server;

    /** Starts a server with settings of {@code postgresql.conf}. */
    public PostgresServer(Map<String, String> settings) {
        EmbeddedPostgres.Builder builder = EmbeddedPostgres.builder();
        settings.forEach(builder::setServerConfig);
        try {
            server = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start PostgreSQL", e);
        }
    }

    /** {@return the port for clients} */
    public int port() {
        return server.getPort();
    }

    /** {@return the JDBC URL of the default database} */
    public String url() {
        return url(USER);
    }

    /** {@return the JDBC URL of a database} */
    public String url(String database) {
        return server.getJdbcUrl(USER, database);
    }

    /** Runs a statement in the default database. */
    public void execute(String sql) throws SQLException {
        try (Connection connection = server.getPostgresDatabase().getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot stop PostgreSQL", e);
        }
    }
}
