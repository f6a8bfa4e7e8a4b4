package io.holdfast.jepsen.report;

import io.holdfast.jepsen.checker.Availability;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import java.util.List;

/**
 * The result of a run, as scripts read it.
 *
 * @param run its title
 * @param valid whether every rule was kept and every fault took effect
 * @param checkers the verdict of each rule
 * @param operations the number of operations
 * @param faults the number of faults
 * @param refusedStaleWrites the number of late writes that were refused
 * @param longestUnavailabilityMs the longest time for which a client without faults was not served
 * @param longestUnavailabilityWithMajorityMs the same while a majority of the nodes listened and reached each other
 * @param folder with the evidence
 */
public record RunSummary(
        String run,
        boolean valid,
        List<Rule> checkers,
        int operations,
        int faults,
        int refusedStaleWrites,
        long longestUnavailabilityMs,
        long longestUnavailabilityWithMajorityMs,
        String folder) {
    /** Copies the list. */
    public RunSummary {
        checkers = List.copyOf(checkers);
    }

    /** The verdict of a rule. */
    public record Rule(String name, boolean valid, int operations, List<String> problems) {
        /** Takes a copy. */
        public Rule {
            problems = List.copyOf(problems);
        }
    }

    /** {@return the summary of a run} */
    public static RunSummary of(String run, Evidence evidence, List<Verdict> verdicts, String folder) {
        return new RunSummary(
                run,
                verdicts.stream().allMatch(Verdict::valid),
                verdicts.stream()
                        .map(it -> new Rule(it.checker(), it.valid(), it.operations(), it.problems()))
                        .toList(),
                evidence.history().operations().size(),
                evidence.faults().size(),
                (int) evidence.history().count(Action.WRITE, Answer.NO),
                longestMillis(Availability.gaps(evidence)),
                longestMillis(Availability.gapsWithMajority(evidence)),
                folder);
    }

    private static long longestMillis(List<Availability.Gap> gaps) {
        return gaps.stream().mapToLong(gap -> gap.length().toMillis()).max().orElse(0);
    }
}
