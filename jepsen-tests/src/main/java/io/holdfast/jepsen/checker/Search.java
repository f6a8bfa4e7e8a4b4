package io.holdfast.jepsen.checker;

import io.holdfast.jepsen.checker.Step.Effect;
import io.holdfast.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Searches for an order of steps that is possible with a correct lock, and in which no step comes after one that
 * started only after its end.
 *
 * <p>This is the algorithm of Wing and Gong (Testing and Verifying Concurrent Objects, 1993) with the improvement of
 * Lowe (Testing for Linearizability, 2017): a state that was reached by the same steps in another order is not visited
 * again. A step that changes nothing is taken as soon as it is possible.
 */
final class Search {
    /** Enough for any history of real clients. A correct history usually needs about one state per step. */
    static final int MOST_STATES = 2_000_000;

    /** The result. */
    sealed interface Result {
        /** There is such an order. */
        record Explained() implements Result {}

        /**
         * There is no such order.
         *
         * @param explained the highest number of certain steps in a possible order
         * @param table the holders after these steps
         * @param stuck the next steps, none of which is possible; the one that had to end first comes first
         */
        record Unexplained(int explained, Table table, List<Step> stuck) implements Result {}

        /** The search reached its limit. */
        record GaveUp() implements Result {}
    }

    private record Visited(BitSet taken, Table table) {}

    /** A state, the steps that led to it, and the possible next steps. */
    private static final class Frame {
        final Table table;
        final List<Integer> takenHere;
        final List<Integer> choices;
        int next;

        Frame(Table table, List<Integer> takenHere, List<Integer> choices) {
            this.table = table;
            this.takenHere = takenHere;
            this.choices = choices;
        }
    }

    private final List<Step> steps;
    private final int mostStates;
    private final Set<Long> toldTokens;
    private final int certain;
    private final BitSet taken = new BitSet();
    private final Set<Visited> visited = new HashSet<>();
    private int certainTaken;
    private Optional<Result.Unexplained> farthest = Optional.empty();

    /**
     * Prepares the search.
     *
     * @param steps in the order of their earliest time
     * @param mostStates the limit
     */
    Search(List<Step> steps, int mostStates) {
        this.mostStates = mostStates;
        this.steps = steps;
        this.toldTokens = steps.stream()
                .flatMap(step -> step.effect() instanceof Effect.Grant grant && grant.token() > 0
                        ? java.util.stream.Stream.of(grant.token())
                        : java.util.stream.Stream.empty())
                .collect(Collectors.toUnmodifiableSet());
        this.certain = (int) steps.stream().filter(Step::isCertain).count();
    }

    /** {@return whether there is such an order} */
    Result run() {
        List<Frame> path = new ArrayList<>();
        path.add(enter(Table.FREE, new ArrayList<>()));
        while (!path.isEmpty()) {
            if (certainTaken == certain) {
                return new Result.Explained();
            }
            if (visited.size() > mostStates) {
                return new Result.GaveUp();
            }
            Frame frame = path.getLast();
            if (frame.next == frame.choices.size()) {
                path.removeLast();
                frame.takenHere.forEach(this::giveBack);
                continue;
            }
            int choice = frame.choices.get(frame.next++);
            Optional<Table> after = frame.table.after(steps.get(choice).effect(), toldTokens);
            if (after.isPresent()) {
                step(path, choice, after.get());
            }
        }
        return farthest.<Result>map(it -> it).orElseThrow();
    }

    private void step(List<Frame> path, int choice, Table after) {
        List<Integer> takenHere = new ArrayList<>();
        take(choice, takenHere);
        if (visited.add(new Visited((BitSet) taken.clone(), after))) {
            path.add(enter(after, takenHere));
        } else {
            takenHere.forEach(this::giveBack);
        }
    }

    /**
     * Takes all steps that are possible and change nothing, skips those that are no longer possible, and finds the next
     * ones.
     */
    private Frame enter(Table table, List<Integer> takenHere) {
        boolean hasMoved = true;
        List<Integer> open = List.of();
        while (hasMoved) {
            hasMoved = false;
            open = open();
            for (int index : open) {
                Step step = steps.get(index);
                boolean isSettled = step.isLook()
                        ? table.after(step.effect(), toldTokens).isPresent()
                        : !step.isCertain() && table.isPast(step.effect());
                if (isSettled) {
                    take(index, takenHere);
                    hasMoved = true;
                }
            }
        }
        List<Integer> choices = open.stream()
                .filter(index -> !steps.get(index).isLook())
                .sorted(Comparator.comparing(
                                (Integer index) -> !steps.get(index).isCertain())
                        .thenComparing(index -> steps.get(index).untilNanos()))
                .toList();
        noteHowFar(table, open);
        return new Frame(table, takenHere, choices);
    }

    /** The steps that can be next: they started before any remaining step had to end. */
    private List<Integer> open() {
        List<Integer> open = new ArrayList<>();
        long mustBeOver = Operation.NEVER;
        for (int index = taken.nextClearBit(0); index < steps.size(); index = taken.nextClearBit(index + 1)) {
            Step step = steps.get(index);
            if (step.fromNanos() > mustBeOver) {
                break;
            }
            open.add(index);
            if (step.isCertain()) {
                mustBeOver = Math.min(mustBeOver, step.untilNanos());
            }
        }
        long bound = mustBeOver;
        open.removeIf(index -> steps.get(index).fromNanos() > bound);
        return open;
    }

    private void noteHowFar(Table table, List<Integer> open) {
        if (farthest.isEmpty() || certainTaken > farthest.get().explained()) {
            List<Step> stuck = open.stream()
                    .map(steps::get)
                    .filter(Step::isCertain)
                    .sorted(Comparator.comparingLong(Step::untilNanos))
                    .toList();
            farthest = Optional.of(new Result.Unexplained(certainTaken, table, stuck));
        }
    }

    private void take(int index, List<Integer> takenHere) {
        taken.set(index);
        takenHere.add(index);
        certainTaken += steps.get(index).isCertain() ? 1 : 0;
    }

    private void giveBack(int index) {
        taken.clear(index);
        certainTaken -= steps.get(index).isCertain() ? 1 : 0;
    }
}
