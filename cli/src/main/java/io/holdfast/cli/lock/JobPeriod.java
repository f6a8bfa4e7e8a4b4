package io.holdfast.cli.lock;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Optional;

/**
 * The period of {@code run --once-per} in which a job was started.
 *
 * <p>Periods are fixed parts of the calendar, so a late run does not move the next one. Each host starts its job by its
 * own clock, and reads the period from the same clock, so hosts agree however much their clocks differ.
 *
 * @param start when the job was started, by the clock of this host
 * @param length the length of each period
 * @param number the number of the period, counted from 1970
 * @param remaining the time from the start of the job to the end of the period
 */
record JobPeriod(ZonedDateTime start, Duration length, long number, Duration remaining) {
    private static final long MAX_SECONDS = Duration.ofDays(31).toSeconds();
    private static final Duration SHORTEST_MONTH = Duration.ofDays(28);
    private static final long HOUR_SECONDS = 3_600;

    /** A central scheduler, such as that of Kubernetes, can start a job before the clock of its host shows the time. */
    private static final long MAX_EARLY_MILLIS = 10_000;

    /** {@return the period of a job that starts now} */
    static JobPeriod at(ZonedDateTime now, Duration length) {
        long seconds = length.toSeconds();
        if (seconds < 1 || seconds > MAX_SECONDS || length.toNanosPart() != 0) {
            throw CommandFailure.usage(
                    "once-per", "--once-per is " + Durations.text(length) + "; it must be whole seconds, 1s to 31d");
        }
        long millis = now.toInstant().toEpochMilli()
                + (isLocal(length) ? now.getOffset().getTotalSeconds() * 1_000L : 0)
                + Math.min(length.toMillis() / 10, MAX_EARLY_MILLIS);
        long number = Math.floorDiv(millis, length.toMillis());
        return new JobPeriod(now, length, number, Duration.ofMillis((number + 1) * length.toMillis() - millis));
    }

    /** {@return the same text on all hosts, such as {@code 1d@2027-01-04T00:00}; nodes know a marker by this form} */
    String id() {
        LocalDateTime begin = LocalDateTime.ofEpochSecond(number * length.toSeconds(), 0, ZoneOffset.UTC);
        return text(length.toSeconds()) + "@" + begin + (isLocal(length) ? "" : "Z");
    }

    /**
     * {@return the previous or the next period, if it is at most this far from the start of the job}. Its remaining
     * time counts from the same start.
     */
    Optional<JobPeriod> neighbourWithin(Duration distance) {
        // The clocks can change at the border, so the period is read from the real time before and after the start.
        for (Duration shift : List.of(distance.negated(), distance)) {
            JobPeriod other = at(start.plus(shift), length);
            if (other.number != number) {
                return Optional.of(new JobPeriod(start, length, other.number, other.remaining.plus(shift)));
            }
        }
        return Optional.empty();
    }

    /** {@return a warning if the length looks like a month, because such a period can contain two monthly starts} */
    Optional<String> warning() {
        return length.compareTo(SHORTEST_MONTH) <= 0
                ? Optional.empty()
                : Optional.of("warning: --once-per " + text(length.toSeconds())
                        + " skips some starts of a monthly job, because February has 28 days; use --once-per 1d");
    }

    /**
     * Long periods follow the local time, as cron does, so that a day of 23 hours is a period too. Short ones follow
     * UTC, because a local hour can occur twice.
     */
    private static boolean isLocal(Duration length) {
        return length.toSeconds() > HOUR_SECONDS;
    }

    /** All versions must write a length in the same way, because it is a part of the name of a lock. */
    private static String text(long seconds) {
        if (seconds % 86_400 == 0) {
            return seconds / 86_400 + "d";
        }
        if (seconds % HOUR_SECONDS == 0) {
            return seconds / HOUR_SECONDS + "h";
        }
        return seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
    }
}
