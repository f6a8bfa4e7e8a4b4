package io.holdfast.acceptance.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Runs programs to their end. */
final class Programs {
    static final Path ROOT = Checkout.ROOT;

    private Programs() {}

    record Result(int code, String output) {
        /** {@return the output of a program that must have succeeded} */
        String ok() {
            assertThat(code).as(output).isZero();
            return output;
        }
    }

    /** Skips the test if a program is missing. CI installs it, and fails on the skip. */
    static void assumeInstalled(String program) throws IOException, InterruptedException {
        assumeTrue(run(Map.of(), "sh", "-c", "command -v \"$0\"", program).code() == 0, "needs " + program);
    }

    static Result run(Map<String, String> environment, String... words) throws IOException, InterruptedException {
        Process process = builder(environment, words).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Result(process.waitFor(), output);
    }

    static ProcessBuilder builder(Map<String, String> environment, String... words) {
        ProcessBuilder builder =
                new ProcessBuilder(words).directory(ROOT.toFile()).redirectErrorStream(true);
        builder.environment().putAll(environment);
        return builder;
    }
}
