package io.holdfast.jepsen.neighbour;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Something that a neighbour can do much of. Each factor names the {@linkplain ProductLimits limits} that bound it. A
 * neighbour raises two factors, and uses the small amount of all others.
 */
public enum Factor {
    /** Connections that send requests. */
    CONNECTIONS(4, ".*\\.max-connections"),
    /** Requests that a connection sends before it waits for their answers. */
    PIPELINE(4, "grpc.max-calls-per-connection|proposer.max-(entry|queued)-commands"),
    /** Further connections that send requests and have watches, but never read. */
    SLOW_READERS(0, ".*\\.max-buffer-bytes"),
    /** Bytes of a request. */
    REQUEST_SIZE(16, ".*\\.max-(request|command|entry)-bytes|locks-per-set|Bounds.MAX_(SET|VALUE_BYTES)"),
    /** Bytes of an answer. */
    ANSWER_SIZE(16, "reads.max-.*|(Entry)?Budget.MAX_OUTPUT"),
    /** Elements that a request visits, with a small answer. */
    WORK(2, "(Entry)?Budget.MAX_(WORK|MEMORY)"),
    /** Renewals of leases that do not exist, in place of one request. */
    MISSING_RENEWALS(1, "CommandMapper.MAX_RENEWALS"),
    /** Watches that get each event. */
    WATCHERS(2, "watch.max-watchers"),
    /** Watches of different names, none of which changes. */
    IDLE_WATCHES(2, "watch.max-per-connection"),
    /** Locks of one session or lease, which ends again and again. */
    EVENTS(8, "watch.buffer-events|locks-per-session|KeyTxn.MAX_KEYS_PER_LEASE|TreeWrites.MAX_EPHEMERALS"),
    /** Bytes of the names of those locks and of the watches. */
    NAME_SIZE(100, "Bounds.MAX_NAME_BYTES"),
    /** Shared holders of one lock. */
    HOLDERS(2, "locks(-per-namespace|-per-principal)?"),
    /** Leases that expire at one moment; where the protocol allows it, they hold the lock of {@link #HOLDERS}. */
    EXPIRIES(2, "leases|sessions(-per-namespace|-per-principal)?"),
    /** Waiters of one lock. */
    WAITERS(2, "waiters-per-lock"),
    /** MiB of data that is no lock, unless the store refuses it earlier. */
    STORED_DATA(0, "store-mib|store-percent-.*");

    private final int small;
    private final Pattern limits;

    Factor(int small, String limits) {
        this.small = small;
        this.limits = Pattern.compile(limits);
    }

    /** {@return the amount if the factor is not raised} */
    int small() {
        return small;
    }

    /** {@return whether a limit bounds this factor} */
    boolean isBoundBy(String limit) {
        return limits.matcher(limit).matches();
    }

    /** {@return the name on the command line} */
    public String title() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
