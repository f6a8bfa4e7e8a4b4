package io.holdfast.jepsen.sim.client;

import java.util.List;

/**
 * What the clients of one simulation do.
 *
 * @param locks the single locks, of which each scenario uses one
 * @param ttlsNanos the TTLs, of which each scenario uses one
 * @param maxPauseNanos the longest pause between two scenarios
 * @param endNanos when no scenario starts any more, in true time
 * @param omitsIssueTimes whether some requests have no issue time, as those of HTTP clients. The store must then
 *     remember answers for longer than any message is delayed
 */
public record ClientBehavior(
        List<WantedLock> locks, List<Long> ttlsNanos, long maxPauseNanos, long endNanos, boolean omitsIssueTimes) {}
