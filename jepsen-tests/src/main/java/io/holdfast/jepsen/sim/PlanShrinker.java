package io.holdfast.jepsen.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reduces a plan that breaks a rule, as long as it still breaks that rule: to less time, fewer faults and fewer
 * clients.
 */
final class PlanShrinker {
    private static final int MAX_RUNS = 500;

    private final String rule;
    private Simulation.Result smallest;
    private int runs;

    private PlanShrinker(Simulation.Result failing) {
        this.smallest = failing;
        this.rule = failing.violations().getFirst().rule();
    }

    /** {@return the result of the smallest plan that was found; the given plan must break a rule} */
    static Simulation.Result shrink(SimulationPlan failing) {
        PlanShrinker shrinker = new PlanShrinker(Simulation.run(failing, true));
        boolean hasShrunk = true;
        while (hasShrunk) {
            hasShrunk = shrinker.shrinkOnce();
        }
        return shrinker.smallest;
    }

    private boolean shrinkOnce() {
        for (SimulationPlan smaller : (Iterable<SimulationPlan>) smallerThan(smallest.plan())::iterator) {
            if (runs++ >= MAX_RUNS) {
                return false;
            }
            Simulation.Result result = Simulation.run(smaller, true);
            if (!result.violations().isEmpty()
                    && result.violations().getFirst().rule().equals(rule)) {
                smallest = result;
                return true;
            }
        }
        return false;
    }

    /** The largest steps come first. */
    private static Stream<SimulationPlan> smallerThan(SimulationPlan plan) {
        long length = plan.lengthNanos();
        Stream<SimulationPlan> shorter = Stream.of(length / 2, length * 3 / 4, length * 9 / 10)
                .filter(nanos -> nanos >= 1_000_000_000L)
                .map(plan::withLength);
        Stream<SimulationPlan> fewerFaults =
                IntStream.range(0, plan.faults().size()).mapToObj(i -> plan.withFaults(without(plan.faults(), i)));
        Stream<SimulationPlan> fewerClients =
                IntStream.range(0, plan.clients().size()).mapToObj(i -> plan.withClients(without(plan.clients(), i)));
        return Stream.of(shorter, fewerFaults, fewerClients).flatMap(it -> it);
    }

    private static <T> List<T> without(List<T> all, int index) {
        List<T> others = new ArrayList<>(all);
        others.remove(index);
        return others;
    }
}
