package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each client keeps I10 and I11 while a crowd of virtual threads, threads, tasks, promises or goroutines calls it.
 *
 * <p>A {@link Driver} has these commands for it. {@code rush} starts callers, each of which tries its own free lock and
 * keeps it. {@code rush-end} waits for them, and answers how many got their lock, and how many of these have lost it.
 * {@code on-loss} creates a file when the loss of a lock is reported, and {@code hang-on-loss} adds a listener that
 * never returns.
 *
 * <p>{@code -Dcrowd.callers} sets the size of the crowd, which is 100,000 in a nightly run. {@code -Dcrowd.only}
 * chooses clients with a regular expression.
 */
class ClientCrowdIT {
    private static final int CALLERS =
            Integer.getInteger("crowd.callers", Boolean.getBoolean("holdfast.nightly") ? 100_000 : 3_000);
    private static final Duration OLDER_TTL = Duration.ofSeconds(10);
    private static final Duration LONGEST_RUSH = Duration.ofMinutes(15);

    /**
     * A correct report is only about 200 ms ahead of the next grant, and a busy machine can keep the listener from
     * creating its file for longer. Such a trial proves nothing, and is repeated. A client that is late fails each
     * trial.
     */
    private static final int TRIALS = 3;

    private static final Duration LONGEST_STALL = Duration.ofMillis(500);

    private static RealCluster cluster;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        Driver.build();
        cluster = RealCluster.start(
                folder, 1, ClassArchive.quickJava(), RealCluster.WITH_HTTP_PORT, new ForwardedNetwork());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    static List<Kind> kinds() {
        Pattern only = Pattern.compile(System.getProperty("crowd.only", ""), Pattern.CASE_INSENSITIVE);
        return Stream.of(Kind.values())
                .filter(it -> only.matcher(it.name()).find())
                .toList();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_crowd_costs_no_lock_and_delays_no_report_of_a_loss(Kind kind, @TempDir Path folder) throws Exception {
        Duration lead = Duration.ZERO;
        for (int trial = 1; trial <= TRIALS && !lead.isPositive(); trial++) {
            try (CountingProxy proxy = CountingProxy.of(cluster.leader(), kind);
                    Driver driver = new Driver(kind, kind + "-" + trial, List.of(), settings(proxy))) {
                assertThat(driver.call("lock older* ttl=" + OLDER_TTL.toSeconds()))
                        .matches("\\d+");

                no_lock_is_lost_beside_a_crowd(driver);
                lead = leadOfReportOverNextGrant(driver, proxy, folder.resolve("lost-" + trial));
            }
            assertThat(lead).as("in trial %d", trial).isGreaterThan(LONGEST_STALL.negated());
        }
        assertThat(lead).as("from the report of the loss to the next grant").isPositive();
    }

    private static Map<String, String> settings(CountingProxy proxy) {
        return Map.of(
                "HOLDFAST_ENDPOINTS", proxy.address(), "HOLDFAST_HTTP_ENDPOINTS", proxy.address(), "TIMEOUT", "900");
    }

    private static void no_lock_is_lost_beside_a_crowd(Driver driver) {
        long start = System.nanoTime();
        assertThat(driver.call("rush first* " + CALLERS + " ttl=60")).isEqualTo("ok");
        driver.send("rush-end first*");

        String grantedAndLost = driver.answer(LONGEST_RUSH);

        System.out.printf(
                "%s: %d callers; granted and lost: %s; %d ms%n",
                driver, CALLERS, grantedAndLost, (System.nanoTime() - start) / 1_000_000);
        assertThat(grantedAndLost).isEqualTo(CALLERS + " 0");
        assertThat(driver.call("held older*")).isEqualTo("true");
    }

    /**
     * The client is cut off, so lease time runs. The listener of another lock hangs, and a second crowd waits for the
     * cluster.
     */
    private static Duration leadOfReportOverNextGrant(Driver driver, CountingProxy proxy, Path lost) throws Exception {
        assertThat(driver.call("lock hung* ttl=6")).matches("\\d+");
        assertThat(driver.call("hang-on-loss hung*")).isEqualTo("ok");
        assertThat(driver.call("on-loss older* " + lost)).isEqualTo("ok");

        proxy.cutOff();
        driver.send("rush second* " + CALLERS + " ttl=60");

        Instant granted;
        try (HoldfastClient next = HoldfastClient.builder()
                        .endpoints(List.of(cluster.leader().listens().endpoint()))
                        .timeout(Duration.ofMinutes(1))
                        .build();
                HeldLock unused =
                        next.locks().hold(LockRequest.of("older-" + driver).withMaxWait(Duration.ofMinutes(1)))) {
            granted = Instant.now();
        }
        await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(lost));
        Duration lead = Duration.between(Files.getLastModifiedTime(lost).toInstant(), granted);
        System.out.printf("%s: the loss was reported %d ms before the next grant%n", driver, lead.toMillis());
        return lead;
    }
}
