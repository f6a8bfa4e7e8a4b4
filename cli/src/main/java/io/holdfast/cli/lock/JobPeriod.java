package io.holdfast.cli.lock;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;

/**
 * The period of {@code run --once-per} in which a job was started.
 *
 * <p>Periods are fixed parts of the calendar, so a late run does not move the next one. Each host starts its job by its
 * own clock, and reads the period from the same clock, so hosts agree however much their clocks differ.
 *
 * @param id the same text on all hosts, such as {@code 1d@2027-01-04T00:00}
 * @param length the length of each period
 * @param remaining the time from the start of the job to the end of the period
 */
record JobPeriod(String id, Duration length, Duration remaining) {
    private static final long MAX_SECONDS = Duration.ofDays(31).toSeconds();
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
        // Long periods follow the local time, as cron does, so that a day of 23 hours is a period too. Short ones
        // follow UTC, because a local hour can occur twice.
        boolean isLocal = seconds > HOUR_SECONDS;
        long millis = now.toInstant().toEpochMilli()
                + (isLocal ? now.getOffset().getTotalSeconds() * 1_000L : 0)
                + Math.min(length.toMillis() / 10, MAX_EARLY_MILLIS);
        long start = Math.floorDiv(millis, length.toMillis()) * seconds;
        return new JobPeriod(
                text(seconds) + "@" + LocalDateTime.ofEpochSecond(start, 0, ZoneOffset.UTC) + (isLocal ? "" : "Z"),
                length,
                Duration.ofMillis((start + seconds) * 1_000 - millis));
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
