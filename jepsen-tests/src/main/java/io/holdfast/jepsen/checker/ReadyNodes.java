package io.holdfast.jepsen.checker;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.health.HealthRecord.NodeAttempt;
import io.holdfast.jepsen.health.HealthRecord.ReadySpan;
import io.holdfast.jepsen.nemesis.Nemeses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A node that reports for some seconds that it is ready grants a lock, whatever faults are present. Only a full store
 * excuses it: such a node must stay ready, because it still renews and releases.
 */
final class ReadyNodes implements Checker {
    /** A node notices within about five seconds that it cannot serve. The rest is for a busy machine. */
    private static final Duration LONGEST = Duration.ofSeconds(15);

    /** One acquire can fail by itself, for example during a change of leader. */
    private static final int MIN_FAILURES = 2;

    @Override
    public String name() {
        return "ready-nodes";
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        int checked = 0;
        for (ReadySpan span : evidence.health().ready()) {
            List<NodeAttempt> attempts = evidence.health().attempts().stream()
                    .filter(it -> it.node().equals(span.node())
                            && it.endedNanos() >= span.fromNanos()
                            && it.askedNanos() <= span.untilNanos())
                    .sorted(Comparator.comparingLong(NodeAttempt::askedNanos))
                    .toList();
            checked += attempts.size();
            List<NodeAttempt> failed = new ArrayList<>();
            for (NodeAttempt attempt : attempts) {
                if (attempt.failure().isEmpty() || isExcused(attempt, evidence)) {
                    judge(span, failed, problems);
                    failed.clear();
                } else {
                    failed.add(attempt);
                }
            }
            judge(span, failed, problems);
        }
        return new Verdict(name(), checked, problems);
    }

    /** Judges acquires that have failed one after the other. */
    private static void judge(ReadySpan span, List<NodeAttempt> failed, List<String> problems) {
        if (failed.size() < MIN_FAILURES) {
            return;
        }
        long from = Math.max(span.fromNanos(), failed.getFirst().askedNanos());
        long until = Math.min(span.untilNanos(), failed.getLast().endedNanos());
        if (until - from > LONGEST.toNanos()) {
            problems.add(span.node() + " was ready from " + from / 1_000_000 + " to " + until / 1_000_000
                    + " ms, but all " + failed.size() + " acquires there failed: "
                    + failed.get(failed.size() / 2).failure());
        }
    }

    private static boolean isExcused(NodeAttempt attempt, Evidence evidence) {
        return evidence.faults().stream()
                .anyMatch(fault -> fault.nemesis().equals(Nemeses.FULL_STORE)
                        && fault.overlaps(attempt.askedNanos(), attempt.endedNanos()));
    }
}
