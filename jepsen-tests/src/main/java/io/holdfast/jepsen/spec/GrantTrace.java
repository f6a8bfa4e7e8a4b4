package io.holdfast.jepsen.spec;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Follows the grants and ends of holds in the traces of all nodes, as {@code jepsen-tests/spec/Lease.tla} describes
 * them: every node does the same with a log entry, also when it applies the entry again after a restart. Lease time
 * never runs backwards, tokens grow, and only a present hold can end.
 */
final class GrantTrace {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String APPLY = "\"event\":\"apply\"";
    private static final int MAX_PROBLEMS = 10;

    private final TreeMap<Long, Effect> effects = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();

    /**
     * What a node did with a log entry.
     *
     * @param node the first node that applied it
     * @param leaseTime the lease time after the entry, in ns
     * @param holds what was granted and what ended: each with kind, lock and token
     */
    private record Effect(String node, long leaseTime, JsonNode holds) {}

    private GrantTrace() {}

    /** {@return what is wrong in the traces; empty if nothing is} */
    static List<String> problems(Map<String, Path> traces) throws IOException {
        GrantTrace trace = new GrantTrace();
        for (Map.Entry<String, Path> file : traces.entrySet()) {
            for (String line : Files.readAllLines(file.getValue())) {
                if (line.contains(APPLY)) {
                    trace.compare(file.getKey(), JSON.readTree(line));
                }
            }
        }
        trace.follow();
        return trace.problems.size() <= MAX_PROBLEMS ? trace.problems : trace.problems.subList(0, MAX_PROBLEMS);
    }

    private void compare(String node, JsonNode event) {
        long index = event.get("entry").get(1).longValue();
        Effect effect = new Effect(node, event.get("leaseTime").longValue(), event.get("holds"));
        Effect first = effects.putIfAbsent(index, effect);
        if (first != null && (first.leaseTime != effect.leaseTime || !first.holds.equals(effect.holds))) {
            problems.add("log entry " + index + ": " + text(first) + ", but " + text(effect));
        }
    }

    private static String text(Effect effect) {
        return effect.node + " did " + effect.holds + " at lease time " + effect.leaseTime;
    }

    private void follow() {
        Set<JsonNode> present = new HashSet<>();
        long leaseTime = 0;
        long lastToken = 0;
        for (Map.Entry<Long, Effect> entry : effects.entrySet()) {
            Effect effect = entry.getValue();
            if (effect.leaseTime < leaseTime) {
                problems.add("log entry " + entry.getKey() + " sets the lease time back from " + leaseTime + " to "
                        + effect.leaseTime);
            }
            leaseTime = effect.leaseTime;
            long greatest = lastToken;
            for (JsonNode change : effect.holds) {
                JsonNode hold = JSON.createArrayNode().add(change.get(1)).add(change.get(2));
                boolean isGrant = change.get(0).textValue().equals("grant");
                // The locks of a set share a token.
                if (isGrant && change.get(2).longValue() <= lastToken) {
                    problems.add("log entry " + entry.getKey() + " grants " + hold + " after token " + lastToken);
                }
                if (isGrant) {
                    present.add(hold);
                    greatest = Math.max(greatest, change.get(2).longValue());
                } else if (!present.remove(hold)) {
                    problems.add("log entry " + entry.getKey() + " ends " + hold + ", which is not held");
                }
            }
            lastToken = greatest;
        }
    }
}
