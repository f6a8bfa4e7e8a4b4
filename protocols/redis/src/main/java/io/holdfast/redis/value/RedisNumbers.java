package io.holdfast.redis.value;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/** Reads and writes numbers exactly as Redis and its C library do. */
public final class RedisNumbers {
    private RedisNumbers() {}

    /**
     * Reads a 64-bit integer in its only accepted form: no plus sign, no leading zeros, no spaces.
     *
     * @param text the text
     * @return the integer, or empty if the text is not one
     */
    public static OptionalLong integer(String text) {
        int length = text.length();
        int start = length > 0 && text.charAt(0) == '-' ? 1 : 0;
        if (length == start || length > 20 || (text.charAt(start) == '0' && length > 1)) {
            return OptionalLong.empty();
        }
        // A set reads two members for each comparison, so short ASCII numbers skip the checks for overflow.
        long value = 0;
        for (int i = start; i < length; i++) {
            char digit = text.charAt(i);
            if (length > 18 || digit > 0x7F) {
                return text.charAt(0) == '+' ? OptionalLong.empty() : signed(text, 10);
            }
            if (digit < '0' || digit > '9') {
                return OptionalLong.empty();
            }
            value = 10 * value + (digit - '0');
        }
        return OptionalLong.of(start == 0 ? value : -value);
    }

    /**
     * Reads what {@link Long#parseLong(String, int)} accepts. That method reports other texts with a stack trace, which
     * takes a hundred times longer than the budget assumes (invariant I8).
     *
     * @param text the text
     * @param radix 2 to 36
     * @return the integer, or empty if the text is not one or has more than 64 bits
     */
    public static OptionalLong signed(String text, int radix) {
        boolean isNegative = text.startsWith("-");
        OptionalLong digits = digits(text, isNegative || text.startsWith("+") ? 1 : 0, radix);
        long largest = isNegative ? Long.MIN_VALUE : Long.MAX_VALUE;
        if (digits.isEmpty() || Long.compareUnsigned(digits.getAsLong(), largest) > 0) {
            return OptionalLong.empty();
        }
        return isNegative ? OptionalLong.of(-digits.getAsLong()) : digits;
    }

    /**
     * The same for {@link Long#parseUnsignedLong(String)}.
     *
     * @param text the text
     * @return the integer, or empty if the text is not one or has more than 64 bits
     */
    public static OptionalLong unsigned(String text) {
        return digits(text, text.startsWith("+") ? 1 : 0, 10);
    }

    private static OptionalLong digits(String text, int start, int radix) {
        long value = 0;
        for (int i = start; i < text.length(); i++) {
            int digit = Character.digit(text.charAt(i), radix);
            long next = value * radix + digit;
            if (digit < 0 || Math.unsignedMultiplyHigh(value, radix) != 0 || Long.compareUnsigned(next, digit) < 0) {
                return OptionalLong.empty();
            }
            value = next;
        }
        return start < text.length() ? OptionalLong.of(value) : OptionalLong.empty();
    }

    /**
     * Reads a floating-point number as {@code strtod} does: decimal, hexadecimal, infinite or not a number.
     *
     * @param text the text without spaces around it
     * @return the number, or empty if the text is not one
     */
    public static OptionalDouble decimal(String text) {
        String unsigned = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
        String lower = unsigned.toLowerCase(Locale.ROOT);
        double value;
        if (lower.equals("inf") || lower.equals("infinity")) {
            value = Double.POSITIVE_INFINITY;
        } else if (lower.equals("nan")) {
            value = Double.NaN;
        } else {
            boolean hexadecimal = lower.startsWith("0x");
            if (!isNumber(hexadecimal ? lower.substring(2) : lower, hexadecimal)) {
                return OptionalDouble.empty();
            }
            value = Double.parseDouble(hexadecimal && lower.indexOf('p') < 0 ? lower + "p0" : lower);
        }
        return OptionalDouble.of(text.startsWith("-") ? -value : value);
    }

