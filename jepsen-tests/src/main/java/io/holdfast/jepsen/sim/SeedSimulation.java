package io.holdfast.jepsen.sim;

import java.util.List;
import java.util.function.BiFunction;

/**
 * Simulates one seed. Its types are known to all class loaders, so that a
 * {@linkplain io.holdfast.jepsen.sim.planted.PlantedFault planted fault} can load it again.
 */
public final class SeedSimulation implements BiFunction<Long, Boolean, List<String>> {
    /**
     * Simulates.
     *
     * @param seed the seed
     * @param isStory whether to reduce a failure and describe it
     * @return the violations, or the description, one line each; empty if every rule was kept
     */
    @Override
    public List<String> apply(Long seed, Boolean isStory) {
        Simulation.Result result = Simulation.run(SimulationPlan.of(seed), false);
        if (isStory && !result.violations().isEmpty()) {
            return FailureReport.of(PlanShrinker.shrink(result.plan()));
        }
        return result.violations().stream()
                .map(violation -> violation.rule() + ": " + violation.what())
                .toList();
    }
}
