package io.holdfast.jepsen.sim.raft;

import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import io.holdfast.jepsen.sim.world.SimulatedNetwork;
import org.jspecify.annotations.Nullable;

/** All peers of one Raft group. The address of each peer in the network is its number. */
public final class RaftGroup {
    private final SimulatedNetwork network;
    private final RaftTimes times;

    /** The running peers. */
    private final @Nullable RaftPeer[] peers;

    /** Creates a group without peers. */
    public RaftGroup(SimulatedNetwork network, int size, RaftTimes times) {
        this.network = network;
        this.times = times;
        this.peers = new RaftPeer[size];
    }

    int size() {
        return peers.length;
    }

    long roundTripNanos() {
        return network.shortestRoundTripNanos();
    }

    RaftTimes times() {
        return times;
    }

    /** Starts a peer with the data on its disk, for the first time or after a crash. */
    public RaftPeer start(int id, SimulatedHost host, Disk disk, SeededRandom random, Machine machine) {
        RaftPeer peer = new RaftPeer(this, id, host, disk, random, machine);
        peers[id] = peer;
        return peer;
    }

    /** Sends a message to a peer. While the network is bad, some messages arrive twice. */
    void send(int from, int to, Message message) {
        for (int copies = network.repeats() ? 2 : 1; copies > 0; copies--) {
            network.send(from, to, () -> {
                RaftPeer peer = peers[to];
                if (peer != null) {
                    peer.receive(message);
                }
            });
        }
    }
}
