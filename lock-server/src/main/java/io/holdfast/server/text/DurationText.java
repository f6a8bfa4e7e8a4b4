package io.holdfast.server.text;

import io.holdfast.protocol.InvisibleCharacters;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads durations as people write them: {@code 250ms}, {@code 1.5s}, {@code 10 s}, {@code 1h30m}, {@code 1d},
 * {@code 2w}, {@code PT10S}.
 */
public final class DurationText {
    private static final Pattern PART = Pattern.compile("(\\d+(?:\\.\\d+)?)\\s*([a-z]+)\\s*");
    private static final Pattern SIMPLE = Pattern.compile("(\\d{1,9})([a-z]+)");
    private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?");
    private static final int MAX_CHARACTERS = 64;

    private DurationText() {}

    /** Milliseconds per unit; a duration names larger units first. */
    private enum Unit {
        WEEK(604_800_000),
        DAY(86_400_000),
        HOUR(3_600_000),
        MINUTE(60_000),
        SECOND(1_000),
        MILLISECOND(1);

        private final long millis;

        Unit(long millis) {
            this.millis = millis;
        }

        static Unit of(String word) {
            return switch (word) {
                case "w", "week", "weeks" -> WEEK;
                case "d", "day", "days" -> DAY;
                case "h", "hr", "hrs", "hour", "hours" -> HOUR;
                case "m", "min", "mins", "minute", "minutes" -> MINUTE;
                case "s", "sec", "secs", "second", "seconds" -> SECOND;
                case "ms", "msec", "msecs", "millis", "millisecond", "milliseconds" -> MILLISECOND;
                default -> throw new IllegalArgumentException("has the unknown unit '" + word + "'");
            };
        }
    }

    /**
     * Reads a duration. Upper and lower case mean the same, except that {@code M} is refused outside of ISO 8601:
     * systemd reads it as a month.
     *
     * @param text the duration as somebody wrote it
     * @return the duration, in whole milliseconds; negative if the text begins with a minus sign
     * @throws IllegalArgumentException if it is not a duration; the message repeats the text, says why, and what to
     *     write instead
     */
    public static Duration parse(String text) {
        String plain = InvisibleCharacters.strip(text).strip().toLowerCase(Locale.ROOT);
        try {
            if (plain.length() > MAX_CHARACTERS) {
                throw new IllegalArgumentException("is too long");
            }
            if (text.indexOf('M') >= 0
                    && plain.indexOf('p') < 0
                    && text.matches("(?s).*(?<![A-Za-z])M(?![A-Za-z]).*")) {
                throw new IllegalArgumentException("is ambiguous, because M can mean minutes or months");
            }
            return Duration.ofMillis(millis(plain));
        } catch (ArithmeticException e) {
            throw refused(text, "is too large", e);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw refused(text, e.getMessage() + "; write it as 250ms, 10s, 1h30m or 1d", e);
        }
    }

    private static long millis(String text) {
        if (text.equals("0")) {
            return 0;
        }
        // The first use of BigDecimal would delay each command by about 20 ms.
        Matcher simple = SIMPLE.matcher(text);
        if (simple.matches()) {
            return Long.parseLong(simple.group(1)) * Unit.of(simple.group(2)).millis;
        }
        if (NUMBER.matcher(text).matches()) {
            throw new IllegalArgumentException("has no unit");
        }
        if (text.matches("-?p.*")) {
            return exact(isoMillis(text));
        }
        boolean isNegative = text.startsWith("-");
        BigDecimal sum = sum(isNegative ? text.substring(1) : text);
        return exact(isNegative ? sum.negate() : sum);
    }

    private static BigDecimal sum(String text) {
        Matcher part = PART.matcher(text);
        BigDecimal sum = BigDecimal.ZERO;
        Unit last = null;
        int end = 0;
        while (end < text.length()) {
            if (!part.find(end) || part.start() != end) {
                throw new IllegalArgumentException("is not a duration");
            }
            Unit unit = Unit.of(part.group(2));
            if (last != null && unit.compareTo(last) <= 0) {
                throw new IllegalArgumentException("must name each unit once, the largest first");
            }
            sum = sum.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit.millis)));
            last = unit;
            end = part.end();
        }
        if (last == null) {
            throw new IllegalArgumentException("is not a duration");
        }
        return sum;
    }

    private static BigDecimal isoMillis(String text) {
        try {
            Duration duration = Duration.parse(text);
            return BigDecimal.valueOf(duration.getSeconds())
                    .movePointRight(3)
                    .add(BigDecimal.valueOf(duration.getNano(), 6));
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("is not an ISO 8601 duration such as PT10S", e);
        }
    }

    private static long exact(BigDecimal millis) {
        BigDecimal whole = millis.setScale(0, RoundingMode.DOWN);
        if (whole.compareTo(millis) != 0) {
            throw new IllegalArgumentException("has a fraction of a millisecond");
        }
        return whole.longValueExact();
    }

    private static IllegalArgumentException refused(String text, String why, Exception cause) {
        String shown = text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS) + "…";
        return new IllegalArgumentException("'" + shown + "' " + why, cause);
    }
}
