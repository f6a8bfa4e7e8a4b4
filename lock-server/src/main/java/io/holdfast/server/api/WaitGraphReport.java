package io.holdfast.server.api;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.WaitForEdge;
import io.holdfast.core.view.WaitForGraph;
import io.holdfast.server.api.convert.ViewMapper;
import io.holdfast.v1.ListWaitsResponse;
import io.holdfast.v1.WaitEdge;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists who waits for whom. The list is limited, but the search for deadlocks covers the whole store, and their edges
 * are the last to be left out.
 *
 * @param maxEdges the limit of the list
 * @param graph the first edges of the wait-for graph
 * @param blockers the edges that can be part of a cycle
 * @param stalled the locks for the search for a {@link ProbableDeadlock}; empty if they have too many clients
 * @param name the lock of that search; empty for all
 */
record WaitGraphReport(
        int maxEdges, WaitForGraph graph, WaitForGraph blockers, Optional<List<LockView>> stalled, String name) {
    private static final int MAX_SEARCHED_EDGES = 100_000;

    static WaitGraphReport read(LockTable table, int maxEdges, String name) {
        return new WaitGraphReport(
                maxEdges,
                table.waitForGraph(maxEdges),
                table.graphOfBlockers(MAX_SEARCHED_EDGES),
                ProbableDeadlock.locksOf(table),
                name);
    }

    /** {@return the response, without its header} Does not need the lock table. */
    ListWaitsResponse.Builder response() {
        List<WaitForEdge> deadlocks = deadlocks();
        List<WaitForEdge> all = Stream.concat(graph.edges().stream(), deadlocks.stream())
                .distinct()
                .toList();
        List<WaitEdge> edges = fitting(all);
        boolean isCut = graph.isTruncated() || edges.size() < all.size();
        if (isCut) {
            edges = fitting(
                    Stream.concat(deadlocks.stream(), all.stream()).distinct().toList());
        }
        Optional<List<WaitForEdge>> probable = stalled.flatMap(it -> ProbableDeadlock.among(it, name));
        boolean hasAllDeadlocks = !blockers.isTruncated() && edges.size() >= deadlocks.size() && probable.isPresent();
        return ListWaitsResponse.newBuilder()
                .addAllEdges(edges)
                .addAllProbableDeadlock(ViewMapper.fitting(probable.orElse(List.of()), ViewMapper::edgeWithOrigins))
                .setIsCut(isCut || !hasAllDeadlocks)
                .setHasAllDeadlocks(hasAllDeadlocks);
    }

    private List<WaitEdge> fitting(List<WaitForEdge> edges) {
        return ViewMapper.fitting(edges.subList(0, Math.min(maxEdges, edges.size())), ViewMapper::edgeWithOrigins);
    }

    /** {@return the edges of all cycles} Whole cycles come first, a certain one if there is any, to survive a cut. */
    private List<WaitForEdge> deadlocks() {
        List<WaitForEdge> all = cycles(blockers.edges());
        List<WaitForEdge> certain = cycles(all.stream()
                .filter(it -> it.blocking() == WaitForEdge.Blocking.CERTAIN)
                .toList());
        return Stream.of(oneCycle(certain), oneCycle(all), all)
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /** {@return the edges that are on cycles, or between two} */
    private static List<WaitForEdge> cycles(List<WaitForEdge> edges) {
        return withoutDeadEnds(
                withoutDeadEnds(edges, WaitForEdge::waiter, WaitForEdge::blocker),
                WaitForEdge::blocker,
                WaitForEdge::waiter);
    }

    /** Removes the edges from which each path ends at an owner without a further edge. Takes linear time. */
    private static List<WaitForEdge> withoutDeadEnds(
            List<WaitForEdge> edges, Function<WaitForEdge, LeaseOwner> from, Function<WaitForEdge, LeaseOwner> to) {
        Map<LeaseOwner, List<WaitForEdge>> arriving = edges.stream().collect(Collectors.groupingBy(to));
        Map<LeaseOwner, Integer> leaving = new HashMap<>();
        edges.forEach(edge -> leaving.merge(from.apply(edge), 1, Integer::sum));
        Set<LeaseOwner> ends = new HashSet<>(arriving.keySet());
        ends.removeAll(leaving.keySet());
        Deque<LeaseOwner> open = new ArrayDeque<>(ends);
        while (!open.isEmpty()) {
            for (WaitForEdge edge : arriving.getOrDefault(open.remove(), List.of())) {
                LeaseOwner owner = from.apply(edge);
                if (leaving.merge(owner, -1, Integer::sum) == 0) {
                    ends.add(owner);
                    open.add(owner);
                }
            }
        }
        return edges.stream().filter(edge -> !ends.contains(to.apply(edge))).toList();
    }

    /** {@return one cycle among edges without dead ends, in its order} */
    private static List<WaitForEdge> oneCycle(List<WaitForEdge> edges) {
        Map<LeaseOwner, WaitForEdge> next = new HashMap<>();
        edges.forEach(edge -> next.putIfAbsent(edge.waiter(), edge));
        Map<LeaseOwner, WaitForEdge> path = new LinkedHashMap<>();
        WaitForEdge edge = edges.isEmpty() ? null : edges.getFirst();
        while (edge != null && path.putIfAbsent(edge.waiter(), edge) == null) {
            edge = next.get(edge.blocker());
        }
        List<WaitForEdge> walked = new ArrayList<>(path.values());
        return edge == null ? List.of() : walked.subList(walked.indexOf(edge), walked.size());
    }
}
