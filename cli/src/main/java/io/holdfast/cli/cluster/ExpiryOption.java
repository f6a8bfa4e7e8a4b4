package io.holdfast.cli.cluster;

import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LocalTimes;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.PrincipalInfo;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.text.DurationText;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The option for the end date of a new access token. */
final class ExpiryOption {
    private static final String FORMS =
            "write a duration such as 90d, 12w, 6mo or 1y, or a date such as 2030-03-31 or 2030-03-31T18:00";
    private static final String DATE = "\\d{4}-.*";
    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

    /** Years, months and weeks, and a rest for {@link DurationText}. */
    private static final Pattern CALENDAR =
            Pattern.compile("(?i)(?:(\\d{1,6}) *y(?:ears?|rs?)? *)?(?:(\\d{1,6}) *mo(?:nths?)? *)?"
                    + "(?:(\\d{1,6}) *w(?:eeks?)? *)?(.*)");

    @Option(
            names = "--expires",
            paramLabel = "WHEN",
            converter = Converter.class,
            description = "When the token stops working: after a duration (90d, 12w, 6mo, 1y; m is a minute), at the"
                    + " start of a day (2030-03-31), or at a time (2030-03-31T18:00Z). Local time without an offset"
                    + " (default: never).")
    private @Nullable End expires;

    /** The value of the option, which was typed as a date or as a duration. */
    record End(Instant time, boolean isDate) {}

    /** Reads the value of the option. */
    static final class Converter implements ITypeConverter<End> {
        @Override
        public End convert(String text) {
            Instant end = parse(text, ZonedDateTime.now(ZoneId.systemDefault()));
            return new End(end, InvisibleCharacters.strip(text).strip().matches(DATE));
        }
    }

    static Instant parse(String typed, ZonedDateTime now) {
        String text = InvisibleCharacters.strip(typed).strip();
        Instant end;
        try {
            end = text.matches(DATE)
                    ? LocalTimes.parseWithDate(text, now).orElseThrow(IllegalArgumentException::new)
                    : after(text, now);
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new TypeConversionException("'" + text + "' is neither a duration nor a date; " + FORMS);
        } catch (DateTimeException e) {
            throw new TypeConversionException("'" + text + "' does not name one time: " + e.getMessage());
        }
        if (!end.isAfter(now.toInstant()) || end.isAfter(LATEST)) {
            throw new TypeConversionException("'" + text + "' must be in the future, before the year 10000; " + FORMS);
        }
        return end.truncatedTo(ChronoUnit.MILLIS);
    }

    private static Instant after(String duration, ZonedDateTime now) {
        Matcher parts = CALENDAR.matcher(duration);
        if (!parts.matches() || parts.start(4) == 0) {
            return now.toInstant().plus(DurationText.parse(duration));
        }
        String rest = parts.group(4);
        return now.plusMonths(12 * count(parts.group(1)) + count(parts.group(2)))
                .plusWeeks(count(parts.group(3)))
                .toInstant()
                .plus(rest.isEmpty() ? Duration.ZERO : DurationText.parse(rest));
    }

    private static long count(@Nullable String digits) {
        return digits == null ? 0 : Long.parseLong(digits);
    }

    /** {@return a new access token of a principal} */
    String addToken(AccessAdmin access, String principal) throws InterruptedException {
        return expires == null ? access.addToken(principal) : access.addToken(principal, expires.time());
    }

    /** {@return whether this option can have made a token} A duration counted from the time at which it was added. */
    boolean fits(PrincipalInfo.Token token) {
        if (expires == null || token.expires().isEmpty() || expires.isDate()) {
            return token.expires().equals(end());
        }
        Duration wanted = Duration.between(Instant.now(), expires.time());
        Duration difference =
                Duration.between(token.added(), token.expires().get()).minus(wanted);
        // Months differ in their length, and clocks by a little.
        return difference.abs().compareTo(wanted.dividedBy(8).plusMinutes(1)) < 0;
    }

    Optional<Instant> end() {
        return Optional.ofNullable(expires).map(End::time);
    }

    /** Adds the field {@code expires}, if there is an end date. */
    static JsonObject put(JsonObject json, Optional<Instant> end) {
        return end.map(it -> json.put("expires", it.toString())).orElse(json);
    }
}
