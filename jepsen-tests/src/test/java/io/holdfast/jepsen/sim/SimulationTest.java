package io.holdfast.jepsen.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.sim.Simulation.Result;
import io.holdfast.jepsen.sim.planted.PlantedFault;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the simulation accepts a correct store, detects planted faults, and is deterministic. */
class SimulationTest {
    private static final int SEEDS = 40;

    /** The maximum number of seeds that may be needed to detect a planted fault. */
    private static final int BUDGET = 1_000;

    /** A simulation in which little happens would find nothing wrong either. */
    @Test
    void the_store_breaks_no_rule_while_clients_see_every_kind_of_outcome() {
        List<Result> results = LongStream.rangeClosed(1, SEEDS)
                .mapToObj(seed -> Simulation.run(SimulationPlan.of(seed), false))
                .toList();

        assertThat(results).allSatisfy(result -> assertThat(result.violations()).isEmpty());
        for (Answer answer : Answer.values()) {
            assertThat(count(results, Action.ACQUIRE, answer))
                    .as("acquires: " + answer)
                    .isPositive();
        }
        assertThat(count(results, Action.RENEW, Answer.NO)).isPositive();
        assertThat(count(results, Action.RELEASE, Answer.UNKNOWN)).isPositive();
        assertThat(results).anyMatch(result -> result.replicas().elections() > 2);
    }

    private static long count(List<Result> results, Action action, Answer answer) {
        return results.stream()
                .mapToLong(result -> result.history().count(action, answer))
                .sum();
    }

    @Test
    void a_run_ends_after_enough_simulations_or_at_its_time_limit() throws InterruptedException {
        var enough = SimulationRun.run(new SimulationRun.Order(1, 5, Duration.ofMinutes(5), 2), tally -> {});
        assertThat(enough.tally().histories()).isEqualTo(5);
        assertThat(enough.story()).isEmpty();

        var late = SimulationRun.run(new SimulationRun.Order(1, 5, Duration.ZERO, 2), tally -> {});
        assertThat(late.tally().histories()).isZero();
    }

    @Test
    void a_plan_always_gives_the_same_history_also_when_it_is_selected_by_name() {
        for (long seed = 1; seed <= 5; seed++) {
            SimulationPlan plan =
                    SimulationPlan.of(seed).withClients(List.of(1, 2)).withLength(5_000_000_000L);
            List<String> first = FailureReport.of(Simulation.run(plan, false));

            assertThat(SimulationRun.repeat(plan.name()).orElseThrow().getValue())
                    .isEqualTo(first);
        }
        assertThat(SimulationRun.repeat("42")).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_client_that_wakes_after_its_deadline_gives_up_its_lock() {
        Result result = LongStream.rangeClosed(1, BUDGET)
                .mapToObj(seed -> Simulation.run(SimulationPlan.of(seed), false))
                .filter(it -> FailureReport.of(it).stream().anyMatch(line -> line.contains("its deadline has passed")))
                .findFirst()
                .orElseThrow();

        assertThat(result.violations()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_planted_fault_is_found(PlantedFault fault) {
        assertThat(found(fault, 1, false)).isNotEmpty();
    }

    @Test
    @Tag("slow")
    void a_violation_is_reported_with_a_short_history() {
        List<String> story = found(PlantedFault.RELEASES_FOR_ANYBODY, 23, true);

        assertThat(story).hasSizeLessThan(60);
        assertThat(story.getFirst()).endsWith("breaks a rule:");
    }

    private static List<String> found(PlantedFault fault, int firstSeed, boolean isStory) {
        BiFunction<Long, Boolean, List<String>> broken = fault.simulation();
        return LongStream.range(firstSeed, firstSeed + BUDGET)
                .mapToObj(seed -> broken.apply(seed, isStory))
                .filter(lines -> !lines.isEmpty())
                .findFirst()
                .orElse(List.of());
    }
}
