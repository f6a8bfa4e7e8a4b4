package io.holdfast.acceptance.guards;

import static io.holdfast.acceptance.guards.Steps.CHECK;
import static io.holdfast.acceptance.guards.Steps.FAIL;
import static io.holdfast.acceptance.guards.Steps.PAUSE;
import static io.holdfast.acceptance.guards.Steps.RELEASE;
import static io.holdfast.acceptance.guards.Steps.REPORT_TOKEN;
import static io.holdfast.acceptance.guards.Steps.add;
import static io.holdfast.acceptance.guards.Steps.addWhere;
import static io.holdfast.acceptance.guards.Steps.claim;
import static io.holdfast.acceptance.guards.Steps.fenced;
import static io.holdfast.acceptance.guards.Steps.fencedWithCommit;
import static io.holdfast.acceptance.guards.Steps.ignoringErrors;
import static io.holdfast.acceptance.guards.Steps.lock;
import static io.holdfast.acceptance.guards.Steps.lockUntilEnd;
import static io.holdfast.acceptance.guards.Steps.record;
import static io.holdfast.acceptance.guards.Steps.token;
import static io.holdfast.acceptance.guards.Steps.transaction;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.guards.Combination.Language;
import io.holdfast.acceptance.guards.GuardDriver.Ending;
import io.holdfast.acceptance.guards.GuardDriver.Run;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How long a lock lasts inside a transaction, and who commits. Each {@link Combination} must keep these rules. */
class TransactionScenariosIT extends GuardScenarios {
    private static final List<String> REFUSED = List.of("UsageError", "InvalidArgument");

    @Retention(RetentionPolicy.RUNTIME)
    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("io.holdfast.acceptance.guards.Combination#reporting")
    @interface ForEachReportingLibrary {}

    // ---- the program asks for a lock until the end of its transaction

    @ForEachGuard
    void an_explicit_lock_lasts_until_the_commit_or_rollback_or_is_refused(Combination guard) {
        if (guard.language() == Language.GO) {
            return; // the client has no such call
        }
        String name = newName(guard);
        Object block = lockUntilEnd(name, record(name), RELEASE, CHECK);
        if (!guard.keepsLock()) {
            Ending refusal = run(guard, transaction(block)).awaitEnd();
            assertThat(refusal.error()).isIn(REFUSED);
            assertThat(refusal.message()).containsIgnoringCase("commit inside");
            assertThat(servers.isLocked(name)).isFalse();
            return;
        }

        for (Object end : List.of(FAIL, record(name + "end"))) {
            Run open = run(guard, transaction(block, PAUSE, end)).awaitPause();
            assertThat(servers.isLocked(name)).isTrue();
            var unused = open.proceed().ends(end.equals(FAIL) ? "Failed" : "");
            await(() -> !servers.isLocked(name));
        }

        assertThat(servers.ledger(guard.server(), name)).containsExactlyInAnyOrder(name, name + "end");
    }

    @ForEachReportingLibrary
    void a_transaction_gets_its_explicit_lock_again_while_another_one_waits(Combination guard) {
        String name = newName(guard);
        Object block = lockUntilEnd(name, REPORT_TOKEN, lockUntilEnd(name, REPORT_TOKEN));

        assertGetsLockAgain(guard, name, block, 4);
    }

    @ForEachReportingLibrary
    void a_transaction_that_would_wait_for_its_own_explicit_lock_is_refused(Combination guard) {
        String name = newName(guard);
        Object both = lockUntilEnd(List.of(name, name + "b"), Duration.ofMinutes(10), Duration.ZERO);

        Ending refusal = run(guard, transaction(lockUntilEnd(name), both)).awaitEnd();

        assertThat(refusal.error()).isNotEmpty();
        assertThat(refusal.message()).contains(name);
        await(() -> !servers.isLocked(name));
        assertThat(servers.isLocked(name + "b")).isFalse();
    }

