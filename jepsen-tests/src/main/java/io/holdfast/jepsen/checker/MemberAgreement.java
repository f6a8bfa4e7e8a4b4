package io.holdfast.jepsen.checker;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.FinalState.SeenMembers;
import io.holdfast.statemachine.ratis.flow.Pace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * All nodes agree on the members.
 *
 * <p>A node uses a list of members as soon as it has the log entry, so nodes differ for a moment during each change,
 * and for longer while one is behind. But they must not keep different lists while both apply new entries.
 *
 * <p>The answers of one round can be seconds apart. So only the next round shows how long the log can have been when a
 * difference was first seen. Entries after that are new.
 */
final class MemberAgreement implements Checker {
    /** More log entries than are uncommitted at a time: those with commands, and those of a change. */
    private static final int MAX_UNCOMMITTED = Pace.MAX_IN_FLIGHT + 8;

    /** Two nodes and their different members. */
    private record Difference(String node, List<String> ids, String other, List<String> otherIds) {}

    @Override
    public String name() {
        return "same-members";
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<SeenMembers> seen = evidence.after().members();
        List<String> problems = new ArrayList<>();
        Set<Difference> reported = new HashSet<>();
        Set<Difference> previous = Set.of();
        // For each difference that lasts: the greatest applied index in its second round.
        Map<Difference, Long> since = new HashMap<>();
        for (List<SeenMembers> round : seen.stream()
                .collect(groupingBy(SeenMembers::round, TreeMap::new, toList()))
                .values()) {
            long latest =
                    round.stream().mapToLong(SeenMembers::appliedIndex).max().orElseThrow();
            Set<Difference> now = new HashSet<>();
            for (SeenMembers one : round) {
                for (SeenMembers other : round) {
                    if (one.node().compareTo(other.node()) < 0 && !one.ids().equals(other.ids())) {
                        Difference difference = new Difference(one.node(), one.ids(), other.node(), other.ids());
                        long from = since.computeIfAbsent(difference, unused -> latest);
                        long until = Math.min(one.appliedIndex(), other.appliedIndex());
                        now.add(difference);
                        if (until > from + MAX_UNCOMMITTED && reported.add(difference)) {
                            problems.add(one.node() + " had the members " + one.ids() + " and " + other.node() + " had "
                                    + other.ids() + " while both applied the log entries " + from + " to " + until);
                        }
                    }
                }
            }
            since.keySet().retainAll(previous);
            since.keySet().retainAll(now);
            previous = now;
        }
        return new Verdict(name(), seen.size(), problems);
    }
}
