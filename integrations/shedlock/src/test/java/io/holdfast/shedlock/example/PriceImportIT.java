package io.holdfast.shedlock.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.testing.RealHoldfast;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PriceImportIT {
    @Test
    void the_second_host_does_not_import_again() throws IOException {
        try (RealHoldfast holdfast = RealHoldfast.start()) {
            assertThat(imports(holdfast.endpoint())).isEqualTo(1);
            assertThat(imports(holdfast.endpoint())).isZero();
        }
    }

    /** Runs the program in a process of its own, as on another host, and counts its imports. */
    private static long imports(String endpoint) throws IOException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        PriceImport.class.getName(),
                        endpoint)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (BufferedReader output = process.inputReader()) {
            return output.lines()
                    .filter(line -> line.startsWith("importing prices under token "))
                    .count();
        }
    }
}
