package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.TimeZone;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HostZoneTest {
    /** The offsets are those of {@code TZ=… date +%:z}. */
    @ParameterizedTest
    @CsvSource({"GMT+10, -10:00", ":GMT-2, +02:00", "GMT-5:30, +05:30", "Etc/GMT+10, -10:00", "EST, -05:00"})
    void a_zone_has_the_offset_that_date_shows(String variable, String offset) {
        String zone = HostZone.corrected(variable).orElse(variable);

        assertThat(Instant.EPOCH.atZone(TimeZone.getTimeZone(zone).toZoneId()).getOffset())
                .hasToString(offset);
    }
}
