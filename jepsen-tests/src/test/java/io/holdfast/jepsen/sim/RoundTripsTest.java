package io.holdfast.jepsen.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.jepsen.sim.check.ReplicaCheck;
import io.holdfast.jepsen.sim.check.Violations;
import io.holdfast.jepsen.sim.node.ClientRequest;
import io.holdfast.jepsen.sim.node.NodeSettings;
import io.holdfast.jepsen.sim.node.Reply;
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
import java.util.Optional;
import java.util.function.DoubleConsumer;
import org.junit.jupiter.api.Test;

/**
 * Counts the round trips of requests that arrive at random times at the leader of three simulated nodes. Raft needs two
 * for each: one of the client, and one between the nodes.
 */
class RoundTripsTest {
    private static final long MILLISECOND = 1_000_000;
    private static final long ROUND_TRIP = 40 * MILLISECOND;
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();
    private static final int CLIENT = 3;
    private static final int REQUESTS = 300;

    private final Timeline time = new Timeline();
    private final SeededRandom random = new SeededRandom(1);
    private final SimulatedNetwork network =
            new SimulatedNetwork(time, random.of(1), CLIENT + 1, ROUND_TRIP / 2, MILLISECOND / 50);
    private final Violations violations = new Violations();
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final int leader;
    private long lastRequest;

    RoundTripsTest() {
        List<SimulatedHost> hosts = new ArrayList<>();
        List<Disk> disks = new ArrayList<>();
        for (int id = 0; id <= CLIENT; id++) {
            hosts.add(new SimulatedHost(time, 1, 1, random.of(10 + id)));
            network.add(hosts.get(id));
            disks.add(new Disk(hosts.get(id), random.of(20 + id), MILLISECOND / 5));
        }
        ReplicaCheck checks = new ReplicaCheck(new WorldEvents(time), violations, disks.subList(0, CLIENT), false);
        Duration second = Duration.ofSeconds(1);
        NodeSettings settings = new NodeSettings(
                Limits.DEFAULT,
                new ProposerConfig(second, second, second, second, 2_048, 256 << 10, 65_536),
                Integer.MAX_VALUE,
                MILLISECOND / 10);
        RaftGroup group =
                new RaftGroup(network, CLIENT, new RaftTimes(500 * MILLISECOND, 750 * MILLISECOND, true, true));
        for (int id = 0; id < CLIENT; id++) {
            nodes.add(new SimulatedNode(id, settings, hosts.get(id), disks.get(id), random.of(30 + id), group, checks));
        }
        nodes.forEach(SimulatedNode::start);
        pass(Duration.ofSeconds(5).toNanos());
        leader = nodes.indexOf(
                nodes.stream().filter(SimulatedNode::isServing).findFirst().orElseThrow());
    }

    private void pass(long nanos) {
        long end = time.now() + nanos;
        while (time.proceed(end)) {
            assertThat(violations.all()).isEmpty();
        }
    }

    /** Sends a request, and passes on the round trips until its answer. */
    private <T> void call(ClientRequest<T> request, DoubleConsumer onAnswer) {
        long sent = time.now();
        network.send(
                CLIENT,
                leader,
                () -> nodes.get(leader).serve(CLIENT, request, reply -> {
                    assertThat(reply).isInstanceOf(Reply.Answered.class);
                    network.send(leader, CLIENT, () -> onAnswer.accept((time.now() - sent) / (double) ROUND_TRIP));
                }));
    }

    private RequestIdentity identity() {
        return new RequestIdentity.Identified(new RequestId(1, ++lastRequest), 0);
    }

    private ClientRequest<Outcome> acquire(String name, String owner) {
        Command command =
                new Command.Acquire(new LeaseOwner.OneShot(owner), new LockName(name), identity(), MINUTE, MINUTE, "");
        return (store, classification) -> store.acquire(command, Duration.ofMinutes(1), classification);
    }

    private ClientRequest<Outcome> release(String name, String owner) {
        Command command =
                new Command.Release(new LeaseOwner.OneShot(owner), new LockName(name), identity(), Optional.empty());
        return (store, classification) -> store.submit(command, classification);
    }

    @Test
    void an_acquire_a_read_and_a_hand_off_take_two_round_trips_beside_each_other() {
        List<Double> acquires = new ArrayList<>();
        List<Double> reads = new ArrayList<>();
        List<Double> handOffs = new ArrayList<>();
        // Each of these waiters releases the lock as soon as it has it.
        long[] grantedAt = {0};
        for (int i = 0; i < REQUESTS / 10; i++) {
            String owner = "waiter " + i;
            call(acquire("one", owner), unused -> {
                if (grantedAt[0] > 0) {
                    handOffs.add((time.now() - grantedAt[0]) / (double) ROUND_TRIP);
                }
                grantedAt[0] = time.now();
                call(release("one", owner), unusedToo -> {});
            });
        }
        for (int i = 0; i < REQUESTS; i++) {
            pass(random.between(0, 25 * MILLISECOND));
            call(acquire("lock " + i, "a"), acquires::add);
            pass(random.between(0, 25 * MILLISECOND));
            call((store, classification) -> store.read(LockTable::lockCount, classification), reads::add);
        }
        pass(10 * ROUND_TRIP);

        assertTwoRoundTrips("acquires", acquires, REQUESTS);
        assertTwoRoundTrips("reads", reads, REQUESTS);
        assertTwoRoundTrips("hand-offs", handOffs, REQUESTS / 10 - 1);
    }

    private static void assertTwoRoundTrips(String what, List<Double> trips, int count) {
        List<Double> sorted = trips.stream().sorted().toList();
        assertThat(sorted).as(what).hasSize(count);
        assertThat(sorted.get(count / 2)).as("median of the " + what).isBetween(2.0, 2.1);
        assertThat(sorted.getLast()).as("longest of the " + what).isLessThan(2.3);
    }
}
