package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.ClientObserver;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Loss;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Not a test: measures the resources that one client needs for many leases while leaders die. {@code build-tools/measure-leases} runs it. */
class LeaseFigures {
    private static final int LEASES = Integer.getInteger("holdfast.leases", 20_000);
    private static final int MINUTES = Integer.getInteger("holdfast.minutes", 3);
    private static final int ACQUIRERS = 64;

    private final LongAdder renewed = new LongAdder();
    private final LongAdder messages = new LongAdder();
    private final Queue<String> lost = new ConcurrentLinkedQueue<>();

    @TempDir
    Path folder;

    @Test
    void many_leases_of_one_client_while_leaders_die() throws Exception {
        try (RealCluster cluster = RealCluster.start(folder, 3, JavaCommand.likeThisJvm());
                HoldfastClient client = HoldfastClient.builder()
                        .endpoints(cluster.nodes().stream()
                                .map(node -> node.address().endpoint())
                                .toList())
                        .observer(new Counting())
                        .build()) {
            List<HeldLock> held = acquire(client);
            System.out.println(LEASES + " leases with a TTL of 10 s, held by one client");
            for (int minute = 1; minute <= MINUTES; minute++) {
                System.out.println(minute(cluster, minute));
            }
            assertThat(lost).as("leases that were lost").isEmpty();
            assertThat(held).allMatch(HeldLock::isHeld);
        }
    }

    private static List<HeldLock> acquire(HoldfastClient client) throws Exception {
        List<Callable<HeldLock>> asks = new ArrayList<>();
        for (int i = 0; i < LEASES; i++) {
            LockRequest request = LockRequest.of("leases/" + i);
            asks.add(() -> client.locks().hold(request));
        }
        List<HeldLock> held = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(ACQUIRERS)) {
            for (Future<HeldLock> lock : threads.invokeAll(asks)) {
                held.add(lock.get());
            }
        }
        return held;
    }

    /** Measures for one minute and kills the leader halfway. This process only holds the leases and waits. */
    private String minute(RealCluster cluster, int number) {
        renewed.reset();
        messages.reset();
        long began = System.nanoTime();
        Duration before = processorTime();
        pass(began + TimeUnit.SECONDS.toNanos(30));
        NodeProcess leader = cluster.leader();
        leader.kill();
        cluster.heal();
        pass(began + TimeUnit.SECONDS.toNanos(60));
        double share = processorTime().minus(before).toNanos() / (double) (System.nanoTime() - began);
        return String.format(
                Locale.ROOT,
                "minute %d: %.1f %% of a core, %,d renewals in %,d messages, %d leases lost",
                number,
                100 * share,
                renewed.sum(),
                messages.sum(),
                lost.size());
    }

    private static void pass(long untilNanos) {
        for (long left = untilNanos - System.nanoTime(); left > 0; left = untilNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    private static Duration processorTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private final class Counting implements ClientObserver {
        @Override
        public void renewed(int leases, Duration took) {
            renewed.add(leases);
            messages.increment();
        }

        @Override
        public void lost(String name, Loss reason) {
            lost.add(name + ": " + reason);
        }
    }
}
