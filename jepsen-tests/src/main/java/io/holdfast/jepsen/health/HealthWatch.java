package io.holdfast.jepsen.health;

import io.holdfast.jepsen.health.HealthRecord.Diagnosis;
import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.jepsen.process.CommandProcess;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.jepsen.wire.HarnessToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/** Collects the {@link HealthRecord} of a run. One thread calls it. */
public final class HealthWatch implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(200);

    /** Nodes report some troubles for a minute after their cause has ended. */
    private static final Duration RECOVERY = Duration.ofSeconds(90);

    /** These troubles are true statements about a small or busy machine, on which no cluster is healthy. */
    private static final Set<String> OF_THE_MACHINE = Set.of("DISK_SLOW", "DISK_NEARLY_FULL");

    private final JavaCommand java;
    private final NetworkHost host;
    private final long originNanos;
    private final Map<RealCluster, String> clusters = new ConcurrentHashMap<>();
    private final Map<NodeProcess, ReadyWatch> watches = new ConcurrentHashMap<>();
    private final List<Diagnosis> diagnoses = new CopyOnWriteArrayList<>();
    private final RepeatedAction discovery;

    /**
     * Watches no cluster yet.
     *
     * @param java how {@code holdfast doctor} is started
     * @param host where it runs; no fault may disturb this host
     * @param originNanos when the history began, in terms of {@link System#nanoTime()}
     */
    public HealthWatch(JavaCommand java, NetworkHost host, long originNanos) {
        this.java = java;
        this.host = host;
        this.originNanos = originNanos;
        this.discovery = new RepeatedAction(this::watchNewNodes);
    }

    /**
     * Starts a {@link ReadyWatch} for each present and later node of a cluster.
     *
     * @param cluster its nodes must have been started {@link RealCluster#WITH_METRICS_PORT}
     * @param prefix stands before the names of its nodes in the record
     */
    public void watch(RealCluster cluster, String prefix) {
        clusters.put(cluster, prefix);
    }

    private void watchNewNodes() {
        clusters.forEach((cluster, prefix) -> cluster.nodes()
                .forEach(node ->
                        watches.computeIfAbsent(node, it -> new ReadyWatch(it, prefix + it.id(), originNanos))));
        LockSupport.parkNanos(POLL.toNanos());
    }

    /** Runs {@code holdfast doctor} while a fault is present that it must notice. */
    public void diagnoseFault(RealCluster cluster, String fault) {
        diagnoses.add(doctor(cluster, fault));
    }

    /**
     * Runs {@code holdfast doctor} after all faults were repaired, as soon as the nodes are ready and report no
     * trouble. It gets another try only if a node reports a new trouble. Records nothing if the machine itself is the
     * trouble.
     */
    public void diagnoseHealthy(RealCluster cluster) {
        long deadline = System.nanoTime() + RECOVERY.toNanos();
        while (true) {
            List<ReadyPage> pages = pages(cluster);
            if (pages.stream().flatMap(page -> page.troubles().stream()).anyMatch(OF_THE_MACHINE::contains)) {
                return;
            }
            boolean isLate = System.nanoTime() - deadline > 0;
            if (isLate || areHealthy(pages)) {
                Diagnosis diagnosis = doctor(cluster, "");
                if (isLate || diagnosis.exitCode() == 0 || areHealthy(pages(cluster))) {
                    diagnoses.add(diagnosis);
                    return;
                }
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private static List<ReadyPage> pages(RealCluster cluster) {
        return cluster.nodes().stream().map(ReadyPage::of).toList();
    }

    private static boolean areHealthy(List<ReadyPage> pages) {
        return pages.stream().allMatch(page -> page.isReady() && page.troubles().isEmpty());
    }

    private Diagnosis doctor(RealCluster cluster, String fault) {
        List<String> command = new ArrayList<>(
                List.of("env", "HOLDFAST_ACCESS_TOKEN=" + HarnessToken.VALUE, "HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true"));
        command.addAll(
                java.running(RealCluster.MAIN, "doctor", "--endpoints", cluster.endpoints(), "--timeout", "30s"));
        cluster.authority().ifPresent(file -> command.addAll(List.of("--tls-ca", file.toString())));
        CommandProcess.Ending ending = CommandProcess.run(host, command, cluster.folder());
        return new Diagnosis(System.nanoTime() - originNanos, fault, ending.exitCode(), ending.output());
    }

    /** Stops asking the nodes, so that the cluster can become idle. */
    public void stopAsking() {
        discovery.finish();
        watches.values().forEach(ReadyWatch::stop);
    }

    /** {@return everything that was recorded; call it after {@link #stopAsking}} */
    public HealthRecord record() {
        return new HealthRecord(
                watches.values().stream().flatMap(it -> it.spans().stream()).toList(),
                watches.values().stream().flatMap(it -> it.attempts().stream()).toList(),
                diagnoses);
    }

    @Override
    public void close() {
        stopAsking();
    }
}
