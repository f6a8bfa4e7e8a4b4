package io.holdfast.cli.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.JobStart;
import io.holdfast.core.model.LockName;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FixedPeriodsTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);

    @Test
    void a_late_start_does_not_take_the_next_period() {
        assertThat(id("2027-01-04T02:00:50Z", MINUTE)).isEqualTo("1m@2027-01-04T02:00Z");
        assertThat(id("2027-01-04T02:01:00Z", MINUTE)).isEqualTo("1m@2027-01-04T02:01Z");
    }

    @Test
    void a_start_a_few_seconds_before_the_period_belongs_to_it() {
        assertThat(id("2027-01-04T01:59:55Z", MINUTE)).isEqualTo("1m@2027-01-04T02:00Z");
        assertThat(id("2027-01-03T23:59:51Z", DAY)).isEqualTo("1d@2027-01-04T00:00");
        assertThat(id("2027-01-03T23:59:49Z", DAY)).isEqualTo("1d@2027-01-03T00:00");
    }

    @Test
    void no_day_is_skipped_when_summer_time_begins() {
        // Both starts are on 28 March in UTC.
        assertThat(id("2027-03-28T00:30+00:00[Europe/London]", DAY)).isEqualTo("1d@2027-03-28T00:00");
        assertThat(id("2027-03-29T00:30+01:00[Europe/London]", DAY)).isEqualTo("1d@2027-03-29T00:00");
    }

    @Test
    void no_hour_is_skipped_when_summer_time_ends() {
        assertThat(id("2027-10-31T02:00+02:00[Europe/Berlin]", HOUR)).isEqualTo("1h@2027-10-31T00:00Z");
        assertThat(id("2027-10-31T02:00+01:00[Europe/Berlin]", HOUR)).isEqualTo("1h@2027-10-31T01:00Z");
    }

    @Test
    void each_start_is_in_its_period_also_while_the_clocks_change() {
        ZoneId zone = ZoneId.of("Europe/Berlin");
        for (String night : List.of("2027-03-27T22:00:00Z", "2027-10-30T22:00:00Z")) {
            for (int length : List.of(60, 70, 90, 120, 150, 1_440)) {
                for (int minute = 0; minute < 360; minute++) {
                    JobStart.Period period = new FixedPeriods(Duration.ofMinutes(length), zone)
                            .periodAt(Instant.parse(night).plusSeconds(60L * minute));
                    assertThat(period.start()).isAfterOrEqualTo(period.begin()).isBefore(period.end());
                }
            }
        }
    }

    @Test
    void only_a_length_above_the_shortest_month_gets_a_warning() {
        assertThat(new FixedPeriods(Duration.ofDays(28), ZoneOffset.UTC).warning())
                .isEmpty();
        assertThat(new FixedPeriods(Duration.ofDays(30), ZoneOffset.UTC)
                        .warning()
                        .orElseThrow())
                .contains("--once-per 30d skips", "use --schedule");
    }

    @Test
    void nodes_recognise_the_marker_of_each_length() {
        for (long seconds : new long[] {1, 90, 300, 3_600, 7_200, 86_400, 31 * 86_400}) {
            String marker = "a/job@" + id("2027-01-04T02:16:40Z", Duration.ofSeconds(seconds));
            assertThat(new LockName(marker).isPeriodMarker()).as(marker).isTrue();
        }
    }

    @Test
    void nodes_take_no_similar_name_for_a_marker() {
        assertThat(List.of(
                        "@",
                        "a@@",
                        "a@b.org",
                        "a@2027-01-04T00:00",
                        "a@d@2027-01-04T00:00",
                        "a@1x@2027-01-04T00:00",
                        "a@v1d@2027-01-04T00:00",
                        "a@1d@2027-01-04"))
                .noneMatch(it -> new LockName(it).isPeriodMarker());
    }

    private static String id(String time, Duration length) {
        ZonedDateTime now = ZonedDateTime.parse(time);
        return new FixedPeriods(length, now.getZone()).periodAt(now.toInstant()).marker();
    }
}
