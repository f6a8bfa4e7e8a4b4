package io.holdfast.core.view;

import java.util.List;

/**
 * The current wait-for graph. The first waiter of a lock waits for all its holders, and each other waiter for the one
 * directly ahead.
 *
 * @param edges the edges, sorted by lock name and queue order
 * @param isTruncated whether there are more edges
 */
public record WaitForGraph(List<WaitForEdge> edges, boolean isTruncated) {
    public WaitForGraph {
        edges = List.copyOf(edges);
    }
}
