package io.holdfast.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.lock.PeriodMarkers.OtherRun;
import io.holdfast.client.Holder;
import io.holdfast.client.Terms;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plays a year of a schedule on three hosts whose clocks differ, and whose starts can be late or missing. */
final class PeriodMarkersProperties {
    private static final List<ZoneId> ZONES = Stream.of(
                    "UTC",
                    "Europe/London",
                    "Europe/Berlin",
                    "America/New_York",
                    "Asia/Kathmandu",
                    "Australia/Lord_Howe",
                    "America/Santiago")
            .map(ZoneId::of)
            .toList();
    private static final int HOSTS = 3;
    private static final int MAX_SKEW_MILLIS = 120_000;
    private static final int MAX_LATE_MILLIS = 240_000;

    enum Schedule {
        HOURLY(Duration.ofHours(1), 0, day -> true, Hours.ALL, true),
        HOURLY_AT_59(Duration.ofHours(1), 59, day -> true, Hours.ALL, false),
        EACH_SECOND_HOUR(Duration.ofHours(2), 0, time -> time.getHour() % 2 == 0, Hours.ALL, false),
        MIDNIGHT(Duration.ofDays(1), 0, time -> time.getHour() == 0, Hours.FIXED, true),
        AT_0230(Duration.ofDays(1), 30, time -> time.getHour() == 2, Hours.FIXED, true),
        AT_1930(Duration.ofDays(1), 30, time -> time.getHour() == 19, Hours.FIXED, true),
        AT_2359(Duration.ofDays(1), 59, time -> time.getHour() == 23, Hours.FIXED, false),
        WEEKLY(Duration.ofDays(1), 0, Schedule::isSundayNight, Hours.FIXED, true),
        WEEKLY_WITH_7D(Duration.ofDays(7), 0, Schedule::isSundayNight, Hours.FIXED, true),
        MONTHLY(Duration.ofDays(1), 0, Schedule::isFirstOfMonth, Hours.FIXED, true),
        MONTHLY_WITH_30D(Duration.ofDays(30), 0, Schedule::isFirstOfMonth, Hours.FIXED, false);

        private final long lengthSeconds;
        private final int minute;

        @SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
        private final Predicate<LocalDateTime> isDue;

        private final Hours hours;
        private final boolean fits;

        Schedule(Duration length, int minute, Predicate<LocalDateTime> isDue, Hours hours, boolean fits) {
            this.lengthSeconds = length.toSeconds();
            this.minute = minute;
            this.isDue = isDue;
            this.hours = hours;
            this.fits = fits;
        }

        private static boolean isSundayNight(LocalDateTime time) {
            return time.getDayOfWeek() == DayOfWeek.SUNDAY && time.getHour() == 2;
        }

        private static boolean isFirstOfMonth(LocalDateTime time) {
            return time.getDayOfMonth() == 1 && time.getHour() == 3;
        }

        List<Instant> starts(ZoneId zone) {
            List<Instant> starts = new ArrayList<>();
            for (LocalDateTime time = LocalDateTime.of(2027, 1, 1, 0, minute);
                    time.getYear() == 2027;
                    time = time.plusHours(1)) {
                if (isDue.test(time) && hours == Hours.FIXED) {
                    starts.add(time.atZone(zone).toInstant());
                } else if (isDue.test(time)) {
                    zone.getRules().getValidOffsets(time).stream()
                            .map(time::toInstant)
                            .forEach(starts::add);
                }
            }
            return starts;
        }
    }

    /** As in cron: when the clocks change, a job with a fixed hour runs once, and any other follows the clock. */
    private enum Hours {
        FIXED,
        ALL
    }

    /** One host's start of the scheduled start with this number. */
    private record Start(int number, int host, Instant trueTime, Instant ownTime) {}

    private record Marker(int host, Instant taken, Duration ttl) {}

