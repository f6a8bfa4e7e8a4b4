package io.holdfast.jepsen.resource;

import io.holdfast.support.server.PostgresServer;
import java.sql.SQLException;
import java.util.Map;

/** A PostgreSQL server with a table of numbers. */
public final class TestDatabase implements AutoCloseable {
    private final PostgresServer server;

    /** Starts the server. */
    public TestDatabase() {
        this(100);
    }

    /** Starts a server that accepts this many connections. */
    public TestDatabase(int maxConnections) {
        server = new PostgresServer(Map.of("max_connections", Integer.toString(maxConnections)));
        try {
            server.execute(PostgresResource.TABLE);
        } catch (SQLException e) {
            server.close();
            throw new IllegalStateException("cannot create the table", e);
        }
    }

    /** {@return the address for clients} */
    public String address() {
        return server.url();
    }

    @Override
    public void close() {
        server.close();
    }
}
