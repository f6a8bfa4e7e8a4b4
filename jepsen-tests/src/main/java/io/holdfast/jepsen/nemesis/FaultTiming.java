package io.holdfast.jepsen.nemesis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/**
 * When a nemesis causes a fault, and for how long.
 *
 * @param nemesis its name
 * @param atMillis the start, since the run began
 * @param lastsMillis the duration
 * @param seed of its choices
 */
public record FaultTiming(String nemesis, long atMillis, long lastsMillis, long seed) {
    private static final long FIRST_MILLIS = 1_000;
    private static final long MIN_MILLIS = 1_000;

    /** The longest pause is three quarters of this. */
    private static final long PAUSE_MILLIS = 8_000;

    /**
     * {@return the faults of a run in order of time; each nemesis has its own timing, so that two of them meet in all
     * ways}
     *
     * @param names of the nemeses
     * @param time the duration of the run
     * @param seed decides everything
     */
    public static List<FaultTiming> plan(List<String> names, Duration time, long seed) {
        Random random = new Random(seed);
        List<FaultTiming> all = new ArrayList<>();
        for (String name : names) {
            Nemeses.Range range = Nemeses.duration(name);
            long at = FIRST_MILLIS + random.nextLong(PAUSE_MILLIS / 2);
            while (at + MIN_MILLIS < time.toMillis()) {
                long lasts = range.minMillis() + random.nextLong(range.maxMillis() - range.minMillis());
                all.add(new FaultTiming(name, at, Math.min(lasts, time.toMillis() - at), random.nextLong()));
                // Long enough for an election, so that clients are served between two faults.
                at += lasts + PAUSE_MILLIS / 4 + random.nextLong(PAUSE_MILLIS / 2);
            }
        }
        all.sort(Comparator.comparingLong(FaultTiming::atMillis));
        return all;
    }
}
