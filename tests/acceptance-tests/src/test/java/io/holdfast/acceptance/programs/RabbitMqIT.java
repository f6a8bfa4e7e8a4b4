package io.holdfast.acceptance.programs;

import static io.holdfast.acceptance.programs.FailoverScenario.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.support.server.SystemCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** RabbitMQ elects no leader at the store. Each broker registers there, and a new broker joins a registered one. */
@Tag("nightly")
@Tag("programs")
@Timeout(900)
class RabbitMqIT {
    @TempDir
    Path folder;

    @Test
    void brokers_form_a_cluster() throws Exception {
        try (HoldfastNodes store = HoldfastNodes.start(folder, "etcd")) {
            formCluster(store, List.of());
        }
    }

    @Test
    void brokers_form_a_cluster_with_permissions() throws Exception {
        try (ProtectedCluster cluster = ProtectedCluster.start(folder.resolve("cluster"), 3, "")) {
            String token = cluster.createPrincipal("rabbit", "acquire=/rabbitmq/");
            formCluster(
                    new HoldfastNodes(cluster.nodes(), "etcd", true),
                    List.of("cluster_formation.etcd.username = rabbit", "cluster_formation.etcd.password = " + token));
        }
    }

    private void formCluster(HoldfastNodes store, List<String> settings) throws Exception {
        StepLog steps = new StepLog(RabbitBrokers.RABBITMQ.nameAndVersion(), store);
        try (RabbitBrokers brokers = new RabbitBrokers(folder, store.addresses(), settings)) {
            LoggedProgram first = brokers.start("first");
            LoggedProgram second = brokers.start("second");
            RabbitBrokers.awaitStart(first);
            RabbitBrokers.awaitStart(second);
            assertThat(brokers.members("first")).containsExactlyInAnyOrder("first", "second");
            assertThat(registrations(store)).hasSize(2);
            store.requireHealthy();
            steps.add("two brokers have formed a cluster; the store is healthy");

            killNode(store, store.leader());
            steps.add("killed the store's leader; both brokers stay registered");
            for (String node : store.usedBy(first)) {
                killNode(store, node);
                steps.add("killed a node that the first broker uses; both brokers stay registered");
            }
            assertThat(brokers.members("first")).containsExactlyInAnyOrder("first", "second");

            RabbitBrokers.awaitStart(brokers.start("third"));
            assertThat(brokers.members("third")).containsExactlyInAnyOrder("first", "second", "third");
            steps.add("a third broker has joined");

            first.kill();
            await("the key of the killed broker expires")
                    .untilAsserted(() -> assertThat(registrations(store)).containsExactly("second", "third"));
            assertThat(brokers.members("third")).containsExactlyInAnyOrder("second", "third");
            steps.add("killed the first broker; its key has expired, and the others run");
            store.requireHealthy();
            steps.add("passed; the store is healthy");
        }
    }

    private static void killNode(HoldfastNodes store, String node) {
        store.kill(node);
        await("both brokers stay registered")
                .during(FailoverScenario.DOWNTIME)
                .pollInterval(Duration.ofSeconds(2))
                .until(() -> registrations(store).size() == 2);
        store.heal();
    }

    /** {@return the names of the brokers that have a key} */
    private static List<String> registrations(HoldfastNodes store) {
        String user = store.needsCredentials() ? "root:" + HarnessToken.VALUE : "";
        return SystemCommand.run(
                        "etcdctl",
                        "--endpoints=" + store.connectString(),
                        "--user=" + user,
                        "--dial-timeout=30s",
                        "--command-timeout=30s",
                        "get",
                        "--prefix",
                        "--keys-only",
                        "/rabbitmq/discovery/")
                .lines()
                .filter(key -> key.endsWith("@localhost"))
                .map(key -> key.substring(key.lastIndexOf('/') + 1, key.lastIndexOf('@')))
                .toList();
    }
}
