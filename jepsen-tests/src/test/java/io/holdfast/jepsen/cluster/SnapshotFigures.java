package io.holdfast.jepsen.cluster;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.LeaseFlood;
import io.holdfast.jepsen.support.NodeUsage;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.TakeSnapshotRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Not a test: measures the cost of snapshots on real nodes. {@code build-tools/measure-snapshots} runs it. */
class SnapshotFigures {
    private static final int LEASES = Integer.getInteger("holdfast.leases", 1_000_000);
    private static final int COMMANDS = Integer.getInteger("holdfast.commands", 2_000_000);
    private static final int NAMES = 1_000;
    private static final Duration DAY = Duration.ofHours(23);

    /** No automatic snapshot starts before this number of changes. */
    private static final String SELDOM = "snapshot:\n  log-bytes: 1GiB\n  changes: 1000000\n";

    private static final Pattern TAKEN = Pattern.compile(
            "Snapshot at log index \\d+: (\\d+) changed records, took (\\d+) ms, blocked the log for (\\d+) ms, total size (\\d+) KiB");

    /** A million leases do not fit into the heap that is enough for other tests. */
    private final JavaCommand java =
            withCompactHeaders(JavaCommand.likeThisJvm().with("-Xmx2g"));

    @TempDir
    Path folder;

    @Test
    void a_million_leases() throws Exception {
        try (RealCluster cluster = RealCluster.start(folder.resolve("many"), 3, java, SELDOM)) {
            NodeProcess leader = cluster.leader();
            long heapBefore = NodeUsage.liveHeapBytes(leader);
            long began = System.nanoTime();
            var flood = new LeaseFlood(leader.wire());
            flood.acquire(LEASES, DAY, i -> "lease/" + i);
            say(String.format(
                    Locale.ROOT, "%,d leases with a lock each, acquired in %.0f s", LEASES, secondsSince(began)));
            snapshot(leader);
            say(String.format(
                    Locale.ROOT,
                    "live heap per lease: %.0f bytes",
                    (NodeUsage.liveHeapBytes(leader) - heapBefore) / (double) LEASES));
            // An automatic snapshot was due meanwhile, because the settings allow no more changes than that.
            say(String.format(Locale.ROOT, "largest snapshot: %s", largestTaken(leader)));
            for (int round = 0; round < 5; round++) {
                String prefix = "more/" + round + "/";
                flood.acquire(10_000, DAY, i -> prefix + i);
                snapshot(leader);
                say(String.format(Locale.ROOT, "snapshot after 10,000 changes: %s", lastTaken(leader)));
            }
            say(String.format(
                    Locale.ROOT,
                    "data folder: %,d KiB, of which checkpoints %,d KiB",
                    kib(leader.data()),
                    kib(checkpoints(leader))));

            NodeProcess follower = cluster.followers().getFirst();
            snapshot(follower);
            follower.kill();
            began = System.nanoTime();
            follower.start();
            cluster.heal();
            say(String.format(
                    Locale.ROOT,
                    "restart of a follower, from the start of its process until it has caught up: %.1f s",
                    secondsSince(began)));
        }
    }

    @Test
    void two_million_commands_over_a_thousand_names() throws Exception {
        try (RealCluster cluster = RealCluster.start(folder.resolve("long"), 3, java)) {
            NodeProcess leader = cluster.leader();
            var flood = new LeaseFlood(leader.wire());
            long most = 0;
            long began = System.nanoTime();
            for (int done = 0; done < COMMANDS; done += 2 * NAMES) {
                flood.acquire(NAMES, DAY, i -> "name/" + i);
                flood.release(NAMES, i -> "name/" + i);
                if (done % 40_000 == 0) {
                    most = Math.max(most, kib(leader.data()));
                }
                if (done % (COMMANDS / 5) == 0) {
                    say(String.format(
                            Locale.ROOT,
                            "after %,d commands (%.0f s): data folder %,d KiB, live heap %,d KiB",
                            done,
                            secondsSince(began),
                            kib(leader.data()),
                            NodeUsage.liveHeapBytes(leader) >> 10));
                }
            }
            say(String.format(Locale.ROOT, "data folder at most: %,d KiB", most));
        }
    }

    /** The {@code holdfast} command starts nodes with this option, too. */
    private static JavaCommand withCompactHeaders(JavaCommand java) {
        return Runtime.version().feature() < 25 ? java : java.with("-XX:+UseCompactObjectHeaders");
    }

    private static void snapshot(NodeProcess node) {
        var unused = ClusterServiceGrpc.newBlockingStub(node.wire().channel())
                .withDeadlineAfter(5, TimeUnit.MINUTES)
                .takeSnapshot(TakeSnapshotRequest.getDefaultInstance());
    }

    private static String lastTaken(NodeProcess node) throws IOException {
        return inWords(taken(node).getLast());
    }

    private static String largestTaken(NodeProcess node) throws IOException {
        return inWords(taken(node).stream()
                .max(Comparator.comparingInt(one -> Integer.parseInt(one.group(1))))
                .orElseThrow());
    }

    private static List<MatchResult> taken(NodeProcess node) throws IOException {
        return TAKEN.matcher(Files.readString(node.log())).results().toList();
    }

    private static String inWords(MatchResult taken) {
        return "%s changes, %s ms, applying waited for %s ms, %s KiB"
                .formatted(taken.group(1), taken.group(2), taken.group(3), taken.group(4));
    }

    private static Path checkpoints(NodeProcess node) throws IOException {
        try (Stream<Path> groups = Files.list(node.data().resolve("raft"))) {
            return groups.map(group -> group.resolve("sm"))
                    .filter(Files::isDirectory)
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** Space on the disk: a file under several names counts once. */
    private static long kib(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.flatMap(SnapshotFigures::size)
                            .distinct()
                            .mapToLong(Size::bytes)
                            .sum()
                    >> 10;
        }
    }

    private record Size(Object inode, long bytes) {}

    private static Stream<Size> size(Path file) {
        try {
            if (!Files.isRegularFile(file)) {
                return Stream.empty();
            }
            return Stream.of(new Size(Files.getAttribute(file, "unix:ino"), Files.size(file)));
        } catch (IOException e) {
            return Stream.empty(); // deleted just now
        }
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    private static void say(String figure) {
        System.out.println(figure);
    }
}
