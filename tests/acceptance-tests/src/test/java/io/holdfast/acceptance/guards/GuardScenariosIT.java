package io.holdfast.acceptance.guards;

import static io.holdfast.acceptance.guards.Steps.FAIL;
import static io.holdfast.acceptance.guards.Steps.PAUSE;
import static io.holdfast.acceptance.guards.Steps.RELEASE;
import static io.holdfast.acceptance.guards.Steps.add;
import static io.holdfast.acceptance.guards.Steps.addWhere;
import static io.holdfast.acceptance.guards.Steps.claim;
import static io.holdfast.acceptance.guards.Steps.fenced;
import static io.holdfast.acceptance.guards.Steps.ignoringErrors;
import static io.holdfast.acceptance.guards.Steps.lock;
import static io.holdfast.acceptance.guards.Steps.record;
import static io.holdfast.acceptance.guards.Steps.sql;
import static io.holdfast.acceptance.guards.Steps.token;
import static io.holdfast.acceptance.guards.Steps.transaction;
import static io.holdfast.acceptance.guards.Steps.unknownHandle;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.guards.Combination.Language;
import io.holdfast.acceptance.guards.Combination.Server;
import io.holdfast.acceptance.guards.GuardDriver.Ending;
import io.holdfast.acceptance.guards.GuardDriver.Run;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules of a guard. Each {@link Combination} of language, library and database must keep all of them. */
class GuardScenariosIT extends GuardScenarios {
    @ForEachGuard
    void an_older_token_is_refused_and_the_error_states_only_what_the_guard_knows(Combination guard) {
        int account = newAccount(guard);
        run(guard, token(TOKEN, claim(account), claim(account), add(account, 1), add(account, 1)))
                .succeeds();

        Ending late = run(guard, token(TOKEN - 1, add(account, 10))).ends("StaleToken");
        Ending again =
                run(guard, token(TOKEN, addWhere("id", account, 10, true))).ends("StaleToken");

        assertThat(List.of(late.token(), late.newest())).containsExactly("" + (TOKEN - 1), "" + TOKEN);
        assertThat(again.message()).contains("has claimed it or has written already");
        assertThat(again.newest()).isEqualTo(again.token());
        assertThat(change(guard, account)).isEqualTo(2);
    }

    @ForEachGuard
    void a_condition_for_no_row_or_for_several_writes_nothing(Combination guard) {
        int first = newAccount(guard);
        int second = newAccount(guard);
        servers.execute(guard.server(), "UPDATE accounts SET branch = " + first + " WHERE id = " + second);
        run(guard, token(TOKEN, claim(second))).succeeds();

        run(guard, token(TOKEN, add(-1, 1))).ends("RowMissing");
        run(guard, token(TOKEN, addWhere("branch", first, 1, false))).ends("UsageError");
        run(guard, token(TOKEN - 1, addWhere("branch", first, 1, false))).ends("UsageError");

        assertThat(List.of(change(guard, first), change(guard, second))).containsOnly(0L);
    }

    @ForEachGuard
    void a_guard_proves_what_its_handle_is_before_it_writes(Combination guard) {
        if (guard.language() == Language.JAVA) {
            return; // the compiler proves it
        }
        int account = newAccount(guard);
        String name = newName(guard);

        Ending single = run(guard, token(TOKEN, unknownHandle(add(account, 1)))).awaitEnd();
        run(guard, token(TOKEN, unknownHandle(fenced(name, record(name))))).ends("InvalidArgument");

        // One statement is also right on a wrapper that answers like the library.
        assertThat(single.error()).as(single.message()).isIn("", "InvalidArgument");
        assertThat(change(guard, account)).isEqualTo(single.error().isEmpty() ? 1 : 0);
        assertThat(servers.ledger(guard.server(), name)).isEmpty();
    }

    @ForEachGuard
    void nothing_is_written_for_a_hold_that_has_ended(Combination guard) {
        int account = newAccount(guard);

        run(guard, lock(newName(guard), RELEASE, add(account, 1))).ends("LockLost");

        assertThat(change(guard, account)).isZero();
    }

