package io.holdfast.jepsen.sim.world;

import java.util.ArrayList;
import java.util.List;

/**
 * Delivers messages between hosts. Each has its own delay, so that one can overtake another. Messages are lost if the
 * link is cut, and some are lost while the network is bad.
 */
public final class SimulatedNetwork {
    private final Timeline time;
    private final SeededRandom random;
    private final long distanceNanos;
    private final long usualNanos;
    private final List<SimulatedHost> hosts = new ArrayList<>();

    /** How many faults cut each link, by sender and receiver. */
    private final int[][] cuts;

    private int badness;

    /**
     * Creates a network without faults.
     *
     * @param size the highest number of hosts
     * @param distanceNanos the part of the delay of a message that never changes
     * @param usualNanos the usual time that a message needs besides that
     */
    public SimulatedNetwork(Timeline time, SeededRandom random, int size, long distanceNanos, long usualNanos) {
        this.time = time;
        this.random = random;
        this.distanceNanos = distanceNanos;
        this.usualNanos = usualNanos;
        this.cuts = new int[size][size];
    }

    /** Adds a host, and returns its address. */
    public int add(SimulatedHost host) {
        hosts.add(host);
        return hosts.size() - 1;
    }

    /** {@return the number of hosts} */
    public int size() {
        return hosts.size();
    }

    /** {@return the shortest time of a message and its reply, in ns} */
    public long shortestRoundTripNanos() {
        return 2 * (distanceNanos + usualNanos / 4);
    }

    /** Sends a message, which can be lost. */
    public void send(int from, int to, Runnable delivery) {
        if (cuts[from][to] > 0 || (badness > 0 && random.oneIn(8))) {
            return;
        }
        long delay = distanceNanos + random.about(badness > 0 ? 200 * usualNanos : usualNanos);
        time.after(delay, () -> hosts.get(to).receive(delivery));
    }

    /** {@return whether the next message is sent twice} */
    public boolean repeats() {
        return badness > 0 && random.oneIn(8);
    }

    /** Delivers a copy of a message after a long delay, whatever happens to the sender and the link. */
    public void sendLater(int to, long nanos, Runnable delivery) {
        time.after(nanos, () -> hosts.get(to).receive(delivery));
    }

    /** Cuts or repairs a link in one direction. A link that was cut twice must be repaired twice. */
    public void cut(int from, int to, boolean isCut) {
        cuts[from][to] += isCut ? 1 : -1;
    }

    /** Makes the network bad, with long delays and losses, or good again. */
    public void makeBad(boolean isBad) {
        badness += isBad ? 1 : -1;
    }
}
