package io.holdfast.redis.script;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;

/** Implements {@code string.format}, with the results of {@code printf} in C. */
final class LuaFormat {
    private static final String FLAGS = "-+ #0";

    /** The units of work for one conversion, and for the digits of a floating-point number besides its exponent. */
    private static final int WORK_PER_CONVERSION = 8;

    private static final int WORK_PER_DECIMAL = 100;

    /** Lua copies a string of this length as it is, unless a precision is given. */
    private static final int LONG_STRING = 100;

    private final LuaArguments call;
    private final String template;
    private final LuaBuffer result;
    private int at;

    // The parts of the present conversion. The precision is negative if it is not given.
    private String flags = "";
    private int width;
    private int precision;

    private LuaFormat(LuaArguments call) {
        this.call = call;
        this.template = call.string(0);
        this.result = new LuaBuffer(call.interpreter);
    }

    static String format(LuaArguments call) {
        return new LuaFormat(call).formatAll();
    }

    private String formatAll() {
        int argument = 0;
        while (at < template.length()) {
            int escape = template.indexOf('%', at);
            result.append(template, at, escape < 0 ? template.length() : escape);
            if (escape < 0) {
                break;
            }
            at = escape + 1;
            if (peek() == '%') {
                result.append(template.charAt(at++));
            } else if (++argument >= call.count()) {
                throw call.bad(argument, "no value");
            } else {
                call.interpreter.budget.chargeWork(WORK_PER_CONVERSION);
                convert(readConversion(), argument);
            }
        }
        return result.finish();
    }

    private char peek() {
        return at < template.length() ? template.charAt(at) : '\0';
    }

    /** Reads flags, width and precision, and returns the letter after them. */
    private char readConversion() {
        int start = at;
        while (FLAGS.indexOf(peek()) >= 0) {
            if (++at - start > FLAGS.length()) {
                throw call.error("invalid format (repeated flags)");
            }
        }
        flags = template.substring(start, at);
        width = readDigits();
        precision = -1;
        if (peek() == '.') {
            at++;
            precision = readDigits();
        }
        char letter = peek();
        if (letter >= '0' && letter <= '9') {
            throw call.error("invalid format (width or precision too long)");
        }
        at++;
        return letter;
    }

    private int readDigits() {
        int value = 0;
        for (int i = 0; i < 2 && peek() >= '0' && peek() <= '9'; i++) {
            value = value * 10 + template.charAt(at++) - '0';
        }
        return value;
    }

    private boolean has(char flag) {
        return flags.indexOf(flag) >= 0;
    }

    private void convert(char letter, int argument) {
        switch (letter) {
            case 'c' -> {
                char c = (char) (toLong(call.number(argument)) & 0xff);
                // Lua takes the result up to its first zero byte.
                if (c != 0) {
                    pad("", String.valueOf(c), false);
                } else if (!has('-')) {
                    result.append(" ".repeat(Math.max(0, width - 1)));
                }
            }
            case 'd', 'i', 'o', 'u', 'x', 'X' -> integer(letter, argument);
            case 'e', 'E', 'f', 'g', 'G' -> decimal(letter, call.number(argument));
            case 'q' -> quote(call.string(argument));
            case 's' -> {
                String text = call.string(argument);
                if (precision < 0 && text.length() >= LONG_STRING) {
                    result.append(text);
                } else {
                    String cut = precision >= 0 && precision < text.length() ? text.substring(0, precision) : text;
                    pad("", LuaLibrary.trim(cut, ""), false);
                }
            }
            default -> throw call.error("invalid option '%" + (letter == 0 ? "" : letter) + "' to 'format'");
        }
    }

    /** Converts as C does on the usual processors: what does not fit becomes the smallest integer. */
    private static long toLong(double number) {
        return Math.abs(number) < 0x1p63 ? (long) number : Long.MIN_VALUE;
    }

