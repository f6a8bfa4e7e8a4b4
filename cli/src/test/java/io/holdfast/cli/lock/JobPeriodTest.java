package io.holdfast.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;

final class JobPeriodTest {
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
    void a_period_ends_when_a_start_would_belong_to_the_next_one() {
        assertThat(JobPeriod.at(ZonedDateTime.parse("2027-01-04T02:15:00Z"), HOUR)
                        .remaining())
                .isEqualTo(Duration.ofMinutes(45).minusSeconds(10));
    }

    private static String id(String time, Duration length) {
        return JobPeriod.at(ZonedDateTime.parse(time), length).id();
    }
}
