package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shell examples of {@code docs/developers/http.md} in their order. */
class HttpManualIT {
    private static final Path PAGE = Path.of("../docs/developers/http.md");
    private static final Pattern EXAMPLE = Pattern.compile("^```sh\n(.*?)^```$", Pattern.DOTALL | Pattern.MULTILINE);

    @TempDir
    Path folder;

    @Test
    void the_examples_work() throws Exception {
        assumeTrue(Stream.of("bash", "curl").allMatch(HttpManualIT::isInstalled), "needs the programs bash and curl");
        String examples = EXAMPLE.matcher(Files.readString(PAGE))
                .results()
                .map(it -> it.group(1))
                .collect(Collectors.joining());
        try (HttpNode node = new HttpNode(folder)) {
            Path script = Files.writeString(
                    folder.resolve("examples.sh"),
                    "set -eu\n"
                            + examples.replace("http://127.0.0.1:7431", node.site())
                                    .replace("curl -s ", "curl -s --fail-with-body ")
                                    .replace("curl -sN ", "curl -sN --fail-with-body "));
            Process shell = new ProcessBuilder("bash", script.toString())
                    .directory(folder.toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(shell.getInputStream().readAllBytes(), UTF_8);

            assertThat(shell.waitFor(30, TimeUnit.SECONDS)).isTrue();
            assertThat(shell.exitValue()).as(output).isZero();
            assertThat(output)
                    .contains("\"granted\":{\"name\":\"orders/42\"", "\"renewed\":{", "\"released\":{\"token\"")
                    .contains("\"granted\":{\"name\":\"report\"", "event: lock\n", "\"role\":\"LEADER\"")
                    .doesNotContain("\"notHeld\"", "\"notGranted\"", "stop the work")
                    .containsSubsequence("do the work", "\"SHARED\"", "\"SEMAPHORE\"", "do the work");
            assertThat(folder.resolve("holdfast.backup")).isNotEmptyFile();
        }
    }

    static boolean isInstalled(String program) {
        return Stream.of(System.getenv("PATH").split(":", -1))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
    }
}
