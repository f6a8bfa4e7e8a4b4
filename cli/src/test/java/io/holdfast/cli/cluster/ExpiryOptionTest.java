package io.holdfast.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.TypeConversionException;

class ExpiryOptionTest {
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2030-01-10T12:00+01:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource({
        "90d, 2030-04-10T11:00:00Z",
        "12w, 2030-04-04T10:00:00Z",
        "6mo, 2030-07-10T10:00:00Z",
        "1y, 2031-01-10T11:00:00Z",
        "1 Year 1 month 2d, 2031-02-12T11:00:00Z",
        "3m, 2030-01-10T11:03:00Z",
        "1h30m, 2030-01-10T12:30:00Z",
        "2030-03-01, 2030-02-28T23:00:00Z",
        "' 2030-07-01 ', 2030-06-30T22:00:00Z",
        "2030-03-01 18:00, 2030-03-01T17:00:00Z",
        "2030-03-01T18:00Z, 2030-03-01T18:00:00Z",
        "2030-03-01 18:00:00.000+02:00, 2030-03-01T16:00:00Z"
    })
    void durations_dates_and_times_are_read(String text, Instant end) {
        assertThat(ExpiryOption.parse(text, NOW)).isEqualTo(end);
    }

    @ParameterizedTest
    @CsvSource({
        "'', neither a duration nor a date",
        "90, neither a duration nor a date",
        "3M, 6mo or 1y",
        "1y6M, 6mo or 1y",
        "1w1y, neither a duration nor a date",
        "1.5y, neither a duration nor a date",
        "999999y, before the year 10000",
        "01/03/2030, neither a duration nor a date",
        "2030-3-1, neither a duration nor a date",
        "18:00, neither a duration nor a date",
        "2030-02-30, does not name one time",
        "2030-03-31 02:30, were set forward",
        "2030-01-10, must be in the future",
        "0s, must be in the future",
        "9999-12-31T23:00-05:00, before the year 10000"
    })
    void other_texts_are_refused(String text, String reason) {
        assertThatThrownBy(() -> ExpiryOption.parse(text, NOW))
                .isInstanceOf(TypeConversionException.class)
                .hasMessageContaining(reason);
    }
}
