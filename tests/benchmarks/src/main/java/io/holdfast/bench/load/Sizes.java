package io.holdfast.bench.load;

import java.util.List;

/**
 * The sizes of the workloads.
 *
 * @param clients the callers of distinct-names and overload, one run for each number
 * @param warmSeconds the time before the first figure of a lock service; a third of it before each later figure
 * @param warmsUntilQuiet whether each warm-up lasts until the compilers are quiet, but at most {@code warmSeconds}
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
        boolean warmsUntilQuiet,
        int seconds,
        int leases,
        List<Integer> growth,
        int kills,
        int samples,
        int rate) {
    /** {@return the same sizes with a warm-up of a fixed time} */
    public Sizes withWarmUp(int fixedSeconds) {
        return new Sizes(clients, fixedSeconds, false, seconds, leases, growth, kills, samples, rate);
    }
}
