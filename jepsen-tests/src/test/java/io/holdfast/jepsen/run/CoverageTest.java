package io.holdfast.jepsen.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.checker.Checker;
import io.holdfast.jepsen.checker.Rules;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.nemesis.Nemeses;
import io.holdfast.jepsen.process.NodeOutage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CoverageTest {
    private static final Coverage FENCED =
            new Coverage(List.of(Workload.FENCED), List.of("leader-kill", "client-pause"), 12);
    private static final List<InjectedFault> BOTH =
            List.of(fault("leader-kill", "down"), fault("client-pause", "paused"));

    private static InjectedFault fault(String nemesis, String effect) {
        return new InjectedFault(nemesis, nemesis, 0, 1, effect, List.of(), NodeOutage.NONE);
    }

    private static List<Verdict> allJudgedBut(String... untested) {
        return Rules.ALL.stream()
                .map(rule -> new Verdict(rule.name(), List.of(untested).contains(rule.name()) ? 0 : 1, List.of()))
                .toList();
    }

    @Test
    void a_run_needs_only_the_rules_of_its_workloads_and_nemeses() {
        assertThat(FENCED.check(BOTH, allJudgedBut("leadership", "kept-data", "timely-expiry"))
                        .problems())
                .isEmpty();
    }

    @Test
    void a_fenced_run_without_a_stale_write_is_incomplete() {
        assertThat(FENCED.check(BOTH, allJudgedBut("stale-writes-refused")).problems())
                .singleElement()
                .asString()
                .startsWith("the rule stale-writes-refused judged nothing");
    }

    @Test
    void a_nemesis_without_a_fault_or_without_an_effect_makes_a_run_incomplete() {
        assertThat(FENCED.check(List.of(fault("client-pause", "")), allJudgedBut())
                        .problems())
                .hasSize(2)
                .anyMatch(it -> it.startsWith("the nemesis leader-kill caused no fault"))
                .anyMatch(it -> it.startsWith("the nemesis client-pause caused no fault"));
    }

    @Test
    void each_rule_is_required_by_some_run() {
        List<Workload> workloads = List.of(Workload.values());
        Set<String> required = new HashSet<>(new Coverage(workloads, List.of(), 12).exercisedRules());
        Nemeses.descriptions()
                .keySet()
                .forEach(nemesis -> required.addAll(new Coverage(workloads, List.of(nemesis), 12).exercisedRules()));
        required.add("faults-took-effect"); // it judges each fault

        assertThat(required)
                .containsExactlyInAnyOrderElementsOf(
                        Rules.ALL.stream().map(Checker::name).toList());
    }
}
