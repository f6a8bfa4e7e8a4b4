package io.holdfast.guard;

import io.holdfast.support.server.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A real PostgreSQL, started once for all test classes; each has a database of its own. */
public final class TestPostgres implements BeforeAllCallback {
    private String url = "";

    /** Tests write a lot and do not need durability. */
    private static final Map<String, String> SETTINGS = Map.of("fsync", "off", "max_connections", "60");

    @Override
    public void beforeAll(ExtensionContext context) throws SQLException {
        PostgresServer server = (PostgresServer) context.getRoot()
                .getStore(ExtensionContext.Namespace.GLOBAL)
                .computeIfAbsent("PostgreSQL", key -> new PostgresServer(SETTINGS));
        String database = context.getRequiredTestClass().getSimpleName().toLowerCase(Locale.ROOT);
        Objects.requireNonNull(server).execute("CREATE DATABASE " + database);
        url = server.url(database);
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
