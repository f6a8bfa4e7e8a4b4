package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generates a Python client from the OpenAPI document with OpenAPI Generator, and runs the example of
 * {@code docs/developers/http.md} with it.
 */
@Tag("extended") // CI has OpenApiTest
class GeneratedClientIT {
    /** The build copies it here. */
    private static final Path GENERATOR = Path.of("target/openapi-generator-cli.jar");

    private static final Pattern EXAMPLE =
            Pattern.compile("^```python\n(.*?)^```$", Pattern.DOTALL | Pattern.MULTILINE);

    @TempDir
    Path folder;

    private record Result(int exitCode, String output) {}

    private Result run(String... command) throws Exception {
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Result(process.waitFor(), output);
    }

    @Test
    void a_generated_python_client_works() throws Exception {
        assumeTrue(HttpManualIT.isInstalled("python3"), "needs the program python3");
        Result libraries = run("python3", "-c", "import dateutil, pydantic, typing_extensions, urllib3");
        assumeTrue(libraries.exitCode() == 0, "needs the Python libraries of generated clients: " + libraries.output());
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Result generated = run(
                java,
                "-XX:TieredStopAtLevel=1",
                "-jar",
                GENERATOR.toAbsolutePath().toString(),
                "generate",
                "-i",
                Path.of("../docs/openapi.json").toAbsolutePath().normalize().toString(),
                "-g",
                "python",
                "-o",
                ".",
                "--package-name",
                "holdfast_http");
        assertThat(generated.exitCode()).as(generated.output()).isZero();
        Matcher example = EXAMPLE.matcher(Files.readString(Path.of("../docs/developers/http.md")));
        assertThat(example.find()).isTrue();

        try (HttpNode node = new HttpNode(Files.createDirectory(folder.resolve("node")))) {
            String program = example.group(1).replace("http://127.0.0.1:7431", node.site());
            String more = String.join(
                    "\n",
                    List.of(
                            "print('locks', len(locks.list_locks(prefix='orders/').locks))",
                            "try:",
                            "    locks.get_lock(name='')",
                            "except holdfast.ApiException as error:",
                            "    print('status', error.status)"));
            Files.writeString(folder.resolve("example.py"), program + more + "\n");
            Result ran = run("python3", "example.py");

            assertThat(ran.output()).matches("token \\d+\nlocks 0\nstatus 400\n");
            assertThat(ran.exitCode()).isZero();
        }
    }
}
