package io.holdfast.cli.schedule;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.client.JobStart;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * The periods of {@code run --once-per}: parts of the calendar with the same length, counted from 1970.
 *
 * @param length the length of each period
 * @param zone the time zone of periods above an hour
 */
public record FixedPeriods(Duration length, ZoneId zone) {
    private static final long MAX_SECONDS = Duration.ofDays(31).toSeconds();
    private static final Duration SHORTEST_MONTH = Duration.ofDays(28);
    private static final long HOUR_SECONDS = 3_600;

    /**
     * The upper limit of the tolerance, which is otherwise a tenth of the period. A start is skipped if a run of
     * another host began within the tolerance, even in another period. Without this rule, a job that is scheduled just
     * before the end of a period would run twice if one host started it late.
     */
    private static final Duration MAX_TOLERANCE = Duration.ofMinutes(5);

    /** Refuses a length that is not whole seconds, 1 s to 31 days. */
    public FixedPeriods {
        if (length.toSeconds() < 1 || length.toSeconds() > MAX_SECONDS || length.toNanosPart() != 0) {
            throw CommandFailure.usage(
                    "once-per", "--once-per is " + Durations.text(length) + "; it must be whole seconds, 1s to 31d");
        }
    }

    /** {@return the period of a start} */
    public JobStart.Period periodAt(Instant now) {
        // Periods of more than an hour follow the local time, as cron does, so a day of 23 hours is one period too.
        // Shorter periods follow UTC, because a local hour occurs twice when the clocks are set back.
        long seconds = length.toSeconds();
        boolean isLocal = seconds > HOUR_SECONDS;
        ZoneId clock = isLocal ? zone : ZoneOffset.UTC;
        Instant start = now.plus(tenthUpTo(CronSchedule.MAX_EARLY));
        long shown = LocalDateTime.ofInstant(start, clock).toEpochSecond(ZoneOffset.UTC);
        LocalDateTime begin = LocalDateTime.ofEpochSecond(shown - Math.floorMod(shown, seconds), 0, ZoneOffset.UTC);
        Instant end = CronSchedule.firstMomentFrom(begin.plus(length), clock);
        if (!end.isAfter(start)) { // the clocks were set back into this period
            end = begin.plus(length).atZone(clock).withLaterOffsetAtOverlap().toInstant();
        }
        return new JobStart.Period(
                "once per " + text(),
                "",
                CronSchedule.firstMomentFrom(begin, clock),
                end,
                start,
                Duration.ZERO,
                tenthUpTo(MAX_TOLERANCE),
                text() + "@" + begin + (isLocal ? "" : "Z"));
    }

    /** {@return a warning if the length looks like a month, because such a period can contain two monthly starts} */
    public Optional<String> warning() {
        return length.compareTo(SHORTEST_MONTH) <= 0
                ? Optional.empty()
                : Optional.of("warning: --once-per " + text()
                        + " skips some starts of a monthly job, because February has 28 days; use --schedule");
    }

    private Duration tenthUpTo(Duration most) {
        return Duration.ofMillis(Math.min(length.toMillis() / 10, most.toMillis()));
    }

    /**
     * Returns the length as text, such as {@code 90m}. The format must stay that of version 0.8.0, because the text is
     * part of the name of the marker lock, which hosts of both versions use to exclude each other.
     */
    private String text() {
        long seconds = length.toSeconds();
        if (seconds % 86_400 == 0) {
            return seconds / 86_400 + "d";
        }
        if (seconds % HOUR_SECONDS == 0) {
            return seconds / HOUR_SECONDS + "h";
        }
        return seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
    }
}
