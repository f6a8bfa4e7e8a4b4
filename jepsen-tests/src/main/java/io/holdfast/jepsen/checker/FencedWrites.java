package io.holdfast.jepsen.checker;

import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.groupingBy;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * No late write changes the protected numbers: each write replaces the number before it, and has a greater token. If
 * two writes replace the same number, an update was lost.
 */
public final class FencedWrites implements Checker {
    /** A write is refused if one with a greater token was accepted before it was sent. Counts the stale writes. */
    static final Checker STALE_WRITES_REFUSED = new ClusterRule(
            "stale-writes-refused",
            evidence -> (int) evidence.history().count(Action.WRITE, Answer.NO)
                    + acceptedStaleWrites(evidence).size(),
            FencedWrites::acceptedStaleWrites);

    @Override
    public String name() {
        return "fenced-writes";
    }

    @Override
    public Verdict check(Evidence evidence) {
        RunHistory history = evidence.history();
        List<Operation> done = history.operations().stream()
                .filter(o -> o.action() == Action.WRITE && o.answer() == Answer.YES)
                .toList();
        List<String> problems = new ArrayList<>();
        done.stream().collect(groupingBy(Operation::lock)).values().forEach(ofOne -> inOrder(ofOne, problems));
        return new Verdict(name(), done.size(), problems);
    }

    private static void inOrder(List<Operation> ofOne, List<String> problems) {
        Optional<Operation> last = Optional.empty();
        for (Operation write : ofOne.stream()
                .sorted(comparingLong(FencedWrites::before).thenComparing(Operation::token))
                .toList()) {
            if (last.isPresent() && before(last.get()) == before(write)) {
                problems.add("an update was lost: " + last.get().brief() + " and " + write.brief() + " both replaced "
                        + before(write));
            } else if (last.isPresent() && last.get().token() >= write.token()) {
                problems.add("a late write was accepted:  " + write.brief() + " after "
                        + last.get().brief());
            }
            last = Optional.of(write);
        }
    }

    private static List<String> acceptedStaleWrites(Evidence evidence) {
        List<Operation> accepted = evidence.history().operations().stream()
                .filter(it -> it.did(Action.WRITE))
                .toList();
        List<String> problems = new ArrayList<>();
        for (List<Operation> ofOne :
                accepted.stream().collect(groupingBy(Operation::lock)).values()) {
            for (Operation write : ofOne) {
                ofOne.stream()
                        .filter(other -> other.completedNanos() < write.invokedNanos() && other.token() > write.token())
                        .min(comparingLong(Operation::completedNanos))
                        .ifPresent(newer -> problems.add(
                                "a stale write was accepted: " + write.brief() + " after " + newer.brief()));
            }
        }
        return problems;
    }

    private static long before(Operation write) {
        return write.seen().getFirst();
    }
}
