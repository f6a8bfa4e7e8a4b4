package io.holdfast.jepsen.sim;

import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.Recorder;
import io.holdfast.jepsen.sim.check.ReplicaCheck;
import io.holdfast.jepsen.sim.check.Violations;
import io.holdfast.jepsen.sim.client.ClientBehavior;
import io.holdfast.jepsen.sim.client.SimulatedClient;
import io.holdfast.jepsen.sim.client.SimulatedRouter;
import io.holdfast.jepsen.sim.client.WantedLock;
import io.holdfast.jepsen.sim.node.NodeSettings;
import io.holdfast.jepsen.sim.node.SimulatedNode;
import io.holdfast.jepsen.sim.raft.Disk;
import io.holdfast.jepsen.sim.raft.RaftGroup;
import io.holdfast.jepsen.sim.raft.RaftTimes;
import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import io.holdfast.jepsen.sim.world.SimulatedNetwork;
import io.holdfast.jepsen.sim.world.Timeline;
import io.holdfast.jepsen.sim.world.WorldEvents;
import io.holdfast.server.proposer.ProposerConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The nodes and clients of one simulation. */
final class World {
    private static final long MICROSECOND = 1_000;
    private static final long MILLISECOND = 1_000_000;
    private static final int MAX_CLIENTS = 8;

    final Timeline time = new Timeline();
    final WorldEvents events = new WorldEvents(time);
    final Violations violations = new Violations();
    final Recorder recorder = new Recorder(time::now);
    final List<SimulatedNode> nodes = new ArrayList<>();
    final List<SimulatedHost> clientHosts = new ArrayList<>();
    final SimulatedNetwork network;
    final ReplicaCheck replicas;

    World(SimulationPlan plan, boolean isThorough) {
        SeededRandom random = new SeededRandom(~plan.seed());
        // Only with a distance are several entries in flight for most of the time.
        long distance = random.oneIn(2) ? random.between(MILLISECOND, 40 * MILLISECOND) : 0;
        network = new SimulatedNetwork(
                time,
                random.of(1),
                plan.nodes() + MAX_CLIENTS,
                distance,
                random.between(50 * MICROSECOND, 2 * MILLISECOND));
        List<SimulatedHost> hosts = new ArrayList<>();
        List<Disk> disks = new ArrayList<>();
        long flush = random.between(100 * MICROSECOND, 3 * MILLISECOND);
        for (int id = 0; id < plan.nodes(); id++) {
            SimulatedHost host = host(random);
            hosts.add(host);
            network.add(host);
            disks.add(new Disk(host, random.of(100 + id), flush));
        }
        replicas = new ReplicaCheck(events, violations, disks, isThorough);
        NodeSettings settings = settings(random);
        RaftGroup group = new RaftGroup(network, plan.nodes(), times(random));
        for (int id = 0; id < plan.nodes(); id++) {
            nodes.add(new SimulatedNode(
                    id, settings, hosts.get(id), disks.get(id), random.of(200 + id), group, replicas));
        }
        ClientBehavior behavior = behavior(random, plan, settings.limits());
        for (int number : plan.clients()) {
            SeededRandom own = random.of(300 + number);
            SimulatedHost host = host(own);
            clientHosts.add(host);
            SimulatedRouter router = new SimulatedRouter(host, network.add(host), network, nodes, own.of(1));
            new SimulatedClient(number, host, router, recorder, behavior, own.of(2)).next();
        }
        nodes.forEach(SimulatedNode::start);
    }

    /**
     * The speeds of clocks differ by up to one percent, which is what clients allow for. True time is that of the
     * fastest clock.
     */
    private SimulatedHost host(SeededRandom random) {
        double rate = 1 - random.between(0, 10_000) / 1_000_000.0;
        return new SimulatedHost(time, rate, random.between(1, 1_000_000 * MILLISECOND), random.of(3));
    }

    private static RaftTimes times(SeededRandom random) {
        return new RaftTimes(500 * MILLISECOND, 750 * MILLISECOND, !random.oneIn(4), !random.oneIn(4));
    }

    private static NodeSettings settings(SeededRandom random) {
        boolean isTight = random.oneIn(4);
        Limits limits = new Limits(
                Map.of(Limit.LEASES, 10_000, Limit.WAITERS_PER_LOCK, 1_000, Limit.LOCKS_PER_SESSION, 100),
                100,
                isTight ? 40 : random.anyOf(List.of(8, 200, 200)),
                (isTight ? 6_000 : 60_000) * MILLISECOND,
                isTight ? 1 : 4_096,
                isTight ? 4 : 16,
                1 << 20);
        ProposerConfig proposer = new ProposerConfig(
                Duration.ofSeconds(1),
                Duration.ofSeconds(2),
                Duration.ofSeconds(1),
                Duration.ofMillis(750),
                isTight ? 1 : 2_048,
                256 << 10,
                65_536);
        return new NodeSettings(
                limits,
                proposer,
                (int) random.between(15, 80),
                random.between(20 * MICROSECOND, random.oneIn(8) ? 100 * MILLISECOND : MILLISECOND));
    }

    private static ClientBehavior behavior(SeededRandom random, SimulationPlan plan, Limits limits) {
        long delay = random.oneIn(4) ? random.between(1, 1_000 * MILLISECOND) : 0;
        List<WantedLock> all = List.of(
                new WantedLock("a", RecordedMode.EXCLUSIVE, delay),
                new WantedLock("b", RecordedMode.EXCLUSIVE, 0),
                new WantedLock("b", RecordedMode.SHARED, 0),
                new WantedLock("c", RecordedMode.permits((int) random.between(1, 2), 3), 0));
        int first = (int) random.between(0, 2);
        List<WantedLock> locks = random.oneIn(3) ? all.subList(first, first + 1) : all;
        List<Long> ttls = random.oneIn(2)
                ? List.of(1_000 * MILLISECOND, 3_000 * MILLISECOND)
                : List.of(300 * MILLISECOND, 2_000 * MILLISECOND, 5_000 * MILLISECOND);
        return new ClientBehavior(
                locks,
                ttls,
                random.between(10 * MILLISECOND, 1_000 * MILLISECOND),
                plan.lengthNanos(),
                limits.dedupeWindowNanos() == Limits.DEFAULT.dedupeWindowNanos());
    }

    /** {@return a node that is the leader as far as it knows} */
    Optional<SimulatedNode> leader() {
        return nodes.stream().filter(SimulatedNode::isServing).findFirst();
    }
}
