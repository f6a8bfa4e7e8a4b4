package io.holdfast.acceptance.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.support.client.RespClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unmodified Redis libraries use the same locks through all nodes. Each program prints "passed" after its checks. */
@OnSharedCluster
class RedisLibrariesIT {
    @TempDir
    Path folder;

    private RealCluster cluster;

    @BeforeEach
    void use(RealCluster shared) {
        cluster = shared;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "php symfony-lock.php",
                "node locks.mjs bottleneck",
                "node locks.mjs simple-redis-mutex",
                "node locks.mjs waiting"
            })
    void a_library_works_unchanged(String program) throws Exception {
        List<String> nodes = cluster.portAddresses("redis");
        for (String node : nodes) {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> RespClient.lastReply(node, List.of(List.of("SCARD", "none")))
                            .equals(":0"));
        }
        List<String> command = new ArrayList<>(List.of(program.split(" ", -1)));
        command.addAll(List.of(String.join(",", nodes), "libraries/" + UUID.randomUUID()));
        Path output = folder.resolve("output");

        Process process = new ProcessBuilder(command)
                .directory(Path.of("src/test/libraries").toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean hasEnded = process.waitFor(2, TimeUnit.MINUTES);

            assertThat(Files.readString(output))
                    .as(hasEnded ? "output" : "output until the timeout")
                    .endsWith("passed\n");
        } finally {
            process.destroyForcibly();
        }
    }
}
