package io.holdfast.core.jobs;

import io.holdfast.core.command.JobTerms.Period;
import io.holdfast.core.model.HeapSizes;

/**
 * The schedule of a job, and the first scheduled time that has had no run. Later scheduled times are not stored. If the
 * job misses this time, it stays overdue until its next run, and the host of that run reports the next scheduled time.
 *
 * @param schedule as in {@link Period}; empty if no start had a period
 * @param zone as in {@link Period}
 * @param nextMillis that scheduled time, in ms since 1970; 0 if the job is not watched by its schedule
 * @param graceMillis how long after that time the job becomes overdue
 * @param setAtMillis when that time was set, by the leader's wall clock
 */
public record Timetable(String schedule, String zone, long nextMillis, long graceMillis, long setAtMillis) {
    static final Timetable NONE = new Timetable("", "", 0, 0, 0);

    /** If a time is more than this far ahead of the leader's clock, one of the two clocks is wrong. */
    private static final long MAX_SKEW_MILLIS = 3_600_000;

    private static final int RECORD_BYTES = 48;

    static boolean isAhead(long millis, long nowMillis) {
        return millis - nowMillis > MAX_SKEW_MILLIS;
    }

    boolean isWatched() {
        return nextMillis != 0;
    }

    boolean hasScheduleOf(Period period) {
        return schedule.equals(period.schedule()) && zone.equals(period.zone());
    }

    /** {@return a copy with the schedule of a start} The schedule is adopted even if that start does not run. */
    Timetable adopting(Period period, long nowMillis) {
        if (hasScheduleOf(period) && isWatched() && period.graceMillis() != 0 && !isAhead(setAtMillis, nowMillis)) {
            return this;
        }
        // If the host's clock is far ahead, subtract its error. Otherwise a clock that is a year ahead would keep the
        // job from becoming overdue for a year.
        long error = isAhead(period.startMillis(), nowMillis) ? period.startMillis() - nowMillis : 0;
        long next = period.graceMillis() == 0 ? 0 : period.endMillis() - error;
        return new Timetable(period.schedule(), period.zone(), next, period.graceMillis(), nowMillis);
    }

    /**
     * {@return a copy that waits for the scheduled time after this period} A late report of an earlier period does not
     * move the next scheduled time back.
     */
    Timetable after(Period period, long nowMillis) {
        return !isWatched()
                        || !hasScheduleOf(period)
                        || period.endMillis() < nextMillis
                        || isAhead(period.startMillis(), nowMillis)
                ? this
                : new Timetable(schedule, zone, period.endMillis(), period.graceMillis(), nowMillis);
    }

    /** {@return a copy in which this period needs a run again, unless a later one has had its run} */
    Timetable reopening(Period period, long nowMillis) {
        return hasScheduleOf(period) && nextMillis == period.endMillis()
                ? waitingFor(period.beginMillis(), nowMillis)
                : this;
    }

    /**
     * {@return a copy that waits for another scheduled time} With 0, the job cannot miss a scheduled time until it
     * starts again.
     */
    Timetable waitingFor(long millis, long nowMillis) {
        return graceMillis == 0 ? this : new Timetable(schedule, zone, millis, graceMillis, nowMillis);
    }

    long bytes() {
        return equals(NONE) ? 0 : (long) RECORD_BYTES + HeapSizes.of(schedule) + HeapSizes.of(zone);
    }

    StoredFields.Writer writeTo(StoredFields.Writer out) {
        return out.add(schedule).add(zone).add(nextMillis).add(graceMillis).add(setAtMillis);
    }

    static Timetable read(StoredFields in) {
        return new Timetable(in.text(), in.text(), in.number(), in.number(), in.number());
    }
}
