package io.holdfast.bench.features;

import com.zaxxer.hikari.HikariDataSource;
import io.holdfast.client.HoldfastClient;
import io.holdfast.guard.PostgresFence;
import io.holdfast.support.server.PostgresServer;
import io.holdfast.transaction.LockedTransactions;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Map;

/** A table in PostgreSQL, whose rows are changed under a lock. The database syncs each commit. Thread safe. */
final class Accounts implements AutoCloseable {
    static final int ROWS = 16;

    private final PostgresServer server = new PostgresServer(Map.of("fsync", "on", "synchronous_commit", "on"));
    private final HikariDataSource pool = new HikariDataSource();

    Accounts() throws SQLException {
        pool.setJdbcUrl(server.url());
        pool.setMaximumPoolSize(ROWS);
        server.execute("CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL);"
                + " INSERT INTO accounts SELECT id, 0 FROM generate_series(0, " + (ROWS - 1) + ") id");
        try (Connection connection = pool.getConnection()) {
            PostgresFence.install(connection);
        }
    }

    /** Changes a row in the one call of the guards. */
    void debitWithGuard(HoldfastClient client, int id) throws SQLException, InterruptedException {
        LockedTransactions.of(client, pool).run("accounts/" + id, connection -> debit(connection, id));
    }

    /** Changes a row under a lock of the database itself, which is not replicated and protects only this database. */
    void debitWithAdvisoryLock(int id) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            execute(connection, "SELECT pg_advisory_xact_lock(?)", id);
            debit(connection, id);
            connection.commit();
        }
    }

    private static void debit(Connection connection, int id) throws SQLException {
        execute(connection, "UPDATE accounts SET balance = balance - 30 WHERE id = ?", id);
    }

    private static void execute(Connection connection, String sql, int id) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setInt(1, id);
            var _ = statement.execute();
        }
    }

    @Override
    public void close() {
        pool.close();
        server.close();
    }
}
