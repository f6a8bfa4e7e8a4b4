package io.holdfast.acceptance.guards;

import static io.holdfast.acceptance.guards.Steps.PAUSE;
import static io.holdfast.acceptance.guards.Steps.lock;
import static io.holdfast.acceptance.guards.Steps.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.guards.Bank.Request;
import io.holdfast.acceptance.guards.Combination.Language;
import io.holdfast.acceptance.guards.GuardDriver.Run;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each {@link Combination} runs a {@link Bank}: concurrent transfers through a pool, unrelated writes beside them,
 * transactions that roll back or take their lock twice, holders that freeze beyond their TTL, and a leader that is
 * killed. The balances agree with the ledger, no acknowledged write vanishes, and no holder gets an error from the
 * database.
 *
 * <p>A nightly run makes five rounds with all combinations, instead of one round with some.
 */
@Tag("extended") // CI has GuardScenariosIT
class BankIT {
    /** Fewer than the connections of a pool, because a transaction can wait for a lock. */
    private static final int WORKERS = 4;

    private static final int ROUNDS =
            Integer.getInteger("holdfast.rounds", Boolean.getBoolean("holdfast.nightly") ? 5 : 1);
    private static final int REQUESTS_OF_A_WORKER = 10;

    private static GuardServers servers;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        servers = new GuardServers(folder, 3);
    }

    @AfterAll
    static void stop() throws SQLException {
        servers.close();
    }

    static List<Language> languages() {
        return Combination.chosen().stream()
                .map(Combination::language)
                .distinct()
                .toList();
    }

    @ParameterizedTest
    @MethodSource("languages")
    void the_money_and_all_acknowledged_writes_stay(Language language) throws Exception {
        List<Bank> banks = Combination.chosen().stream()
                .filter(it -> it.language() == language)
                .map(it -> new Bank(it, servers))
                .toList();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                GuardDriver steady = new GuardDriver(language, servers);
                GuardDriver freezing = new GuardDriver(language, servers)) {
            for (Bank bank : banks) {
                Object loadLibrary = read(servers.newAccount(bank.guard.server()));
                List.of(steady.start(bank.guard, loadLibrary), freezing.start(bank.guard, loadLibrary))
                        .forEach(Run::succeeds);
            }
            for (int round = 0; round < ROUNDS; round++) {
                runRound(round, banks, steady, freezing, threads);
            }
        }

        SoftAssertions.assertSoftly(each -> banks.forEach(bank -> {
            List<String> faults = bank.faults();
            System.out.printf(
                    "%s: %s transfers, unrelated writes, rollbacks and late holders; %d faults%n",
                    bank.guard, bank.counts(), faults.size());
            each.assertThat(faults).as("%s", bank.guard).isEmpty();
            each.assertThat(bank.explicitBlocks() > 0)
                    .as("explicit locks of %s", bank.guard)
                    .isEqualTo(bank.guard.canName());
            each.assertThat(bank.counts()).as("%s", bank.guard).doesNotContain(0L);
        }));
    }

    private static void runRound(
            int round, List<Bank> banks, GuardDriver steady, GuardDriver freezing, ExecutorService threads)
            throws Exception {
        // When this lock has expired, the shorter ones of the same process have expired too.
        Combination any = banks.getFirst().guard;
        String longest = "longest/" + any + round;
        freezing.start(any, lock(List.of(longest), Bank.FROZEN_TTL.plusSeconds(3), PAUSE))
                .awaitPause();
        Map<Request, Bank> frozen = new LinkedHashMap<>();
        for (Bank bank : banks) {
            for (int group = 0; group < 2; group++) {
                Request request = bank.startForFreeze(freezing, group, (group + round) % 2 == 0);
                request.run().awaitPause();
                frozen.put(request, bank);
            }
        }
        freezing.signal("STOP");
        Run afterExpiry = steady.start(any, lock(longest));
        List<Future<?>> workers = new ArrayList<>();
        for (Bank bank : banks) {
            for (int worker = 0; worker < WORKERS; worker++) {
                Random random = new Random(1_000_003L * (round * WORKERS + worker + 1));
                workers.add(threads.submit(() -> {
                    for (int i = 0; i < REQUESTS_OF_A_WORKER; i++) {
                        bank.serve(steady, random);
                    }
                }));
            }
        }
        afterExpiry.succeeds();
        freezing.signal("CONT");
        frozen.keySet().forEach(it -> it.run().proceed());
        frozen.forEach((request, bank) -> bank.finish(request));
        assertThat(workers).as("requests at the death of the leader").anyMatch(it -> !it.isDone());
        servers.killLeader();
        for (Future<?> worker : workers) {
            worker.get();
        }
    }
}
