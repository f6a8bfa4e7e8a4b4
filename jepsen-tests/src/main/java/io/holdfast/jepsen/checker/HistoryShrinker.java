package io.holdfast.jepsen.checker;

import static java.util.stream.Collectors.groupingBy;

import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Removes operations from a history as long as it still breaks a rule, so that a person can read the rest.
 *
 * <p>It removes only what can be removed from every correct history without breaking a rule: the end, reads and
 * refusals, and whole holds that nothing else refers to. So the rest is a violation by itself.
 */
public final class HistoryShrinker {
    private final Checker checker;

    /** Reduces the violations of one rule. */
    public HistoryShrinker(Checker checker) {
        this.checker = checker;
    }

    /** {@return a small part of the history that also breaks the rule; the whole history if it keeps the rule} */
    public RunHistory shrink(RunHistory history) {
        if (keeps(history.operations())) {
            return history;
        }
        List<Operation> rest = earliest(oneLock(history));
        rest = without(rest, reads(rest));
        return new RunHistory(without(rest, holds(rest)));
    }

    private boolean keeps(List<Operation> operations) {
        return checker.check(new RunHistory(operations)).valid();
    }

    /** Most rules are about one lock at a time. */
    private List<Operation> oneLock(RunHistory history) {
        return history.operations().stream().collect(groupingBy(Operation::lock)).values().stream()
                .sorted(Comparator.comparingInt(List::size))
                .filter(ofOneLock -> !keeps(ofOneLock))
                .findFirst()
                .orElse(history.operations());
    }

    /** Finds the earliest time at which the history breaks the rule, by bisection. */
    private List<Operation> earliest(List<Operation> operations) {
        List<Long> moments = operations.stream()
                .map(Operation::completedNanos)
                .filter(it -> it != Operation.NEVER)
                .sorted()
                .toList();
        int kept = -1;
        int broken = moments.size() - 1;
        while (broken - kept > 1) {
            int middle = (kept + broken) >>> 1;
            if (keeps(asOf(operations, moments.get(middle)))) {
                kept = middle;
            } else {
                broken = middle;
            }
        }
        List<Operation> then = asOf(operations, moments.get(broken));
        return keeps(then) ? operations : then;
    }

    private static List<Operation> asOf(List<Operation> operations, long nanos) {
        return operations.stream()
                .filter(operation -> operation.invokedNanos() <= nanos)
                .map(operation -> operation.completedNanos() <= nanos ? operation : operation.stillOpen())
                .toList();
    }

    private static List<Set<Operation>> reads(List<Operation> operations) {
        return operations.stream()
                .filter(it -> it.action() == Action.READ
                        || it.answer() == Answer.FAILED
                        || (it.action() == Action.ACQUIRE && it.answer() == Answer.NO))
                .map(Set::of)
                .toList();
    }

    /** Each hold with all operations about it, and with the refusals that it can explain. */
    private static List<Set<Operation>> holds(List<Operation> operations) {
        List<Set<Operation>> holds = new ArrayList<>();
        for (Operation grant : operations) {
            if (grant.did(Action.ACQUIRE)) {
                long token = RecordedHold.leaseOf(grant).token();
                Predicate<Operation> refersToIt = it -> it.token() == token
                        || it.seen().contains(token)
                        || (it.action() == Action.ACQUIRE && it.answer() == Answer.NO);
                Set<Operation> hold = new HashSet<>();
                hold.add(grant);
                operations.stream().filter(refersToIt).forEach(hold::add);
                holds.add(hold);
            }
        }
        return holds;
    }

    /** Removes as many of the parts as possible: first half of them at a time, then a quarter, and so on. */
    private List<Operation> without(List<Operation> operations, List<Set<Operation>> parts) {
        List<Operation> rest = operations;
        for (int size = Math.max(1, parts.size()); size >= 1; size /= 2) {
            for (int from = 0; from < parts.size(); from += size) {
                Set<Operation> left = new HashSet<>();
                parts.subList(from, Math.min(parts.size(), from + size)).forEach(left::addAll);
                List<Operation> next =
                        rest.stream().filter(it -> !left.contains(it)).toList();
                if (next.size() < rest.size() && !keeps(next)) {
                    rest = next;
                }
            }
        }
        return rest;
    }
}
