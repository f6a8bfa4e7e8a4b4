package io.holdfast.jepsen.nemesis;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.health.HealthWatch;
import io.holdfast.jepsen.load.LongHolds;
import io.holdfast.jepsen.load.ServiceProbe;
import io.holdfast.jepsen.network.Hosts;
import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.process.ClientProcess;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The parts of a test cluster in which a nemesis can cause faults.
 *
 * @param cluster the nodes
 * @param network connects all hosts
 * @param hosts those of the network, with clocks that can be set if a nemesis needs them
 * @param clients the processes with clients
 * @param operator a client on a host without faults
 * @param probe shows when the cluster serves clients
 * @param holds acquires locks with a long lease and checks them
 * @param health records what nodes and {@code holdfast doctor} say
 * @param late receives a line for each time that a node did not catch up after a fault
 */
public record FaultTargets(
        RealCluster cluster,
        Network network,
        Hosts hosts,
        List<ClientProcess> clients,
        HoldfastClient operator,
        ServiceProbe probe,
        LongHolds holds,
        HealthWatch health,
        Consumer<String> late) {
    /** The time in which each node must catch up after all faults have ended. */
    public static final Duration CATCH_UP = Duration.ofSeconds(30);

    private static final long SERVICE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long POLL_MILLIS = 50;

    /** The probe acquires so many locks in about two seconds. */
    private static final int ENOUGH_LOCKS = 30;

    /**
     * In a busy cluster, the probe needs seconds for each lock. From this time after a repair on, one lock suffices.
     */
    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** Repairs all other faults, before one of which there may be only one at a time. */
    void heal() {
        network.clear();
        cluster.heal();
    }

    /** Repairs all other faults, and reports it if a node does not catch up. The run continues in any case. */
    void requireCaughtUp() {
        network.clear();
        cluster.catchUp(CATCH_UP).ifPresent(late);
    }

    /**
     * Returns when clients have been served for a while after the last repair, or after a timeout: another fault would
     * show nothing new before.
     */
    void awaitService(long repairedNanos) throws InterruptedException {
        long deadline = System.nanoTime() + SERVICE_TIMEOUT_NANOS;
        while (!hasServedEnough(repairedNanos) && System.nanoTime() - deadline < 0) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private boolean hasServedEnough(long repairedNanos) {
        return probe.servedSince(repairedNanos) >= ENOUGH_LOCKS || probe.servedSince(repairedNanos + BUSY_NANOS) > 0;
    }

    /** {@return the running nodes in random order} */
    List<NodeProcess> running(Random random) {
        List<NodeProcess> running = new ArrayList<>(
                cluster.nodes().stream().filter(NodeProcess::isRunning).toList());
        Collections.shuffle(running, random);
        return running;
    }

    /** {@return the names of all nodes: first the leader, then the others in random order} */
    List<String> leaderFirst(Random random) {
        List<String> names =
                new ArrayList<>(cluster.nodes().stream().map(NodeProcess::id).toList());
        Collections.shuffle(names, random);
        cluster.presentLeader().ifPresent(leader -> {
            names.remove(leader.id());
            names.addFirst(leader.id());
        });
        return names;
    }

    /** {@return the names of all hosts with clients} */
    List<String> clientNames() {
        return clients.stream().map(ClientProcess::name).toList();
    }
}
