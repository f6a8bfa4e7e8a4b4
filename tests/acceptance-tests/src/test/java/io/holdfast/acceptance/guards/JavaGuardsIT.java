package io.holdfast.acceptance.guards;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import io.holdfast.acceptance.guards.Combination.Server;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.HoldfastLock;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.RenewalTerms;
import io.holdfast.guard.Commit;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.FencingHold;
import io.holdfast.guard.PostgresFence;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.guard.WriteResult;
import io.holdfast.jepsen.resource.TestDatabase;
import io.holdfast.spring.FencedLock;
import io.holdfast.spring.FencedLockRegistry;
import io.holdfast.support.Checkout;
import io.holdfast.testing.InMemoryHoldfast;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceConfiguration;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** What only the Java guards have: Spring, JPA and the recipes of the manual. The cluster runs in virtual time. */
class JavaGuardsIT {
    private static final String NAME = "accounts/1";
    private static final FencedUpdate ADD =
            FencedUpdate.of("accounts").set("balance = balance + 1").where("id = 1");
    private static final Logger KEPT_LOCKS = (Logger) LoggerFactory.getLogger("io.holdfast.client.TransactionLocks");

    private static final Map<Server, HikariDataSource> POOLS = new EnumMap<>(Server.class);
    private static TestDatabase postgres;
    private static MariaDb maria;

