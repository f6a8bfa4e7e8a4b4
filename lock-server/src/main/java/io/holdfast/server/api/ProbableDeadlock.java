package io.holdfast.server.api;

import io.holdfast.core.LockTable;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.WaitForEdge;
import io.holdfast.core.view.WaiterView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Finds processes that wait for each other, although each of their locks has an owner of its own.
 *
 * <p>The threads of busy processes form such cycles all the time, and resolve them. So only waits and holds count that
 * have lasted for a while, and a process that waits for itself does not count. Neither does a semaphore, of which any
 * holder can release a permit, nor a waiter that blocks no thread or publishes a value.
 */
final class ProbableDeadlock {
    static final long MIN_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Limits the time for which the search reads the lock table. */
    private static final int MAX_CLIENTS = 50_000;

    /** Limits the work for locks with many holders and many waiters. */
    private static final int MAX_PAIRS = 200_000;

    private record Step(WaitForEdge edge, String waiter, String holder) {}

    private ProbableDeadlock() {}

    /** {@return the locks that the search needs; empty if they have too many clients} */
    static Optional<List<LockView>> locksOf(LockTable table) {
        return table.stalledLocks(MIN_AGE_NANOS, MAX_CLIENTS);
    }

    /**
     * Searches for a cycle.
     *
     * @param name the lock through which it must pass; empty for any cycle
     * @return its edges in their order, each from a waiter to a holder, or no edge; empty if the search was cut short
     */
    static Optional<List<WaitForEdge>> among(List<LockView> locks, String name) {
        return steps(locks).map(it -> name.isEmpty() ? cycle(it) : cycleThrough(name, it));
    }

    /** Follows the waits from the holders of a lock, breadth first, until one leads back to the same holder. */
    private static List<WaitForEdge> cycleThrough(String name, Map<String, List<Step>> steps) {
        List<String> holders = steps.values().stream()
                .flatMap(List::stream)
                .filter(it -> it.edge.name().value().equals(name))
                .map(Step::holder)
                .distinct()
                .toList();
        Set<String> visited = new HashSet<>();
        for (String holder : holders) {
            Map<String, Step> reachedBy = new HashMap<>();
            Deque<Step> open = new ArrayDeque<>(steps.getOrDefault(holder, List.of()));
            while (!open.isEmpty()) {
                Step next = open.remove();
                if (next.holder.equals(holder)) {
                    if (next.edge.name().value().equals(name)) {
                        List<WaitForEdge> cycle = new ArrayList<>();
                        for (Step step = next; step != null; step = reachedBy.get(step.waiter)) {
                            cycle.add(step.edge);
                        }
                        return cycle.reversed();
                    }
                } else if (visited.add(next.holder)) {
                    reachedBy.put(next.holder, next);
                    open.addAll(steps.getOrDefault(next.holder, List.of()));
                }
            }
        }
        return List.of();
    }

    private static List<WaitForEdge> cycle(Map<String, List<Step>> steps) {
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

    /** {@return for each process that holds one of the locks, its waits for other processes; empty if too many} */
    private static Optional<Map<String, List<Step>>> steps(List<LockView> locks) {
        List<Map<String, HoldView>> holdersOfLocks =
                locks.stream().map(ProbableDeadlock::holdersByProcess).toList();
        Set<String> holding = new HashSet<>();
        holdersOfLocks.forEach(it -> holding.addAll(it.keySet()));
        Map<String, List<Step>> steps = new LinkedHashMap<>();
        int pairs = 0;
        for (int i = 0; i < locks.size(); i++) {
            LockView lock = locks.get(i);
            Map<String, HoldView> holders = holdersOfLocks.get(i);
            Set<String> waiting = new HashSet<>();
            for (WaiterView waiter : lock.waiters()) {
                String process = ClientKeys.process(waiter.owner(), waiter.label());
                if (!waiter.terms().value().isEmpty() || !holding.contains(process) || !waiting.add(process)) {
                    continue;
                }
                pairs += holders.size();
                if (pairs > MAX_PAIRS) {
                    return Optional.empty();
                }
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
        return Optional.of(steps);
    }

    private static Map<String, HoldView> holdersByProcess(LockView lock) {
        Map<String, HoldView> holders = new LinkedHashMap<>();
        lock.holders().stream()
                .filter(it -> it.heldNanos() >= MIN_AGE_NANOS)
                .forEach(it -> holders.putIfAbsent(ClientKeys.process(it.owner(), it.label()), it));
        return holders;
    }
}
