package io.holdfast.server.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * No log entry stops a node (invariant I8): runs {@link ApplyFuzzer} with a small heap. The system properties
 * {@code holdfast.seed} and {@code holdfast.entries} choose other runs.
 */
class ApplyFuzzIT {
    @TempDir
    Path folder;

    private String fuzz(long seed, int entries, int featureLevel, int size, int restoreEvery) throws Exception {
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx160m",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ApplyFuzzer.class.getName(),
                        Long.toString(seed),
                        Integer.toString(entries),
                        Integer.toString(featureLevel),
                        Integer.toString(size),
                        Integer.toString(restoreEvery))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            process.waitFor(); // it ends itself if an entry takes too long
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(output, ISO_8859_1);
    }

    @Test
    @SuppressWarnings("SystemOut")
    @Tag("extended") // CI has KeyspaceSnapshotTest and CommandBudgetTest
    void random_commands_of_all_ports_need_little_time_and_memory() throws Exception {
        String result = fuzz(
                Long.getLong("holdfast.seed", 1),
                Integer.getInteger("holdfast.entries", 100),
                FeatureLevel.NEWEST,
                1_000_000,
                25);

        System.out.println(result);
        assertThat(result)
                .contains("passed: ", "etcd client", "ZooKeeper client")
                .doesNotContain(" 0 refused", " 0 deferred");
    }

    @ParameterizedTest
    @ValueSource(ints = {ReplayLevels.ZOOKEEPER, FeatureLevel.NEWEST})
    @Tag("extended") // CI has KeyspaceSnapshotTest and CommandBudgetTest
    void the_whole_store_can_be_loaded_after_random_entries(int featureLevel) throws Exception {
        String result = fuzz(
                Long.getLong("holdfast.seed", 1), Integer.getInteger("holdfast.entries", 150), featureLevel, 200, 5);

        assertThat(result).contains("passed: ", "etcd client", "ZooKeeper client");
    }

    /** The hashes are those that the same run gives with the last release that has only feature level 4. */
    @Test
    void at_feature_level_4_state_and_replies_are_those_of_older_nodes() throws Exception {
        assertThat(fuzz(1, 400, ReplayLevels.KEYSPACES, 2_000, 50))
                .contains("state fe3e65412d37649f, replies 4bc2534d");
    }
}