    private void integer(char letter, int argument) {
        double number = call.number(argument);
        boolean isSigned = letter == 'd' || letter == 'i';
        Long token = call.value(argument) instanceof Double given ? call.interpreter.exactToken(given) : null;
        long value = token != null
                ? token
                : !isSigned && number >= 0x1p63 ? toLong(number - 0x1p63) ^ Long.MIN_VALUE : toLong(number);
        int radix = letter == 'o' ? 8 : letter == 'x' || letter == 'X' ? 16 : 10;
        String digits = precision == 0 && value == 0
                ? ""
                : Long.toUnsignedString(isSigned && value < 0 ? -value : value, radix);
        digits = "0".repeat(Math.max(0, precision - digits.length())) + digits;
        String prefix = isSigned ? sign(value < 0) : "";
        if (has('#') && radix == 16 && value != 0) {
            prefix = "0" + letter;
        } else if (has('#') && radix == 8 && !digits.startsWith("0")) {
            digits = "0" + digits;
        }
        pad(prefix, letter == 'X' ? digits.toUpperCase(Locale.ROOT) : digits, precision < 0);
    }

    private String sign(boolean isNegative) {
        return isNegative ? "-" : has('+') ? "+" : has(' ') ? " " : "";
    }

    private void decimal(char letter, double number) {
        String digits;
        if (Double.isFinite(number)) {
            call.interpreter.budget.chargeWork(
                    WORK_PER_DECIMAL + (number == 0 ? 0L : Math.abs(Math.getExponent(number))));
            BigDecimal exact = new BigDecimal(Math.abs(number));
            int places = precision < 0 ? 6 : precision;
            digits = switch (letter) {
                case 'f' -> fixed(exact, places);
                case 'e', 'E' -> scientific(exact, places, false);
                default -> shortest(exact, Math.max(1, places));
            };
        } else {
            digits = Double.isNaN(number) ? "nan" : "inf";
        }
        // The sign of "not a number" differs between processors, so it is not shown.
        pad(
                sign(number < 0 || (number == 0 && 1 / number < 0)),
                letter == 'E' || letter == 'G' ? digits.toUpperCase(Locale.ROOT) : digits,
                Double.isFinite(number));
    }

    private String fixed(BigDecimal number, int places) {
        return number.setScale(places, RoundingMode.HALF_EVEN).toPlainString() + (places == 0 && has('#') ? "." : "");
    }

    private String scientific(BigDecimal number, int places, boolean dropsZeros) {
        BigDecimal rounded = number.round(new MathContext(places + 1, RoundingMode.HALF_EVEN));
        int exponent = exponent(rounded);
        String mantissa = fixed(rounded.scaleByPowerOfTen(-exponent), places);
        return (dropsZeros ? withoutZeros(mantissa) : mantissa)
                + (exponent < 0 ? "e-" : "e+")
                + (Math.abs(exponent) < 10 ? "0" : "")
                + Math.abs(exponent);
    }

    private String shortest(BigDecimal number, int digits) {
        int exponent = exponent(number.round(new MathContext(digits, RoundingMode.HALF_EVEN)));
        if (exponent < -4 || exponent >= digits) {
            return scientific(number, digits - 1, !has('#'));
        }
        String text = fixed(number, digits - 1 - exponent);
        return has('#') ? text : withoutZeros(text);
    }

    private static int exponent(BigDecimal number) {
        return number.signum() == 0 ? 0 : number.precision() - number.scale() - 1;
    }

    private static String withoutZeros(String number) {
        int point = number.indexOf('.');
        int end = number.length();
        while (point >= 0 && end > point && (end == point + 1 || number.charAt(end - 1) == '0')) {
            end--;
        }
        return number.substring(0, end);
    }

    private void pad(String prefix, String text, boolean allowsZeros) {
        int missing = Math.max(0, width - prefix.length() - text.length());
        if (has('-')) {
            result.append(prefix + text + " ".repeat(missing));
        } else if (has('0') && allowsZeros) {
            result.append(prefix + "0".repeat(missing) + text);
        } else {
            result.append(" ".repeat(missing) + prefix + text);
        }
    }

    private void quote(String text) {
        result.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"', '\\', '\n' -> result.append('\\').append(c);
                case '\r' -> result.append("\\r");
                case '\0' -> result.append("\\000");
                default -> result.append(c);
            }
        }
        result.append('"');
    }
}
