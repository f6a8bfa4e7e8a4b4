package io.holdfast.statemachine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class FieldReaderTest {
    private static final String NINE_BYTES = "84ffffffffffffffff";

    private static long number(String hex) {
        byte[] field = HexFormat.of().parseHex("08" + hex);
        return new FieldReader(field, 0, field.length).number(1);
    }

    @Test
    void a_negative_number_has_ten_bytes() {
        assertThat(number(NINE_BYTES + "01")).isEqualTo(-124);
    }

    @Test
    void a_tenth_byte_that_no_writer_produces_is_rejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> number(NINE_BYTES + "00"))
                .withMessage("the tenth byte of a number is 0, but must be 1");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> number(NINE_BYTES + "03"))
                .withMessage("the tenth byte of a number is 3, but must be 1");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> number(NINE_BYTES + "8100"))
                .withMessage("the tenth byte of a number is 129, but must be 1");
    }
}
