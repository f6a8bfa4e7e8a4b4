package io.holdfast.jepsen.resource;

import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.guard.WritesPerGrant;
import io.holdfast.jepsen.history.Answer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.OptionalLong;

/** Numbers in a PostgreSQL table, which has a column for the newest token. */
final class PostgresResource implements Resource {
    static final String TABLE =
            "CREATE TABLE numbers (name text PRIMARY KEY, value bigint NOT NULL, last_fencing_token bigint)";

    private static final FencedUpdate WRITE = FencedUpdate.of("numbers")
            .set("value = ?")
            .where("name = ?")
            .allowing(WritesPerGrant.MANY); // the read has claimed the row before

    private final Connection connection;

    PostgresResource(String jdbcUrl) {
        try {
            connection = DriverManager.getConnection(jdbcUrl);
        } catch (SQLException e) {
            throw new IllegalStateException("cannot connect to the database", e);
        }
    }

    @Override
    public OptionalLong read(String name, long token) {
        try {
            try (PreparedStatement row =
                    connection.prepareStatement("INSERT INTO numbers VALUES (?, 0, NULL) ON CONFLICT DO NOTHING")) {
                row.setString(1, name);
                row.executeUpdate();
            }
            var _ = WRITE.claim(connection, token, name).orElseThrow();
            return OptionalLong.of(value(name));
        } catch (StaleTokenException _) {
            return OptionalLong.empty();
        } catch (SQLException e) {
            throw new IllegalStateException("the database reports: " + e.getMessage(), e);
        }
    }

    private long value(String name) throws SQLException {
        try (PreparedStatement row = connection.prepareStatement("SELECT value FROM numbers WHERE name = ?")) {
            row.setString(1, name);
            try (ResultSet rows = row.executeQuery()) {
                rows.next();
                return rows.getLong(1);
            }
        }
    }

    @Override
    public Answer write(String name, long token, long value) {
        try {
            WRITE.overwrite(connection, token, value, name);
            return Answer.YES;
        } catch (StaleTokenException _) {
            return Answer.NO;
        } catch (SQLException e) {
            throw new IllegalStateException("the database reports: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException e) {
            throw new IllegalStateException("cannot close the connection to the database", e);
        }
    }
}
