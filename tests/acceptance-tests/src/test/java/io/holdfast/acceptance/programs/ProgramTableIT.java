package io.holdfast.acceptance.programs;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.support.server.SystemCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the {@link FailoverScenario} for each program in {@code docs/developers/programs.md} that elects a leader. */
@Tag("nightly")
@Tag("programs")
@Timeout(900)
class ProgramTableIT {
    private static final InstalledProgram CAMEL = new InstalledProgram("camel");

    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource({"etcd, etcd3", "zookeeper, zookeeper"})
    void patroni(String port, String section) throws Exception {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        try (HoldfastNodes store = HoldfastNodes.start(folder, port)) {
            FailoverScenario.run(
                    SystemCommand.run("patroni", "--version").strip(),
                    name -> new PatroniMember(folder, name, section, store.addresses()),
                    store);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd", "zookeeper"})
    void vault(String port) throws Exception {
        try (HoldfastNodes store = HoldfastNodes.start(folder, port)) {
            FailoverScenario.run(VaultServers.VAULT.nameAndVersion(), new VaultServers(folder, store), store);
        }
    }

    @Test
    void flink() throws Exception {
        try (HoldfastNodes store = HoldfastNodes.start(folder, "zookeeper")) {
            FailoverScenario.run(FlinkJobManagers.FLINK.nameAndVersion(), new FlinkJobManagers(folder, store), store);
        }
    }

    @Test
    void spark() throws Exception {
        try (HoldfastNodes store = HoldfastNodes.start(folder, "zookeeper")) {
            FailoverScenario.run(SparkMasters.SPARK.nameAndVersion(), new SparkMasters(folder, store), store);
        }
    }

    @Test
    void spring_boot() throws Exception {
        InstalledProgram spring = new InstalledProgram("spring-boot");
        try (HoldfastNodes store = HoldfastNodes.start(folder, "redis")) {
            FailoverScenario.run(spring.nameAndVersion(), PrintingApplication.springBoot(spring, folder, store), store);
        }
    }

    @Test
    void camel() throws Exception {
        InstalledProgram fix = new InstalledProgram("camel-zookeeper");
        JavaCommand java = CAMEL.java(".").withFirst(fix.file("camel-zookeeper.jar"));
        try (HoldfastNodes store = HoldfastNodes.start(folder, "zookeeper")) {
            FailoverScenario.run(
                    CAMEL.nameAndVersion() + " with " + fix.nameAndVersion(),
                    PrintingApplication.camel(java, folder, store),
                    store);
        }
    }

    @Test
    void an_old_camel_has_one_leader_if_curator_waits_for_the_end_of_the_session() throws Exception {
        try (HoldfastNodes store = HoldfastNodes.start(folder, "zookeeper")) {
            FailoverScenario.run(
                    CAMEL.nameAndVersion() + " with the session policy",
                    PrintingApplication.camelWithSessionPolicy(CAMEL.java("."), folder, store),
                    store);
        }
    }

    @Test
    void an_old_camel_has_two_leaders() throws Exception {
        try (HoldfastNodes store = HoldfastNodes.start(folder, "zookeeper")) {
            oldCamelHasTwoLeaders(store);
        }
    }

    @Test
    void an_old_camel_has_two_leaders_with_real_zookeeper_too() throws Exception {
        try (ZooKeeperNodes store = new ZooKeeperNodes(folder)) {
            store.heal();
            oldCamelHasTwoLeaders(store);
        }
    }

    private void oldCamelHasTwoLeaders(StoreNodes store) throws Exception {
        ElectingProgram anywhere = PrintingApplication.camel(CAMEL.java("."), folder, store);
        // A standby that loses its connection leaves the election, which hides the fault. So each instance must use a
        // follower of its own. The loss of ZooKeeper's leader would close all connections.
        List<String> unusedFollowers = new ArrayList<>(store.addresses());
        unusedFollowers.remove(store.leader());
        ElectingProgram program = name -> {
            while (true) {
                Contender instance = anywhere.start(name);
                if (unusedFollowers.removeAll(store.usedBy(instance.process()))) {
                    return instance;
                }
                instance.close();
            }
        };
        try (FailoverScenario scenario = new FailoverScenario(CAMEL.nameAndVersion(), program, store)) {
            scenario.start();
            assertThatThrownBy(() -> {
                        scenario.killNodesOfLeader();
                        scenario.observe(Duration.ofMinutes(1));
                    })
                    .hasMessage(FailoverScenario.TWO_LEADERS);
        }
    }
}
