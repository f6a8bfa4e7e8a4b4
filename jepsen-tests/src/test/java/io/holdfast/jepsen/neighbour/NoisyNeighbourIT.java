package io.holdfast.jepsen.neighbour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A short part of {@code holdfast-faults neighbours --secure --order}. Its amounts and TTL suit an overloaded machine,
 * so it mainly checks the order of renewals (invariant I11), which does not depend on the machine.
 */
@Tag("faults")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NoisyNeighbourIT {
    private static final double SCALE = 0.02;
    private static final Duration TTL = Duration.ofSeconds(40);

    private final long seed = Long.getLong("holdfast.seed", 1);
    private final Random names = new Random(seed);
    private RealCluster cluster;

    @BeforeAll
    void start() {
        cluster = NeighbourRound.startCluster(
                Path.of("target", "clusters", "neighbours-" + System.currentTimeMillis())
                        .toAbsolutePath(),
                ClassArchive.quickJava(),
                true,
                RenewalOrder.SETTINGS);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** Expiries need several seconds of waiting. */
    private Noise firstAt(ClientPort port, double scale) {
        return Noise.all(new Random(seed), scale).stream()
                .filter(noise -> noise.port() == port && !noise.raised().contains(Factor.EXPIRIES))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @EnumSource
    void a_neighbour_harms_no_quiet_client(ClientPort port) {
        Noise noise = firstAt(port, SCALE);
        NeighbourRound round = new NeighbourRound(cluster, noise, TTL, names);
        round.run(Duration.ofMillis(500));
        NeighbourRound.Result result = round.finish();

        System.out.println(result);
        if (!result.violations().isEmpty()) {
            cluster.keepFolder();
        }
        assertThat(result.violations()).as("%s, in %s", noise, cluster.folder()).isEmpty();
        assertThat(result.effect()).as("%s", noise).isNotEmpty();
        assertThat(result.countedRenewals()).as(OverloadCounters.RENEWALS).isPositive();
    }

    @Test
    void renewals_pass_the_waiting_scripts_of_another_client() {
        RenewalOrder.Counts counts = RenewalOrder.check(cluster, names);

        System.out.println(counts);
        if (!counts.violations().isEmpty()) {
            cluster.keepFolder();
        }
        assertThat(counts.violations()).as("in %s", cluster.folder()).isEmpty();
    }

    @Test
    @Tag("nightly")
    void a_round_notices_that_clients_are_not_served() {
        NeighbourRound round = new NeighbourRound(cluster, firstAt(ClientPort.REDIS, 0), Duration.ofSeconds(4), names);
        cluster.leader().pause();
        round.run(Duration.ofMinutes(1));
        cluster.heal();

        assertThat(round.finish().violations()).anyMatch(it -> it.contains("could not renew") || it.contains("lost"));
        await().until(() -> cluster.leader().logTail(10_000).contains("Full thread dump"));
    }
}
