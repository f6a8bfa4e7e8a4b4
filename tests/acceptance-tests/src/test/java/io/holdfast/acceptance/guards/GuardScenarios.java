package io.holdfast.acceptance.guards;

import io.holdfast.acceptance.guards.Combination.Language;
import io.holdfast.acceptance.guards.GuardDriver.Run;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The servers and drivers for a class of scenarios. Without {@code -Dholdfast.nightly=true} or {@code -Dguards.only=.},
 * only some {@linkplain Combination combinations} run.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class GuardScenarios {
    /** As after a restore; a floating-point number would not tell it from its neighbours. */
    static final long TOKEN = (1L << 60) + 5;

    private final Map<Language, GuardDriver> drivers = new EnumMap<>(Language.class);
    GuardServers servers;

    @Retention(RetentionPolicy.RUNTIME)
    @ParameterizedTest(name = "{0}")
    @MethodSource("io.holdfast.acceptance.guards.Combination#chosen")
    @interface ForEachGuard {}

    @Retention(RetentionPolicy.RUNTIME)
    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("io.holdfast.acceptance.guards.Combination#withPostgres")
    @interface ForEachFencedTransaction {}

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        servers = new GuardServers(folder);
    }

    @AfterAll
    void stop() throws SQLException {
        drivers.values().forEach(GuardDriver::close);
        servers.close();
    }

    GuardDriver driverOf(Combination guard) {
        return drivers.computeIfAbsent(guard.language(), it -> new GuardDriver(it, servers));
    }

    Run run(Combination guard, Object... steps) {
        return driverOf(guard).start(guard, steps);
    }

    int newAccount(Combination guard) {
        return servers.newAccount(guard.server());
    }

    long change(Combination guard, int account) {
        return servers.change(guard.server(), account);
    }

    /** {@return a new name for locks and resources, which is also a prefix for entries of the ledger} */
    String newName(Combination guard) {
        return "name-" + newAccount(guard) + "/";
    }

    void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .until(condition);
    }
}
