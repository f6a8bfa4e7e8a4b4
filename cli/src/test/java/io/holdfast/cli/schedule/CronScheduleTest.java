package io.holdfast.cli.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.JobStart;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Cron expressions mean what they mean in Vixie cron. */
final class CronScheduleTest {
    /** 1 January 2027 is a Friday. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 2 * * 1-5          | 1.1. 4.1. 5.1. 6.1.
            0 2 * * MON-fri      | 1.1. 4.1. 5.1. 6.1.
            0 2 * * 0            | 3.1. 10.1. 17.1. 24.1.
            0 2 * * 7            | 3.1. 10.1. 17.1. 24.1.
            0 2 * * sun          | 3.1. 10.1. 17.1. 24.1.
            0 2 * * 5-7          | 1.1. 2.1. 3.1. 8.1.
            0 2 * * sat-sun      | 2.1. 3.1. 9.1. 10.1.
            0 2 * * sun-tue      | 3.1. 4.1. 5.1. 10.1.
            0 2 * * 0-1,sat      | 2.1. 3.1. 4.1. 9.1.
            0 2 * * */2          | 2.1. 3.1. 5.1. 7.1.
            0 2 1,15 * 1         | 1.1. 4.1. 11.1. 15.1.
            0 2 1-31 * 1         | 1.1. 2.1. 3.1. 4.1.
            0 2 */2 * 1          | 11.1. 25.1. 1.2. 15.2.
            0 2 */10 * *         | 1.1. 11.1. 21.1. 31.1.
            0 2 2-12/5,20 * *    | 2.1. 7.1. 12.1. 20.1.
            00 02 31 * *         | 31.1. 31.3. 31.5. 31.7.
            0 2 1 */5 *          | 1.1. 1.6. 1.11. 1.1.
            0 2 1 jul,oct-dec *  | 1.7. 1.10. 1.11. 1.12.
            0  2  29  2  *       | 29.2. 29.2. 29.2. 29.2.
            0 2 */40 * *         | 1.1. 1.2. 1.3. 1.4.
            @weekly              | 3.1. 10.1. 17.1. 24.1.
            @monthly             | 1.2. 1.3. 1.4. 1.5.
            """)
    void days(String expression, String expected) {
        assertThat(times(expression, "UTC", "2027-01-01T00:00:00Z", "d.M.")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            5/20 * * * *   | 2027-01-01T00:00:00Z | 01:05+01 01:25+01 01:45+01 02:05+01
            */45 9-17/8 * * * | 2027-01-01T00:00:00Z | 09:00+01 09:45+01 17:00+01 17:45+01
            */60 * * * *   | 2027-01-01T00:00:00Z | 02:00+01 03:00+01 04:00+01 05:00+01
            5 */24 * * *   | 2027-01-01T00:00:00Z | 00:05+01 00:05+01 00:05+01 00:05+01
            30 2 * * *     | 2027-03-27T00:00:00Z | 02:30+01 03:00+02 02:30+02 02:30+02
            30 2 * * *     | 2027-10-30T00:00:00Z | 02:30+02 02:30+02 02:30+01 02:30+01
            30 * * * *     | 2027-03-27T23:00:00Z | 00:30+01 01:30+01 03:30+02 04:30+02
            30 * * * *     | 2027-10-30T23:00:00Z | 01:30+02 02:30+02 02:30+01 03:30+01
            */30 2 * * *   | 2027-10-30T23:00:00Z | 02:00+02 02:30+02 02:00+01 02:30+01
            30 1-3 * * *   | 2027-10-30T23:00:00Z | 01:30+02 02:30+02 03:30+01 01:30+01
            """)
    void times_of_day_and_summer_time(String expression, String from, String expected) {
        assertThat(times(expression, "Europe/Berlin", from, "HH:mmx")).isEqualTo(expected);
    }

    @Test
    void a_start_belongs_to_the_latest_scheduled_time_unless_it_is_a_few_seconds_early() {
        CronSchedule monthly = CronSchedule.of("0 3 1 * *", ZoneId.of("Etc/UTC"));

        JobStart.Period late = monthly.periodAt(Instant.parse("2027-07-01T02:59:49Z"), Optional.empty());

        assertThat(late.begin()).isEqualTo("2027-06-01T03:00:00Z");
        assertThat(late.end()).isEqualTo("2027-07-01T03:00:00Z");
        assertThat(late.grace()).isEqualTo(Duration.ofHours(1));
        assertThat(late.zone()).isEqualTo("UTC");
        assertThat(monthly.periodAt(Instant.parse("2027-07-01T02:59:50Z"), Optional.empty())
                        .begin())
                .isEqualTo(late.end());
    }

    @Test
    void a_crontab_with_another_zone_than_its_host_needs_the_option() {
        CronSchedule.requireZoneOfCrontab("", ZoneId.of("Europe/Berlin"));
        CronSchedule.requireZoneOfCrontab("Europe/Berlin", ZoneId.of("Europe/Berlin"));
        CronSchedule.requireZoneOfCrontab("UTC", ZoneId.of("Etc/UTC"));

        assertThatThrownBy(() -> CronSchedule.requireZoneOfCrontab("Europe/London", ZoneId.of("Etc/UTC")))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContainingAll("CRON_TZ is 'Europe/London'", "Etc/UTC", "--zone");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "0",
                "0 0 2 * * *",
                "@reboot",
                "60 2 * * *",
                "0 24 * * *",
                "0 2 0 * *",
                "0 2 * 13 *",
                "0 2 * * 8",
                "0 2 30 2 *",
                "0 2 L * *",
                "0 2 ? * 1",
                "0 2 * * 1#2",
                "0 2 * * 5L",
                "0 2 15W * *",
                "*/0 * * * *",
                "0 22-2 * * *",
                "0 2 * * funday",
                "0 2|3 * * *",
                "1- 2 * * *",
                ", 2 * * *",
                "-1 2 * * *",
                "*/ 2 * * *",
                "99999999999 2 * * *"
            })
    void other_texts_are_refused(String expression) {
        assertThatThrownBy(() -> CronSchedule.of(expression, ZoneOffset.UTC))
                .isInstanceOf(CommandFailure.class)
                .hasMessageStartingWith("--schedule '" + expression + "' is invalid: ");
    }

    private static String times(String expression, String zone, String from, String pattern) {
        CronSchedule schedule = CronSchedule.of(expression, ZoneId.of(zone));
        return Stream.iterate(Instant.parse(from), schedule::after)
                .skip(1)
                .limit(4)
                .map(DateTimeFormatter.ofPattern(pattern, Locale.ROOT).withZone(ZoneId.of(zone))::format)
                .collect(Collectors.joining(" "));
    }
}
