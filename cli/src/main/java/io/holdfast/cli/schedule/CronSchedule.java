package io.holdfast.cli.schedule;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.JobInfo;
import io.holdfast.client.JobStart;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The times at which cron starts a job, in one time zone.
 *
 * <p>Summer time is treated as in Vixie cron. A job with fixed times runs once: at the change if the clocks skip its
 * time, and at the first occurrence if they repeat it. A job whose minute or hour begins with a star follows the clock.
 */
public final class CronSchedule {
    /**
     * A start that is up to this much before a scheduled time belongs to that time. A central scheduler, such as that
     * of Kubernetes, can start a job while the clock of the job's host is still slightly behind.
     */
    static final Duration MAX_EARLY = Duration.ofSeconds(10);

    private static final Duration MAX_USUAL_GRACE = Duration.ofHours(1);

    /**
     * How many days are searched for a match. This covers the rarest schedule, 29 February on a given day of the week,
     * which occurs at least once in 40 years.
     */
    private static final int MAX_DAYS = 41 * 366;

    private final CronFields fields;
    private final ZoneId zone;

    private CronSchedule(CronFields fields, ZoneId zone) {
        this.fields = fields;
        this.zone = zone.normalized();
    }

    /**
     * {@return the schedule of a cron expression}
     *
     * @throws CommandFailure if it is invalid, or matches no day
     */
    public static CronSchedule of(String expression, ZoneId zone) {
        try {
            CronFields fields = new CronFields(expression);
            if (days(LocalDate.EPOCH, 1).noneMatch(fields::matches)) {
                throw new IllegalArgumentException("none of its months has that day");
            }
            return new CronSchedule(fields, zone);
        } catch (IllegalArgumentException e) {
            String why = String.valueOf(e.getMessage()).replace("Failed to parse cron expression. ", "");
            throw CommandFailure.usage(
                    "schedule",
                    InvisibleCharacters.escape("--schedule '" + expression + "' is invalid: " + why)
                            + ". Write it in quotes, such as '0 2 * * 1-5'");
        }
    }

    /**
     * Refuses a start if {@code CRON_TZ} names another time zone than that of this process. Only some versions of cron
     * obey {@code CRON_TZ}, so it is then unknown which of the two zones the schedule uses.
     *
     * @param variable the value of {@code CRON_TZ}; empty if it is not set
     * @throws CommandFailure if the zones differ
     */
    public static void requireZoneOfCrontab(String variable, ZoneId own) {
        boolean isSame = variable.isEmpty()
                || (ZoneId.getAvailableZoneIds().contains(variable)
                        && ZoneId.of(variable).getRules().equals(own.getRules()));
        if (!isSame) {
            throw CommandFailure.usage(
                    "zone",
                    "the zone of --schedule is not certain: CRON_TZ is '" + InvisibleCharacters.escape(variable)
                            + "', and this host has " + own
                            + ". Add --zone with the zone in which cron starts the job");
        }
    }

    /** {@return the schedule in the record of a job; empty if that is no cron expression} */
    public static Optional<CronSchedule> of(JobInfo job) {
        try {
            return Optional.of(job.zone())
                    .filter(it -> !it.isEmpty())
                    .map(it -> new CronSchedule(new CronFields(job.schedule()), ZoneId.of(it)));
        } catch (IllegalArgumentException | DateTimeException e) {
            return Optional.empty(); // another scheduler has recorded a schedule in its own format
        }
    }

    /**
     * {@return the period of a start}
     *
     * @param grace how long after a scheduled time the job is overdue; by default half of the time to the following
     *     one, and at most an hour
     */
    public JobStart.Period periodAt(Instant now, Optional<Duration> grace) {
        Instant start = now.plus(MAX_EARLY);
        Instant begin = search(start, -1, it -> !it.isAfter(start), Comparator.reverseOrder());
        Instant end = after(start);
        Duration half = Duration.between(end, after(end)).dividedBy(2);
        return new JobStart.Period(
                fields.text(),
                zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId(),
                begin,
                end,
                start,
                grace.orElse(half.compareTo(MAX_USUAL_GRACE) < 0 ? half : MAX_USUAL_GRACE),
                Duration.ZERO,
                "");
    }

    /** {@return the first scheduled time after a moment} */
    public Instant after(Instant moment) {
        return search(moment, 1, it -> it.isAfter(moment), Comparator.naturalOrder());
    }

    private Instant search(Instant from, int direction, Predicate<Instant> fits, Comparator<Instant> order) {
        return days(LocalDate.ofInstant(from, zone), direction)
                .filter(fields::matches)
                .flatMap(day ->
                        fields.timesOfDay().map(day::atTime).flatMap(this::instants).filter(fits).min(order).stream())
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage(
                        "schedule", "--schedule '" + fields.text() + "' has no time in the zone " + zone));
    }

    private static Stream<LocalDate> days(LocalDate first, int direction) {
        return Stream.iterate(first, it -> it.plusDays(direction)).limit(MAX_DAYS);
    }

    private Stream<Instant> instants(LocalDateTime time) {
        return fields.hasFixedTimes()
                ? Stream.of(firstMomentFrom(time, zone))
                : zone.getRules().getValidOffsets(time).stream().map(time::toInstant);
    }

    /** {@return the first moment at which the clocks show this time, or have skipped it} */
    static Instant firstMomentFrom(LocalDateTime time, ZoneId zone) {
        return zone.getRules().getValidOffsets(time).isEmpty()
                ? zone.getRules().getTransition(time).getInstant()
                : time.atZone(zone).toInstant();
    }
}
