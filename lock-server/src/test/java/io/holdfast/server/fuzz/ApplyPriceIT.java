package io.holdfast.server.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A unit of work has a bounded price (invariant I8): runs {@link PriceSearch} and {@link GrowthCheck}, each in a JVM
 * with the compilers of a node. The system properties {@code holdfast.seed}, {@code holdfast.inputs} and
 * {@code holdfast.variations} choose other searches.
 */
@Tag("slow")
@Timeout(value = 1, unit = TimeUnit.HOURS)
class ApplyPriceIT {
    private static final boolean IS_NIGHTLY = Boolean.getBoolean("holdfast.nightly");

    @TempDir
    Path folder;

    @SuppressWarnings("SystemOut") // the figures are the result
    private String run(Class<?> program, Object... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms768m",
                "-Xmx768m",
                "-XX:+AlwaysPreTouch", // page faults would count as processor time
                "-XX:+UseSerialGC",
                "-XX:MarkSweepAlwaysCompactCount=1", // a collection leaves no garbage
                "-cp",
                System.getProperty("java.class.path"),
                program.getName()));
        List.of(arguments).forEach(argument -> command.add(argument.toString()));
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            process.waitFor();
        } finally {
            process.destroyForcibly();
        }
        String result = Files.readString(output, UTF_8);
        System.out.println(result);
        return result;
    }

    @Test
    @Tag("extended") // CI has CommandBudgetTest
    void no_input_costs_much_more_for_each_unit_than_a_plain_command() throws Exception {
        String result = run(
                PriceSearch.class,
                Long.getLong("holdfast.seed", 1),
                Integer.getInteger("holdfast.inputs", IS_NIGHTLY ? 3_000 : 100),
                Integer.getInteger("holdfast.variations", IS_NIGHTLY ? 600 : 0),
                Path.of("src/test/resources/expensive-inputs.txt"));

        assertThat(result)
                .contains("native ", "redis ", "etcd ", "zookeeper ", "lua parser", "digest")
                .endsWith("passed\n");
    }

    @Test
    @Tag("nightly")
    void holders_of_a_lock_and_keys_of_a_lease_or_session_cost_linear_time_and_memory() throws Exception {
        assertThat(run(GrowthCheck.class, 5, Integer.MAX_VALUE)).endsWith("passed\n");
    }
}
