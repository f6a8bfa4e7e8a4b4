package io.holdfast.jepsen.checker;

import static io.holdfast.jepsen.history.Action.ACQUIRE;
import static io.holdfast.jepsen.history.Action.RELY;
import static io.holdfast.jepsen.history.Action.RENEW;
import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.groupingBy;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tokens are unique in the whole store and grow in real time: a request that was sent after another grant gets a
 * greater token. A renewal keeps the token. If the client library reports that a lock is held, no later report for that
 * lock has a lower token, and no other client reports the same one.
 */
public final class FencingOrder implements Checker {
    @Override
    public String name() {
        return "fencing-order";
    }

    @Override
    public Verdict check(Evidence evidence) {
        RunHistory history = evidence.history();
        List<Operation> grants =
                history.operations().stream().filter(o -> o.did(ACQUIRE)).toList();
        List<String> problems = new ArrayList<>();
        unique(grants, problems);
        growing("grant", grants, problems);
        renewed(history, problems);
        List<Operation> reports =
                history.operations().stream().filter(o -> o.did(RELY)).toList();
        for (List<Operation> ofOneLock :
                reports.stream().collect(groupingBy(Operation::lock)).values()) {
            growing("hold", ofOneLock, problems);
            oneHolder(ofOneLock, problems);
        }
        return new Verdict(name(), grants.size() + reports.size(), problems);
    }

    private static void unique(List<Operation> grants, List<String> problems) {
        Map<Long, Operation> byToken = new HashMap<>();
        for (Operation grant : grants) {
            Operation other = byToken.putIfAbsent(token(grant), grant);
            if (other != null && !isOneSet(other, grant)) {
                problems.add("two grants with one token: " + other.brief() + " and " + grant.brief());
            }
        }
    }

    private static void oneHolder(List<Operation> reports, List<String> problems) {
        Map<Long, Operation> byToken = new HashMap<>();
        for (Operation report : reports) {
            Operation other = byToken.putIfAbsent(report.token(), report);
            if (other != null && !other.client().equals(report.client())) {
                problems.add("two holders with one token: " + other.brief() + " and " + report.brief());
            }
        }
    }

    /** All locks of a set have the same token. */
    private static boolean isOneSet(Operation one, Operation other) {
        return one.client().equals(other.client())
                && one.completedNanos() == other.completedNanos()
                && !one.lock().equals(other.lock());
    }

    /** Compares each grant or reported hold with the greatest token that was known before its request. */
    private static void growing(String kind, List<Operation> grants, List<String> problems) {
        List<Operation> asked =
                grants.stream().sorted(comparingLong(Operation::invokedNanos)).toList();
        List<Operation> known =
                grants.stream().sorted(comparingLong(Operation::completedNanos)).toList();
        int next = 0;
        Operation greatest = null;
        for (Operation grant : asked) {
            while (next < known.size() && known.get(next).completedNanos() < grant.invokedNanos()) {
                Operation candidate = known.get(next++);
                greatest = greatest == null || token(candidate) > token(greatest) ? candidate : greatest;
            }
            if (greatest != null && token(grant) < token(greatest)) {
                problems.add("a later " + kind + " with a lower token: " + greatest.brief() + " then " + grant.brief());
            }
        }
    }

    private static void renewed(RunHistory history, List<String> problems) {
        history.operations().stream()
                .filter(o -> o.did(RENEW) && token(o) != o.token())
                .forEach(o -> problems.add("a renewal changed the token " + o.token() + ": " + o.brief()));
    }

    private static long token(Operation grant) {
        return grant.did(RELY) ? grant.token() : grant.lease().orElseThrow().token();
    }
}
