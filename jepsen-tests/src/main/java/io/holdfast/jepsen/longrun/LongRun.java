package io.holdfast.jepsen.longrun;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.jepsen.neighbour.ClientPort;
import io.holdfast.jepsen.neighbour.PassingClients;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeUsage;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/**
 * Runs clients of all ports against three nodes, restarts a node at intervals, and measures what the nodes use.
 *
 * <p>A restart frees all that a process has leaked. So only n3 is restarted. The other two processes live for the whole
 * run: n1 shows the leaks of a leader, and n2 those of a follower. Used by one thread.
 */
public final class LongRun implements AutoCloseable {
    /** The default would let the log grow for a large part of the run before the first snapshot deletes it. */
    private static final String SETTINGS = RealCluster.WITH_HTTP_PORT + "snapshot:\n  log-bytes: 16MiB\n";

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Path folder;
    private final Consumer<String> progress;
    private final RealCluster cluster;
    private final HoldfastClient operator;
    private final List<PassingClients> clients = new ArrayList<>();
    private final Map<NodeProcess, Map<NodeResource, List<Long>>> samples = new LinkedHashMap<>();
    private final List<String> problems = new ArrayList<>();
    private int restarts;

    /**
     * What a run has measured.
     *
     * @param trends of each node and resource
     * @param clients how many clients have done all their steps
     * @param errors how many clients have stopped at an error
     * @param elections by how much the term has risen
     * @param lockNames how many different names the clients have locked
     * @param restarts how often n3 was restarted
     * @param problems nodes that have failed, ports that have served no client in a third of the run, and the first
     *     errors and elections without a restart
     */
    public record Result(
            List<Trend> trends,
            long clients,
            DisturbanceCount errors,
            DisturbanceCount elections,
            long lockNames,
            int restarts,
            List<String> problems) {}

    /**
     * Starts the nodes.
     *
     * @param folder for the folders of the nodes, which are kept, and for histograms of their heaps
     * @param progress gets a line for each sample and each restart
     */
    public LongRun(Path folder, JavaCommand java, Consumer<String> progress) {
        this.folder = folder;
        this.progress = progress;
        // G1 enlarges the heap in steps, at any time. With the whole heap from the start, only a leak adds memory.
        JavaCommand withWholeHeap =
                java.with("-Xms512m").with("-XX:+AlwaysPreTouch").with(MarkedHeap.OPTION);
        cluster = RealCluster.start(folder, 3, withWholeHeap, SETTINGS);
        cluster.keepFolder();
        operator = HoldfastClient.connect(cluster.endpoints().split(",", -1));
    }

    /**
     * Runs the load. The times of samples and restarts count from the start, so a slow step delays no later one.
     *
     * @param count how many samples are taken; a multiple of three
     */
    public Result run(Duration time, int count, Duration restartInterval) throws IOException, InterruptedException {
        NodeProcess leader = cluster.nodes().getFirst();
        lead(leader);
        cluster.heal();
        Disturbances disturbances = new Disturbances(cluster.term(), System.nanoTime());
        for (NodeProcess node : cluster.nodes()) {
            for (ClientPort port : ClientPort.values()) {
                clients.add(new PassingClients(port, node, disturbances::clientFailed));
            }
        }
        long start = System.nanoTime();
        for (int sample = 1; sample <= count; sample++) {
            Duration due = time.multipliedBy(sample).dividedBy(count);
            TimeUnit.NANOSECONDS.sleep(start + due.toNanos() - System.nanoTime());
            measure(due, disturbances);
            disturbances.sawTerm(cluster.term());
            if (sample % (count / 3) == 0) {
                requireService(3 * sample / count);
            }
            if (sample < count && due.compareTo(restartInterval.multipliedBy(restarts + 1L)) >= 0) {
                disturbances.restartBegins();
                restart(cluster.nodes().getLast());
                lead(leader);
                cluster.heal();
                disturbances.restartEnded(cluster.term(), System.nanoTime());
            }
        }
        problems.addAll(disturbances.problems());
        problems.addAll(cluster.complaints());
        Result result = result(disturbances);
        writeHistograms();
        return result;
    }

    private void measure(Duration due, Disturbances disturbances) {
        StringBuilder line = new StringBuilder(due.toSeconds() + " s");
        for (NodeProcess node : cluster.nodes()) {
            if (!node.isAlive()) {
                throw new IllegalStateException(node.id() + " ended by itself; see " + node.log());
            }
            line.append("  ").append(node.id()).append(':');
            for (NodeResource resource : NodeResource.values()) {
                long value = resource.measure(node);
                samples.computeIfAbsent(node, it -> new EnumMap<>(NodeResource.class))
                        .computeIfAbsent(resource, it -> new ArrayList<>())
                        .add(value);
                line.append(' ').append(value);
            }
        }
        progress.accept(line + "  term " + cluster.term() + ", errors without a restart "
                + disturbances.errors().otherwise());
    }

    /** An idle node levels off too, so each port must have served. */
    private void requireService(int third) {
        clients.forEach(it -> it.takeOutage().ifPresent(why -> problems.add("in third " + third + ", " + why)));
    }

    /** The histograms show which objects have accumulated. They pause the nodes, so they come last. */
    private void writeHistograms() throws IOException {
        for (NodeProcess node : cluster.nodes()) {
            Files.writeString(folder.resolve(node.id() + "-heap.txt"), NodeUsage.histogram(node));
        }
    }

    /** Four restarts in sequence have all combinations of leader or follower, and SIGKILL or SIGTERM. */
    private void restart(NodeProcess node) {
        boolean isLeader = restarts % 2 == 0;
        boolean isKilled = restarts % 4 < 2;
        restarts++;
        progress.accept("restart of " + node.id() + " as " + (isLeader ? "leader" : "follower") + " with "
                + (isKilled ? "SIGKILL" : "SIGTERM"));
        if (isLeader) {
            lead(node);
        }
        if (isKilled) {
            node.kill();
        } else {
            node.terminate(TIMEOUT);
        }
        cluster.heal();
    }

    private void lead(NodeProcess node) {
        Awaitility.await(node.id() + " leads")
                .pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(HoldfastException.class)
                .until(() -> cluster.leader() == node
                        || operator.admin()
                                .transferLeadership(Optional.of(node.id()))
                                .equals(node.id()));
    }

    private Result result(Disturbances disturbances) {
        List<Trend> trends = new ArrayList<>();
        samples.forEach((node, byResource) ->
                byResource.forEach((resource, values) -> trends.add(new Trend(node.id(), resource, values))));
        return new Result(
                trends,
                clients.stream().mapToLong(PassingClients::served).sum(),
                disturbances.errors(),
                disturbances.elections(),
                clients.stream().mapToLong(PassingClients::lockNames).sum(),
                restarts,
                List.copyOf(problems));
    }

    @Override
    public void close() {
        clients.forEach(PassingClients::stop);
        operator.close();
        cluster.close();
    }
}