    @Test
    void an_explicit_lock_obeys_its_longest_hold_time() {
        Map<String, Run> runs = new HashMap<>();
        for (Combination guard : Combination.reporting()) {
            String name = newName(guard);
            Object block = lockUntilEnd(List.of(name), Duration.ofSeconds(3), Duration.ofSeconds(1));
            runs.put(name, run(guard, transaction(block, PAUSE, block)).awaitPause());
        }

        runs.forEach((name, run) -> {
            await(() -> !servers.isLocked(name));
            var unused = run.proceed().ends("LockLost");
        });
    }

    // ---- a guard keeps the lock by itself

    @ForEachGuard
    void a_lock_lasts_until_the_commit_or_the_client_warns(Combination guard) {
        int account = newAccount(guard);
        String name = newName(guard);
        // A client warns once, so this scenario needs a new process.
        try (GuardDriver driver = new GuardDriver(guard.language(), servers)) {
            driver.start(guard, lock(name, transaction(add(account, 1))), lock(name, add(account, 1)))
                    .succeeds();
            assertThat(driver.warnings).isEmpty();

            Run early = driver.start(guard, transaction(lock(name, add(account, 1)), PAUSE))
                    .awaitPause();

            assertThat(servers.isLocked(name)).isEqualTo(guard.keepsLock());
            if (!guard.keepsLock()) {
                await(() -> !driver.warnings.isEmpty());
            }
            early.proceed().succeeds();
            await(() -> !servers.isLocked(name));
            assertThat(driver.warnings).hasSize(guard.keepsLock() ? 0 : 1);
            assertThat(change(guard, account)).isEqualTo(3);
        }
    }

    @ForEachGuard
    void a_lock_also_lasts_until_the_commit_of_a_row_that_the_guard_has_not_found(Combination guard) {
        String name = newName(guard);
        // A client warns once, so this scenario needs a new process.
        try (GuardDriver driver = new GuardDriver(guard.language(), servers)) {
            Run creating = driver.start(guard, transaction(lock(name, ignoringErrors(claim(-1)), record(name)), PAUSE))
                    .awaitPause();

            assertThat(servers.isLocked(name)).isEqualTo(guard.keepsLock());
            await(() -> driver.warnings.size() == (guard.keepsLock() ? 0 : 1));
            creating.proceed().succeeds();
            await(() -> !servers.isLocked(name));
            assertThat(servers.ledger(guard.server(), name)).containsExactly(name);
        }
    }

    @ForEachGuard
    void a_rollback_frees_a_lock_that_has_waited_for_the_commit(Combination guard) {
        String name = newName(guard);
        Object write = guard.isPostgres() ? fenced(name, record(name)) : add(newAccount(guard), 1);

        Run failing = run(guard, transaction(lock(name, write), PAUSE, FAIL)).awaitPause();

        assertThat(servers.isLocked(name)).isEqualTo(guard.keepsLock());
        failing.proceed().ends("Failed");
        await(() -> !servers.isLocked(name));
    }

    @ForEachReportingLibrary
    void a_transaction_gets_its_kept_lock_back_while_another_one_waits(Combination guard) {
        String name = newName(guard);

        assertGetsLockAgain(guard, name, lock(name, claim(newAccount(guard)), REPORT_TOKEN), 2);
    }

    @ForEachReportingLibrary
    void a_lock_that_was_taken_back_is_kept_again_without_a_new_write(Combination guard) {
        String name = newName(guard);

        Run open = run(guard, transaction(lock(name, claim(newAccount(guard))), lock(name), PAUSE))
                .awaitPause();

        assertThat(servers.isLocked(name)).isTrue();
        open.proceed().succeeds();
        await(() -> !servers.isLocked(name));
    }

    @ForEachGuard
    void each_block_of_a_transaction_can_make_one_write_that_must_not_be_repeated(Combination guard) {
        int account = newAccount(guard);
        String name = newName(guard);
        Object once = addWhere("id", account, 1, true);

        run(guard, transaction(lock(name, once), lock(name, once, ignoringErrors(once))))
                .succeeds();

        assertThat(change(guard, account)).isEqualTo(2);
    }