    /**
     * Reads an argument that must be an integer.
     *
     * @param argument the argument
     * @return the integer
     * @throws CommandException if it is not one
     */
    public static long integerArgument(String argument) {
        return integer(argument).orElseThrow(() -> new CommandException("ERR value is not an integer or out of range"));
    }

    /** {@return the sum} Throws the error of Redis if it is no 64-bit integer. */
    public static long increment(long value, long increment) {
        try {
            return Math.addExact(value, increment);
        } catch (ArithmeticException e) {
            throw new CommandException("ERR increment or decrement would overflow");
        }
    }

    /**
     * Reads an argument that must be a number; it may be infinite.
     *
     * @param argument the argument
     * @return the number
     * @throws CommandException if it is not one
     */
    public static double decimalArgument(String argument) {
        OptionalDouble value = decimal(argument);
        boolean tooLarge = value.isPresent()
                && Double.isInfinite(value.getAsDouble())
                && !argument.toLowerCase(Locale.ROOT).contains("inf");
        if (value.isEmpty() || Double.isNaN(value.getAsDouble()) || tooLarge) {
            throw new CommandException("ERR value is not a valid float");
        }
        return value.getAsDouble();
    }

    /**
     * Estimates the work of {@link #decimal}.
     *
     * @param text the text
     * @return the units of work
     */
    public static long workOfReading(String text) {
        return text.length() / 2;
    }

    /**
     * Tells whether {@link #text} writes a number quickly.
     *
     * @param value the number
     * @return whether it is an integer of at most 14 digits
     */
    public static boolean isSmallInteger(double value) {
        return value == Math.rint(value) && Math.abs(value) < 1e14;
    }

    private static boolean isNumber(String text, boolean hexadecimal) {
        int at = 0;
        int digits = 0;
        boolean point = false;
        for (; at < text.length(); at++) {
            char c = text.charAt(at);
            if (c == '.' && !point) {
                point = true;
            } else if (Character.digit(c, hexadecimal ? 16 : 10) >= 0 && c < 128) {
                digits++;
            } else {
                break;
            }
        }
        if (digits == 0) {
            return false;
        }
        if (at == text.length()) {
            return true;
        }
        if (text.charAt(at) != (hexadecimal ? 'p' : 'e')) {
            return false;
        }
        at++;
        if (at < text.length() && (text.charAt(at) == '-' || text.charAt(at) == '+')) {
            at++;
        }
        int exponent = at;
        while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
            at++;
        }
        return at > exponent && at == text.length();
    }

    /**
     * Writes a number as {@code printf("%.<digits>g")} does.
     *
     * @param value the number
     * @param digits most significant digits
     * @return the text, such as {@code 0.1}, {@code 1e+17} or {@code -inf}
     */
    public static String text(double value, int digits) {
        if (Double.isNaN(value)) {
            return "nan";
        }
        if (Double.isInfinite(value)) {
            return value > 0 ? "inf" : "-inf";
        }
        if (value == 0) {
            return 1 / value < 0 ? "-0" : "0";
        }
        if (isSmallInteger(value)) {
            return Long.toString((long) value);
        }
        BigDecimal rounded = new BigDecimal(value)
                .round(new MathContext(digits, RoundingMode.HALF_EVEN))
                .stripTrailingZeros();
        int exponent = rounded.precision() - rounded.scale() - 1;
        if (exponent >= -4 && exponent < digits) {
            return rounded.toPlainString();
        }
        String figures = rounded.unscaledValue().abs().toString();
        return (value < 0 ? "-" : "")
                + figures.charAt(0)
                + (figures.length() > 1 ? "." + figures.substring(1) : "")
                + (exponent < 0 ? "e-" : "e+")
                + (Math.abs(exponent) < 10 ? "0" : "")
                + Math.abs(exponent);
    }
}