    @ParameterizedTest
    @EnumSource
    void each_scheduled_start_runs_once_or_is_reported(Schedule schedule) throws InterruptedException {
        for (ZoneId zone : ZONES) {
            // The second case is a container that has UTC, whatever the zone of its schedule is.
            for (ZoneId zoneOfHosts : List.of(zone, ZoneOffset.UTC)) {
                Year year = new Year(schedule, zone, zoneOfHosts);
                for (int number = 0; number < year.scheduled.size(); number++) {
                    int runs = year.runs[number];
                    if (runs > 1 || (runs == 0 && !year.isReported[number])) {
                        throw new AssertionError("%s in %s, hosts in %s: %d runs at %s"
                                .formatted(schedule, zone, zoneOfHosts, runs, year.scheduled.get(number)));
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void starts_are_reported_only_if_the_schedule_does_not_fit_the_periods(Schedule schedule)
            throws InterruptedException {
        boolean isAnyReported = false;
        for (ZoneId zone : ZONES) {
            for (boolean isReported : new Year(schedule, zone, zone).isReported) {
                isAnyReported |= isReported;
            }
        }
        assertThat(isAnyReported).isEqualTo(!schedule.fits);
    }

    /** The result of a year. The map of markers stands for the cluster. */
    private static final class Year {
        private final List<Instant> scheduled;
        private final int[] runs;
        private final boolean[] isReported;
        private final Map<Long, Marker> markers = new HashMap<>();

        Year(Schedule schedule, ZoneId zone, ZoneId zoneOfHosts) throws InterruptedException {
            scheduled = schedule.starts(zone);
            runs = new int[scheduled.size()];
            isReported = new boolean[scheduled.size()];
            Random random =
                    new Random(31L * schedule.name().hashCode() + zone.getId().hashCode());
            int[] skews = random.ints(HOSTS, -MAX_SKEW_MILLIS, MAX_SKEW_MILLIS).toArray();
            List<Start> starts = new ArrayList<>();
            for (int number = 0; number < scheduled.size(); number++) {
                int awake = random.nextInt(HOSTS);
                for (int host = 0; host < HOSTS; host++) {
                    if (host == awake || random.nextInt(10) > 0) {
                        int late = random.nextInt(random.nextInt(5) == 0 ? MAX_LATE_MILLIS : 2_000);
                        Instant own = scheduled.get(number).plusMillis(late);
                        starts.add(new Start(number, host, own.minusMillis(skews[host]), own));
                    }
                }
            }
            starts.sort(Comparator.comparing(Start::trueTime));
            for (Start start : starts) {
                play(start, start.ownTime().atZone(zoneOfHosts), Duration.ofSeconds(schedule.lengthSeconds));
            }
        }

        private void play(Start start, ZonedDateTime clock, Duration length) throws InterruptedException {
            JobPeriod period = JobPeriod.at(clock, length);
            PeriodMarkers rules = new PeriodMarkers(period);
            Optional<OtherRun> other = read(period, start)
                    .map(it -> rules.inThisPeriod(it, Duration.ZERO, it.owner().equals("host " + start.host())));
            if (other.isEmpty()) {
                other = rules.acrossBorder(neighbour -> read(neighbour, start));
            }
            if (other.isEmpty()) {
                markers.put(period.number(), new Marker(start.host(), start.trueTime(), rules.ttl()));
                runs[start.number()]++;
            } else {
                isReported[start.number()] |= !other.get().isSameStart();
            }
        }

        private Optional<Holder> read(JobPeriod period, Start start) {
            return Optional.ofNullable(markers.get(period.number()))
                    .map(it -> {
                        Duration held = Duration.between(it.taken(), start.trueTime());
                        return new Holder(
                                "job",
                                "host " + it.host(),
                                false,
                                "",
                                1,
                                1,
                                it.ttl(),
                                held,
                                it.ttl().minus(held),
                                Terms.PLAIN,
                                Optional.empty(),
                                "",
                                Optional.empty(),
                                false);
                    })
                    .filter(it -> it.remaining().isPositive());
        }
    }
}
