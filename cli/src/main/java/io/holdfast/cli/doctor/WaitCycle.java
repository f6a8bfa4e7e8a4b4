package io.holdfast.cli.doctor;

import io.holdfast.client.WaitEdge;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds clients that wait for each other. */
final class WaitCycle {
    private WaitCycle() {}

    private record Party(String id, boolean isSession) {
        static Party waiter(WaitEdge edge) {
            return new Party(edge.waiter(), edge.waiterIsSession());
        }

        static Party blocker(WaitEdge edge) {
            return new Party(edge.blocker(), edge.blockerIsSession());
        }
    }

    /** {@return the edges of one cycle, in their order; empty if there is none} */
    static List<WaitEdge> in(List<WaitEdge> edges) {
        // A client that waits for nobody can end, and so can then those that wait only for it.
        List<WaitEdge> stuck = new ArrayList<>(edges);
        boolean isShrinking = true;
        while (isShrinking) {
            Set<Party> waiting = stuck.stream().map(Party::waiter).collect(Collectors.toSet());
            isShrinking = stuck.removeIf(edge -> !waiting.contains(Party.blocker(edge)));
        }
        Map<Party, WaitEdge> next = new HashMap<>();
        stuck.forEach(edge -> next.putIfAbsent(Party.waiter(edge), edge));
        List<WaitEdge> path = new ArrayList<>();
        WaitEdge edge = stuck.isEmpty() ? null : next.get(Party.waiter(stuck.getFirst()));
        while (edge != null && !path.contains(edge)) {
            path.add(edge);
            edge = next.get(Party.blocker(edge));
        }
        return edge == null ? List.of() : path.subList(path.indexOf(edge), path.size());
    }
}
