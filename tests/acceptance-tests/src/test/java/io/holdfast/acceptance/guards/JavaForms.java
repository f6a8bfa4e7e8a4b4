package io.holdfast.acceptance.guards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.holdfast.acceptance.guards.Account.WithoutEquals;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.Commit;
import io.holdfast.guard.FencingHold;
import io.holdfast.guard.PostgresFence;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.jpa.FencedEntity;
import io.holdfast.testing.InMemoryHoldfast;
import io.holdfast.transaction.LockedTransactions;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.RollbackOn;
import org.springframework.transaction.support.TransactionTemplate;

/** The forms of the guards that only Java and Spring have, and their recipes in the manual. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class JavaForms {
    private static final Cell CELL = new Cell(Cell.Language.JAVA, "spring-jpa", Cell.Server.POSTGRESQL);

    private HikariDataSource pool;
    private EntityManagerFactory factory;
    private EntityManager entities;
    private JpaTransactionManager manager;
    private TransactionTemplate transactions;
    private Debits.Service service;
    private int id;

    abstract GuardServers servers();

    @BeforeAll
    void startApplication() {
        pool = JavaLibrary.pool(servers().url(CELL), 2);
        factory = JavaLibrary.factory(pool);
        entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        manager = new JpaTransactionManager(factory);
        transactions = new TransactionTemplate(manager);
        service = serviceWith(Map.of(), JavaLibrary.Transactions.class);
    }

    private Debits.Service serviceWith(Map<String, Object> properties, Class<?> configuration) {
        HoldfastClient client = servers().client;
        AnnotationConfigApplicationContext context =
                JavaLibrary.application(client, manager, properties, configuration);
        context.registerBean(Debits.Service.class, () -> new Debits.Service(client, entities));
        context.refresh();
        return context.getBean(Debits.Service.class);
    }

    @BeforeEach
    void createAccount() {
        id = servers().newAccount(CELL);
    }

    @AfterAll
    void stopApplication() {
        factory.close();
        pool.close();
    }

    private double debits() {
        return servers().debits(CELL, id);
    }

    @Test
    void each_recipe_stores_its_debit() throws Exception {
        servers()
                .execute(
                        CELL, "DELETE FROM accounts WHERE id = 1; INSERT INTO accounts (id, balance) VALUES (1, 1000)");

        Debits.withJdbc(servers().client, pool);
        Debits.withJpa(servers().client, factory);
        try (Connection connection = pool.getConnection()) {
            Debits.withClaim(servers().client, connection);
        }
        service.debit(1);
        service.debitInside(1);

        assertThat(servers().debits(CELL, 1)).isEqualTo(5);
    }

    @Test
    void more_requests_than_connections_wait_for_the_lock_after_a_look_up_in_the_view() throws Exception {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<? extends Future<?>> requests = IntStream.range(0, 20)
                    .mapToObj(_ -> threads.submit(() -> JavaLibrary.inView(factory, () -> {
                        Account before = entities.find(Account.class, id);
                        service.debit(id);
                        assertThat(entities.createQuery("from Account where id = " + id)
                                        .getSingleResult())
                                .as("the entity in the session of the view")
                                .isSameAs(before);
                    })))
                    .toList();
            for (Future<?> it : requests) {
                it.get();
            }
        }

        assertThat(debits()).isEqualTo(20);
    }

    @Test
    void an_entity_that_hibernate_always_writes_is_refused_by_a_claim_only_if_it_would_undo_a_debit() {
        FencedEntity<WithoutEquals> rows = new FencedEntity<>(WithoutEquals.class, JavaLibrary.BALANCE);
        transactions.executeWithoutResult(_ -> rows.claim(entities, FencingHold.unchecked(1), id).balance -= 30);
        transactions.executeWithoutResult(_ -> {
            entities.find(WithoutEquals.class, id);
            rows.claim(entities, FencingHold.unchecked(2), id).balance -= 30;
        });
        JavaLibrary.inView(factory, () -> {
            entities.find(WithoutEquals.class, id);
            service.run(id, () -> entities.find(WithoutEquals.class, id).balance -= 30);

            assertThatIllegalStateException()
                    .isThrownBy(() -> transactions.execute(_ -> rows.claim(entities, FencingHold.unchecked(3), id)))
                    .withMessageContaining("changed before its claim");
        });

        assertThat(debits()).isEqualTo(3);
    }

    @Test
    void an_entity_does_not_undo_the_write_of_a_guard_that_has_only_the_connection() {
        transactions.executeWithoutResult(_ -> new JdbcTemplate(pool).execute((Connection connection) -> {
            var _ = JavaLibrary.BALANCE.claim(connection, 1, id).orElseThrow();
            Account account = entities.find(Account.class, id);
            JavaLibrary.BALANCE.execute(connection, 1, account.balance - 30, id);
            account.state = Account.State.PAID;
            return true;
        }));

        assertThat(debits()).isOne();
    }

    @Test
    void the_rules_of_transactional_on_the_same_method_decide_the_rollback() {
        for (Exception error : List.of(new IOException(), new IllegalStateException(), new ArithmeticException())) {
            assertThatThrownBy(() -> service.debitAndThrow(id, error)).isSameAs(error);
        }

        assertThat(debits()).isOne();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true, rollbackOn = RollbackOn.ALL_EXCEPTIONS)
    static class RollingBackAlways {}

    @Test
    void the_default_rule_of_the_application_decides_the_rollback_too() {
        Debits.Service strict = serviceWith(Map.of(), RollingBackAlways.class);
        Exception checked = new Exception();

        assertThatThrownBy(() -> strict.debitAndThrow(id, checked)).isSameAs(checked);

        assertThat(debits()).isZero();
    }

    @Test
    void a_method_that_returns_a_failed_future_rolls_back() {
        CompletableFuture<String> failed = CompletableFuture.failedFuture(new IOException());

        assertThat(service.debitAndReturn(id, failed)).isSameAs(failed);
        assertThat(debits()).isZero();
        assertThat(service.debitAndReturn(id, CompletableFuture.completedFuture("sold")))
                .isCompletedWithValue("sold");
        assertThat(debits()).isOne();
    }

    @Test
    void an_array_names_a_lock_for_each_element() {
        long token = service.tokenOfAll("left/" + id, "right/" + id);

        assertThat(servers().value(CELL, "SELECT token FROM holdfast.fencing WHERE resource = 'right/" + id + "'"))
                .isEqualTo(Long.toString(token));
        assertThatThrownBy(() -> service.withSeveralValuesInOneName(id, 1)).hasMessageContaining("must be one value");
    }

    @Test
    void the_error_for_a_work_that_has_committed_does_not_deny_that() {
        assertThatThrownBy(
                        () -> LockedTransactions.of(servers().client, pool).run("accounts/" + id, Connection::commit))
                .isInstanceOf(SQLException.class)
                .hasMessageContaining("Only what it has committed itself is stored");
    }

    @Test
    void an_annotation_that_would_not_protect_is_refused() {
        assertThatThrownBy(() -> service.withUnknownParameter(id)).hasMessageContaining("#misspelled");
        assertThatThrownBy(() -> service.withoutBraces(id)).hasMessageContaining("needs braces");
        assertThatThrownBy(() -> service.withSecondTransaction(id)).hasMessageContaining("Remove the propagation");
    }

    @Test
    void a_call_in_a_second_transaction_does_not_join_the_suspended_one() {
        TransactionTemplate second = new TransactionTemplate(manager);
        second.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

        assertThatIllegalStateException()
                .isThrownBy(() -> service.run(id, () -> second.executeWithoutResult(_ -> service.debit(id))))
                .withMessageContaining("cannot join");
    }

    @Test
    void a_test_that_rolls_back_can_let_the_method_join_its_transaction() {
        Debits.Service inTest =
                serviceWith(Map.of("holdfast.locked.join-test-transaction", true), JavaLibrary.Transactions.class);

        transactions.executeWithoutResult(test -> {
            inTest.debit(id);
            inTest.debit(id);
            assertThat(entities.find(Account.class, id).balance).isEqualTo(940);
            test.setRollbackOnly();
        });

        assertThat(debits()).isZero();
    }

    @Test
    void the_resource_has_the_namespace_of_the_client() throws Exception {
        try (InMemoryHoldfast holdfast = InMemoryHoldfast.start()) {
            HoldfastClient client = holdfast.newClient(it -> it.namespace("shop"));

            long token = LockedTransactions.of(client, pool)
                    .call(List.of("a"), _ -> LockedTransactions.currentLock().token());

            assertThat(servers().value(CELL, "SELECT token FROM holdfast.fencing WHERE resource = 'shop/a'"))
                    .isEqualTo(Long.toString(token));
        }
    }

    @Test
    void a_lock_for_a_transaction_is_given_again_and_lasts_until_the_commit() throws Exception {
        transactions.executeWithoutResult(_ -> {
            service.debitInside(id);
            service.debitInside(id);
            assertThatCode(() -> servers().look("accounts/" + id).orElseThrow()).doesNotThrowAnyException();
        });

        assertThat(servers().look("accounts/" + id)).isEmpty();
        assertThat(debits()).isEqualTo(2);
    }

    @Test
    void the_loss_of_a_lock_for_a_transaction_prevents_the_commit() {
        try (InMemoryHoldfast holdfast = InMemoryHoldfast.start()) {
            HoldfastClient client = holdfast.newClient();

            assertThatThrownBy(() -> transactions.executeWithoutResult(_ -> {
                        new Debits.Service(client, entities).debitInside(id);
                        holdfast.freeze(client);
                        holdfast.advance(Duration.ofMinutes(1));
                        holdfast.thaw(client);
                    }))
                    .isInstanceOf(HoldfastException.LeaseLost.class);
        }

        assertThat(debits()).isZero();
    }

    @Test
    void of_two_transactions_that_wait_for_each_others_locks_one_is_refused() throws Exception {
        CyclicBarrier both = new CyclicBarrier(2);
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<Boolean>> transfers = threads.invokeAll(
                    List.of(() -> transfer("a/" + id, "b/" + id, both), () -> transfer("b/" + id, "a/" + id, both)));

            assertThat(transfers).map(Future::resultNow).containsExactlyInAnyOrder(true, false);
        }
    }

    private boolean transfer(String first, String second, CyclicBarrier both) throws Exception {
        var transaction = manager.getTransaction(TransactionDefinition.withDefaults());
        try {
            var _ = servers().client.locks().holdForTransaction(LockRequest.of(first));
            both.await();
            var _ = servers()
                    .client
                    .locks()
                    .holdForTransaction(LockRequest.of(second).withMaxWait(LockRequest.FOREVER));
            return true;
        } catch (HoldfastException.NotAcquired _) {
            return false;
        } finally {
            manager.rollback(transaction);
        }
    }

    @Test
    void a_fenced_transaction_joins_the_connection_of_spring_but_no_other() throws Exception {
        try (HeldLock lock = servers().client.locks().hold(LockRequest.of("accounts/" + id));
                Connection foreign = pool.getConnection()) {
            foreign.setAutoCommit(false);
            transactions.executeWithoutResult(_ -> new JdbcTemplate(pool).execute((Connection own) -> {
                assertThatIllegalStateException()
                        .isThrownBy(() -> PostgresFence.runInTransaction(own, "a", lock, Commit.BY_GUARD, _ -> {}));
                assertThatIllegalStateException()
                        .isThrownBy(() -> PostgresFence.runInTransaction(foreign, "a", lock, _ -> {}));
                PostgresFence.runInTransaction(
                        own, "accounts/" + id, lock, _ -> entities.find(Account.class, id).balance -= 30);
                return true;
            }));
        }

        assertThat(debits()).isOne();
    }

    @Test
    void a_frozen_payment_neither_blocks_nor_overwrites_the_next_one() {
        servers().execute(CELL, """
            CREATE TABLE purchases (id int PRIMARY KEY, receipt text, last_fencing_token bigint);
            INSERT INTO purchases VALUES (1, '')""");
        Payments payments = new Payments(servers().client, entities, transactions);

        assertThatThrownBy(() -> payments.pay(1, key -> {
                    try {
                        servers().takeAway("purchases/1");
                        payments.pay(1, sameKey -> "next " + sameKey);
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                    return "late " + key;
                }))
                .isInstanceOfAny(StaleTokenException.class, HoldfastException.LeaseLost.class);

        assertThat(servers().value(CELL, "SELECT receipt FROM purchases")).isEqualTo("next purchase-1");
    }
}
