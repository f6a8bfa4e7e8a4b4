package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.load.StoreFiller;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.NodeUsage;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Not a test: fills three nodes with default settings to their memory limit, takes them through everything that needs
 * more memory, and prints their heap. {@code build-tools/measure-memory} runs it.
 */
class MemoryFigures {
    private static final String GC_LOG = "gc.log";
    private static final Pattern AFTER_PAUSE = Pattern.compile("Pause (\\w+).* \\d+M->(\\d+)M");

    /** The options of the {@code holdfast} command that concern the heap. Without compact headers, as on Java 21. */
    private static final List<String> OPTIONS = List.of(
            "-Xmx512m",
            "-XX:+UseG1GC",
            "-Xmn32m",
            "-XX:MaxTenuringThreshold=1",
            "-XX:+ExitOnOutOfMemoryError",
            "--enable-native-access=ALL-UNNAMED",
            "-Xlog:gc:file=%p-" + GC_LOG);

    @TempDir
    Path folder;

    @ParameterizedTest
    @EnumSource
    void a_full_store(StoreFiller.Content content) throws Exception {
        assumeTrue(content.name().contains(System.getProperty("holdfast.content", "")));
        JavaCommand here = JavaCommand.likeThisJvm();
        try (RealCluster cluster =
                RealCluster.start(folder.resolve("full"), 3, new JavaCommand(here.java(), OPTIONS, here.classPath()))) {
            StoreFiller filler = new StoreFiller(cluster, content);
            assertThat(filler.fill()).as(cluster::report).isTrue();
            cluster.heal();
            long live = NodeUsage.liveHeapBytes(cluster.leader()) >> 20;

            backUpEachNode(cluster);
            cluster.nodes().forEach(NodeProcess::kill);
            cluster.heal();
            NodeProcess follower = cluster.followers().getFirst();
            follower.kill();
            follower.wipe();
            cluster.heal();

            assertThat(new StoreFiller(cluster, content).fill())
                    .as("still full")
                    .isTrue();
            backUpEachNode(cluster);
            assertThat(cluster.complaints()).isEmpty();
            System.out.printf(
                    Locale.ROOT,
                    "%s: %,d requests; live heap %d MiB; %s%n",
                    content,
                    filler.count(),
                    live,
                    peak(cluster));
        }
    }

    /** Each node takes a snapshot for its backup. */
    private static void backUpEachNode(RealCluster cluster) throws Exception {
        try (HoldfastClient operator = HoldfastClient.builder()
                .endpoints(List.of(cluster.endpoints().split(",", -1)))
                .timeout(Duration.ofMinutes(2))
                .build()) {
            for (NodeProcess node : cluster.nodes()) {
                var unused = operator.admin()
                        .backup(Optional.of(node.id()), OutputStream.nullOutputStream(), (bytes, all) -> {});
            }
        }
    }

    /** The most that any process of a node had in its heap after a collection. This includes old garbage. */
    private static String peak(RealCluster cluster) throws IOException {
        List<MatchResult> pauses = new ArrayList<>();
        try (Stream<Path> files = Files.find(
                cluster.folder(), 2, (file, attributes) -> file.toString().endsWith(GC_LOG))) {
            for (Path log : files.toList()) {
                pauses.addAll(
                        AFTER_PAUSE.matcher(Files.readString(log)).results().toList());
            }
        }
        return "peak heap "
                + pauses.stream()
                        .mapToInt(it -> Integer.parseInt(it.group(2)))
                        .max()
                        .orElseThrow() + " MiB";
    }
}
