package io.holdfast.server.config;

import io.holdfast.server.text.DurationText;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations, sizes and counts. */
final class Quantity {
    // With ten digits at most, no product below overflows.
    private static final String NUMBER = "([0-9]{1,10})";
    private static final Pattern BYTES = Pattern.compile(NUMBER + "(b|kib|mib|gib)");
    private static final Pattern DECIMAL_BYTES = Pattern.compile(NUMBER + "([kmg])b?");
    private static final Pattern COUNT = Pattern.compile("[0-9]{1,10}");

    private Quantity() {}

    /** Parses a duration that is not negative, in the formats of {@link DurationText}. */
    static Optional<Duration> duration(String text) {
        try {
            return Optional.of(DurationText.parse(text)).filter(it -> !it.isNegative());
        } catch (IllegalArgumentException e) {
            return Optional.empty(); // the error message names the limit of the key
        }
    }

    /** Removes spaces and converts to lower case. */
    private static String compact(String text) {
        return text.replace(" ", "").toLowerCase(Locale.ROOT);
    }

    /** Parses {@code 512B}, {@code 256KiB}, {@code 1MiB}, {@code 2GiB}. */
    static Optional<Long> bytes(String text) {
        Matcher parts = BYTES.matcher(compact(text));
        if (!parts.matches()) {
            return Optional.empty();
        }
        long number = Long.parseLong(parts.group(1));
        return Optional.of(
                switch (parts.group(2)) {
                    case "b" -> number;
                    case "kib" -> number << 10;
                    case "mib" -> number << 20;
                    default -> number << 30;
                });
    }

    /** {@return a correction if the text is a duration without a unit; it prefers the unit of the default} */
    static Optional<String> durationHint(String text, String defaultText, Predicate<String> isAllowed) {
        String usual = defaultText.replaceFirst("^.*[0-9]", "").strip();
        return missingUnit(text, List.of(usual, "s", "ms", "m", "h"), isAllowed);
    }

    /** Suggests the first unit with which the number is allowed. */
    private static Optional<String> missingUnit(String text, List<String> units, Predicate<String> isAllowed) {
        if (!COUNT.matcher(text).matches()) {
            return Optional.empty();
        }
        Optional<String> allowed =
                units.stream().map(unit -> text + unit).filter(isAllowed).findFirst();
        return Optional.of(
                "The unit is missing" + allowed.map(it -> ": write " + it).orElse(""));
    }

    /** {@return a correction if the unit of a size is missing or ambiguous, as in 32MB} */
    static Optional<String> bytesHint(String text, Predicate<String> isAllowed) {
        if (COUNT.matcher(text).matches()) {
            return isAllowed.test(text + "B")
                    ? Optional.of("The unit is missing: write " + text + "B for bytes, or KiB, MiB or GiB")
                    : missingUnit(text, List.of("MiB", "KiB", "GiB"), isAllowed);
        }
        Matcher parts = DECIMAL_BYTES.matcher(compact(text));
        return parts.matches()
                ? Optional.of("Write " + parts.group(1) + parts.group(2).toUpperCase(Locale.ROOT)
                        + "iB: sizes are multiples of 1024")
                : Optional.empty();
    }

    /** Parses a whole number, {@code 65536} or {@code 65_536}. */
    static Optional<Long> count(String text) {
        String digits = text.replace("_", "");
        return COUNT.matcher(digits).matches() ? Optional.of(Long.parseLong(digits)) : Optional.empty();
    }
}
