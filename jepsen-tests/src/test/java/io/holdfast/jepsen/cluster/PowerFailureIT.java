package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.PowerSupply;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireGrant;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A single node, which has no other copy of its data, loses everything that it has not synced. */
@Tag("faults")
@EnabledOnOs(OS.LINUX)
class PowerFailureIT {
    private static final Duration LONG = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path folder;

    private RealCluster cluster;
    private NodeProcess node;
    private WireClient client;

    @BeforeEach
    void prepare() throws IOException {
        String checkout = System.getProperty("holdfast.checkout", "");
        JavaCommand java = checkout.isEmpty()
                ? ClassArchive.quickJava()
                : JavaCommand.likeThisJvm().ofCheckout(Path.of(checkout));
        cluster = RealCluster.prepare(folder.resolve("cluster"), 1, PowerSupply.in(java, folder));
        node = cluster.nodes().getFirst();
        client = new WireClient(node::wire);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void the_first_lock_survives_a_power_failure_and_so_does_a_restore() throws IOException, InterruptedException {
        cluster.heal();
        WireGrant first = acquire("first");
        Files.writeString(node.data().resolve("never-synced"), "");

        cutPower();
        assertThat(node.data().resolve("never-synced")).doesNotExist();
        cluster.heal();
        assertHeld(first);

        Path backup = folder.resolve("backup.zip");
        try (HoldfastClient operator = HoldfastClient.builder()
                        .endpoints(List.of(cluster.endpoints()))
                        .build();
                OutputStream out = Files.newOutputStream(backup)) {
            var unused = operator.admin().backup(Optional.empty(), out, (bytes, total) -> {});
        }
        cutPower();
        node.restore(backup);
        PowerSupply.restore(node.folder());
        cluster.heal();
        assertHeld(first);
    }

    @Test
    @Tag("nightly")
    void a_first_start_can_be_repeated_after_a_power_failure_at_each_of_its_syncs() {
        boolean wasInterrupted = true;
        for (int syncs = 0; wasInterrupted; syncs++) {
            node.wipe();
            PowerSupply.lastFor(node.folder(), syncs);
            node.start();
            await().atMost(PATIENCE).until(() -> PowerSupply.isOff(node.folder()) || hasClusterId());
            wasInterrupted = PowerSupply.isOff(node.folder());
            System.out.println("the power fails after " + syncs + " syncs");

            cutPower();
            cluster.heal();
            WireGrant grant = acquire("after-" + syncs);
            cutPower();
            cluster.heal();
            assertHeld(grant);
            cutPower();
        }
    }

    private boolean hasClusterId() {
        return node.status().filter(it -> !it.getClusterId().isEmpty()).isPresent();
    }

    private void cutPower() {
        node.kill();
        PowerSupply.restore(node.folder());
    }

    private WireGrant acquire(String lock) {
        return client.mustAcquire(client.request(lock, LONG, Duration.ZERO));
    }

    private void assertHeld(WireGrant grant) {
        assertThat(client.look(grant.request().getName()))
                .hasValueSatisfying(
                        lock -> assertThat(lock.getHolders(0).getToken()).isEqualTo(grant.token()));
    }
}
