package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OptionNamesTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ttl_ms is 0 ms; it must be 100 ms to 400 days | --ttl is 0 ms; it must be 100 ms to 400 days",
                "owner.id is empty; it must be 1 to 256 bytes | --owner is empty; it must be 1 to 256 bytes",
                "name is empty; it must be text; terms.permits is 3; it must be 1 | NAME is empty; it must be text; --permits is 3; it must be 1",
                "wants[1].name is \"x\" once more | NAME 2 is \"x\" once more",
                "the token is missing | the token is missing",
            })
    void fields_of_the_protocol_are_named_as_options(String message, String expected) {
        assertThat(OptionNames.in(message)).isEqualTo(expected);
    }
}