    /** Two transactions wait for each other's kept lock, and a third one idles. */
    @Test
    void a_kept_lock_has_a_limit_of_time_and_an_explicit_one_has_none() {
        List<Run> crossing = new ArrayList<>();
        List<Run> idle = new ArrayList<>();
        List<String> names = new ArrayList<>();
        for (Combination guard : Combination.reporting()) {
            String name = newName(guard);
            names.add(name);
            Object kept = lock(name + "kept", claim(newAccount(guard)));
            idle.add(run(guard, transaction(lockUntilEnd(name + "explicit"), kept, PAUSE))
                    .awaitPause());
            for (List<String> order : List.of(List.of("a", "b"), List.of("b", "a"))) {
                Object first = lock(name + order.get(0), claim(newAccount(guard)));
                crossing.add(run(guard, transaction(first, PAUSE, lock(name + order.get(1))))
                        .awaitPause());
            }
        }

        crossing.forEach(Run::proceed);
        crossing.forEach(Run::succeeds);

        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            Combination guard = Combination.reporting().get(i);
            String explicitCall = guard.language() == Language.JAVA ? "holdForTransaction" : "until";
            await(() -> !servers.isLocked(name + "kept"));
            await(() -> driverOf(guard).warnings.stream()
                    .anyMatch(it -> it.contains(name + "kept") && it.contains(explicitCall)));
            assertThat(servers.isLocked(name + "explicit")).isTrue();
        }
        idle.forEach(it -> it.proceed().succeeds());
    }

    /** Runs a block twice in one transaction. In between, another transaction of the process begins to wait. */
    private void assertGetsLockAgain(Combination guard, String name, Object block, int tokens) {
        Run first = run(guard, transaction(block, PAUSE, block, PAUSE)).awaitPause();
        Run second = run(guard, transaction(block));
        await(() -> servers.waiters(name) == 1);

        first.proceed().awaitPause();

        assertThat(servers.waiters(name)).isOne();
        List<Long> same = first.proceed().ends("").tokens();
        assertThat(same).hasSize(tokens).containsOnly(same.getFirst());
        assertThat(second.ends("").tokens()).allMatch(it -> it > same.getFirst());
        assertThat(driverOf(guard).warnings).noneMatch(it -> it.contains(name));
    }

    // ---- who commits

    @ForEachFencedTransaction
    void a_fenced_transaction_that_must_commit_does_so_or_is_refused(Combination guard) {
        if (!guard.guardCanCommit()) {
            return;
        }
        String name = newName(guard);

        run(guard, token(TOKEN, fencedWithCommit(name, true, record(name + "alone"))))
                .succeeds();
        run(guard, token(TOKEN, fencedWithCommit(name, true, record(name + "failed"), FAIL)))
                .ends("Failed");
        Ending inside = run(guard, token(TOKEN, transaction(fencedWithCommit(name, true, record(name + "in")), FAIL)))
                .awaitEnd();

        // A library that does not show the blocks of the program has only a transaction, which the guard commits.
        boolean isCommitted = inside.error().equals("Failed") && !guard.keepsLock();
        assertThat(isCommitted || REFUSED.contains(inside.error()))
                .as("%s", inside)
                .isTrue();
        assertThat(servers.ledger(guard.server(), name))
                .containsExactlyInAnyOrderElementsOf(
                        isCommitted ? List.of(name + "alone", name + "in") : List.of(name + "alone"));
    }

    @ForEachFencedTransaction
    void a_fenced_transaction_that_must_not_commit_leaves_that_to_the_program(Combination guard) {
        String name = newName(guard);

        run(guard, token(TOKEN, transaction(fencedWithCommit(name, false, record(name + "failed")), FAIL)))
                .ends("Failed");
        run(guard, token(TOKEN, transaction(fencedWithCommit(name, false, record(name + "kept")))))
                .succeeds();

        assertThat(servers.ledger(guard.server(), name)).containsExactly(name + "kept");
    }
}
