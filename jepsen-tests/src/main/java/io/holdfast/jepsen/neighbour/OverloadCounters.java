package io.holdfast.jepsen.neighbour;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a node reports about its own overload protection at one time. A metric is empty if the node does not answer, or
 * if its version does not have it.
 *
 * @param node the name of the node
 * @param renewals the renewals that it has put into log entries as the leader
 * @param memoryGuardActions how often it has logged that it closes connections to save its memory
 */
record OverloadCounters(String node, OptionalLong renewals, long memoryGuardActions) {
    static final String RENEWALS = "holdfast_renewals_total";
    static final String MEMORY_GUARD_LINE = "The memory of this node is";

    private static final int TIMEOUT_MILLIS = 10_000;

    static OverloadCounters of(NodeProcess node) {
        return parse(node.id(), metricsOf(node), node.logTail(Integer.MAX_VALUE));
    }

    static OverloadCounters parse(String node, String metrics, String log) {
        return new OverloadCounters(
                node,
                counter(metrics, RENEWALS),
                log.lines().filter(line -> line.contains(MEMORY_GUARD_LINE)).count());
    }

    private static String metricsOf(NodeProcess node) {
        try {
            URLConnection connection = URI.create("http://" + node.metricsAddress() + "/metrics")
                    .toURL()
                    .openConnection(Proxy.NO_PROXY);
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            try (InputStream body = connection.getInputStream()) {
                return new String(body.readAllBytes(), UTF_8);
            }
        } catch (IOException e) {
            return "";
        }
    }

    private static OptionalLong counter(String metrics, String name) {
        Matcher line = Pattern.compile("(?m)^" + name + "(?:\\{.*\\})? (\\S+)$").matcher(metrics);
        return line.results()
                .mapToLong(it -> (long) Double.parseDouble(it.group(1)))
                .reduce(Long::sum);
    }

    /** {@return the renewals that the node has counted since an earlier time} */
    long renewalsSince(OverloadCounters earlier) {
        return growth(earlier.renewals, renewals);
    }

    /** {@return the rules that the node has broken since an earlier time} */
    List<String> violationsSince(OverloadCounters earlier) {
        return memoryGuardActions > earlier.memoryGuardActions
                ? List.of(node + " closed connections because its memory was nearly full")
                : List.of();
    }

    /** A restart resets the counters of a node. */
    private static long growth(OptionalLong before, OptionalLong after) {
        return before.isPresent() && after.isPresent() ? Math.max(0, after.getAsLong() - before.getAsLong()) : 0;
    }
}
