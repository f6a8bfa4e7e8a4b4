package io.holdfast.jepsen.checker;

import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.groupingBy;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A lease that was not released lasts for its full TTL after the request that granted or renewed it was sent. Until
 * then, no other client is granted the lock, and no renewal or release is refused.
 */
public final class NoEarlyExpiry implements Checker {
    @Override
    public String name() {
        return "no-early-expiry";
    }

    @Override
    public Verdict check(Evidence evidence) {
        RunHistory history = evidence.history();
        List<RecordedHold> holdings = RecordedHold.of(history);
        List<String> problems = new ArrayList<>();
        holdings.forEach(holding -> endedEarly(holding, problems));
        holdings.stream().collect(groupingBy(RecordedHold::lock)).values().forEach(ofOneLock -> {
            List<RecordedHold> byToken = ofOneLock.stream()
                    .sorted(comparingLong(RecordedHold::token))
                    .toList();
            grantedEarly(byToken, problems);
        });
        return new Verdict(name(), holdings.size(), problems);
    }

    /** Compares each grant with the earlier ones whose time was not over yet. */
    private static void grantedEarly(List<RecordedHold> byToken, List<String> problems) {
        List<RecordedHold> earlier = new ArrayList<>();
        for (RecordedHold next : byToken) {
            long granted = next.grant().completedNanos();
            List<RecordedHold> owed = earlier.stream()
                    .filter(holding -> owedUntil(holding) > granted)
                    .toList();
            if (!next.mode().fitsBeside(owed.stream().map(RecordedHold::mode).toList())) {
                owed.forEach(
                        holding -> problems.add("granted to another client " + (owedUntil(holding) - granted) / 1_000
                                + " us too early: " + holding.grant().brief() + " to "
                                + next.grant().brief()));
            }
            // Grants with a greater token happened after this request was sent.
            earlier.removeIf(holding -> owedUntil(holding) < next.grant().invokedNanos());
            earlier.add(next);
        }
    }

    private static long owedUntil(RecordedHold holding) {
        return Math.min(earliestEnd(holding), holding.givenUpNanos());
    }

    private static void endedEarly(RecordedHold holding, List<String> problems) {
        // A renewal that was sent before the release may arrive after it.
        Stream<Operation> renewals =
                holding.renewals().stream().filter(call -> call.completedNanos() <= holding.givenUpNanos());
        Stream.concat(renewals, loneEnding(holding))
                .filter(call -> call.answer() == Answer.NO && call.completedNanos() < earliestEnd(holding))
                .forEach(call ->
                        problems.add("ended too early: " + holding.grant().brief() + ", according to " + call.brief()));
    }

    /**
     * The first release, unless another one was sent at the same time, for example by an operator: that one may have
     * arrived before.
     */
    private static Stream<Operation> loneEnding(RecordedHold holding) {
        List<Operation> endings = holding.endings();
        return endings.stream()
                .limit(1)
                .filter(first -> endings.size() == 1 || endings.get(1).invokedNanos() > first.completedNanos());
    }

    /**
     * The earliest time at which the store may end the hold. All renewals count, also those that were answered late:
     * only a hold that still exists can be renewed.
     */
    private static long earliestEnd(RecordedHold holding) {
        return holding.extensions().stream()
                .mapToLong(given -> RecordedHold.leaseOf(given).earliestEndNanos())
                .max()
                .orElseThrow();
    }
}
