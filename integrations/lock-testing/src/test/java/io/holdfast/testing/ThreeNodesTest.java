package io.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.ReleaseResult;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The real cluster of the quick tests: three nodes in this JVM, with sockets, Raft and disks. */
@Timeout(300)
class ThreeNodesTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final LockRequest REQUEST = LockRequest.of("orders/42").withTtl(Duration.ofMinutes(10));

    private final List<MemberConfig> members = Stream.of("n1", "n2", "n3")
            .map(id -> new MemberConfig(id, RealHoldfast.freePort(), RealHoldfast.freePort()))
            .toList();
    private final Map<String, Node> nodes = new TreeMap<>();

    @TempDir
    Path folder;

    @AfterEach
    void stop() {
        nodes.values().parallelStream().forEach(Node::close);
    }

    @Test
    void a_lock_outlives_the_leader_and_its_next_holder_gets_a_greater_token() throws Exception {
        for (MemberConfig member : members) {
            start(member.id());
        }
        try (HoldfastClient holder = client();
                HoldfastClient rival = client()) {
            Grant first = ((Acquisition.Granted) holder.acquire(REQUEST)).grant();

            // A node that starts late joins as a new member. Until then, two nodes have no majority without the leader.
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(holder.clusterStatus().nodes())
                        .hasSize(3)
                        .allMatch(node -> node.health().isServing());
                assertThat(holder.admin().members().members()).hasSize(3);
            });
            String leader = await().atMost(TIMEOUT)
                    .until(() -> holder.clusterStatus().leader(), Optional::isPresent)
                    .orElseThrow();
            Objects.requireNonNull(nodes.remove(leader)).close();

            assertThat(rival.acquire(REQUEST)).isNotInstanceOf(Acquisition.Granted.class);
            assertThat(holder.release(first)).isEqualTo(new ReleaseResult.Released(first.token()));
            Grant second = ((Acquisition.Granted) rival.acquire(REQUEST)).grant();
            assertThat(second.token()).isGreaterThan(first.token());
        }
    }

    private void start(String id) throws Exception {
        Path file =
                Files.writeString(folder.resolve(id + ".yaml"), ConfigText.of("test", id, folder.resolve(id), members));
        nodes.put(id, Node.start(ConfigFile.load(file), reason -> {}));
    }

    private HoldfastClient client() {
        return HoldfastClient.builder()
                .endpoints(members.stream()
                        .map(member -> member.client().toString())
                        .toList())
                .timeout(TIMEOUT)
                .build();
    }
}
