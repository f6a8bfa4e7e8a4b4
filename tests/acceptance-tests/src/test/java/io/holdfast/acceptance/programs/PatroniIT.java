package io.holdfast.acceptance.programs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two PostgreSQL servers under Patroni, with three real nodes as their store. */
@Tag("nightly")
@Timeout(900)
class PatroniIT {
    private static final Duration MAX_WAIT = Duration.ofMinutes(3);
    private static final String LEADS = "the leader with the lock";

    @ParameterizedTest
    @CsvSource({"etcd, etcd3, /service/main/leader", "zookeeper, zookeeper, service/main/leader"})
    void each_primary_holds_the_lock_and_survives_a_rolling_restart(
            String port, String store, String lock, @TempDir Path folder) throws Exception {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        try (RealCluster cluster = RealCluster.start(folder.resolve("cluster"), 3, ClassArchive.quickJava());
                HoldfastClient client = HoldfastClient.builder()
                        .endpoints(List.of(cluster.endpoints().split(",", -1)))
                        .timeout(MAX_WAIT)
                        .build();
                PatroniMember first = new PatroniMember(folder, "pg1", store, cluster.portAddresses(port))) {
            await("the bootstrap").until(() -> first.hasRole("primary"));
            long firstToken = token(client, lock, first);

            try (PatroniMember second = new PatroniMember(folder, "pg2", store, cluster.portAddresses(port))) {
                await("the replica").until(() -> second.hasRole("replica"));
                staysPrimaryInRollingRestart(cluster, first);
                assertThat(token(client, lock, first)).isEqualTo(firstToken);
                assertThat(second.hasRole("primary")).isFalse();

                first.crash();
                await("the failover").until(() -> second.hasRole("primary"));
                long secondToken = token(client, lock, second);
                assertThat(secondToken).isGreaterThan(firstToken);

                staysPrimaryInRollingRestart(cluster, second);
                assertThat(token(client, lock, second)).isEqualTo(secondToken);
            }
            assertThat(cluster.complaints()).isEmpty();
        }
    }

    /** Checks that a member holds the lock in the lock table, and returns its token. */
    private static long token(HoldfastClient client, String lock, PatroniMember primary) throws InterruptedException {
        assertThat(client.tryLock(lock, Duration.ZERO)).as("a second holder").isNull();
        Holder holder = client.get(lock, false).orElseThrow().holders().getFirst();
        assertThat(holder.terms().value()).isEqualTo(primary.name());
        return holder.token();
    }

    private static void staysPrimaryInRollingRestart(RealCluster cluster, PatroniMember primary) throws IOException {
        int start = primary.log().size();
        for (NodeProcess node : cluster.nodes()) {
            node.terminate(MAX_WAIT);
            cluster.heal();
            int restarted = primary.log().size();
            await("two more cycles of Patroni")
                    .until(() -> since(restarted, primary).stream()
                                    .filter(line -> line.contains(LEADS))
                                    .count()
                            >= 2);
        }
        assertThat(since(start, primary)).noneMatch(line -> line.matches("(?i).*demot.*"));
        assertThat(primary.hasRole("primary")).isTrue();
    }

    private static List<String> since(int line, PatroniMember member) throws IOException {
        return member.log().stream().skip(line).toList();
    }

    private static ConditionFactory await(String what) {
        return Awaitility.await(what).atMost(MAX_WAIT).pollInterval(Duration.ofMillis(250));
    }
}