    @ForEachFencedTransaction
    void a_fenced_transaction_does_not_start_for_a_released_hold_but_commits_after_a_release_in_its_block(
            Combination guard) {
        String name = newName(guard);

        run(guard, lock(name, RELEASE, fenced(name, record(name)))).ends("LockLost");
        if (!guard.guardCanCommit()) {
            assertThat(servers.ledger(guard.server(), name)).isEmpty();
            return;
        }
        Run releasing = run(guard, lock(name, fenced(name, record(name + "kept"), RELEASE, PAUSE)))
                .awaitPause();

        assertThat(servers.isLocked(name)).isTrue();
        releasing.proceed().succeeds();
        assertThat(servers.ledger(guard.server(), name)).containsExactly(name + "kept");
        await(() -> !servers.isLocked(name));
    }

    @ForEachFencedTransaction
    void a_release_in_a_joined_block_waits_for_the_outer_commit(Combination guard) {
        String name = newName(guard);

        Run open = run(guard, transaction(lock(name, fenced(name, record(name), RELEASE)), PAUSE))
                .awaitPause();

        assertThat(servers.isLocked(name)).isTrue();
        open.proceed().succeeds();
        assertThat(servers.ledger(guard.server(), name)).containsExactly(name);
        await(() -> !servers.isLocked(name));
    }

    @ForEachGuard
    void a_fenced_update_is_part_of_the_open_transaction(Combination guard) {
        int account = newAccount(guard);
        String name = newName(guard);

        run(guard, token(TOKEN, transaction(add(account, 10), FAIL))).ends("Failed");
        run(guard, token(TOKEN - 1, add(account, 1))).succeeds();
        run(guard, token(TOKEN - 2, transaction(record(name), ignoringErrors(add(account, 10)))))
                .succeeds();

        assertThat(change(guard, account)).isEqualTo(1);
        assertThat(servers.ledger(guard.server(), name)).containsExactly(name);
    }

    @ForEachFencedTransaction
    void a_fenced_transaction_ends_only_a_transaction_that_it_has_begun(Combination guard) {
        String name = newName(guard);
        Object failing = ignoringErrors(fenced(name, record(name + "failed"), FAIL));
        Object stale = ignoringErrors(token(TOKEN - 1, fenced(name, record(name + "stale"))));

        run(guard, token(TOKEN, fenced(name, record(name + "alone")), failing, stale))
                .succeeds();
        run(guard, token(TOKEN, transaction(fenced(name, record(name + "first in a rollback")), FAIL)))
                .ends("Failed");
        run(guard, token(TOKEN, transaction(record(name + "before"), fenced(name, record(name + "rollback")), FAIL)))
                .ends("Failed");
        run(
                        guard,
                        token(
                                TOKEN,
                                transaction(
                                        record(name + "outer"), failing, stale, fenced(name, record(name + "inner")))))
                .succeeds();

        assertThat(servers.ledger(guard.server(), name))
                .containsExactlyInAnyOrder(name + "alone", name + "outer", name + "inner");
    }

    @ForEachFencedTransaction
    void fenced_transactions_for_two_locks_commit_together(Combination guard) {
        String name = newName(guard);

        run(guard, token(TOKEN, fenced(name, fenced(name + "b", record(name + "failed")), FAIL)))
                .ends("Failed");
        run(guard, token(TOKEN, fenced(name, fenced(name + "b", record(name + "both")))))
                .succeeds();

        assertThat(servers.ledger(guard.server(), name)).containsExactly(name + "both");
    }

    @ForEachGuard
    void the_database_keeps_a_token_from_falling(Combination guard) {
        int account = newAccount(guard);
        String save = "UPDATE accounts SET last_fencing_token = %s WHERE id = " + account;

        run(guard, token(TOKEN, claim(account), sql(save.formatted("NULL")), sql(save.formatted("1"))))
                .succeeds();

        run(guard, token(TOKEN - 1, add(account, 1))).ends("StaleToken");
    }

    @ForEachGuard
    void a_late_write_and_that_of_the_holder_do_not_deadlock(Combination guard) {
        int account = newAccount(guard);
        Run open = run(guard, token(TOKEN, transaction(add(account, 1), PAUSE))).awaitPause();
        Run late = run(guard, token(TOKEN - 1, transaction(add(account, 10))));
        await(() -> servers.blockedStatements(guard.server()) == 1);
        Run holder = run(guard, token(TOKEN + 1, transaction(add(account, 100))));
        await(() -> servers.blockedStatements(guard.server()) == 2);

        open.proceed().succeeds();

        late.ends("StaleToken");
        holder.succeeds();
        assertThat(change(guard, account)).isEqualTo(101);
    }

