package io.holdfast.examples.docs;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.ClientTls;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.RenewalTerms;
import io.holdfast.client.observe.MicrometerObserver;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.testing.InMemoryHoldfastExtension;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the programs and the parts of programs that docs/developers/java-client.md shows or links to. */
@ExtendWith(InMemoryHoldfastExtension.class)
class JavaClientExamplesTest {
    private static final Logger log = LoggerFactory.getLogger(JavaClientExamplesTest.class);

    @TempDir
    Path folder;

    private Connection database;

    @BeforeEach
    void createTables() throws IOException, SQLException {
        database = DriverManager.getConnection("jdbc:h2:mem:;MODE=PostgreSQL");
        try (InputStream sql = Objects.requireNonNull(SellTicket.class.getResourceAsStream("tables.sql"))) {
            run(new String(sql.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    @AfterEach
    void closeDatabase() throws SQLException {
        database.close();
    }

    private void run(String sql) throws SQLException {
        try (Statement statement = database.createStatement()) {
            statement.execute(sql);
        }
    }

    private String text(String sql) throws SQLException {
        try (Statement statement = database.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }

    @Test
    void one_buyer_gets_the_ticket(HoldfastClient client) throws Exception {
        assertThat(SellTicket.sell(client, database, "ann")).startsWith("sold to ann under token ");
        assertThat(SellTicket.sell(client, database, "bob")).isEqualTo("ticket 7 is sold already");
        assertThat(text("SELECT buyer FROM tickets WHERE id = 7")).isEqualTo("ann");
    }

    @Test
    void a_sale_after_a_newer_holder_is_refused(HoldfastClient client) throws Exception {
        run("UPDATE tickets SET last_fencing_token = " + Long.MAX_VALUE);
        assertThat(SellTicket.sell(client, database, "ann")).startsWith("the lock was lost");
        assertThat(text("SELECT buyer FROM tickets WHERE id = 7")).isNull();
    }

    @Test
    void a_job_sets_its_status_twice_under_one_lock(HoldfastClient client) throws Exception {
        for (int night = 1; night <= 2; night++) {
            NightlyJob.run(client, database, () -> assertThat(status()).isEqualTo("RUNNING"));
            assertThat(status()).isEqualTo("DONE");
        }
    }

    @Test
    void a_job_that_lost_its_lock_does_not_set_its_status(HoldfastClient client) {
        assertThatExceptionOfType(StaleTokenException.class)
                .isThrownBy(() -> NightlyJob.run(client, database, this::letNewerHolderWrite));
        assertThat(status()).isEqualTo("RUNNING");
    }

    private String status() {
        try {
            return text("SELECT status FROM jobs WHERE name = 'nightly'");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private void letNewerHolderWrite() {
        try {
            run("UPDATE jobs SET last_fencing_token = " + Long.MAX_VALUE);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void a_lock_is_taken_in_three_lines(HoldfastClient client) throws InterruptedException {
        AtomicLong order = new AtomicLong();
        // docs:begin lock
        try (HeldLock lock = client.tryLock("orders/42", ofSeconds(5))) {
            if (lock != null) {
                write(order, lock.token());
            }
        }
        // docs:end
        assertThat(order).hasPositiveValue();
    }

    @Test
    void a_lock_is_renewed_on_terms_of_the_application(HoldfastClient client) throws InterruptedException {
        // docs:begin terms
        HeldLock lock = client.tryLock(
                LockRequest.of("render/17").withTtl(ofSeconds(30)).withMaxWait(LockRequest.FOREVER),
                RenewalTerms.PLAIN.withProgressWithin(ofMinutes(2)).interruptingHolder(),
                (grant, reason) -> log.warn("Lost {}: {}", grant.name(), reason));
        // docs:end
        assertThat(Objects.requireNonNull(lock).isHeld()).isTrue();
        lock.close();
    }

    @Test
    void a_client_with_all_settings_closes_without_stopping_the_application_s_executor()
            throws IOException, GeneralSecurityException {
        Path authority = anyCertificate();
        ExecutorService threads = Executors.newCachedThreadPool();
        MeterRegistry registry = new SimpleMeterRegistry();
        Path file = Files.writeString(folder.resolve("token"), "an-access-token-of-the-nodes");
        // docs:begin settings
        HoldfastClient client = HoldfastClient.builder()
                .endpoints(List.of("lock-1:7401", "lock-2:7401")) // some nodes; the client finds the others
                .timeout(ofSeconds(10)) // how long a call looks for a leader
                .tls(ClientTls.trusting(authority)) // a PEM file; add withCertificate(…) if the nodes ask for one
                .accessTokenFile(file) // if the nodes ask for one; a changed file is read again
                .namespace("shop") // puts "shop/" before all names
                .executor(threads) // runs listeners and futures
                .observer(new MicrometerObserver(registry))
                .build();
        // docs:end
        client.close(); // it has not connected to anything

        assertThatThrownBy(() -> client.get("orders/42", false)).isInstanceOf(HoldfastException.ClientClosed.class);
        assertThat(threads.isShutdown()).isFalse();
        threads.shutdown();
    }

    private static void write(AtomicLong order, long token) {
        order.set(token);
    }

    private Path anyCertificate() throws IOException, GeneralSecurityException {
        KeyStore authorities = KeyStore.getInstance(
                Path.of(System.getProperty("java.home"), "lib", "security", "cacerts")
                        .toFile(),
                (char[]) null);
        String first = Collections.list(authorities.aliases()).get(0);
        String encoded = Base64.getMimeEncoder()
                .encodeToString(Objects.requireNonNull(authorities.getCertificate(first))
                        .getEncoded());
        return Files.writeString(
                folder.resolve("authority.pem"),
                "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n");
    }
}