    private final InMemoryHoldfast holdfast = InMemoryHoldfast.start();
    private final HoldfastClient client = holdfast.client();
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final JdbcTransactionManager spring = new JdbcTransactionManager(pool(Server.POSTGRESQL));
    private final List<TransactionStatus> begun = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        postgres = new TestDatabase();
        maria = new MariaDb(folder);
        for (Server server : Server.values()) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(server == Server.POSTGRESQL ? postgres.address() : mariaUrl());
            pool.setMaximumPoolSize(3);
            POOLS.put(server, pool);
        }
        jdbc(Server.POSTGRESQL).execute(PostgresFence.ddl());
    }

    @AfterAll
    static void stop() {
        POOLS.values().forEach(HikariDataSource::close);
        maria.close();
        postgres.close();
    }

    /** The table has no trigger, so that the tests show what the Java side does. */
    @BeforeEach
    void fill() {
        for (Server server : Server.values()) {
            jdbc(server).execute("DROP TABLE IF EXISTS accounts");
            jdbc(server)
                    .execute("CREATE TABLE accounts (id int PRIMARY KEY, balance bigint, last_fencing_token bigint)");
            jdbc(server).execute("INSERT INTO accounts VALUES (1, 70, NULL)");
        }
        jdbc(Server.POSTGRESQL).execute("DELETE FROM holdfast.fencing");
        log.start();
        KEPT_LOCKS.addAppender(log);
    }

    @AfterEach
    void close() {
        begun.reversed().stream().filter(it -> !it.isCompleted()).forEach(spring::rollback);
        KEPT_LOCKS.detachAppender(log);
        holdfast.close();
    }

    private static String mariaUrl() {
        return "jdbc:mariadb://" + maria.address() + "?sslMode=disable&user=root";
    }

    private static HikariDataSource pool(Server server) {
        return Objects.requireNonNull(POOLS.get(server));
    }

    private static JdbcTemplate jdbc(Server server) {
        return new JdbcTemplate(pool(server));
    }

    private static long value(Server server, String column) {
        return Objects.requireNonNullElse(
                jdbc(server).queryForObject("SELECT " + column + " FROM accounts WHERE id = 1", Long.class), 0L);
    }

    private static EntityManagerFactory hibernate(Server server) {
        return new PersistenceConfiguration("bank")
                .managedClass(Account.class)
                .managedClass(Purchase.class)
                .property("jakarta.persistence.nonJtaDataSource", pool(server))
                .createEntityManagerFactory();
    }

    private HeldLock hold(String name) throws InterruptedException {
        return client.locks().hold(LockRequest.of(name));
    }

    private boolean isLocked(String name) {
        try {
            return client.get(name, false).isPresent();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private List<String> warnings() {
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private TransactionStatus begin() {
        begun.add(spring.getTransaction(
                new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW)));
        return begun.getLast();
    }

    private static WriteResult add(Server server, FencingHold hold) {
        return jdbc(server).execute((Connection it) -> ADD.execute(it, hold));
    }

    private HeldLock writeAndClose() throws InterruptedException {
        try (HeldLock lock = hold(NAME)) {
            add(Server.POSTGRESQL, lock).orElseThrow();
            return lock;
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_recipe_debits_while_the_balance_allows_it(Server server) throws Exception {
        for (long expected : new long[] {40, 10, 10}) {
            Debits.withJdbc(client, pool(server));
            assertThat(value(server, "balance")).isEqualTo(expected);
        }
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void an_entity_with_the_mapping_of_the_manual_does_not_lower_the_token(Server server) throws Exception {
        try (EntityManagerFactory factory = hibernate(server)) {
            Debits.withJpa(client, factory);
            long earlier = value(server, "last_fencing_token");
            try (HeldLock lock = hold(NAME)) {
                factory.runInTransaction(entities -> {
                    assertThat(entities.find(Account.class, 1).lastFencingToken).isEqualTo(earlier);
                    Debits.withEntities(entities, lock);
                });
            }

            assertThat(add(server, FencingHold.unchecked(earlier))).isInstanceOf(WriteResult.Stale.class);
            assertThat(value(server, "balance")).isEqualTo(10);
            assertThat(warnings()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_lock_of_the_recipe_lasts_until_the_commit_of_a_transactional_method(Server server) throws Exception {
        List<Boolean> lockedAtCommit = new ArrayList<>();
        TransactionManager transactions = new JdbcTransactionManager(pool(server)) {
            private static final long serialVersionUID = 1L;

            @Override
            protected void doCommit(DefaultTransactionStatus status) {
                lockedAtCommit.add(isLocked(NAME));
                super.doCommit(status);
            }
        };
        ProxyFactory bean = new ProxyFactory(new Debits.Service(client, jdbc(server)));
        bean.addAdvice(new TransactionInterceptor(transactions, new AnnotationTransactionAttributeSource()));

        for (long expected : new long[] {40, 10, 10}) {
            ((Debits.Service) bean.getProxy()).debit(1);
            assertThat(value(server, "balance")).isEqualTo(expected);
            assertThat(isLocked(NAME)).isFalse();
        }
        assertThat(lockedAtCommit).containsExactly(true, true, true);
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void a_lock_lasts_until_spring_has_flushed_and_committed_the_entities(Server server) throws Exception {
        try (EntityManagerFactory factory = hibernate(server)) {
            EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
            HeldLock lock = hold(NAME);

            new TransactionTemplate(new JpaTransactionManager(factory)).executeWithoutResult(status -> {
                Debits.withEntities(entities, lock);
                lock.close();
                assertThat(isLocked(NAME)).isTrue();
            });

            assertThat(isLocked(NAME)).isFalse();
            assertThat(value(server, "balance")).isEqualTo(40);
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_frozen_payment_neither_blocks_nor_overwrites_the_next_one(Server server) throws Exception {
        JdbcTemplate jdbc = jdbc(server);
        jdbc.execute("CREATE TABLE purchases (id int PRIMARY KEY, receipt text, last_fencing_token bigint)");
        try (EntityManagerFactory factory = hibernate(server)) {
            EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
            TransactionTemplate transactions = new TransactionTemplate(new JpaTransactionManager(factory));
            jdbc.execute("INSERT INTO purchases (id, receipt) VALUES (1, '')");
            HoldfastClient frozen = holdfast.newClient();
            Payments late = new Payments(frozen, entities, transactions);
            Payments next = new Payments(holdfast.newClient(), entities, transactions);
            UnaryOperator<String> chargeAndFreeze = key -> {
                assertThat(key).isEqualTo("purchase-1");
                holdfast.freeze(frozen);
                holdfast.clock().advance(ofSeconds(15)); // longer than the lease
                assertThatCode(() -> next.pay(1, nextKey -> nextKey.equals(key) ? "next" : "charged twice"))
                        .doesNotThrowAnyException();
                holdfast.thaw(frozen);
                return "late";
            };

            assertThatThrownBy(() -> late.pay(1, chargeAndFreeze)).isInstanceOf(HoldfastException.LeaseLost.class);
            next.pay(1, key -> "charged again");

            assertThat(jdbc.queryForObject("SELECT receipt FROM purchases", String.class))
                    .isEqualTo("next");
        }
    }

    @Test
    void a_kept_lock_has_ended_for_the_program_and_is_renewed_until_the_rollback() throws Exception {
        TransactionStatus transaction = begin();
        HeldLock lock = writeAndClose();

        holdfast.clock().advance(ofMinutes(3));

        assertThat(isLocked(NAME)).isTrue();
        assertThat(List.of(lock.isHeld(), lock.grants().getFirst().isHeld())).containsOnly(false);
        assertThatExceptionOfType(HoldfastException.LeaseLost.class).isThrownBy(() -> add(Server.POSTGRESQL, lock));
        spring.rollback(transaction);
        assertThat(isLocked(NAME)).isFalse();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void a_lock_waits_only_for_the_transactions_of_its_own_writes() throws Exception {
        TransactionStatus outer = begin();
        HeldLock both = hold("both");
        jdbc(Server.POSTGRESQL)
                .execute((Connection it) -> PostgresFence.present(it, "a", both))
                .orElseThrow();
        hold("without a write").close();
        TransactionStatus inner = begin();
        jdbc(Server.POSTGRESQL)
                .execute((Connection it) -> PostgresFence.present(it, "b", both))
                .orElseThrow();
        both.close();
        var unused = writeAndClose();

        spring.commit(inner);

        assertThat(List.of(isLocked("without a write"), isLocked(NAME), isLocked("both")))
                .containsExactly(false, false, true);
        spring.commit(outer);
        assertThat(isLocked("both")).isFalse();
    }

    @Test
    void the_loss_of_a_kept_lock_prevents_the_commit_without_an_interrupt() throws Exception {
        TransactionStatus transaction = begin();
        HeldLock lock = client.locks()
                .hold(LockRequest.of(NAME).withTtl(ofSeconds(5)), RenewalTerms.PLAIN.interruptingHolder());
        add(Server.POSTGRESQL, lock).orElseThrow();
        lock.close();

        holdfast.cutOff(client);
        holdfast.clock().advance(ofSeconds(15));

        assertThat(lock.lostFuture()).isDone();
        assertThat(Thread.interrupted()).isFalse();
        assertThatThrownBy(() -> spring.commit(transaction)).isInstanceOf(HoldfastException.LeaseLost.class);
        assertThat(value(Server.POSTGRESQL, "balance")).isEqualTo(70);
    }

    @Test
    void a_lock_that_was_taken_back_outlasts_its_transaction_until_it_is_closed() throws Exception {
        TransactionStatus transaction = begin();
        HeldLock first = writeAndClose();

        try (HeldLock second = hold(NAME)) {
            spring.commit(transaction);
            holdfast.clock().advance(ofSeconds(60));

            assertThat(List.of(first.isHeld(), second.isHeld(), isLocked(NAME))).containsExactly(false, true, true);
        }

        assertThat(isLocked(NAME)).isFalse();
    }

    @Test
    void the_commit_fails_if_the_lock_of_the_transaction_is_lost() {
        TransactionStatus transaction = begin();
        HeldLock lock = client.locks().holdForTransaction(LockRequest.of(NAME));
        add(Server.POSTGRESQL, lock).orElseThrow();
        holdfast.freeze(client);
        holdfast.clock().advance(ofSeconds(15));
        holdfast.thaw(client);

        assertThatThrownBy(() -> spring.commit(transaction)).isInstanceOf(HoldfastException.LeaseLost.class);

        assertThat(value(Server.POSTGRESQL, "balance")).isEqualTo(70);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @SuppressWarnings("LockNotBeforeTry") // the test looks at the lock between the steps
    void a_thread_and_its_transaction_share_one_lock_in_either_order(boolean isThreadFirst) {
        TransactionStatus transaction = begin();
        HoldfastLock ofThread = client.lock(NAME);
        if (isThreadFirst) {
            ofThread.lock();
        }
        HeldLock ofTransaction = client.locks().holdForTransaction(LockRequest.of(NAME));
        if (!isThreadFirst) {
            assertThat(ofThread.tryLock()).isTrue();
        }
        assertThat(ofThread.token()).isEqualTo(ofTransaction.token());

        ofThread.unlock();
        holdfast.clock().advance(ofSeconds(60));
        assertThat(ofTransaction.isHeld()).isTrue();
        ofThread.lock();
        spring.commit(transaction);
        assertThat(List.of(ofTransaction.isHeld(), ofThread.isHeldByCurrentThread()))
                .containsExactly(false, true);
        ofThread.unlock();

        assertThat(isLocked(NAME)).isFalse();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void an_inner_transaction_does_not_get_the_lock_of_the_outer_one() {
        LockRequest request = LockRequest.of(NAME).withMaxWait(LockRequest.FOREVER);
        var unusedOuter = begin();
        client.locks().holdForTransaction(request);
        var unusedInner = begin();

        assertThatExceptionOfType(HoldfastException.NotAcquired.class).isThrownBy(() -> hold(NAME));
        assertThatExceptionOfType(HoldfastException.NotAcquired.class)
                .isThrownBy(() -> client.locks().holdForTransaction(request))
                .matches(it -> it.why().reason() == Acquisition.Reason.DEADLOCK);
    }

    @Test
    void an_inner_transaction_does_not_get_a_kept_lock() throws Exception {
        var unusedOuter = begin();
        var unusedLock = writeAndClose();
        var unusedInner = begin();

        assertThatExceptionOfType(HoldfastException.NotAcquired.class)
                .isThrownBy(() -> hold(NAME))
                .withMessageContaining("this thread keeps " + NAME);
        assertThat(isLocked(NAME)).isTrue();
    }

    @Test
    void a_block_inside_the_lock_of_its_transaction_has_its_own_terms_and_listener() throws Exception {
        var unusedTransaction = begin();
        client.locks().holdForTransaction(LockRequest.of(NAME));
        List<String> losses = new ArrayList<>();
        HeldLock block = client.locks()
                .hold(
                        LockRequest.of(NAME),
                        RenewalTerms.PLAIN.withMaxHold(ofSeconds(1)),
                        (grant, why) -> losses.add(why));

        holdfast.clock().advance(ofSeconds(2));

        assertThat(losses).singleElement().asString().contains("longer than its terms");
        assertThatThrownBy(block::close).isInstanceOf(HoldfastException.LeaseLost.class);
    }

    @Test
    void with_lazy_connections_a_transaction_waits_for_its_lock_without_a_connection() {
        DataSource lazy = new LazyConnectionDataSourceProxy(pool(Server.POSTGRESQL));

        new TransactionTemplate(new JdbcTransactionManager(lazy)).executeWithoutResult(status -> {
            client.locks().holdForTransaction(LockRequest.of(NAME));
            assertThat(pool(Server.POSTGRESQL).getHikariPoolMXBean().getActiveConnections())
                    .isZero();
            new Debits.Service(client, new JdbcTemplate(lazy)).debit(1);
        });

        assertThat(value(Server.POSTGRESQL, "balance")).isEqualTo(40);
        assertThat(isLocked(NAME)).isFalse();
    }

    @Test
    void spring_warns_once_of_a_release_before_the_commit_and_not_of_one_after_it() throws Exception {
        TransactionStatus correct = begin();
        HeldLock lock = hold(NAME);
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                lock.close();
            }
        });
        spring.commit(correct);
        assertThat(warnings()).isEmpty();

        for (int i = 0; i < 2; i++) {
            TransactionStatus early = begin();
            hold(NAME).close();
            spring.commit(early);
        }

        assertThat(warnings()).singleElement().asString().contains(NAME, "holdForTransaction");
    }

    @Test
    void a_lock_lasts_until_the_commit_of_a_fenced_transaction_around_it() throws Exception {
        try (HeldLock outer = hold("outer");
                Connection connection = pool(Server.POSTGRESQL).getConnection()) {
            PostgresFence.runInTransaction(connection, "outer", outer, same -> {
                try (HeldLock inner = hold(NAME)) {
                    ADD.execute(same, inner).orElseThrow();
                }
                assertThat(isLocked(NAME)).isTrue();
            });
        }
        assertThat(isLocked(NAME)).isFalse();
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void plain_jdbc_keeps_a_lock_only_while_the_transaction_of_the_write_is_open(Server server) throws Exception {
        FencedUpdate add = FencedUpdate.of("accounts").where("id = 1");
        try (Connection connection = pool(server).getConnection()) {
            connection.setAutoCommit(false);
            for (boolean commits : new boolean[] {true, false}) {
                try (HeldLock lock = hold(NAME)) {
                    add.execute(connection, lock).orElseThrow();
                    if (commits) {
                        connection.commit();
                    } else {
                        connection.rollback();
                    }
                    assertThat(Debits.readBalance(connection)).isEqualTo(70); // begins another transaction
                }
                assertThat(isLocked(NAME)).isFalse();
            }

            try (HeldLock lock = hold(NAME)) {
                add.execute(connection, lock).orElseThrow();
            }

            assertThatThrownBy(() -> hold(NAME)).hasMessageContaining("this thread keeps " + NAME);
            connection.commit();
            assertThat(Debits.readBalance(connection)).isEqualTo(70);
            client.locks().hold(LockRequest.of(NAME).withMaxWait(ofSeconds(30))).close();
        }
    }

    private static Connection withoutAutoCommit(Server server) throws SQLException {
        Connection connection = server == Server.POSTGRESQL
                ? DriverManager.getConnection(postgres.address())
                : DriverManager.getConnection(mariaUrl());
        connection.setAutoCommit(false);
        return connection;
    }

    private static void awaitEnd(Connection connection) {
        Awaitility.await().until(connection::isClosed);
    }

    @ParameterizedTest
    @EnumSource
    void plain_jdbc_refuses_the_commit_before_the_program_learns_of_the_loss(Server server) throws Exception {
        try (Connection connection = withoutAutoCommit(server)) {
            HeldLock lock = client.locks().hold(LockRequest.of(NAME), RenewalTerms.PLAIN.withMaxHold(ofSeconds(1)));
            ADD.execute(connection, lock).orElseThrow();
            CompletableFuture<Void> commit = lock.lostFuture()
                    .thenRun(() -> assertThatThrownBy(connection::commit).isInstanceOf(SQLException.class));

            holdfast.clock().advance(ofSeconds(2));

            commit.get(30, TimeUnit.SECONDS);
        }
        assertThat(value(server, "balance")).isEqualTo(70);
    }

    @ParameterizedTest
    @EnumSource
    void plain_jdbc_can_commit_under_a_grant_only_while_the_program_renews_it(Server server) throws Exception {
        Grant grant = ((Acquisition.Granted) client.acquire(LockRequest.of(NAME).withTtl(ofSeconds(10)))).grant();
        String owner = ((Owner.OneShot) grant.owner()).id();
        try (Connection connection = withoutAutoCommit(server)) {
            ADD.execute(connection, grant).orElseThrow();
            holdfast.clock().advance(ofSeconds(6));
            var unused = client.renew(NAME, owner, OptionalLong.of(grant.token()), Optional.empty());
            holdfast.clock().advance(ofSeconds(6));
            grant.uncommittedWrites().orElseThrow().preventUnprotectedCommits();
            assertThat(connection.isClosed()).isFalse();
            assertThatIllegalStateException()
                    .isThrownBy(() -> client.release(NAME, grant.owner(), OptionalLong.empty()));
            assertThatIllegalStateException()
                    .isThrownBy(() -> client.releaseAll(List.of(NAME), grant.owner(), OptionalLong.empty()));

            holdfast.clock().advance(ofSeconds(6));

            awaitEnd(connection);
        }
    }

    @Test
    void a_kept_lock_of_a_closed_client_prevents_the_commit_when_it_expires() throws Exception {
        try (Connection connection = withoutAutoCommit(Server.POSTGRESQL)) {
            try (HoldfastClient own = holdfast.newClient();
                    HeldLock lock = own.locks().hold(LockRequest.of(NAME))) {
                ADD.execute(connection, lock).orElseThrow();
            }

            holdfast.clock().advance(ofSeconds(15));

            awaitEnd(connection);
        }
    }

    @Test
    void a_lock_is_kept_although_the_program_changes_the_application_name() throws Exception {
        try (Connection connection = withoutAutoCommit(Server.POSTGRESQL)) {
            try (HeldLock lock = hold(NAME)) {
                ADD.execute(connection, lock).orElseThrow();
                connection.setClientInfo("ApplicationName", "step-2");
            }
            try (HeldLock lock = hold("next")) {
                ADD.execute(connection, lock).orElseThrow();
            }

            assertThatThrownBy(() -> hold(NAME)).hasMessageContaining("this thread keeps " + NAME);
            connection.commit();
            hold(NAME).close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_next_call_of_a_thread_frees_the_locks_of_its_committed_transaction(Server server) throws Exception {
        try (Connection connection = withoutAutoCommit(server)) {
            for (String name : List.of(NAME, "next")) {
                try (HeldLock lock = hold(name)) {
                    ADD.execute(connection, lock).orElseThrow();
                }
            }
            try (Statement statement = connection.createStatement()) {
                statement.execute(server == Server.MARIADB ? "COMMIT AND CHAIN" : "COMMIT; BEGIN");
            }

            holdfast.newClient().locks().hold(LockRequest.of(NAME)).close();

            Awaitility.await().until(() -> !isLocked("next"));
            assertThat(Debits.readBalance(connection)).isEqualTo(72);
        }
    }

    @Test
    void a_long_wait_beside_a_kept_lock_fails_in_each_client_but_not_in_another_election() throws Exception {
        HoldfastClient second = holdfast.newClient();
        HeldLock leader = hold("leader");
        var unusedTransaction = begin();
        var unusedLock = writeAndClose();
        CompletableFuture<HeldLock> waiter = second.async()
                .hold(LockRequest.of(NAME).withMaxWait(LockRequest.FOREVER), RenewalTerms.PLAIN, (grant, why) -> {});
        CompletableFuture<Void> standby = CompletableFuture.runAsync(
                () -> assertThatCode(() ->
                                second.locks().election("leader").campaign("b").close())
                        .doesNotThrowAnyException(),
                work -> Thread.ofPlatform().daemon().start(work));
        for (String name : List.of(NAME, "leader")) {
            Awaitility.await().until(() -> client.get(name, false).orElseThrow().waiterCount() == 1);
        }

        for (int i = 0; i < 20; i++) {
            holdfast.clock().advance(ofSeconds(2));
        }

        assertThatThrownBy(() -> waiter.get(30, TimeUnit.SECONDS)).hasMessageContaining("this process keeps " + NAME);
        leader.close();
        standby.get(30, TimeUnit.SECONDS);
    }

    @Test
    void a_long_wait_for_another_lock_fails_only_while_a_client_waits_for_the_kept_one() throws Exception {
        var unusedOther = hold("other");
        var unusedTransaction = begin();
        var unusedLock = writeAndClose();
        CompletableFuture<HeldLock> alone = waiter("other", ofMinutes(1));
        advanceUntilDone(alone, ofSeconds(5));
        assertThatThrownBy(alone::join).hasMessageContaining("TIMED_OUT");

        CompletableFuture<HeldLock> inCycle = waiter("other", LockRequest.FOREVER);
        holdfast.clock().advance(ofSeconds(20));
        var unusedWaiter = waiter(NAME, LockRequest.FOREVER);
        advanceUntilDone(inCycle, Duration.ofMillis(100));

        assertThatThrownBy(inCycle::join).hasMessageContaining("this process keeps " + NAME);
    }

    private CompletableFuture<HeldLock> waiter(String name, Duration maxWait) {
        LockRequest request = LockRequest.of(name).withTtl(ofMinutes(60)).withMaxWait(maxWait);
        CompletableFuture<HeldLock> waiter = client.async().hold(request, RenewalTerms.PLAIN, (grant, why) -> {});
        Awaitility.await().until(() -> client.get(name, false).orElseThrow().waiterCount() == 1);
        return waiter;
    }

    private void advanceUntilDone(CompletableFuture<?> call, Duration step) {
        Awaitility.await()
                .atMost(ofMinutes(1))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(30))
                .until(() -> {
                    holdfast.clock().advance(step);
                    return call.isDone();
                });
    }

    @Test
    void a_connection_that_the_program_opens_beside_that_of_spring_is_not_taken_for_it() throws Exception {
        var unusedTransaction = begin();
        try (Connection connection = withoutAutoCommit(Server.POSTGRESQL)) {
            HeldLock lock = client.locks().hold(LockRequest.of(NAME), RenewalTerms.PLAIN.withMaxHold(ofSeconds(1)));
            assertThatIllegalStateException()
                    .isThrownBy(() -> PostgresFence.runInTransaction(connection, NAME, lock, it -> {}))
                    .withMessageContaining("who commits");
            PostgresFence.runInTransaction(
                    connection,
                    NAME,
                    lock,
                    Commit.BY_GUARD,
                    it -> ADD.execute(it, lock).orElseThrow());
            ADD.execute(connection, lock).orElseThrow();

            holdfast.clock().advance(ofSeconds(2));

            awaitEnd(connection);
        }
        assertThat(value(Server.POSTGRESQL, "balance")).isEqualTo(71);
    }

    @ParameterizedTest
    @EnumSource
    void a_claim_refreshes_the_entity_of_its_row_and_erases_no_change(Server server) throws Exception {
        jdbc(server).execute("INSERT INTO accounts VALUES (2, 70, NULL)");
        FencedUpdate row = FencedUpdate.of("accounts").where("id = ?");
        try (EntityManagerFactory factory = hibernate(server);
                HeldLock lock = hold(NAME)) {
            EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
            TransactionTemplate transactions = new TransactionTemplate(new JpaTransactionManager(factory));
            IntConsumer claim = id -> entities.unwrap(Session.class)
                    .doWork(it -> row.claim(it, lock, id).orElseThrow());

            assertThatIllegalStateException()
                    .isThrownBy(() -> transactions.executeWithoutResult(status -> {
                        entities.find(Account.class, 1).balance -= 30;
                        claim.accept(1);
                    }))
                    .withMessageContaining("changed before the claim");
            transactions.executeWithoutResult(status -> {
                List<Account> both = List.of(entities.find(Account.class, 1), entities.find(Account.class, 2));
                entities.unwrap(Session.class).doWork(it -> {
                    try (Statement statement = it.createStatement()) {
                        statement.execute("UPDATE accounts SET balance = 100"); // which Hibernate does not see
                    }
                });
                for (Account account : both) {
                    claim.accept(account.id);
                    account.balance -= 30;
                    claim.accept(account.id);
                    account.balance -= 30;
                }
            });
        }
        assertThat(jdbc(server).queryForList("SELECT balance FROM accounts", Long.class))
                .containsExactly(40L, 40L);
    }

    @ParameterizedTest
    @EnumSource
    void without_a_claim_a_write_is_refused_if_the_entity_of_its_row_is_old(Server server) throws Exception {
        FencedUpdate set = FencedUpdate.of("accounts").set("balance = ?").where("id = 1");
        try (EntityManagerFactory factory = hibernate(server)) {
            EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
            TransactionTemplate transactions = new TransactionTemplate(new JpaTransactionManager(factory));
            Runnable debit = () -> {
                HeldLock lock = client.locks().holdForTransaction(LockRequest.of(NAME));
                long balance = entities.find(Account.class, 1).balance;
                entities.unwrap(Session.class)
                        .doWork(it -> set.execute(it, lock, balance - 30).orElseThrow());
            };

            assertThatThrownBy(() -> transactions.executeWithoutResult(status -> {
                        var unused = entities.find(Account.class, 1);
                        CompletableFuture.runAsync(() -> transactions.executeWithoutResult(other -> debit.run()))
                                .join();
                        debit.run();
                    }))
                    .hasMessageContaining("has changed since");
            assertThat(value(server, "balance")).isEqualTo(40);

            transactions.executeWithoutResult(status -> debit.run());
        }
        assertThat(value(server, "balance")).isEqualTo(10);
    }

    @Test
    void a_lock_outlasts_a_handle_that_is_closed_before_its_container_commits() throws Exception {
        try (Connection connection = withoutAutoCommit(Server.POSTGRESQL)) {
            AtomicBoolean isClosed = new AtomicBoolean();
            Connection handle = (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Connection.class},
                    (proxy, method, arguments) -> method.getName().equals("isClosed")
                            ? isClosed.get()
                            : method.invoke(connection, arguments));
            try (HeldLock lock = hold(NAME)) {
                ADD.execute(handle, lock).orElseThrow();
                isClosed.set(true);
            }

            assertThat(isLocked(NAME)).isTrue();
            connection.commit();
            Awaitility.await().until(() -> !isLocked(NAME));
        }
    }

    @Test
    void a_server_that_cannot_check_its_snapshot_also_refuses_values_from_an_old_one() throws SQLException {
        FencedUpdate set = FencedUpdate.of("accounts").set("balance = 40").where("id = 1");
        // MySQL skips the comments for MariaDB, and an older MariaDB lacks the variable.
        for (String pattern : List.of("M!", "(?<=innodb_)snapshot")) {
            try (Connection connection = withoutAutoCommit(Server.MARIADB)) {
                Connection other = (Connection) Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                            if (method.getName().equals("prepareStatement")) {
                                arguments[0] = arguments[0].toString().replaceAll(pattern, "");
                            }
                            return method.invoke(connection, arguments);
                        });
                long token = value(Server.MARIADB, "last_fencing_token");
                var unused = Debits.readBalance(connection);
                add(Server.MARIADB, FencingHold.unchecked(token + 1)).orElseThrow();

                assertThatThrownBy(() -> set.execute(other, token + 2).orElseThrow())
                        .hasMessageContaining("has changed since");

                connection.rollback();
                set.execute(other, token + 2).orElseThrow();
            }
        }
    }

    @Test
    void without_a_transaction_a_concurrent_write_of_the_same_holder_is_no_old_snapshot() throws SQLException {
        add(Server.MARIADB, FencingHold.unchecked(1)).orElseThrow();
        try (Connection connection = pool(Server.MARIADB).getConnection()) {
            Connection overtaken = (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                        if (Arrays.toString(arguments).contains("snapshot_")) {
                            add(Server.MARIADB, FencingHold.unchecked(2)).orElseThrow();
                        }
                        return method.invoke(connection, arguments);
                    });

            ADD.execute(overtaken, 2).orElseThrow();
        }
        assertThat(value(Server.MARIADB, "balance")).isEqualTo(73);
    }

    @ParameterizedTest
    @ValueSource(strings = {"balance = 40", "balance = balance - 30"})
    void the_guard_opens_no_snapshot_of_mariadb_and_refuses_an_old_one(String assignment) throws SQLException {
        JdbcTemplate other = jdbc(Server.MARIADB);
        other.execute("INSERT INTO accounts VALUES (2, 70, 1), (3, 70, 1)");
        FencedUpdate set = FencedUpdate.of("accounts").set(assignment).where("id = ?");
        try (Connection connection = withoutAutoCommit(Server.MARIADB)) {
            set.execute(connection, 5, 2).orElseThrow();
            other.execute("UPDATE accounts SET balance = 10 WHERE id = 1");
            assertThat(Debits.readBalance(connection)).isEqualTo(10);

            other.execute("UPDATE accounts SET balance = 10, last_fencing_token = 2 WHERE id = 3");
            // Since version 11.6.2, the first locking read fails already.
            assertThatThrownBy(() -> set.execute(connection, 5, 3).orElseThrow())
                    .isInstanceOfAny(StaleTokenException.class, SQLException.class)
                    .hasMessageContaining("has changed since");
        }
    }

    @Test
    void the_work_of_a_fenced_transaction_can_unlock_a_lock_of_the_registry() throws SQLException {
        try (FencedLockRegistry registry = FencedLockRegistry.create(client, ofSeconds(10), RenewalTerms.PLAIN, "");
                Connection connection = pool(Server.POSTGRESQL).getConnection()) {
            FencedLock lock = registry.obtain(NAME);
            lock.lock();
            PostgresFence.runInTransaction(connection, NAME, lock, same -> {
                try {
                    ADD.execute(same, lock).orElseThrow();
                } finally {
                    lock.unlock();
                }
            });
        }
        assertThat(value(Server.POSTGRESQL, "balance")).isEqualTo(71);
        assertThat(isLocked(NAME)).isFalse();
    }

    @Test
    void a_listener_can_take_the_lock_again_after_the_commit() throws Exception {
        TransactionStatus transaction = begin();
        List<Boolean> lockedAfterCommit = new ArrayList<>();
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                lockedAfterCommit.add(isLocked(NAME));
            }
        });
        var unused = writeAndClose();

        spring.commit(transaction);

        assertThat(lockedAfterCommit).containsExactly(false);
    }

    @Test
    void a_lock_outlasts_the_transaction_of_another_manager_only_if_its_write_belongs_to_the_outer_one()
            throws Exception {
        TransactionStatus outer = begin();
        TransactionTemplate inner = new TransactionTemplate(new JdbcTransactionManager(pool(Server.MARIADB)));
        for (Server server : List.of(Server.MARIADB, Server.POSTGRESQL)) {
            HeldLock lock = hold(NAME);
            inner.executeWithoutResult(status -> {
                add(server, lock).orElseThrow();
                lock.close();
                assertThat(isLocked(NAME)).isTrue();
            });
            assertThat(isLocked(NAME)).isEqualTo(server == Server.POSTGRESQL);
        }

        spring.commit(outer);

        Awaitility.await().until(() -> !isLocked(NAME));
    }

    @Test
    void a_fenced_transaction_without_auto_commit_must_be_told_who_commits() throws SQLException {
        FencingHold token = FencingHold.unchecked(5);
        try (Connection connection = pool(Server.POSTGRESQL).getConnection()) {
            assertThatIllegalStateException()
                    .isThrownBy(
                            () -> PostgresFence.runInTransaction(connection, NAME, token, Commit.BY_CALLER, it -> {}));
            connection.setAutoCommit(false);
            ADD.execute(connection, token).orElseThrow();
            PostgresFence.runInTransaction(connection, NAME, token, Commit.BY_CALLER, it -> {});

            assertThatIllegalStateException()
                    .isThrownBy(() -> PostgresFence.runInTransaction(connection, NAME, token, it -> {}))
                    .withMessageContaining("Commit.BY_GUARD");

            assertThat(value(Server.POSTGRESQL, "balance")).isEqualTo(70);
            PostgresFence.runInTransaction(connection, NAME, token, Commit.BY_GUARD, it -> {});
            assertThat(value(Server.POSTGRESQL, "balance")).isEqualTo(71);
            assertThat(connection.getAutoCommit()).isFalse();
        }
    }

    @Test
    void a_grant_that_the_program_renews_is_released_only_after_the_commit() throws Exception {
        Grant grant = ((Acquisition.Granted) client.acquire(LockRequest.of(NAME))).grant();
        TransactionStatus transaction = begin();
        add(Server.POSTGRESQL, grant).orElseThrow();

        assertThatIllegalStateException()
                .isThrownBy(() -> client.release(grant))
                .withMessageContaining("still open");
        spring.commit(transaction);
        client.release(grant);

        assertThat(isLocked(NAME)).isFalse();
        assertThatExceptionOfType(HoldfastException.LeaseLost.class).isThrownBy(() -> add(Server.POSTGRESQL, grant));
    }

    @Test
    void mariadb_accepts_a_write_that_changes_nothing_also_if_it_counts_only_changed_rows() throws SQLException {
        try (Connection connection = DriverManager.getConnection(mariaUrl() + "&useAffectedRows=true")) {
            for (int i = 0; i < 2; i++) {
                assertThat(ADD.claim(connection, 5).isAccepted()).isTrue();
            }
            assertThat(ADD.claim(connection, 4).isAccepted()).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "int, 2147483647",
        "int unsigned, 4294967295",
        "mediumint, 8388607",
        "double, 9007199254740992",
        "decimal(12), 999999999999",
        "varchar(10), 9999999999"
    })
    void mariadb_without_strict_mode_gets_no_token_that_its_column_would_lose(String type, long greatest)
            throws SQLException {
        jdbc(Server.MARIADB).execute("ALTER TABLE accounts MODIFY last_fencing_token " + type);
        try (Connection connection = DriverManager.getConnection(mariaUrl() + "&sessionVariables=sql_mode=''")) {
            ADD.execute(connection, greatest).orElseThrow();

            assertThatIllegalStateException()
                    .isThrownBy(() -> ADD.execute(connection, greatest + 1))
                    .withMessageContaining("change it to bigint");
            assertThat(ADD.execute(connection, greatest - 1).isAccepted()).isFalse();
            assertThat(Debits.readBalance(connection)).isEqualTo(71);
        }
    }

    @Test
    void a_fenced_transaction_on_mariadb_names_the_right_guard() throws SQLException {
        try (Connection connection = pool(Server.MARIADB).getConnection()) {
            assertThatIllegalArgumentException()
                    .isThrownBy(
                            () -> PostgresFence.runInTransaction(connection, NAME, FencingHold.unchecked(5), it -> {}))
                    .withMessageContaining("use FencedUpdate");
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_steps_for_a_new_cluster_reset_a_column_that_has_the_trigger(Server server) throws IOException {
        String manual = Files.readString(Checkout.file("docs/developers/guards.md"));
        List<String> setups = Pattern.compile("(?s)```sql\n(.*?)```")
                .matcher(manual.substring(manual.indexOf("## A column for the token")))
                .results()
                .map(it -> it.group(1).replace("tickets", "accounts"))
                .toList();
        String setup = setups.get(server == Server.POSTGRESQL ? 0 : 1);
        String trigger = setup.substring(setup.indexOf('\n'));
        jdbc(server).execute(trigger);
        add(server, FencingHold.unchecked(500)).orElseThrow();
        jdbc(server).execute("UPDATE accounts SET last_fencing_token = NULL");
        assertThat(add(server, FencingHold.unchecked(5)).isAccepted()).isFalse();

        jdbc(server).execute("DROP TRIGGER accounts_token" + (server == Server.POSTGRESQL ? " ON accounts" : ""));
        jdbc(server).execute("UPDATE accounts SET last_fencing_token = NULL");
        jdbc(server).execute(trigger);

        assertThat(add(server, FencingHold.unchecked(5)).isAccepted()).isTrue();
    }
}
