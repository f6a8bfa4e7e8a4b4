package io.holdfast.server.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DurationTextTest {
    @ParameterizedTest
    @CsvSource({
        "250ms, 250",
        "10s, 10000",
        "15m, 900000",
        "2h, 7200000",
        "1d, 86400000",
        "1h30m, 5400000",
        "1h 29m, 5340000",
        "4m 10s, 250000",
        "8.3s, 8300",
        "1.5s, 1500",
        "10 s, 10000",
        "10S, 10000",
        "10MIN, 600000",
        "250MS, 250",
        "PT10M, 600000",
        "1w, 604800000",
        "2 weeks 1d, 1296000000",
        "10sec, 10000",
        "5min, 300000",
        "2 hours 5 minutes, 7500000",
        "PT10S, 10000",
        "pt1.5s, 1500",
        "P1DT2H, 93600000",
        "0, 0",
        "0s, 0",
        "-5s, -5000",
        "'\uFEFF10s\r', 10000",
    })
    void a_duration_is_read_as_people_write_it(String text, long millis) {
        assertThat(DurationText.parse(text)).isEqualTo(Duration.ofMillis(millis));
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            value = {
                "10, '10' has no unit",
                "1.5, '1.5' has no unit",
                "``, '' is not a duration",
                "soon, 'soon' is not a duration",
                "10 parsecs, '10 parsecs' has the unknown unit 'parsecs'",
                "5m3h, '5m3h' must name each unit once",
                "1M, '1M' is ambiguous",
                "1h30M, '1h30M' is ambiguous",
                "1m1m, '1m1m' must name each unit once",
                "1s5, '1s5' is not a duration",
                "0.5ms, '0.5ms' has a fraction of a millisecond",
                "PT, 'PT' is not an ISO 8601 duration",
                "9999999999999999d, '9999999999999999d' is too large",
            })
    void a_text_that_is_not_a_duration_is_refused_with_the_reason(String text, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> DurationText.parse(text))
                .satisfies(e -> assertThat(e.getMessage()).startsWith(message));
    }
}
