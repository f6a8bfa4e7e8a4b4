package io.holdfast.acceptance.guards;

import static java.time.Duration.ofSeconds;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.FencedUpdate;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The recipes of the manual for "read, decide, write". Each debits 30 from account 1 if its balance allows it. */
final class Debits {
    private Debits() {}

    static void withJdbc(HoldfastClient client, DataSource pool) throws SQLException, InterruptedException {
        // docs:begin jdbc
        FencedUpdate debit =
                FencedUpdate.of("accounts").set("balance = balance - 30").where("id = 1");
        LockRequest request = LockRequest.of("accounts/1").withMaxWait(ofSeconds(5));

        try (HeldLock lock = client.locks().hold(request);
                Connection connection = pool.getConnection()) { // HikariCP rolls back after an exception
            connection.setAutoCommit(false);
            debit.claim(connection, lock).orElseThrow(); // from here on, earlier holders are refused
            if (readBalance(connection) >= 30) {
                debit.execute(connection, lock).orElseThrow();
            }
            connection.commit();
        }
        // docs:end
    }

    static long readBalance(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT balance FROM accounts WHERE id = 1")) {
            rows.next();
            return rows.getLong(1);
        }
    }

    static void withJpa(HoldfastClient client, EntityManagerFactory factory) throws InterruptedException {
        try (HeldLock lock = client.locks().hold(LockRequest.of("accounts/1"))) {
            factory.runInTransaction(entities -> withEntities(entities, lock));
        }
    }

    static void withEntities(EntityManager entities, HeldLock lock) {
        FencedUpdate row = FencedUpdate.of("accounts").where("id = ?");

        entities.unwrap(Session.class)
                .doWork(connection -> row.claim(connection, lock, 1).orElseThrow());
        Account account = entities.find(Account.class, 1); // after the claim; refresh one that was loaded before
        if (account.balance >= 30) {
            account.balance -= 30;
        }
    }

    /** A bean of an application with the starter. */
    static class Service {
        private final HoldfastClient client;
        private final JdbcTemplate jdbc;

        Service(HoldfastClient client, JdbcTemplate jdbc) {
            this.client = client;
            this.jdbc = jdbc;
        }

        // docs:begin spring
        static final FencedUpdate DEBIT =
                FencedUpdate.of("accounts").set("balance = balance - 30").where("id = ?");

        @Transactional
        public void debit(int id) {
            LockRequest request = LockRequest.of("accounts/" + id).withMaxWait(ofSeconds(5));
            HeldLock lock = client.locks().holdForTransaction(request); // released after the commit or rollback
            jdbc.execute((Connection it) -> DEBIT.claim(it, lock, id)).orElseThrow();
            Long balance = jdbc.queryForObject("SELECT balance FROM accounts WHERE id = ?", Long.class, id);
            if (Objects.requireNonNull(balance) >= 30) {
                jdbc.execute((Connection it) -> DEBIT.execute(it, lock, id)).orElseThrow();
            }
        }
        // docs:end
    }
}
