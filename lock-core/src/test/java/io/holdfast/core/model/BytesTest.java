package io.holdfast.core.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BytesTest {
    private static final int LENGTH = 10_000;

    @ParameterizedTest
    @ValueSource(ints = {0, 4_095, 4_096, 8_191, 8_192, LENGTH - 1})
    void a_character_that_is_no_byte_is_found_at_each_position_of_a_long_string(int position) {
        String before = "ÿ".repeat(position);
        String after = "?".repeat(LENGTH - position - 1);

        assertThatThrownBy(() -> new Bytes(before + 'Ā' + after)).hasMessageContaining("U+100 at position " + position);
        assertThat(Bytes.replacingInvalid(before + 'Ā' + after)).isEqualTo(new Bytes(before + '?' + after));
    }
}
