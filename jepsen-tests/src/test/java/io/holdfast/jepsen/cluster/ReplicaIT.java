package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Background;
import io.holdfast.jepsen.support.MixedLoad;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that all nodes have the same state, and that an idle cluster writes nothing. */
@Tag("faults")
@OnSharedCluster
@Tag("extended") // CI has ReadIT, and the rule one-state in FaultRunIT
class ReplicaIT {
    @Test
    void nodes_at_one_applied_index_have_one_digest(RealCluster cluster) {
        MixedLoad.untilGranted(cluster, 8, 30);

        assertAgreement(cluster);
    }

    /**
     * Waits until each node has shown the digest of the first one at the same index. Leases keep the log growing, and a
     * digest can take longer than a tick, so all nodes are asked at once, and earlier answers count too.
     */
    static void assertAgreement(RealCluster cluster) {
        Map<Long, Map<String, String>> digests = new ConcurrentHashMap<>();
        String first = cluster.nodes().getFirst().id();
        await("the same state everywhere")
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    cluster.nodes().stream()
                            .map(node -> Background.run(() -> node.wire()
                                    .statusWithDigest(Duration.ofSeconds(20))
                                    .filter(status -> !status.getDigest().isEmpty())
                                    .map(status -> digests.computeIfAbsent(
                                                    status.getAppliedIndex(), index -> new ConcurrentHashMap<>())
                                            .put(node.id(), status.getDigest()))))
                            .toList()
                            .forEach(CompletableFuture::join);
                    assertThat(digests)
                            .allSatisfy((index, byNode) -> assertThat(Set.copyOf(byNode.values()))
                                    .as("the digests at index %d: %s", index, byNode)
                                    .singleElement(STRING)
                                    .matches("[0-9a-f]{16}"));
                    return cluster.nodes().stream()
                            .allMatch(node -> digests.values().stream()
                                    .anyMatch(byNode -> byNode.containsKey(first) && byNode.containsKey(node.id())));
                });
    }

    @Test
    void without_leases_the_log_does_not_grow(RealCluster cluster) {
        await().atMost(Duration.ofSeconds(60))
                .ignoreException(NoSuchElementException.class)
                .until(() -> cluster.nodes().stream()
                        .allMatch(node -> node.status().orElseThrow().getLeases() == 0));
        Map<String, String> before = written(cluster);

        await().during(Duration.ofSeconds(4))
                .atMost(Duration.ofSeconds(30))
                .failFast(() -> assertThat(written(cluster)).isEqualTo(before))
                .until(() -> true);
    }

    /** {@return applied index of each node, size and time of last change of each of its files} */
    private static Map<String, String> written(RealCluster cluster) {
        Map<String, String> all = new TreeMap<>();
        for (NodeProcess node : cluster.nodes()) {
            all.put(node.id(), "applied " + node.status().orElseThrow().getAppliedIndex());
            try (var files = Files.walk(node.data())) {
                files.filter(Files::isRegularFile).forEach(file -> all.put(file.toString(), stamp(file)));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return all;
    }

    private static String stamp(Path file) {
        try {
            return Files.size(file) + " bytes, changed " + Files.getLastModifiedTime(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
