package io.holdfast.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.holdfast.guard.PostgresFence.GuardedTable;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The general guard, in a real PostgreSQL, under its default isolation: READ COMMITTED. */
class PostgresFenceIT {
    @RegisterExtension
    static final TestPostgres POSTGRES = new TestPostgres();

    private static final GuardedTable STOCK = new GuardedTable("stock", "item", "stock/");

    private final List<Connection> connections = new ArrayList<>();

    @BeforeEach
    void fill() throws SQLException {
        try (Connection connection = POSTGRES.connect()) {
            run(connection, "DROP SCHEMA IF EXISTS holdfast CASCADE");
            run(connection, "DROP TABLE IF EXISTS stock, ledger, parts, parent CASCADE");
            run(connection, "CREATE TABLE stock (item int PRIMARY KEY, amount int NOT NULL, writer bigint)");
            run(connection, "CREATE TABLE ledger (place bigserial PRIMARY KEY, token bigint NOT NULL)");
            run(connection, "INSERT INTO stock VALUES (7, 1, NULL), (8, 1, NULL)");
            PostgresFence.install(connection, STOCK);
        }
    }

    @AfterEach
    void closeConnections() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
    }

    private Connection transaction() throws SQLException {
        Connection connection = POSTGRES.connect();
        connection.setAutoCommit(false);
        connections.add(connection);
        return connection;
    }

    private static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static List<Long> column(Connection connection, String sql) throws SQLException {
        List<Long> found = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            while (rows.next()) {
                found.add(rows.getLong(1));
            }
        }
        return found;
    }

    /** The usual write: one item less. */
    private static WriteResult sell(Connection connection, long token) throws SQLException {
        try {
            WriteResult result = PostgresFence.present(connection, "stock/7", token);
            run(connection, "UPDATE stock SET amount = amount - 1, writer = " + token + " WHERE item = 7");
            connection.commit();
            return result;
        } catch (StaleTokenException e) {
            connection.rollback();
            throw e;
        }
    }

    private static void assertRefused(Connection connection, String sql, String state) throws SQLException {
        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> run(connection, sql))
                .satisfies(e -> assertThat(e.getSQLState()).isEqualTo(state));
        connection.rollback();
    }

    @Test
    void the_late_write_is_refused_with_both_tokens_named() throws SQLException {
        assertThat(Refusals.isAccepted(() -> sell(transaction(), 200))).isTrue();
        assertThatExceptionOfType(StaleTokenException.class)
                .isThrownBy(() -> sell(transaction(), 100))
                .withMessage("write to stock/7 refused: token 100 is stale, token 200 is newer;"
                        + " the lock has another holder, or the token is from another cluster");
        assertThat(column(transaction(), "SELECT amount FROM stock WHERE item = 7"))
                .containsExactly(0L);
    }

    private Connection autoCommitting() throws SQLException {
        Connection connection = transaction();
        connection.setAutoCommit(true);
        return connection;
    }

    private static void record(Connection connection, int entry) throws SQLException {
        run(connection, "INSERT INTO ledger (token) VALUES (" + entry + ")");
    }

    private List<Long> ledger() throws SQLException {
        return column(autoCommitting(), "SELECT token FROM ledger ORDER BY place");
    }

    @Test
    void a_wait_is_limited_and_its_error_names_the_blocker() throws SQLException {
        Connection bystander = transaction();
        PostgresFence.present(bystander, "stock/8", 1).orElseThrow();
        Connection frozen = transaction();
        PostgresFence.present(frozen, "stock/7", 1).orElseThrow();
        assertThat(TestPostgres.lockTimeout(frozen)).isEqualTo("0");
        long pid = column(frozen, "SELECT pg_backend_pid()").get(0);
        Connection next = transaction();
        run(next, "SET LOCAL lock_timeout = '50ms'");

        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> sell(next, 2))
                .withMessageContaining("pg_terminate_backend(" + pid + ")")
                .satisfies(e -> assertThat(e.getSQLState()).isEqualTo("55P03"));

        next.rollback();
        run(next, "SELECT pg_terminate_backend(" + pid + ")");
        assertThat(Refusals.isAccepted(() -> sell(next, 2))).isTrue();
    }

    @Test
    void a_fenced_transaction_commits_only_while_its_lock_is_held() throws SQLException {
        Connection connection = autoCommitting();
        TestHold hold = new TestHold(5);
        long amount = PostgresFence.callInTransaction(connection, "stock/7", hold, it -> {
            record(it, 1);
            return column(it, "UPDATE stock SET amount = 9 WHERE item = 7 RETURNING amount")
                    .get(0);
        });

        assertThatExceptionOfType(TestHold.Lost.class)
                .isThrownBy(() -> PostgresFence.runInTransaction(connection, "stock/7", hold, it -> {
                    record(it, 2);
                    var unused = hold.lose();
                }));

        assertThat(amount).isEqualTo(9);
        assertThat(ledger()).containsExactly(1L);
        assertThat(connection.getAutoCommit()).isTrue();
        assertThatExceptionOfType(TestHold.Lost.class)
                .isThrownBy(() -> PostgresFence.present(transaction(), "a", hold));
    }

    @Test
    void a_fenced_transaction_reports_a_failed_statement_that_its_work_has_ignored() throws SQLException {
        for (Connection connection : List.of(autoCommitting(), transaction())) {
            Commit commit = connection.getAutoCommit() ? Commit.BY_GUARD : Commit.BY_CALLER;
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> PostgresFence.runInTransaction(connection, "a", new TestHold(5), commit, it -> {
                        record(it, 1);
                        assertThatExceptionOfType(SQLException.class).isThrownBy(() -> run(it, "SELECT 1 / 0"));
                    }));
            assertThat(column(connection, "SELECT token FROM ledger")).isEmpty();
        }
    }

    @Test
    void a_fenced_transaction_joins_one_that_was_begun_in_sql() throws SQLException {
        Connection connection = autoCommitting();
        run(connection, "BEGIN");
        record(connection, 1);
        PostgresFence.runInTransaction(connection, "a", new TestHold(5), it -> record(it, 2));
        assertThatExceptionOfType(StaleTokenException.class)
                .isThrownBy(
                        () -> PostgresFence.runInTransaction(connection, "a", new TestHold(4), it -> record(it, 3)));
        assertThat(ledger()).isEmpty();

        run(connection, "COMMIT");

        assertThat(ledger()).containsExactly(1L, 2L);
    }

    @Test
    void a_transaction_that_continues_after_a_refusal_cannot_write() throws SQLException {
        sell(transaction(), 200);
        Connection late = transaction();
        assertThat(Refusals.isAccepted(() -> PostgresFence.present(late, "stock/7", 100)))
                .isFalse();
        assertRefused(late, "UPDATE stock SET amount = 5 WHERE item = 7", "HF002");
    }

    @Test
    void nobody_writes_without_a_token_for_the_row() throws SQLException {
        Connection connection = transaction();
        for (String sql : List.of(
                "UPDATE stock SET amount = 5 WHERE item = 7",
                "DELETE FROM stock WHERE item = 7",
                "INSERT INTO stock VALUES (9, 1, NULL)",
                "TRUNCATE stock")) {
            assertRefused(connection, sql, "HF002");
        }
        PostgresFence.present(connection, "stock/7", 1).orElseThrow();
        assertRefused(connection, "UPDATE stock SET amount = 5 WHERE item = 8", "HF002");
        PostgresFence.present(connection, "stock/7", 1).orElseThrow();
        assertRefused(connection, "UPDATE stock SET item = 9 WHERE item = 7", "HF002");
    }

    @Test
    void a_token_counts_for_its_transaction_only() throws SQLException {
        Connection connection = transaction();
        sell(connection, 5);
        assertRefused(connection, "UPDATE stock SET amount = 5 WHERE item = 7", "HF002");
        connection.setAutoCommit(true);
        assertThatExceptionOfType(IllegalStateException.class)
                .isThrownBy(() -> PostgresFence.present(connection, "stock/7", 6));
    }

    @Test
    void a_token_writes_in_many_transactions_unless_the_policy_says_one() throws SQLException {
        Connection connection = transaction();
        for (int i = 0; i < 2; i++) {
            PostgresFence.present(connection, "stock/7", 5).orElseThrow();
            run(connection, "UPDATE stock SET amount = amount + 1 WHERE item = 7");
            connection.commit();
            run(connection, "SELECT holdfast.require('stock/7', 5)");
            connection.commit();
        }
        assertThat(Refusals.refusalOf(
                        () -> PostgresFence.present(connection, "stock/7", new TestHold(5), WritesPerGrant.ONE)))
                .contains(new Refusals.Stale("stock/7", 5, OptionalLong.of(5)));
        assertThat(Refusals.isAccepted(() -> PostgresFence.present(connection, "stock/7", 4)))
                .isFalse();
    }

    @Test
    void partitions_and_child_tables_are_guarded_too() throws SQLException {
        Connection connection = transaction();
        run(connection, """
            CREATE TABLE parts (item int, amount int) PARTITION BY RANGE (item);
            CREATE TABLE parts_low PARTITION OF parts FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (item);
            CREATE TABLE parts_lowest PARTITION OF parts_low FOR VALUES FROM (0) TO (5);
            CREATE TABLE parts_high PARTITION OF parts FOR VALUES FROM (10) TO (20);
            CREATE TABLE parent (item int, amount int);
            CREATE TABLE child () INHERITS (parent);
            INSERT INTO parts VALUES (1, 1), (11, 1);
            INSERT INTO child VALUES (1, 1);
            """);
        connection.commit();
        GuardedTable[] tables = {
            new GuardedTable("parts", "item", "stock/"), new GuardedTable("parent", "item", "stock/")
        };
        PostgresFence.install(connection, tables);
        for (String table : List.of("parts", "parts_low", "parts_lowest", "parts_high", "parent", "child")) {
            assertRefused(connection, "TRUNCATE " + table, "HF002");
        }
        for (String table : List.of("parts", "parts_lowest", "parent", "child")) {
            assertRefused(connection, "UPDATE " + table + " SET amount = 2 WHERE item = 1", "HF002");
        }
        PostgresFence.present(connection, "stock/1", 5).orElseThrow();
        run(connection, "UPDATE parts SET amount = 2 WHERE item = 1");
        assertRefused(connection, "UPDATE parts SET item = 12 WHERE item = 1", "HF002"); // into another partition

        PostgresFence.run(connection, PostgresFence.removal(tables[0]) + PostgresFence.removal(tables[1]));
        run(connection, "TRUNCATE parts_lowest, child");
        connection.commit();
    }

    @Test
    void another_trigger_cannot_change_the_row_after_the_guard_has_seen_it() throws SQLException {
        Connection connection = transaction();
        run(connection, """
            CREATE FUNCTION to_item_8() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.item := 8; RETURN NEW; END';
            CREATE TRIGGER zz_later BEFORE INSERT ON stock FOR EACH ROW EXECUTE FUNCTION to_item_8();
            """);
        PostgresFence.present(connection, "stock/9", 5).orElseThrow();
        run(connection, "ALTER TABLE stock DROP CONSTRAINT stock_pkey");
        assertRefused(connection, "INSERT INTO stock VALUES (9, 1, NULL)", "HF002");
    }

    @Test
    void one_transaction_may_write_to_several_resources_under_their_tokens() throws SQLException {
        Connection connection = transaction();
        PostgresFence.present(connection, "stock/7", 5).orElseThrow();
        PostgresFence.present(connection, "stock/8", 3).orElseThrow();
        run(connection, "UPDATE stock SET amount = 4");
        connection.commit();
        assertThat(column(transaction(), "SELECT amount FROM stock")).containsExactly(4L, 4L);
    }

    @Test
    void a_token_of_a_rolled_back_transaction_is_not_recorded() throws SQLException {
        Connection connection = transaction();
        PostgresFence.present(connection, "stock/7", 9).orElseThrow();
        connection.rollback();
        assertThat(Refusals.isAccepted(() -> sell(connection, 5))).isTrue();
    }

    @Test
    void a_newer_holder_waits_for_the_open_transaction_of_an_older_one() throws Exception {
        Connection older = transaction();
        PostgresFence.present(older, "stock/7", 100).orElseThrow();
        run(older, "UPDATE stock SET amount = 10, writer = 100 WHERE item = 7");
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            Connection newer = transaction();
            CompletableFuture<WriteResult> result = CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return sell(newer, 200);
                        } catch (SQLException e) {
                            throw new IllegalStateException(e);
                        }
                    },
                    thread);
            Connection observer = POSTGRES.connect();
            connections.add(observer);
            await().until(() -> column(observer, "SELECT count(*) FROM pg_locks WHERE NOT granted")
                    .equals(List.of(1L)));
            assertThat(result).isNotDone();
            older.commit();
            assertThat(Refusals.isAccepted(() -> result.get())).isTrue();
        } finally {
            thread.shutdownNow();
        }
        assertThat(column(transaction(), "SELECT amount FROM stock WHERE item = 7"))
                .containsExactly(9L);
    }

    @Test
    void a_snapshot_from_before_a_pruning_does_not_accept_a_token_whose_successor_was_pruned() throws SQLException {
        Connection late = transaction();
        run(late, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1");
        sell(transaction(), 200);
        run(autoCommitting(), "UPDATE holdfast.fencing SET token = 300 WHERE resource = ''");
        run(autoCommitting(), "DELETE FROM holdfast.fencing WHERE token < 300");

        assertRefused(late, "SELECT holdfast.require('stock/7', 100)", "40001");
        assertRefused(late, "SELECT holdfast.require('stock/7', 100)", "HF001");
    }

    @Test
    void a_stale_writer_is_refused_at_once_and_blocks_nobody() throws SQLException {
        sell(transaction(), 100);
        Connection late = transaction();
        assertThat(Refusals.isAccepted(() -> PostgresFence.present(late, "stock/7", 50)))
                .isFalse();
        Connection current = transaction();
        run(current, "SET LOCAL lock_timeout = 1"); // ms
        assertThat(Refusals.isAccepted(() -> sell(current, 200)))
                .isTrue(); // though the late one is still in its transaction
    }

    @Test
    void forty_concurrent_writers_are_committed_in_the_order_of_their_tokens() throws Exception {
        int tokens = 2_000;
        List<Long> accepted = Crowd.write(40, tokens, () -> {
            Connection connection = POSTGRES.connect();
            connection.setAutoCommit(false);
            return new Crowd.Writer() {
                @Override
                public boolean write(long token) throws SQLException {
                    boolean isAccepted = Refusals.isAccepted(() -> PostgresFence.present(connection, "stock/7", token));
                    if (isAccepted) {
                        run(connection, "UPDATE stock SET writer = " + token + " WHERE item = 7");
                        run(connection, "INSERT INTO ledger (token) VALUES (" + token + ")");
                    }
                    connection.commit();
                    return isAccepted;
                }

                @Override
                public void close() throws SQLException {
                    connection.close();
                }
            };
        });
        Connection connection = transaction();
        List<Long> ledger = column(connection, "SELECT token FROM ledger ORDER BY place");
        assertThat(ledger).isSorted().isEqualTo(accepted).hasSizeBetween(tokens / 40, tokens - 1);
        assertThat(column(connection, "SELECT writer FROM stock WHERE item = 7"))
                .containsExactly((long) tokens);
    }

    @Test
    void statements_written_by_hand_fail_on_a_stale_token() throws SQLException {
        Connection connection = transaction();
        run(connection, "SELECT holdfast.require('stock/7', 200)");
        run(connection, "UPDATE stock SET amount = 0 WHERE item = 7");
        connection.commit();
        assertRefused(connection, "SELECT holdfast.require('stock/7', 100)", "HF001");
        assertRefused(connection, "SELECT holdfast.require('stock/7', 0)", "22023");
        assertRefused(connection, "SELECT holdfast.require(NULL, 7)", "22023");
    }

    @Test
    void reinstalling_keeps_the_recorded_tokens_and_removing_unprotects_the_table() throws SQLException {
        sell(transaction(), 200);
        try (Connection connection = POSTGRES.connect()) {
            PostgresFence.install(connection, STOCK);
            assertThat(Refusals.isAccepted(() -> sell(transaction(), 100))).isFalse();
            run(connection, PostgresFence.removal(STOCK));
            run(connection, "UPDATE stock SET amount = 5 WHERE item = 7");
        }
    }

    @Test
    void an_application_needs_no_right_to_the_fence_and_cannot_lower_it() throws SQLException {
        Connection connection = transaction();
        run(connection, "CREATE ROLE shop");
        run(connection, "GRANT SELECT, UPDATE ON stock TO shop");
        run(connection, "SET ROLE shop");
        PostgresFence.present(connection, "stock/7", 5).orElseThrow();
        run(connection, "UPDATE stock SET amount = 3 WHERE item = 7");
        assertRefused(connection, "UPDATE holdfast.fencing SET token = 1", "42501");
    }

    @Test
    void names_that_could_inject_sql_are_refused() {
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> new GuardedTable("stock; DROP TABLE stock", "item", ""));
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> new GuardedTable("stock", "item')", ""));
        assertThat(PostgresFence.ddl(new GuardedTable("shop.stock", "item", "it's/")))
                .contains("('it''s/', 'item')");
    }
}
