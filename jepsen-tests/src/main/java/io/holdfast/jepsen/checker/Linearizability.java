package io.holdfast.jepsen.checker;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * There is one order of all operations on a lock in which each took effect at one moment between its start and its end
 * (Herlihy and Wing). This covers exclusive and shared locks, semaphores and elections. No lease ends before its time.
 *
 * <p>It is enough to check each lock by itself: a history is linearizable if it is linearizable for each object. A call
 * without an answer may have taken effect at any time, or never.
 */
public final class Linearizability implements Checker {
    private static final int MOST_SHOWN = 12;

    @Override
    public String name() {
        return "linearizability";
    }

    @Override
    public Verdict check(Evidence evidence) {
        RunHistory history = evidence.history();
        List<String> undecided = new ArrayList<>();
        Verdict verdict = judge(history, Search.MOST_STATES, undecided);
        undecided.addAll(verdict.problems());
        return new Verdict(name(), verdict.operations(), undecided);
    }

    /**
     * Checks with a limit. A history with many concurrent or unanswered calls can take minutes.
     *
     * @param mostStates the highest number of states for each lock; a correct history usually needs about one per call
     * @return empty if no violation was found, but the limit was reached
     */
    public Optional<Verdict> check(RunHistory history, int mostStates) {
        List<String> undecided = new ArrayList<>();
        Verdict verdict = judge(history, mostStates, undecided);
        return undecided.isEmpty() || !verdict.valid() ? Optional.of(verdict) : Optional.empty();
    }

    private Verdict judge(RunHistory history, int mostStates, List<String> undecided) {
        Map<String, List<Operation>> byLock = history.operations().stream()
                .collect(groupingBy(Operation::lock, TreeMap::new, java.util.stream.Collectors.toList()));
        List<String> problems = new ArrayList<>();
        int judged = 0;
        for (Map.Entry<String, List<Operation>> lock : byLock.entrySet()) {
            List<Step> steps = Steps.of(lock.getValue());
            judged += (int) steps.stream().filter(Step::isCertain).count();
            switch (new Search(steps, mostStates).run()) {
                case Search.Result.Explained explained -> {}
                case Search.Result.Unexplained unexplained -> problems.add(text(lock.getKey(), unexplained));
                case Search.Result.GaveUp gaveUp ->
                    undecided.add(lock.getKey() + ": undecided after " + mostStates + " states");
            }
        }
        return new Verdict(name(), judged, problems);
    }

    private static String text(String lock, Search.Result.Unexplained unexplained) {
        return lock + ": after " + unexplained.explained() + " steps, when held by "
                + unexplained.table().brief() + ", none of these operations is possible: "
                + unexplained.stuck().stream()
                        .limit(MOST_SHOWN)
                        .map(step -> step.of().brief())
                        .collect(joining("; "));
    }
}
