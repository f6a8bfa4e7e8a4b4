package io.holdfast.cli.output;

import io.holdfast.client.WaitEdge;
import io.holdfast.client.WaitGraph;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Clients that wait for each other.
 *
 * @param edges the cycle in its order
 * @param isProbable whether the cycle can still end by itself, or its threads need not be blocked
 */
public record WaitCycle(List<WaitEdge> edges, boolean isProbable) {
    /** What to say if a graph shows no deadlock, but does not {@linkplain WaitGraph#hasAllDeadlocks have all}. */
    public static final String UNKNOWN = "too many clients wait to tell whether there is a deadlock";

    /** {@return a deadlock in a graph; a certain one if there is any} */
    public static Optional<WaitCycle> of(WaitGraph graph) {
        return all(graph, WaitCycle::in).findFirst();
    }

    /** {@return a deadlock that has a lock in its cycle} */
    public static Optional<WaitCycle> through(String name, WaitGraph graph) {
        return all(graph, edges -> through(name, edges))
                .filter(it -> it.edges.stream().anyMatch(edge -> edge.name().equals(name)))
                .findFirst();
    }

    private static List<WaitEdge> through(String name, List<WaitEdge> edges) {
        Map<Party, List<WaitEdge>> waits = edges.stream().collect(Collectors.groupingBy(Party::waiter));
        return edges.stream()
                .filter(it -> it.name().equals(name))
                .map(it -> shortestCycle(it, waits))
                .filter(it -> !it.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    /** {@return the shortest cycle that begins with an edge; empty if there is none} */
    private static List<WaitEdge> shortestCycle(WaitEdge first, Map<Party, List<WaitEdge>> waits) {
        Map<Party, WaitEdge> reachedBy = new HashMap<>();
        Deque<WaitEdge> open = new ArrayDeque<>(List.of(first));
        while (!open.isEmpty()) {
            WaitEdge edge = open.remove();
            if (Party.blocker(edge).equals(Party.waiter(first))) {
                List<WaitEdge> cycle = new ArrayList<>();
                for (WaitEdge step = edge; step != null; step = reachedBy.get(Party.waiter(step))) {
                    cycle.add(step);
                }
                return List.copyOf(cycle.reversed());
            }
            if (reachedBy.putIfAbsent(Party.blocker(edge), edge) == null) {
                open.addAll(waits.getOrDefault(Party.blocker(edge), List.of()));
            }
        }
        return List.of();
    }

    private static Stream<WaitCycle> all(WaitGraph graph, UnaryOperator<List<WaitEdge>> search) {
        List<WaitEdge> blocked = graph.edges().stream()
                .filter(it -> it.blocking() != WaitEdge.Blocking.NONE)
                .toList();
        List<WaitEdge> certain = blocked.stream()
                .filter(it -> it.blocking() == WaitEdge.Blocking.CERTAIN)
                .toList();
        return Stream.of(
                        new WaitCycle(search.apply(certain), false),
                        new WaitCycle(search.apply(blocked), true),
                        new WaitCycle(graph.probableDeadlock(), true))
                .filter(it -> !it.edges.isEmpty());
    }

    /** {@return what it is, and then a line for each edge} */
    public List<String> lines() {
        String head = isProbable
                ? "probable deadlock: these processes wait for each other, unless another thread of one of them releases its lock."
                        + " Standbys that wait for a lock to become leader look the same, and need no action"
                : "deadlock: these clients wait for each other until one of them releases a lock or gives up";
        return Stream.concat(Stream.of(head), edges.stream().map(LockText::edge))
                .toList();
    }

    /** {@return the cycle for scripts} */
    public JsonObject json() {
        return new JsonObject()
                .put("isProbable", isProbable)
                .put("edges", edges.stream().map(LockJson::edge).toList());
    }

    private record Party(String id, boolean isSession) {
        static Party waiter(WaitEdge edge) {
            return new Party(edge.waiter(), edge.waiterIsSession());
        }

        static Party blocker(WaitEdge edge) {
            return new Party(edge.blocker(), edge.blockerIsSession());
        }
    }

    /** {@return the edges of one cycle, in their order; empty if there is none} */
    public static List<WaitEdge> in(List<WaitEdge> edges) {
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
