package io.holdfast.server.api;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.WaitForEdge;
import io.holdfast.core.view.WaitForGraph;
import io.holdfast.core.view.WaiterView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Finds processes that wait for each other, although each of their locks has an owner of its own.
 *
 * <p>The threads of busy processes form such cycles all the time, and resolve them. So only waits and holds count that
 * have lasted for a while, and a process that waits for itself does not count. Neither does a semaphore, of which any
 * holder can release a permit, nor a waiter that blocks no thread or publishes a value.
 */
final class ProbableDeadlock {
    static final long MIN_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Limits the work for locks with many holders and many waiters. */
    private static final int MAX_PAIRS = 20_000;

    /** A lock, and those of its waiters whose threads can be blocked. */
    record BlockedLock(LockName name, List<HoldView> holders, List<WaiterView> waiters) {}

    private record Step(WaitForEdge edge, String waiter, String holder) {}

    private ProbableDeadlock() {}

    /** {@return the locks of a graph, without the one at which it was cut} They are no larger than the graph. */
    static List<BlockedLock> locksOf(WaitForGraph graph, LockTable table) {
        List<LockName> names =
                graph.edges().stream().map(WaitForEdge::name).distinct().toList();
        Map<LockName, Set<LeaseOwner>> blocked = graph.edges().stream()
                .filter(it -> it.blocking() != WaitForEdge.Blocking.NONE)
                .collect(Collectors.groupingBy(
                        WaitForEdge::name, Collectors.mapping(WaitForEdge::waiter, Collectors.toSet())));
        return names.subList(0, Math.max(0, names.size() - (graph.isTruncated() ? 1 : 0))).stream()
                .flatMap(name -> table.lock(name, graph.edges().size()).stream())
                .map(lock -> withWaiters(lock, blocked.getOrDefault(lock.name(), Set.of())))
                .toList();
    }

    private static BlockedLock withWaiters(LockView lock, Set<LeaseOwner> owners) {
        List<WaiterView> blocked = lock.waiters().stream()
                .filter(it -> owners.contains(it.owner()) && it.terms().value().isEmpty())
                .toList();
        return new BlockedLock(lock.name(), lock.holders(), blocked);
    }

    /** {@return the edges of one cycle in their order, each from a waiter to a holder; empty if there is none} */
    static List<WaitForEdge> among(List<BlockedLock> locks) {
        Map<String, List<Step>> steps = steps(locks);
        Set<String> visited = new HashSet<>();
        for (String first : steps.keySet()) {
            // A depth-first search. The path has one step less than there are iterators.
            Deque<Step> path = new ArrayDeque<>();
            Deque<Iterator<Step>> open = new ArrayDeque<>();
            Set<String> onPath = new HashSet<>(Set.of(first));
            if (visited.add(first)) {
                open.add(steps.getOrDefault(first, List.of()).iterator());
            }
            while (!open.isEmpty()) {
                if (!open.getLast().hasNext()) {
                    open.removeLast();
                    onPath.remove(path.isEmpty() ? first : path.removeLast().holder);
                    continue;
                }
                Step next = open.getLast().next();
                if (onPath.contains(next.holder)) {
                    path.add(next);
                    return path.stream()
                            .dropWhile(it -> !it.waiter.equals(next.holder))
                            .map(Step::edge)
                            .toList();
                }
                if (visited.add(next.holder)) {
                    path.add(next);
                    onPath.add(next.holder);
                    open.add(steps.getOrDefault(next.holder, List.of()).iterator());
                }
            }
        }
        return List.of();
    }

    /** {@return for each process, its waits for other processes} */
    private static Map<String, List<Step>> steps(List<BlockedLock> locks) {
        Map<String, List<Step>> steps = new LinkedHashMap<>();
        int pairs = 0;
        for (BlockedLock lock : locks) {
            Map<String, HoldView> holders = new LinkedHashMap<>();
            lock.holders().stream()
                    .filter(it ->
                            it.heldNanos() >= MIN_AGE_NANOS && it.terms().mode().capacity() == 0)
                    .forEach(it -> holders.putIfAbsent(ClientKeys.process(it.owner(), it.label()), it));
            for (WaiterView waiter : lock.waiters()) {
                if (holders.isEmpty() || waiter.waitedNanos() < MIN_AGE_NANOS || pairs > MAX_PAIRS) {
                    break; // the later ones are younger
                }
                pairs += holders.size();
                String process = ClientKeys.process(waiter.owner(), waiter.label());
                holders.forEach((other, hold) -> {
                    if (!other.equals(process)) {
                        WaitForEdge edge = new WaitForEdge(
                                waiter.owner(),
                                waiter.label(),
                                lock.name(),
                                hold.owner(),
                                hold.label(),
                                true,
                                WaitForEdge.Blocking.PROBABLE);
                        steps.computeIfAbsent(process, it -> new ArrayList<>()).add(new Step(edge, process, other));
                    }
                });
            }
        }
        return steps;
    }
}
