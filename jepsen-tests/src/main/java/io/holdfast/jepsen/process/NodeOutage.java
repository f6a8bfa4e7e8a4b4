package io.holdfast.jepsen.process;

import java.util.List;

/**
 * The nodes that could not be part of a majority during a fault, because they were down, paused or cut off.
 *
 * @param nodes their names
 * @param clusterSize the number of all nodes
 * @param untilNanos when the fault was repaired and these nodes listened, in ns since the start of the history
 */
public record NodeOutage(List<String> nodes, int clusterSize, long untilNanos) {
    /** Of a fault that takes no node away. */
    public static final NodeOutage NONE = new NodeOutage(List.of(), 0, 0);

    /** Copies the list. */
    public NodeOutage {
        nodes = List.copyOf(nodes);
    }
}
