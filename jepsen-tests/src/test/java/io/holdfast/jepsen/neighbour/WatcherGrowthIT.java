package io.holdfast.jepsen.neighbour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeUsage;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireCredentials;
import io.holdfast.jepsen.wire.WireRequest;
import io.holdfast.jepsen.wire.ZooKeeperClientConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends the same events to the watchers of one port, at their limit and at a tenth of it (invariant I8). */
@Tag("nightly")
@Isolated // its thousands of virtual threads would stall the proxies of other tests
class WatcherGrowthIT {
    /** As in the test of the lock table. Quadratic growth would give 10. */
    private static final double MAX_TIME_GROWTH = 4;

    private static final double MAX_HEAP_GROWTH = 1.5;

    /** A node also keeps threads, classes and buffers that no watcher owns. */
    private static final long HEAP_MARGIN_KIB = 4 << 10;

    /** For new segments of the log, and snapshots. */
    private static final int FILES_MARGIN = 32;

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration SILENCE = Duration.ofSeconds(2);
    private static final Duration PING_INTERVAL = Duration.ofSeconds(5);

    private record Figures(int watchers, long receivedBytes, long cpuMillis, long heapKib) {}

    @ParameterizedTest
    @EnumSource
    void time_and_heap_grow_linearly(ClientPort port, @TempDir Path folder) throws Exception {
        // Where each watcher needs a connection, a neighbour has a tenth of their limit.
        int limit = port.raised(Factor.WATCHERS) * (port == ClientPort.GRPC || port == ClientPort.ETCD ? 1 : 9);
        try (RealCluster cluster =
                RealCluster.start(folder, 1, JavaCommand.likeThisJvm(), RealCluster.WITH_HTTP_PORT)) {
            var unused = measure(port, cluster.leader(), "warm", limit / 10, limit / 10);
            Figures tenth = measure(port, cluster.leader(), "some", limit / 10, limit / 10);
            Figures full = measure(port, cluster.leader(), "most", limit, 9 * tenth.receivedBytes);
            System.out.println(port + ": " + tenth + ", " + full);

            assertThat((double) full.cpuMillis).isLessThan(MAX_TIME_GROWTH * 10 * tenth.cpuMillis);
            assertThat((double) full.heapKib).isLessThan(MAX_HEAP_GROWTH * 10 * tenth.heapKib + HEAP_MARGIN_KIB);
        }
    }

    /** Fails unless the watchers get more than {@code leastBytes}. */
    private static Figures measure(ClientPort port, NodeProcess node, String prefix, int watchers, long leastBytes)
            throws Exception {
        long filesBefore = NodeUsage.openFiles(node);
        Figures figures;
        try (DriverContext context =
                        new DriverContext(port.address(node), WireCredentials.PLAIN, prefix, Factor::small, TIMEOUT);
                var virtual = Executors.newVirtualThreadPerTaskExecutor()) {
            PortDriver driver = port.driver(context);
            driver.prepare(driver.open());
            long heapBefore = NodeUsage.liveHeapBytes(node);
            // A connection that a virtual thread opens reads on a virtual thread.
            var unused =
                    virtual.submit(() -> startWatchers(port, driver, watchers)).get();
            PipelinedConnection owner = driver.open();
            WireRequest release = driver.acquireMany(owner, 0);
            long bytesBefore = awaitSilence(context);
            long heapKib = (NodeUsage.liveHeapBytes(node) - heapBefore) >> 10;
            Duration cpuBefore = NodeUsage.cpuTime(node);
            context.run(owner, release);
            await().atMost(TIMEOUT).until(() -> context.traffic().bytes().sum() > bytesBefore + leastBytes);
            long received = awaitSilence(context) - bytesBefore;
            long cpuMillis = NodeUsage.cpuTime(node).minus(cpuBefore).toMillis();
            figures = new Figures(watchers, received, cpuMillis, heapKib);
        }
        // An event stream ends half a second after its client. Until then, it would count as the next one's base.
        await().atMost(TIMEOUT).until(() -> NodeUsage.openFiles(node) < filesBefore + FILES_MARGIN);
        return figures;
    }

    private static List<PipelinedConnection> startWatchers(ClientPort port, PortDriver driver, int count)
            throws IOException {
        List<PipelinedConnection> connections = new ArrayList<>();
        int perConnection = driver.perConnection(Factor.WATCHERS);
        long pingedNanos = System.nanoTime();
        for (int first = 0; first < count; first += perConnection) {
            connections.add(driver.open());
            connections
                    .getLast()
                    .send(driver.listeners(Factor.WATCHERS, first, Math.min(perConnection, count - first)));
            if (port == ClientPort.ZOOKEEPER && System.nanoTime() - pingedNanos > PING_INTERVAL.toNanos()) {
                pingedNanos = System.nanoTime();
                for (PipelinedConnection connection : connections) {
                    connection.send(List.of(
                            ZooKeeperClientConnection.PING)); // otherwise the first sessions end before the last begin
                }
            }
        }
        return connections;
    }

    /** {@return the received bytes, when no further ones arrive} */
    private static long awaitSilence(DriverContext context) {
        AtomicLong bytes = new AtomicLong(-1);
        await().atMost(TIMEOUT).pollInterval(SILENCE).until(() -> {
            long now = context.traffic().bytes().sum();
            return bytes.getAndSet(now) == now;
        });
        return bytes.get();
    }
}
