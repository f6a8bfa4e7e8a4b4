package io.holdfast.redis.value;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class RedisNumbersTest {
    private static OptionalLong ofJdk(LongSupplier parser) {
        try {
            return OptionalLong.of(parser.getAsLong());
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    /** Stored logs were applied with the parsers of the JDK, so the results must stay the same. */
    @Test
    void integers_are_read_as_the_jdk_reads_them() {
        Random random = new Random(1);
        List<String> signs = List.of("", "", "-", "-", "+", "--", "0", "-0", " ");
        for (int i = 0; i < 20_000; i++) {
            int radix = random.nextBoolean() ? 10 : 2 + random.nextInt(35);
            BigInteger number = random.nextBoolean()
                    ? BigInteger.ONE.shiftLeft(63 + random.nextInt(3)).add(BigInteger.valueOf(random.nextInt(41) - 20))
                    : new BigInteger(random.nextInt(72), random);
            String text = signs.get(random.nextInt(signs.size()))
                    + (random.nextInt(20) == 0 ? "" : number.toString(radix))
                    + (random.nextInt(10) == 0 ? String.valueOf((char) random.nextInt(256)) : "");
            OptionalLong decimal = ofJdk(() -> Long.parseLong(text));
            boolean isCanonical = decimal.isPresent() && text.equals(Long.toString(decimal.getAsLong()));

            assertThat(List.of(
                            RedisNumbers.signed(text, radix), RedisNumbers.unsigned(text), RedisNumbers.integer(text)))
                    .as("%s in radix %d", text, radix)
                    .containsExactly(
                            ofJdk(() -> Long.parseLong(text, radix)),
                            ofJdk(() -> Long.parseUnsignedLong(text)),
                            isCanonical ? decimal : OptionalLong.empty());
        }
    }
}
