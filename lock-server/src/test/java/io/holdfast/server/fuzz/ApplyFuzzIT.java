package io.holdfast.server.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.FeatureLevel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * No log entry stops a node (invariant I8): runs {@link ApplyFuzzer} with a small heap. The system properties
 * {@code holdfast.seed} and {@code holdfast.entries} choose other runs.
 */
class ApplyFuzzIT {
    @TempDir
    Path folder;

    private String fuzz(long seed, int entries, int featureLevel, int size) throws Exception {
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
                        Integer.toString(size))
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
    void random_commands_of_all_doors_need_little_time_and_memory() throws Exception {
        String result = fuzz(
                Long.getLong("holdfast.seed", 1),
                Integer.getInteger("holdfast.entries", 100),
                FeatureLevel.NEWEST,
                1_000_000);

        System.out.println(result);
        assertThat(result).contains("passed: ").doesNotContain(" 0 refused", " 0 deferred");
    }

    /** The hashes are those that the same run gives with the last release that has only feature level 4. */
    @Test
    void at_feature_level_4_state_and_replies_are_those_of_older_nodes() throws Exception {
        assertThat(fuzz(1, 400, FeatureLevel.KEYSPACES, 2_000)).contains("state fe3e65412d37649f, replies 4bc2534d");
    }
}
