package io.holdfast.acceptance.guards;

import static java.time.Duration.ofSeconds;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.jpa.FencedEntity;
import io.holdfast.jpa.JpaTransactions;
import io.holdfast.spring.Locked;
import io.holdfast.transaction.LockedTransactions;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** The recipes of the manual. Each debits 30 from an account. */
final class Debits {
    private Debits() {}

    static void withJdbc(HoldfastClient client, DataSource pool) throws SQLException, InterruptedException {
        // docs:begin jdbc
        LockedTransactions.of(client, pool).run("accounts/1", connection -> {
            try (Statement sql = connection.createStatement()) {
                sql.executeUpdate("UPDATE accounts SET balance = balance - 30 WHERE id = 1");
            }
        });
        // docs:end
    }

    static void withJpa(HoldfastClient client, EntityManagerFactory factory) throws SQLException, InterruptedException {
        // docs:begin jpa
        JpaTransactions.of(client, factory)
                .run("accounts/1", entities -> entities.find(Account.class, 1).balance -= 30);
        // docs:end
    }

    static void withClaim(HoldfastClient client, Connection connection) throws SQLException, InterruptedException {
        // docs:begin claim
        FencedUpdate account = FencedUpdate.of("accounts").set("balance = ?").where("id = 1");

        try (HeldLock lock = client.locks().hold(LockRequest.of("accounts/1").withMaxWait(ofSeconds(5)))) {
            Object balance = account.claim(connection, lock).orElseThrow().get("balance");
            if (balance instanceof Integer it && it >= 30) {
                account.execute(connection, lock, it - 30); // StaleTokenException if a later holder has claimed
            }
        }
        // docs:end
    }

    /** A bean of an application with the starter. */
    static class Service {
        private final HoldfastClient client;
        private final EntityManager entities;

        Service(HoldfastClient client, EntityManager entities) {
            this.client = client;
            this.entities = entities;
        }

        // docs:begin locked
        @Locked("accounts/#{#id}")
        public void debit(int id) {
            entities.find(Account.class, id).balance -= 30;
        }
        // docs:end

        // docs:begin until
        static final FencedEntity<Account> ACCOUNTS =
                new FencedEntity<>(Account.class, FencedUpdate.of("accounts").where("id = ?"));

        @Transactional
        public void debitInside(int id) {
            LockRequest request = LockRequest.of("accounts/" + id).withMaxWait(ofSeconds(5));
            HeldLock lock = client.locks().holdForTransaction(request); // released after the commit or rollback
            ACCOUNTS.claim(entities, lock, id).balance -= 30;
        }
        // docs:end

        @Locked("accounts/#{#id}")
        @Transactional(noRollbackFor = ArithmeticException.class, rollbackFor = IOException.class)
        public void debitAndThrow(int id, Exception error) throws Exception {
            Objects.requireNonNull(entities.find(Account.class, id)).balance -= 30;
            throw error;
        }

        @Locked("accounts/#{#id}")
        public void run(int id, Runnable work) {
            work.run();
        }

        @Locked("#{#names}")
        public long tokenOfAll(String... names) {
            return LockedTransactions.currentLock().token();
        }

        @Locked("accounts/#{#ids}")
        public void withSeveralValuesInOneName(int... ids) {}

        @Locked("accounts/#{#id}")
        public CompletableFuture<String> debitAndReturn(int id, CompletableFuture<String> result) {
            Objects.requireNonNull(entities.find(Account.class, id)).balance -= 30;
            return result;
        }

        @Locked("accounts/#{#misspelled}")
        public void withUnknownParameter(int id) {}

        @Locked("#id")
        public void withoutBraces(int id) {}

        @Locked("accounts/#{#id}")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void withSecondTransaction(int id) {}
    }
}
