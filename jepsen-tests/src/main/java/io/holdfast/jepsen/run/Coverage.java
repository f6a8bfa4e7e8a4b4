package io.holdfast.jepsen.run;

import io.holdfast.jepsen.checker.Rules;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.nemesis.Nemeses;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a run was meant to test. A run is incomplete if one of its nemeses caused no fault, or if a rule that its
 * workloads and nemeses exercise judged nothing.
 *
 * @param workloads of the run
 * @param nemeses the names of its nemeses
 * @param clients the number of clients for each workload
 */
public record Coverage(List<Workload> workloads, List<String> nemeses, int clients) {
    private static final List<String> OF_EACH_RUN = List.of(
            "fencing-order",
            "mutual-exclusion",
            "one-state",
            "same-members",
            "availability",
            "ready-nodes",
            "catch-up",
            "sound-nodes",
            "no-leaks");

    /** The clients of the workload {@code holders} record no leases, and nobody watches their locks. */
    private static final List<String> OF_RECORDED_CALLS =
            List.of("no-early-expiry", "linearizability", "log-order", "watch", "kept-leases");

    /** With fewer clients, it can be chance that none has waited for a lock or has come too late. */
    private static final int CLIENTS_THAT_COMPETE = 6;

    /** Copies the lists. */
    public Coverage {
        workloads = List.copyOf(workloads);
        nemeses = List.copyOf(nemeses);
    }

    /** {@return the verdicts of all rules, and as the last one whether the run was complete} */
    public List<Verdict> checkWithRules(Evidence evidence) {
        List<Verdict> verdicts = new ArrayList<>(Rules.check(evidence));
        verdicts.add(check(evidence.faults(), verdicts));
        return verdicts;
    }

    Verdict check(List<InjectedFault> faults, List<Verdict> verdicts) {
        List<String> problems = new ArrayList<>();
        for (String nemesis : nemeses) {
            if (faults.stream().noneMatch(fault -> fault.isEffectOf(nemesis))) {
                problems.add("the nemesis " + nemesis + " caused no fault that took effect; give the run more time");
            }
        }
        Set<String> rules = exercisedRules();
        for (String rule : rules) {
            if (verdicts.stream().noneMatch(verdict -> verdict.checker().equals(rule) && verdict.operations() > 0)) {
                problems.add("the rule " + rule + " judged nothing; give the run more time or more clients");
            }
        }
        return new Verdict("complete-run", nemeses.size() + rules.size(), problems);
    }

    Set<String> exercisedRules() {
        Set<String> rules = new TreeSet<>(OF_EACH_RUN);
        workloads.forEach(workload -> rules.addAll(rulesOf(workload)));
        nemeses.forEach(nemesis -> rules.addAll(rulesOf(nemesis)));
        return rules;
    }

    private List<String> rulesOf(Workload workload) {
        if (workload == Workload.HOLDERS) {
            return List.of();
        }
        List<String> rules = new ArrayList<>(OF_RECORDED_CALLS);
        if (workload.isFenced()) {
            rules.add("fenced-writes");
        }
        if (clients >= CLIENTS_THAT_COMPETE) {
            rules.add("fair-queue");
            if (workload.isFenced()) {
                rules.add("stale-writes-refused");
            }
            if (workload == Workload.ELECTION) {
                rules.add("leadership");
            }
            // This rule ignores the time during and after a fault.
            if (workload == Workload.LOCK && nemeses.isEmpty()) {
                rules.add("timely-expiry");
            }
        }
        return rules;
    }

    private List<String> rulesOf(String nemesis) {
        return switch (nemesis) {
            case Nemeses.PERMISSIONS, Nemeses.PERMISSIONS_BEHIND -> List.of("permissions");
            case Nemeses.FULL_STORE -> List.of("bounded-store");
            case Nemeses.RESIZE -> List.of("member-changes");
            case Nemeses.BLOCKED_PORT, Nemeses.EXPIRED_CERTIFICATE -> List.of("doctor");
            // This rule ignores rounds that another fault overlaps.
            case Nemeses.NEIGHBOUR -> nemeses.size() == 1 ? List.of("quiet-clients") : List.of();
            default -> nemesis.startsWith(Nemeses.POWER) ? List.of("kept-data") : List.of();
        };
    }
}
