package io.holdfast.acceptance.guards;

import static io.holdfast.acceptance.guards.Steps.FAIL;
import static io.holdfast.acceptance.guards.Steps.PAUSE;
import static io.holdfast.acceptance.guards.Steps.RELEASE;
import static io.holdfast.acceptance.guards.Steps.claim;
import static io.holdfast.acceptance.guards.Steps.ignoringErrors;
import static io.holdfast.acceptance.guards.Steps.lock;
import static io.holdfast.acceptance.guards.Steps.overwrite;
import static io.holdfast.acceptance.guards.Steps.own;
import static io.holdfast.acceptance.guards.Steps.pay;
import static io.holdfast.acceptance.guards.Steps.read;
import static io.holdfast.acceptance.guards.Steps.sharedLock;
import static io.holdfast.acceptance.guards.Steps.sql;
import static io.holdfast.acceptance.guards.Steps.token;
import static io.holdfast.acceptance.guards.Steps.transaction;
import static io.holdfast.acceptance.guards.Steps.under;
import static io.holdfast.acceptance.guards.Steps.update;
import static io.holdfast.acceptance.guards.Steps.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.guards.Cell.Language;
import io.holdfast.acceptance.guards.Cell.Server;
import io.holdfast.acceptance.guards.GuardDriver.Ending;
import io.holdfast.acceptance.guards.GuardDriver.Run;
import io.holdfast.acceptance.languages.ClientBuilds;
import io.holdfast.client.HeldLock;
import io.holdfast.client.LockRequest;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The rules of the guards, for each {@link Cell}. In each scenario, the balance must equal the sum of the debits that
 * were reported, and no correct program may be refused.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GuardsIT {
    private static final String CELLS = "io.holdfast.acceptance.guards.Cell#";

    /** As after a restore; a floating-point number would not tell it from its neighbours. */
    private static final long TOKEN = (1L << 60) + 5;

    private final Map<Language, GuardDriver> drivers = new EnumMap<>(Language.class);
    private GuardServers servers;

    @Retention(RetentionPolicy.RUNTIME)
    @ParameterizedTest(name = "{0}")
    @MethodSource(CELLS + "all")
    @interface ForEachCell {}

    /** A new account in the database of a cell, with its lock. */
    private final class Ledger {
        final Cell cell;
        final int id;
        final String name;

        Ledger(Cell cell) {
            this.cell = cell;
            this.id = servers.newAccount(cell);
            this.name = "accounts/" + id;
        }

        Run run(Object... steps) {
            return driverOf(cell.language()).start(cell, steps);
        }

        Object debit() {
            return transaction(name, read(id), write(id));
        }

        void hasDebits(long count) {
            assertThat(servers.debits(cell, id)).as("the debits of %s", cell).isEqualTo((double) count);
        }

        void isPaid() {
            assertThat(servers.value(cell, "SELECT state FROM accounts WHERE id = " + id))
                    .isEqualTo("PAID");
        }

        /** Lets a paused program continue only when its successor waits in the database. Both must succeed. */
        void isFollowedBy(Run paused, Object... steps) {
            Run next = run(steps);
            await(() -> servers.hasBlockedStatement(cell));
            paused.proceed().succeeds();
            next.succeeds();
        }
    }

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        ClientBuilds.node(GuardDriver.INTEGRATIONS);
        ClientBuilds.go(GuardDriver.INTEGRATIONS);
        servers = new GuardServers(folder);
        if (Cell.all().stream().anyMatch(it -> it.library().startsWith("prisma"))) {
            String script = "cd \"$0\" && npm install --silent --no-audit --no-fund && npm run build";
            servers.run("sh", "-c", script, GuardDriver.INTEGRATIONS + "/node/examples/prisma");
        }
    }

    @AfterAll
    void stop() throws SQLException {
        drivers.values().forEach(GuardDriver::close);
        servers.close();
    }

    private GuardDriver driverOf(Language language) {
        return drivers.computeIfAbsent(language, it -> new GuardDriver(it, servers));
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .until(condition);
    }

    @ForEachCell
    void concurrent_debits_are_all_stored_although_each_has_looked_the_account_up_before(Cell cell) throws Exception {
        Ledger it = new Ledger(cell);
        List<Run> all = IntStream.range(0, 3)
                .mapToObj(_ -> it.run(read(it.id), PAUSE, transaction(it.name, read(it.id), write(it.id), pay(it.id))))
                .map(Run::awaitPause)
                .toList();

        all.forEach(Run::proceed);

        all.forEach(Run::succeeds);
        it.hasDebits(3);
        it.isPaid();
        assertThat(servers.look(it.name)).isEmpty();
    }

    @ForEachCell
    void without_any_lock_growing_tokens_lose_no_debit(Cell cell) {
        Ledger it = new Ledger(cell);
        Object debit = under(it.name, read(it.id), write(it.id));
        Run first = it.run(token(TOKEN, under(it.name, read(it.id), PAUSE, write(it.id))));
        it.isFollowedBy(first.awaitPause(), token(TOKEN + 1, debit));
        it.run(token(TOKEN, debit)).ends("StaleToken");

        List<Run> rivals = IntStream.range(2, 6)
                .mapToObj(i -> it.run(token(TOKEN + i, debit)))
                .toList();

        List<Ending> endings = rivals.stream().map(Run::awaitEnd).toList();
        assertThat(endings)
                .allSatisfy(end -> assertThat(end.error()).as("%s", end).isIn("", "StaleToken"));
        assertThat(endings.getLast().error()).as("the newest token").isEmpty();
        it.hasDebits(2 + endings.stream().filter(Ending::isSuccess).count());
    }

    @ForEachCell
    void a_holder_that_does_not_know_of_its_loss_commits_first_and_reports_that(Cell cell) throws Exception {
        Ledger it = new Ledger(cell);
        Run holder = it.run(transaction(it.name, read(it.id), PAUSE, write(it.id)));
        holder.awaitPause();

        servers.takeAway(it.name);

        it.isFollowedBy(holder, it.debit());
        it.hasDebits(2);
    }

    /** All cells of a language freeze together, each at every step. A file of SQLite has room for only one of them. */
    @ParameterizedTest
    @MethodSource(CELLS + "languages")
    void a_freeze_past_the_lease_at_any_step_stores_nothing(Language language) throws Exception {
        List<Cell> cells =
                Cell.all().stream().filter(it -> it.language() == language).toList();
        cells.stream().map(Ledger::new).forEach(it -> it.run(it.debit()).succeeds()); // starts the libraries
        List<Ledger> ledgers = new ArrayList<>();
        List<Run> frozen = new ArrayList<>();
        for (Cell cell : cells) {
            for (int step = cell.server() == Server.SQLITE ? 2 : 0; step <= 2; step++) {
                Ledger it = new Ledger(cell);
                List<Object> body = new ArrayList<>(List.of(read(it.id), write(it.id)));
                body.add(step, PAUSE);
                ledgers.add(it);
                frozen.add(
                        it.run(transaction(List.of(it.name), JavaLibrary.LockedBean.SHORT_TTL_MILLIS, body.toArray()))
                                .awaitPause());
            }
        }

        driverOf(language).signal("STOP");
        try {
            for (Ledger it : ledgers) {
                await(() -> servers.look(it.name).isEmpty());
            }
        } finally {
            driverOf(language).signal("CONT");
        }

        List<Run> next = ledgers.stream().map(it -> it.run(it.debit())).toList();
        frozen.forEach(Run::proceed);
        frozen.forEach(it -> it.ends("LockLost"));
        next.forEach(Run::succeeds);
        ledgers.forEach(it -> it.hasDebits(1));
    }

    @ForEachCell
    void a_holder_that_stops_between_its_lock_and_its_transaction_is_refused_after_a_later_one(Cell cell)
            throws Exception {
        Ledger it = new Ledger(cell);
        Run late = it.run(lock(it.name, PAUSE, under(it.name, read(it.id), write(it.id))));
        late.awaitPause();
        servers.takeAway(it.name);
        it.run(it.debit()).succeeds();

        assertThat(late.proceed().awaitEnd().message()).contains("is stale");

        it.hasDebits(1);
    }

    @ForEachCell
    void an_error_rolls_back_and_a_nested_call_joins_only_for_a_lock_of_the_outer_one(Cell cell) throws Exception {
        Ledger it = new Ledger(cell);
        Ledger other = new Ledger(cell);

        it.run(transaction(List.of(other.name, it.name), 600_000, it.debit(), other.debit(), it.debit()))
                .succeeds();
        it.run(transaction(it.name, it.debit(), FAIL)).ends("Failed");
        Ending unnamed = it.run(transaction(it.name, it.debit(), other.debit())).ends("Refused");
        Ending ignored = it.run(transaction(it.name, ignoringErrors(transaction(it.name, it.debit(), FAIL))))
                .ends("Refused");

        assertThat(unnamed.message()).containsIgnoringCase("name all locks in the outer call");
        assertThat(ignored.message()).contains("a nested call has failed");
        it.hasDebits(2);
        other.hasDebits(1);
        assertThat(servers.look(it.name)).isEmpty();
    }

    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource(CELLS + "withPostgres")
    void a_transaction_whose_work_has_ignored_a_failed_statement_reports_no_success(Cell cell) {
        Ledger it = new Ledger(cell);

        Ending end = it.run(transaction(it.name, it.debit(), ignoringErrors(sql("SELECT 1 / 0"))))
                .awaitEnd();

        assertThat(end.error()).isNotEmpty();
        it.hasDebits(0);
    }

    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource(CELLS + "withOpenTransactions")
    void a_call_inside_another_transaction_is_refused_before_it_waits_for_the_lock(Cell cell) throws Exception {
        Ledger it = new Ledger(cell);

        try (HeldLock _ = servers.client.locks().hold(LockRequest.of(it.name))) {
            assertThat(it.run(own(read(it.id), it.debit())).ends("Refused").message())
                    .contains("transaction");
        }

        it.hasDebits(0);
    }

    @ForEachCell
    void without_the_table_the_error_names_the_command(Cell cell) {
        Ledger it = new Ledger(cell);
        boolean hasSchema = cell.server() != Server.MARIADB && cell.server() != Server.SQLITE;
        String rename = hasSchema ? "ALTER SCHEMA %s RENAME TO %s" : "ALTER TABLE %s_fencing RENAME TO %s_fencing";
        servers.execute(cell, rename.formatted("holdfast", "hidden"));
        try {
            assertThat(it.run(it.debit()).ends("Refused").message()).contains("`holdfast guard ");
        } finally {
            servers.execute(cell, rename.formatted("hidden", "holdfast"));
        }
    }

    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource(CELLS + "withWaitingClaims")
    void after_a_release_before_the_commit_the_next_claim_waits_and_reads_the_new_balance(Cell cell) {
        Ledger it = new Ledger(cell);
        // A transaction of SQLite that has read cannot wait for another writer, and one connection has one transaction.
        boolean isSqlite = cell.server() == Server.SQLITE;
        Object next = isSqlite
                ? lock(it.name, claim(it.id), update(it.id))
                : own(read(it.id), lock(it.name, claim(it.id), update(it.id), pay(it.id)));

        Run first = it.run(own(lock(it.name, claim(it.id), update(it.id), pay(it.id)), PAUSE));

        it.isFollowedBy(first.awaitPause(), next);
        it.hasDebits(2);
        it.isPaid();
    }

    @ForEachCell
    void a_write_needs_its_own_claim_unless_it_is_an_overwrite(Cell cell) {
        Ledger it = new Ledger(cell);

        Ending forgotten = it.run(token(TOKEN, read(it.id), update(it.id))).ends("Refused");
        Run late = it.run(token(TOKEN, claim(it.id), PAUSE, update(it.id))).awaitPause();
        it.run(token(TOKEN + 1, overwrite(it.id, true), overwrite(it.id, false)))
                .succeeds();
        late.proceed().ends("StaleToken");
        it.run(token(TOKEN + 1, overwrite(it.id, true))).ends("StaleToken");
        it.run(token(TOKEN, claim(it.id))).ends("StaleToken");
        it.run(lock(it.name, RELEASE, overwrite(it.id, false))).ends("LockLost");
        Ending shared = it.run(sharedLock(it.name, claim(it.id))).ends("Refused");

        assertThat(forgotten.message()).contains("has not claimed").containsIgnoringCase("overwrite");
        assertThat(shared.message()).contains("needs an exclusive lock");
        it.hasDebits(2);
        it.isPaid();
        servers.execute(cell, "UPDATE accounts SET balance = 29 WHERE id = " + it.id);
        it.run(token(TOKEN + 2, overwrite(it.id, false))).ends("RowMissing");
    }

    @ParameterizedTest
    @EnumSource(names = "PGBOUNCER", mode = EnumSource.Mode.EXCLUDE)
    void pruning_deletes_ended_locks_and_still_refuses_their_tokens_but_no_held_one(Server server) throws Exception {
        Cell cell = new Cell(Language.JAVA, "jdbc", server);
        String table = server == Server.MARIADB || server == Server.SQLITE ? "holdfast_fencing" : "holdfast.fencing";
        Ledger ended = new Ledger(cell);
        Ledger held = new Ledger(cell);
        Run late = ended.run(lock(ended.name, PAUSE, under(ended.name, read(ended.id), write(ended.id))));
        late.awaitPause();
        servers.takeAway(ended.name);
        ended.run(ended.debit()).succeeds();
        Object debit = under(held.name, read(held.id), write(held.id));
        Run holder = held.run(lock(held.name, debit, PAUSE, debit)).awaitPause();
        try {
            servers.guardCommand(cell, "--prune");

            assertThat(servers.value(cell, "SELECT token FROM " + table + " WHERE resource = '" + ended.name + "'"))
                    .isEmpty();
            late.proceed().ends("StaleToken");
            holder.proceed().succeeds();
            ended.run(ended.debit()).succeeds();
            ended.hasDebits(2);
            held.hasDebits(2);
        } finally {
            // Other tests have clusters in memory, whose tokens are low.
            servers.execute(cell, "UPDATE " + table + " SET token = 1 WHERE resource = ''");
        }
    }

    @Test
    void the_examples_of_the_manual_debit_while_the_balance_allows_it() throws Exception {
        Cell cell = new Cell(Language.JAVA, "jdbc", Server.POSTGRESQL);
        servers.execute(cell, "DELETE FROM accounts WHERE id = 1; INSERT INTO accounts (id, balance) VALUES (1, 100)");
        String[] go = {GuardDriver.GO_PROGRAMS + "/debit"};

        assertThat(List.of(
                        servers.run(GuardDriver.PYTHON, GuardDriver.INTEGRATIONS + "/python/examples/debit_until.py"),
                        servers.run("node", GuardDriver.INTEGRATIONS + "/node/target/tests/examples/debit-until.js"),
                        servers.run(go),
                        servers.run(go)))
                .containsExactly("debited", "debited", "debited", "declined");

        assertThat(servers.value(cell, "SELECT balance FROM accounts WHERE id = 1"))
                .isEqualTo("10");
    }

    @Test
    void the_forms_that_only_go_has_work() throws Exception {
        servers.newAccount(new Cell(Language.GO, "sql", Server.POSTGRESQL)); // creates the tables

        assertThat(servers.run(GuardDriver.GO_PROGRAMS + "/tests.test", "-test.run=^TestGuards"))
                .isEqualTo("PASS");
    }

    @ParameterizedTest
    @EnumSource(names = {"PYTHON", "OLDER_PYTHON"})
    void the_forms_that_only_python_has_work(Language language) throws Exception {
        boolean isOlder = language == Language.OLDER_PYTHON;
        servers.newAccount(new Cell(language, "", Server.POSTGRESQL)); // creates the tables
        Cell cell = new Cell(language, "", isOlder ? Server.MARIADB : Server.POSTGRESQL);

        assertThat(servers.run(
                        "env",
                        "ASYNC_URL=" + servers.url(cell).replace("://", isOlder ? "+aiomysql://" : "+asyncpg://"),
                        "ACCOUNT=" + servers.newAccount(cell),
                        isOlder ? "/usr/bin/python3" : GuardDriver.PYTHON,
                        GuardDriver.INTEGRATIONS + "/python/tests/guards.py"))
                .endsWith("\nOK");
    }

    /** It is nested so that it needs no servers of its own. */
    @Nested
    class OnlyJava extends JavaForms {
        @Override
        GuardServers servers() {
            return servers;
        }
    }
}
