package io.holdfast.jepsen.checker;

import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.groupingBy;

import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RunHistory;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The part of {@link MutualExclusion} for holders that ask the client library whether they hold an exclusive lock. */
final class ReportedHolds {
    private ReportedHolds() {}

    /**
     * The time in which a hold was certainly reported as held: from the end of its first check to the start of its
     * last.
     */
    private record Period(Operation first, Operation last) {
        long fromNanos() {
            return first.completedNanos();
        }

        long untilNanos() {
            return last.invokedNanos();
        }

        /** A single check lies inside another period only if it begins and ends there. */
        boolean overlaps(Period other) {
            return fromNanos() < other.untilNanos() && other.fromNanos() < untilNanos();
        }

        String brief() {
            return "the " + first.note() + " of " + first.client() + " (token " + first.token() + ", "
                    + fromNanos() / 1_000_000 + ".." + untilNanos() / 1_000_000 + "ms)";
        }
    }

    /**
     * Finds locks that were reported as held to two holders at the same time.
     *
     * @return the number of holds
     */
    static int check(RunHistory history, List<String> problems) {
        Map<String, Map<Long, List<Operation>>> byLock = history.operations().stream()
                .filter(it -> it.did(Action.RELY))
                .collect(groupingBy(Operation::lock, TreeMap::new, groupingBy(Operation::token)));
        byLock.forEach((lock, byToken) -> {
            List<Period> periods = byToken.values().stream()
                    .map(checks -> new Period(
                            Collections.min(checks, comparingLong(Operation::completedNanos)),
                            Collections.max(checks, comparingLong(Operation::invokedNanos))))
                    .sorted(comparingLong(Period::fromNanos))
                    .toList();
            for (int i = 0; i < periods.size(); i++) {
                Period one = periods.get(i);
                for (int j = i + 1; j < periods.size() && periods.get(j).fromNanos() < one.untilNanos(); j++) {
                    if (one.overlaps(periods.get(j))) {
                        problems.add(lock + " was reported as held to " + one.brief() + " and to "
                                + periods.get(j).brief());
                    }
                }
            }
        });
        return byLock.values().stream().mapToInt(Map::size).sum();
    }
}
