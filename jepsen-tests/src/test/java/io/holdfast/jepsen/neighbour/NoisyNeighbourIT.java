package io.holdfast.jepsen.neighbour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The parts of {@code holdfast-faults neighbours --secure --order} that do not depend on the speed of the machine: the
 * order of renewals (invariant I11), and that a round notices harm.
 */
@Tag("faults")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("extended") // CI has the order of renewals in SimulationTest and ClientChannelTest
class NoisyNeighbourIT {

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

    @Test
    void renewals_pass_the_waiting_scripts_of_another_client() {
        NodeProcess leader = cluster.leader();
        OverloadCounters before = OverloadCounters.of(leader);
        RenewalOrder.Counts counts = RenewalOrder.check(cluster, names);

        System.out.println(counts);
        if (!counts.violations().isEmpty()) {
            cluster.keepFolder();
        }
        assertThat(counts.violations()).as("in %s", cluster.folder()).isEmpty();
        assertThat(OverloadCounters.of(leader).renewalsSince(before))
                .as(OverloadCounters.RENEWALS)
                .isPositive();
    }

    @Test
    @Tag("nightly")
    void a_round_notices_that_clients_are_not_served() {
        // Expiries need several seconds of waiting.
        Noise noise = Noise.all(new Random(seed), 0).stream()
                .filter(it -> it.port() == ClientPort.REDIS && !it.raised().contains(Factor.EXPIRIES))
                .findFirst()
                .orElseThrow();
        NeighbourRound round = new NeighbourRound(cluster, noise, Duration.ofSeconds(4), names);
        cluster.leader().pause();
        round.run(Duration.ofMinutes(1));
        cluster.heal();

        assertThat(round.finish().violations()).anyMatch(it -> it.contains("could not renew") || it.contains("lost"));
        await().until(() -> cluster.leader().logTail(10_000).contains("Full thread dump"));
    }
}
