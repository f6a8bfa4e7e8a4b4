package io.holdfast.cli.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Times as people type them, in Berlin on a morning in December. */
class LocalTimesTest {
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-12-19T09:00:00+01:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource({
        "02:10, 2026-12-19T01:10:00Z",
        "2:10, 2026-12-19T01:10:00Z",
        "09:00, 2026-12-19T08:00:00Z",
        "09:01, 2026-12-18T08:01:00Z",
        "02:10:30.5, 2026-12-19T01:10:30.5Z",
        "02:10Z, 2026-12-19T02:10:00Z",
        "23:10-08:00, 2026-12-19T07:10:00Z",
        "2026-12-18 02:10, 2026-12-18T01:10:00Z",
        "2026-07-01 02:10, 2026-07-01T00:10:00Z",
        "2026-12-18T02:10, 2026-12-18T01:10:00Z",
        "2026-12-18T02:10:00Z, 2026-12-18T02:10:00Z",
        "2026-12-18t02:10:00z, 2026-12-18T02:10:00Z",
        "2026-12-18T02:10:00+0530, 2026-12-17T20:40:00Z",
        "2026-12-18 02:10:00.123 +01:00, 2026-12-18T01:10:00.123Z",
        "2026-10-25 02:10+02:00, 2026-10-25T00:10:00Z"
    })
    void a_time_is_read_as_it_is_typed(String typed, Instant expected) {
        assertThat(LocalTimes.parse(typed, NOW)).contains(expected);
    }

    @Test
    void a_time_that_was_printed_is_read_again() {
        Instant time = Instant.parse("2026-12-18T01:10:00.123Z");

        assertThat(LocalTimes.text(time)).matches("2026-12-1[78] \\d\\d:\\d\\d:00\\.123[+-]\\d\\d:\\d\\d");
        assertThat(LocalTimes.parse(LocalTimes.text(time), NOW)).contains(time);
    }

    @ParameterizedTest
    @ValueSource(strings = {"yesterday", "5m", "51", "2026-12-19", "", "02", "02:1"})
    void other_text_is_not_a_time(String typed) {
        assertThat(LocalTimes.parse(typed, NOW)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "25:10 | could not be parsed",
                "2026-02-30 02:10 | could not be parsed",
                "2026-03-29 02:10 | set forward past 2026-03-29 02:10",
                "2026-10-25 02:10 | showed 2026-10-25 02:10 twice; add the offset: \"2026-10-25 02:10+02:00\""
            })
    void a_time_that_was_skipped_or_occurred_twice_is_refused(String typed, String why) {
        assertThatThrownBy(() -> LocalTimes.parse(typed, NOW))
                .isInstanceOf(DateTimeException.class)
                .hasMessageContaining(why);
    }
}
