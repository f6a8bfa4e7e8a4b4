package io.holdfast.bench.load;

import java.util.List;

/**
 * The sizes of the workloads.
 *
 * @param clients the callers of distinct-names and overload, one run for each number
 * @param warmSeconds the time before the first figure of a lock service; a third of it before each later figure
 * @param seconds the time for which each figure is measured
 * @param leases the leases of renewals and mass-expiry
 * @param growth the leases of growth, one run for each number
 * @param kills the leaders that are killed in leader-kill
 * @param samples the leases that expire in expiry
 * @param rate the locks that are acquired and released per second in fixed-rate
 */
public record Sizes(
        List<Integer> clients,
        int warmSeconds,
        int seconds,
        int leases,
        List<Integer> growth,
        int kills,
        int samples,
        int rate) {}
