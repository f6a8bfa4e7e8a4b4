package io.holdfast.client;

import java.util.List;

/**
 * Which clients wait for which, at the time of the response.
 *
 * @param edges one for each pair
 * @param isCut whether there are more
 * @param probableDeadlock a cycle of processes that have waited for each other for at least 5 s; empty if there is
 *     none. Another thread of such a process can still release its lock
 * @param hasAllDeadlocks whether the edges contain each deadlock of the store, even if they are cut
 */
public record WaitGraph(List<WaitEdge> edges, boolean isCut, List<WaitEdge> probableDeadlock, boolean hasAllDeadlocks) {
    /** Copies the list. */
    public WaitGraph {
        edges = List.copyOf(edges);
        probableDeadlock = List.copyOf(probableDeadlock);
    }
}