    @Test
    void a_frozen_holder_delays_the_next_one_for_a_bounded_time() {
        List<Run> frozen = new ArrayList<>();
        List<Run> updates = new ArrayList<>();
        List<Run> transactions = new ArrayList<>();
        for (Combination guard : Combination.withPostgres()) {
            int account = newAccount(guard);
            String name = newName(guard);
            frozen.add(run(guard, token(TOKEN, transaction(claim(account), fenced(name, PAUSE))))
                    .awaitPause());
            updates.add(run(guard, token(TOKEN + 1, add(account, 1))));
            transactions.add(run(guard, token(TOKEN + 1, fenced(name))));
        }

        updates.forEach(it -> assertThat(it.ends("Other").message()).contains("lock timeout"));
        transactions.forEach(it -> assertThat(it.ends("Other").message()).containsPattern("pid \\d+"));
        frozen.forEach(it -> it.proceed().succeeds());
    }

    @Test
    void the_recipe_of_the_manual_debits_while_the_balance_allows_it() throws Exception {
        createAccountOfRecipes(70);
        String[] python = {GuardDriver.PYTHON, GuardDriver.INTEGRATIONS + "/python/examples/debit_until.py"};
        String[] node = {"node", GuardDriver.INTEGRATIONS + "/node/target/tests/examples/debit-until.js"};

        for (String expected : List.of("debited", "declined")) {
            assertThat(servers.runWithServers(python)).isEqualTo(expected);
            assertThat(servers.runWithServers(node)).isEqualTo(expected);
        }

        assertThat(servers.number(Server.POSTGRESQL, "SELECT balance FROM accounts WHERE id = 1"))
                .isEqualTo(10);
    }

    private void createAccountOfRecipes(int balance) {
        servers.execute(Server.POSTGRESQL, "DELETE FROM accounts WHERE id = 1");
        servers.execute(Server.POSTGRESQL, "INSERT INTO accounts (id, balance) VALUES (1, " + balance + ")");
    }

    @Test
    void the_forms_that_only_node_has_work_with_mariadb() throws Exception {
        String tests = GuardDriver.INTEGRATIONS + "/node/target/tests/test/guards-mysql.js";

        assertThat(servers.runWithServers("node", tests)).contains("fail 0").doesNotContain("pass 0");
    }

    @Test
    void the_recipe_for_go_and_the_forms_that_only_go_has_work() throws Exception {
        createAccountOfRecipes(40);

        for (String expected : List.of("debited", "declined")) {
            assertThat(servers.runWithServers(GuardDriver.GO_PROGRAMS + "/debit"))
                    .isEqualTo(expected);
        }

        assertThat(servers.number(Server.POSTGRESQL, "SELECT balance FROM accounts WHERE id = 1"))
                .isEqualTo(10);
        assertThat(servers.runWithServers(GuardDriver.GO_PROGRAMS + "/tests.test", "-test.run=^TestGuards"))
                .isEqualTo("PASS");
    }

    @Test
    @Tag("extended") // Prisma needs 300 MB; CI tests the interface Transaction with pg
    void the_recipe_for_prisma_works() throws Exception {
        String script = "cd \"$0\" && npm ci --silent --no-audit --no-fund && npm test";

        assertThat(servers.runWithServers("sh", "-c", script, GuardDriver.INTEGRATIONS + "/node/examples/prisma"))
                .contains("fail 0")
                .doesNotContain("pass 0");
    }

    @Test
    @Tag("extended") // CI has the other scenarios with the newest libraries
    void the_forms_that_only_python_has_work_with_the_oldest_and_the_newest_libraries() throws Exception {
        for (String python : List.of("/usr/bin/python3", GuardDriver.PYTHON)) {
            for (String file : List.of("guards.py", "transactions.py")) {
                assertThat(servers.runWithServers(python, GuardDriver.INTEGRATIONS + "/python/tests/" + file))
                        .containsPattern("\\nOK( \\(skipped=1\\))?$");
            }
        }
    }
}
