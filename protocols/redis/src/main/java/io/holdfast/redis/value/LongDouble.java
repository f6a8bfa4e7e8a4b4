package io.holdfast.redis.value;

import io.holdfast.core.keyspace.Budget;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.Locale;

/**
 * Adds numbers as {@code INCRBYFLOAT} of Redis does on x86-64, with the 64 significant bits of C's {@code long double}.
 * With a {@code double}, the sum of 10.5 and 0.1 would be shown as 10.59999999999999964 and not as 10.6.
 */
public final class LongDouble {
    private static final int SIGNIFICANT_BITS = 64;
    private static final int SHOWN_DECIMALS = 17;

    /** Redis refuses a longer number. */
    private static final int MAX_CHARS = 5 * 1024 - 1;

    private static final int WORK_PER_NUMBER = 1_000;

    private LongDouble() {}

    /**
     * {@return the number in a text, which can be infinite}
     *
     * @throws CommandException with the given error if the text is no number within the range of a {@code double}
     */
    public static double check(String text, String error) {
        try {
            if (text.length() <= MAX_CHARS) {
                return RedisNumbers.decimalArgument(text);
            }
        } catch (CommandException _) {
            throw new CommandException(error);
        }
        throw new CommandException(error);
    }

    /** {@return the sum of two finite numbers that have passed {@link #check}, without an exponent} */
    public static String add(String one, String other, Budget budget) {
        return rounded(parse(one, budget).add(parse(other, budget)), budget)
                .setScale(SHOWN_DECIMALS, RoundingMode.HALF_EVEN)
                .stripTrailingZeros()
                .toPlainString();
    }

    private static BigDecimal parse(String text, Budget budget) {
        budget.chargeWork(workOf(text.length()));
        double approximate = RedisNumbers.decimalArgument(text);
        boolean isHexadecimal = text.toLowerCase(Locale.ROOT).contains("x");
        return approximate == 0 || isHexadecimal ? new BigDecimal(approximate) : rounded(new BigDecimal(text), budget);
    }

    /**
     * Returns the units of work for a number with this many digits. The time for the arithmetic grows with the square
     * of the number of digits.
     */
    private static long workOf(long digits) {
        return WORK_PER_NUMBER + 8 * digits + digits * digits / 8;
    }

    /** {@return the nearest number with {@value #SIGNIFICANT_BITS} significant bits} */
    private static BigDecimal rounded(BigDecimal exact, Budget budget) {
        if (exact.signum() == 0) {
            return BigDecimal.ZERO;
        }
        budget.chargeWork(workOf(exact.precision() + Math.abs((long) exact.scale())));
        // Shift the number left until its integer part has more bits than are kept. Four bits for each decimal place
        // are enough.
        int spare = SIGNIFICANT_BITS + 4 * Math.max(0, exact.scale());
        int shift = spare
                + SIGNIFICANT_BITS
                - shifted(exact.abs(), spare).toBigInteger().bitLength();
        return shifted(shifted(exact, shift).setScale(0, RoundingMode.HALF_EVEN), -shift);
    }

    /** {@return a number times a power of two, exactly} */
    private static BigDecimal shifted(BigDecimal number, int bits) {
        return number.multiply(
                bits >= 0
                        ? new BigDecimal(BigInteger.ONE.shiftLeft(bits))
                        : new BigDecimal(BigInteger.valueOf(5).pow(-bits), -bits));
    }
}
