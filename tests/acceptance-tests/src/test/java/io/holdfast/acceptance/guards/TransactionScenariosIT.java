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
import static io.holdfast.acceptance.guards.Steps.lockUntilNothing;
import static io.holdfast.acceptance.guards.Steps.read;
import static io.holdfast.acceptance.guards.Steps.record;
import static io.holdfast.acceptance.guards.Steps.store;
import static io.holdfast.acceptance.guards.Steps.together;
import static io.holdfast.acceptance.guards.Steps.token;
import static io.holdfast.acceptance.guards.Steps.transaction;
import static io.holdfast.acceptance.guards.Steps.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.guards.Combination.Language;
import io.holdfast.acceptance.guards.GuardDriver.Ending;
import io.holdfast.acceptance.guards.GuardDriver.Run;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How long a lock lasts inside a transaction, and who commits. Each {@link Combination} must keep these rules. */
class TransactionScenariosIT extends GuardScenarios {
    private static final Duration LONG_TTL = Duration.ofMinutes(10);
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
        if (!guard.canName()) {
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

        assertGetsLockAgain(guard, name, block, block, 4);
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

    @ForEachReportingLibrary
    void the_blocks_of_one_transaction_take_turns(Combination guard) {
        int account = newAccount(guard);
        String name = newName(guard);
        Object debit = lockUntilEnd(name, read(account), lockUntilEnd(name, store(account, -10)));

        run(guard, transaction(together(debit, debit, debit, debit, debit))).succeeds();

        assertThat(change(guard, account)).isEqualTo(-50);
    }

    @ForEachReportingLibrary
    void one_of_two_transactions_that_wait_for_each_other_is_refused(Combination guard) {
        String name = newName(guard);
        String a = name + "a";
        String b = name + "b";
        Run first = run(guard, transaction(lockUntilEnd(a), PAUSE, lockUntilEnd(b, record(a))))
                .awaitPause();
        Run second = run(guard, transaction(lockUntilEnd(b), PAUSE, lockUntilEnd(a, record(b))))
                .awaitPause();
        first.proceed();
        await(() -> servers.waiters(b) == 1);

        Ending refusal = second.proceed().ends("NotAcquired");

        assertThat(refusal.message()).contains("DEADLOCK", "the holders of " + a + ", " + b + " wait for each other");
        first.succeeds();
        assertThat(servers.ledger(guard.server(), name)).containsExactly(a);
        await(() -> !servers.isLocked(a) && !servers.isLocked(b));
    }

    @Test
    void a_loss_prevents_the_commit_also_without_a_guard() {
        List<Runnable> checks = new ArrayList<>();
        for (Combination guard : Combination.reporting()) {
            String name = newName(guard);
            Object block = lockUntilEnd(List.of(name), Duration.ofSeconds(3), Duration.ofSeconds(2));
            Object again = lockUntilEnd(List.of(name + "again"), Duration.ofSeconds(3), Duration.ofSeconds(2));
            Run committing = run(guard, transaction(block, record(name), PAUSE)).awaitPause();
            Run asking = run(guard, transaction(again, PAUSE, again)).awaitPause();
            checks.add(() -> {
                await(() -> !servers.isLocked(name) && !servers.isLocked(name + "again"));
                var unused = asking.proceed().ends("LockLost");
                assertThat(committing.proceed().awaitEnd().message())
                        .as("%s", guard)
                        .containsPattern(name + " is (no longer held|lost)");
                assertThat(servers.ledger(guard.server(), name)).isEmpty();
            });
        }

        checks.forEach(Runnable::run);
    }

    @Test
    void a_lock_whose_transaction_is_missing_causes_a_warning() {
        Map<Language, Combination> guards = new EnumMap<>(Language.class);
        // In Java, the call takes no argument for its transaction, and is refused without one.
        Combination.reporting().stream()
                .filter(it -> it.language() != Language.JAVA)
                .forEach(it -> guards.put(it.language(), it));
        for (Combination guard : guards.values()) {
            String name = newName(guard);

            run(guard, lockUntilNothing(name)).succeeds();

            awaitWarning(guard, "No transaction will release " + name, "`until` is");
        }
    }

    // ---- a guard keeps the lock by itself

    @ForEachGuard
    void a_lock_also_lasts_until_the_commit_of_a_row_that_the_guard_has_not_found(Combination guard) {
        String name = newName(guard);

        Run creating = run(guard, transaction(lock(name, ignoringErrors(claim(-1)), record(name)), PAUSE))
                .awaitPause();

        assertThat(servers.isLocked(name)).isTrue();
        creating.proceed().succeeds();
        await(() -> !servers.isLocked(name));
        assertThat(servers.ledger(guard.server(), name)).containsExactly(name);
    }

    @ForEachGuard
    void a_rollback_frees_a_lock_that_has_waited_for_the_commit(Combination guard) {
        String name = newName(guard);
        Object write = guard.isPostgres() ? fenced(name, record(name)) : add(newAccount(guard), 1);

        Run failing = run(guard, transaction(lock(name, write), PAUSE, FAIL)).awaitPause();

        assertThat(servers.isLocked(name)).isTrue();
        failing.proceed().ends("Failed");
        await(() -> !servers.isLocked(name));
    }

    @ForEachReportingLibrary
    void a_transaction_gets_its_kept_lock_back_while_another_one_waits(Combination guard) {
        String name = newName(guard);
        Object[] body = {claim(newAccount(guard)), REPORT_TOKEN};

        assertGetsLockAgain(guard, name, lock(name, body), lockAgain(guard, name, body), 2);
    }

    @ForEachReportingLibrary
    void a_lock_that_was_taken_back_is_kept_again_without_a_new_write(Combination guard) {
        String name = newName(guard);

        Run open = run(guard, transaction(lock(name, claim(newAccount(guard))), lockAgain(guard, name), PAUSE))
                .awaitPause();

        assertThat(servers.isLocked(name)).isTrue();
        open.proceed().succeeds();
        await(() -> !servers.isLocked(name));
    }

    @ForEachReportingLibrary
    void each_block_of_a_transaction_can_make_one_write_that_must_not_be_repeated(Combination guard) {
        int account = newAccount(guard);
        String name = newName(guard);
        Object once = addWhere("id", account, 1, true);

        run(guard, transaction(lock(name, once), lockAgain(guard, name, once, ignoringErrors(once))))
                .succeeds();

        assertThat(change(guard, account)).isEqualTo(2);
    }

    @ForEachGuard
    void a_refused_write_keeps_no_lock(Combination guard) {
        int account = newAccount(guard);
        String name = newName(guard);
        run(guard, token(TOKEN, claim(account))).succeeds();

        Run idle = run(guard, transaction(lock(name, ignoringErrors(claim(account))), PAUSE))
                .awaitPause();

        assertThat(servers.isLocked(name)).isFalse();
        idle.proceed().succeeds();
    }

    // ---- two debits of 30, with each library of the manual

    @Retention(RetentionPolicy.RUNTIME)
    @ParameterizedTest(name = "{0}")
    @MethodSource("io.holdfast.acceptance.guards.Combination#ofTheManual")
    @interface ForEachLibrary {}

    /** The debits of one account. Only the first one claims the row, so only the lock protects the neighbour's read. */
    private final class TwoDebits {
        final Combination guard;
        final int account;
        final String name;
        private int reported;

        TwoDebits(Combination guard) {
            this.guard = guard;
            this.account = newAccount(guard);
            this.name = newName(guard);
        }

        Run pausedInsideLock(Duration ttl) {
            Object work = transaction(claim(account), read(account), write(account, -30), PAUSE);
            return run(guard, lock(List.of(name), ttl, work)).awaitPause();
        }

        Run pausedAfterLock(Duration ttl) {
            Object block = lock(List.of(name), ttl, claim(account), read(account), write(account, -30));
            return run(guard, transaction(block, PAUSE)).awaitPause();
        }

        Run neighbour() {
            return run(guard, lock(name, transaction(read(account), write(account, -30))));
        }

        Ending end(Run debit) {
            Ending ending = debit.awaitEnd();
            reported += ending.error().isEmpty() ? 1 : 0;
            return ending;
        }

        void assertReportedAndStored(int debits) {
            assertThat(change(guard, account)).as("the balance with %s", guard).isEqualTo(-30L * reported);
            assertThat(reported).as("the successful debits with %s", guard).isEqualTo(debits);
            await(() -> !servers.isLocked(name));
        }
    }

    @ForEachLibrary
    void no_debit_is_lost_with_a_commit_inside_the_lock_or_after_it(Combination guard) {
        for (boolean isInside : List.of(true, false)) {
            TwoDebits debits = new TwoDebits(guard);
            Run first = isInside ? debits.pausedInsideLock(LONG_TTL) : debits.pausedAfterLock(LONG_TTL);
            Run neighbour = debits.neighbour();
            await(() -> servers.waiters(debits.name) == 1);

            var unused = List.of(debits.end(first.proceed()), debits.end(neighbour));

            debits.assertReportedAndStored(2);
        }
    }

    @ForEachLibrary
    void no_debit_is_lost_if_a_read_before_the_lock_is_repeated_under_it(Combination guard) {
        for (boolean claims : List.of(true, false)) {
            TwoDebits debits = new TwoDebits(guard);
            int account = debits.account;
            Object block =
                    lock(debits.name, claims ? claim(account) : read(account), read(account), write(account, -30));
            Run first = run(guard, transaction(read(account), PAUSE, block)).awaitPause();

            var unused = debits.end(debits.neighbour());
            String error = debits.end(first.proceed()).error();

            // MariaDB reads from its snapshot. Since version 11.6.2, it refuses such a transaction by itself.
            assertThat(error).isIn(guard.isPostgres() ? List.of("") : List.of("", "StaleToken", "Other"));
            debits.assertReportedAndStored(error.isEmpty() ? 2 : 1);
        }
    }

    @Test
    void no_debit_is_lost_or_stored_unreported_after_a_loss() throws InterruptedException {
        Duration ttl = Duration.ofSeconds(5);
        // Loading a library can delay the renewals of its process.
        Combination.ofTheManual().forEach(it -> run(it, read(newAccount(it))).succeeds());
        List<Runnable> checks = new ArrayList<>();
        for (Combination guard : Combination.ofTheManual()) {
            for (boolean isInside : List.of(true, false)) {
                TwoDebits debits = new TwoDebits(guard);
                Run first = isInside ? debits.pausedInsideLock(ttl) : debits.pausedAfterLock(ttl);
                servers.takeAway(debits.name);
                Object debit = transaction(read(debits.account), PAUSE, write(debits.account, -30));
                Run neighbour = run(guard, lock(debits.name, debit)).awaitPause();
                checks.add(() -> {
                    var unused = List.of(debits.end(first.proceed()), debits.end(neighbour.proceed()));
                    debits.assertReportedAndStored(1);
                });
            }
        }

        Thread.sleep(ttl); // each client knows of its loss after the TTL, and no program can show that earlier

        checks.forEach(Runnable::run);
    }

    /** All parts take 20 s, so they run at once. */
    @Test
    void no_debit_is_lost_beside_a_slow_transaction_and_each_long_wait_fails_or_causes_a_warning() {
        List<Runnable> checks = new ArrayList<>();
        Combination.reporting().forEach(it -> checks.add(waitForExplicitLock(it)));
        Combination.ofTheManual().forEach(it -> checks.add(slowTransaction(it)));
        Combination.chosen().forEach(it -> checks.add(transactionsThatWaitForKeptLocks(it)));

        checks.forEach(Runnable::run);
    }

    /** {@return the checks for the time when 20 s are over} */
    private Runnable slowTransaction(Combination guard) {
        TwoDebits debits = new TwoDebits(guard);
        Run slow = debits.pausedAfterLock(LONG_TTL);
        Run neighbour = debits.neighbour();
        return () -> {
            assertThat(debits.end(neighbour).message())
                    .contains(debits.name + " was not granted", "for the open transaction of a guarded write");
            assertThat(servers.isLocked(debits.name)).as("%s", guard).isTrue();
            var unused = debits.end(slow.proceed());
            debits.assertReportedAndStored(1);
        };
    }

    private Runnable transactionsThatWaitForKeptLocks(Combination guard) {
        String name = newName(guard);
        List<Run> crossing = new ArrayList<>();
        for (List<String> order : List.of(List.of("a", "b"), List.of("b", "a"))) {
            Object first = lock(name + order.get(0), claim(newAccount(guard)));
            crossing.add(run(guard, transaction(first, PAUSE, lock(name + order.get(1))))
                    .awaitPause());
        }
        crossing.forEach(Run::proceed);
        return () -> {
            assertThat(crossing.stream().map(it -> it.awaitEnd().error()))
                    .as("%s", guard)
                    .contains("NotAcquired")
                    .isSubsetOf("", "NotAcquired");
        };
    }

    private Runnable waitForExplicitLock(Combination guard) {
        String name = newName(guard);
        Run holder = run(guard, transaction(lockUntilEnd(name + "b"), PAUSE)).awaitPause();
        Run waiter = run(guard, transaction(lockUntilEnd(name + "a"), lockUntilEnd(name + "b")));
        return () -> {
            awaitWarning(guard, "A transaction that holds " + name + "a has waited for " + name + "b", "row");
            awaitWarning(guard, "A call has waited for " + name + "b", "holds until a transaction ends");
            assertThat(servers.waiters(name + "b")).isOne();
            holder.proceed().succeeds();
            waiter.succeeds();
        };
    }

    private void awaitWarning(Combination guard, String subject, String remedy) {
        await(() -> driverOf(guard).warnings.stream().anyMatch(it -> it.contains(subject) && it.contains(remedy)));
    }

    /** {@return a block that gets a kept lock back. Only Spring and Django know the transaction of a thread} */
    private static Object lockAgain(Combination guard, String name, Object... body) {
        return guard.library().matches("spring|django") ? lock(name, body) : lockUntilEnd(name, body);
    }

    /** Runs two blocks in one transaction. In between, another transaction of the process begins to wait. */
    private void assertGetsLockAgain(Combination guard, String name, Object block, Object again, int tokens) {
        Run first = run(guard, transaction(block, PAUSE, again, PAUSE)).awaitPause();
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
        boolean isCommitted = inside.error().equals("Failed") && !guard.canName();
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
