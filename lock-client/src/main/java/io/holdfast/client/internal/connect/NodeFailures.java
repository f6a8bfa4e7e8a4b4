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
    private static final String SILENT = "no answer yet";

    private final ClientClock clock;

    // Each response reads or writes these two, so they need no lock.
    private volatile boolean isEmpty = true;
    private volatile long answeredAtNanos;

    // This object's monitor guards the rest.
    private final Map<String, String> problems = new LinkedHashMap<>();
    private long sinceNanos;
    private long warnedAtNanos;

    NodeFailures(ClientClock clock) {
        this.clock = clock;
        this.answeredAtNanos = clock.nanoTime();
        this.warnedAtNanos = answeredAtNanos - WARNING_INTERVAL_NANOS;
    }

    void noteAnswer() {
        answeredAtNanos = clock.nanoTime();
        if (!isEmpty) {
            synchronized (this) {
                problems.clear();
                isEmpty = true;
            }
        }
    }

    synchronized void noteFailure(String address, String problem) {
        if (problems.isEmpty()) {
            sinceNanos = clock.nanoTime();
        }
        isEmpty = false;
        problems.put(AddressList.endpointOf(address), problem);
    }

    /**
     * Records that a caller has stopped waiting for a node, and returns whether that node is silent. A node is silent
     * if the response was already due and the client has received no response since that time.
     */
    synchronized boolean noteSilence(String address, long dueNanos) {
        boolean isSilent = clock.nanoTime() - dueNanos >= 0 && dueNanos - answeredAtNanos >= 0;
        if (isSilent && !problems.containsKey(AddressList.endpointOf(address))) {
            noteFailure(address, SILENT);
        }
        return isSilent;
    }

    /**
     * Records that an address has won a search, so that it no longer counts as silent. Other problems of the address
     * stay, because a successful status request does not show that calls succeed there.
     */
    synchronized void noteStatus(String address) {
        problems.remove(AddressList.endpointOf(address), SILENT);
    }

    /** Logs a warning if the client has reached none of these addresses for a while. */
    synchronized void warnOfOutage(List<String> addresses, Supplier<String> hint) {
        long now = clock.nanoTime();
        if (now - sinceNanos >= MIN_OUTAGE_NANOS
                && now - warnedAtNanos >= WARNING_INTERVAL_NANOS
                && addresses.stream().map(AddressList::endpointOf).allMatch(problems::containsKey)) {
            warnedAtNanos = now;
            String all = describe();
            logLater(() -> LOG.warn("No node answers ({}){}", all, hint.get()));
        }
    }

    /**
     * Writes to the log in another thread, because logging can block, and the caller can be the thread that renews
     * leases.
     */
    static void logLater(Runnable line) {
        Thread.ofPlatform().name("holdfast-log").daemon().start(line);
    }

    /** {@return each node that has failed or is silent, with its problem; empty if there is none} */
    synchronized String describe() {
        return problems.entrySet().stream()
                .map(it -> it.getKey() + ": " + it.getValue())
                .collect(Collectors.joining("; "));
    }
}
