package io.holdfast.server.net;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts how often the clients of one port have reached its limits. Thread safe.
 *
 * @param tooMany connections that were closed because the port had too many
 * @param tooLarge requests that were refused because of their size
 * @param tooSlow connections that were closed because a request did not arrive in time
 */
public record PortCounts(LongAdder tooMany, LongAdder tooLarge, LongAdder tooSlow) {
    /** Starts at 0. */
    PortCounts() {
        this(new LongAdder(), new LongAdder(), new LongAdder());
    }
}
