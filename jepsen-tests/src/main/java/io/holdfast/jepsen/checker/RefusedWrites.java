package io.holdfast.jepsen.checker;

import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.groupingBy;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * A write is refused if a write with a greater token was accepted before it was sent. The verdict counts the stale
 * writes, so a run without any has not tested the fence.
 */
final class RefusedWrites implements Checker {
    static final String NAME = "stale-writes-refused";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        evidence.history().operations().stream()
                .filter(operation -> operation.did(Action.WRITE))
                .collect(groupingBy(Operation::lock))
                .values()
                .forEach(accepted -> findStale(accepted, problems));
        int refused = (int) evidence.history().count(Action.WRITE, Answer.NO);
        return new Verdict(name(), refused + problems.size(), problems);
    }

    private static void findStale(List<Operation> accepted, List<String> problems) {
        for (Operation write : accepted) {
            accepted.stream()
                    .filter(other -> other.completedNanos() < write.invokedNanos() && other.token() > write.token())
                    .min(comparingLong(Operation::completedNanos))
                    .ifPresent(newer ->
                            problems.add("a stale write was accepted: " + write.brief() + " after " + newer.brief()));
        }
    }
}
