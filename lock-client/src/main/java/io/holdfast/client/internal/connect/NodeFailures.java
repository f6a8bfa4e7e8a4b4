package io.holdfast.client.internal.connect;

import io.holdfast.client.spi.ClientClock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the calls of a client have found since the cluster has last answered one of them. It outlives each caller, so
 * many short calls learn as much as a long one. Thread safe.
 */
final class NodeFailures {
    // Applications configure this logger by its name.
    private static final Logger LOG = LoggerFactory.getLogger(Router.class);

    /** A shorter outage, such as an election, is not logged. */
    private static final long MIN_OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ClientClock clock;

    // Each response reads or writes these two, so they need no lock.
    private volatile boolean isEmpty = true;
    private volatile long answeredAtNanos;

    // This object's monitor guards the rest.
    private final Map<String, Node> nodes = new LinkedHashMap<>();
    private long sinceNanos;
    private long warnedAtNanos;

    /**
     * The state of one endpoint.
     *
     * @param problem empty if no attempt has failed yet
     * @param silenceNanos how long callers have waited in vain since then before they have left
     * @param countedToNanos up to when that time is counted
     */
    private record Node(String problem, long silenceNanos, long countedToNanos) {}

    NodeFailures(ClientClock clock) {
        this.clock = clock;
        this.answeredAtNanos = clock.nanoTime();
        this.warnedAtNanos = answeredAtNanos - WARNING_INTERVAL_NANOS;
    }

    void answered() {
        answeredAtNanos = clock.nanoTime();
        if (!isEmpty) {
            synchronized (this) {
                nodes.clear();
                isEmpty = true;
            }
        }
    }

    synchronized void failed(String endpoint, String problem) {
        put(endpoint, new Node(problem, 0, clock.nanoTime()));
    }

    /** Records that a caller has left before a response that was due at some time. Returns the sum for the node. */
    synchronized long callerLeft(String endpoint, long dueNanos) {
        long now = clock.nanoTime();
        Node before = nodes.getOrDefault(endpoint, new Node("", 0, dueNanos));
        long overdue = Math.min(now - dueNanos, Math.min(now - before.countedToNanos(), now - answeredAtNanos));
        if (overdue <= 0) {
            return before.silenceNanos();
        }
        put(endpoint, new Node(before.problem(), before.silenceNanos() + overdue, now));
        return before.silenceNanos() + overdue;
    }

    private void put(String endpoint, Node node) {
        if (isEmpty) {
            sinceNanos = clock.nanoTime();
            isEmpty = false;
        }
        nodes.put(endpoint, node);
    }

    /** Logs a warning if the client has reached none of these endpoints for a while. */
    void warnOfOutage(List<String> endpoints, Supplier<String> hint) {
        if (takeWarning(endpoints)) {
            String problems = describe();
            // In another thread, because the log can block and the hint needs a connection.
            Thread warning = new Thread(() -> LOG.warn("No node answers ({}){}", problems, hint.get()), "holdfast-log");
            warning.setDaemon(true);
            warning.start();
        }
    }

    /** {@return whether the client must now warn that it reaches none of these endpoints} */
    synchronized boolean takeWarning(List<String> endpoints) {
        long now = clock.nanoTime();
        boolean isDue = now - sinceNanos >= MIN_OUTAGE_NANOS
                && now - warnedAtNanos >= WARNING_INTERVAL_NANOS
                && endpoints.stream()
                        .map(nodes::get)
                        .allMatch(it -> it != null && !it.problem().isEmpty());
        warnedAtNanos = isDue ? now : warnedAtNanos;
        return isDue;
    }

    /** {@return each node that has failed or is silent, with its problem; empty if there is none} */
    synchronized String describe() {
        return nodes.entrySet().stream()
                .map(it -> it.getKey() + ": "
                        + (it.getValue().problem().isEmpty()
                                ? "no answer yet"
                                : it.getValue().problem()))
                .collect(Collectors.joining("; "));
    }
}
