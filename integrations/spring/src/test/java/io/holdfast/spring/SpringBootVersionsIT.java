package io.holdfast.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.testing.RealHoldfast;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the example of the manual with the versions of gRPC and protobuf that the parent POM of Spring Boot selects.
 * They differ from those with which the client is compiled.
 */
@Timeout(300)
class SpringBootVersionsIT {
    /** The build copies the jars of these versions into this folder. */
    private static final Path JARS = Path.of("target/versions-of-spring-boot");

    @TempDir
    Path folder;

    @Test
    void jobs_locks_elections_health_and_metrics_work() throws Exception {
        JavaCommand java = compiled(
                "src/test/java/io/holdfast/spring/example/ShopApplication.java",
                "src/test/resources/versions/Report.java");
        Path log = folder.resolve("shop.log");
        try (RealHoldfast holdfast = RealHoldfast.start()) {
            Process shop = new ProcessBuilder(java.running(
                            "Report",
                            "--holdfast.endpoints=" + holdfast.endpoint(),
                            "--holdfast.leader.role=leader",
                            "--holdfast.leader.value=shop-1",
                            "--holdfast.timeout=5s"))
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            try {
                awaitOutput(
                        shop,
                        log,
                        "protobuf 4.",
                        "executed under a lock",
                        "measured by holdfast.client.acquire",
                        "health UP",
                        "report under token",
                        "stock counted under token",
                        "leader of leader under token");
                assertThat(holdfast.client()
                                .get("leader", false)
                                .orElseThrow()
                                .holders()
                                .get(0)
                                .terms()
                                .value())
                        .isEqualTo("shop-1");

                holdfast.close();
                shop.getOutputStream().write('\n');
                shop.getOutputStream().flush();
                awaitOutput(shop, log, "health DOWN");
            } finally {
                shop.destroyForcibly().waitFor();
            }
        }
    }

    private static void awaitOutput(Process shop, Path log, String... texts) throws IOException {
        await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> {
            if (shop.isAlive()) {
                assertThat(Files.readString(log)).contains(texts);
            }
        });
        assertThat(Files.readString(log)).contains(texts);
    }

    /** Compiles sources with the jars in {@link #JARS} in place of ours. */
    private JavaCommand compiled(String... sources) throws IOException {
        JavaCommand java = JavaCommand.likeThisJvm();
        Path classes = Files.createDirectory(folder.resolve("classes"));
        Predicate<Path> isReplaced = it -> String.valueOf(it.getFileName()).matches("(grpc|protobuf)-.*");
        String classPath;
        try (Stream<Path> jars = Files.list(JARS.toAbsolutePath())) {
            Stream<Path> others = Stream.of(java.classPath().split(File.pathSeparator, -1))
                    .map(Path::of)
                    .filter(isReplaced.negate());
            classPath = Stream.concat(jars, others).map(Path::toString).collect(Collectors.joining(File.pathSeparator));
        }
        String[] arguments = Stream.concat(
                        Stream.of("-proc:none", "-parameters", "-cp", classPath, "-d", classes.toString()),
                        Stream.of(sources))
                .toArray(String[]::new);
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int exitCode = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments);
        assertThat(exitCode).as(errors.toString(UTF_8)).isZero();
        return new JavaCommand(java.java(), java.jvmArguments(), classPath).withFirst(classes);
    }
}
