package io.holdfast.jepsen.checker;

import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * No two clients rely on the same lock at the same time, unless both share it or there are enough permits.
 *
 * <p>A client relies on a lock from the answer that granted a lease until its own deadline, or until it releases or
 * gives up the lock. A paused client relies on it until its deadline, too; fencing tokens protect against what it does
 * later. A holder of a lock, set or session that the client library renews relies on it as long as the library reports
 * it as held.
 */
public final class MutualExclusion implements Checker {
    @Override
    public String name() {
        return "mutual-exclusion";
    }

    @Override
    public Verdict check(Evidence evidence) {
        RunHistory history = evidence.history();
        List<RecordedHold> holdings = RecordedHold.of(history);
        List<String> problems = new ArrayList<>();
        holdings.stream()
                .collect(groupingBy(RecordedHold::lock))
                .values()
                .forEach(ofOneLock -> compatible(ofOneLock, problems));
        int reported = ReportedHolds.check(history, problems);
        return new Verdict(name(), holdings.size() + reported, problems);
    }

    private static void compatible(List<RecordedHold> ofOneLock, List<String> problems) {
        List<Belief> beliefs = ofOneLock.stream()
                .flatMap(holding -> beliefs(holding).stream())
                .sorted(comparingLong(Belief::fromNanos))
                .toList();
        List<Belief> present = new ArrayList<>();
        for (Belief belief : beliefs) {
            present.removeIf(other -> other.untilNanos() <= belief.fromNanos());
            Set<RecordedHold> others = new LinkedHashSet<>();
            present.forEach(other -> others.add(other.holding()));
            others.remove(belief.holding());
            if (!belief.holding()
                    .mode()
                    .fitsBeside(others.stream().map(RecordedHold::mode).toList())) {
                problems.add(text(belief, present));
            }
            present.add(belief);
        }
    }

    private static String text(Belief belief, List<Belief> present) {
        return present.stream()
                .filter(other -> !other.holding().equals(belief.holding()))
                .map(other -> "two clients relied on " + belief.holding().lock() + " for "
                        + (Math.min(other.untilNanos(), belief.untilNanos()) - belief.fromNanos()) / 1_000 + " us: "
                        + other.brief() + " and " + belief.brief())
                .collect(joining("; "));
    }

    private static List<Belief> beliefs(RecordedHold holding) {
        return holding.extensions().stream()
                .map(given -> new Belief(
                        holding,
                        given.completedNanos(),
                        Math.min(RecordedHold.leaseOf(given).deadlineNanos(), holding.givenUpNanos())))
                .filter(belief -> belief.fromNanos() < belief.untilNanos())
                .toList();
    }

    private record Belief(RecordedHold holding, long fromNanos, long untilNanos) {
        String brief() {
            return holding.grant().brief() + " (relied on it " + fromNanos / 1_000_000 + ".." + untilNanos / 1_000_000
                    + "ms)";
        }
    }
}
