package io.holdfast.cli.output;

import io.holdfast.client.LockRequest;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.text.DurationText;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads and prints durations. {@link #parse} also reads the output of {@link #text}. */
public final class Durations {
    private Durations() {}

    /** Reads a duration. */
    public static final class Converter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            return parse(text);
        }
    }

    /** Reads how long to wait. Also accepts {@code 0} and {@code forever}. */
    public static final class WaitConverter implements ITypeConverter<Duration> {
        private static final String FORMS = "write 0 (do not wait), forever, or a duration such as 30s";

        @Override
        public Duration convert(String text) {
            if (InvisibleCharacters.strip(text).strip().equalsIgnoreCase("forever")) {
                return LockRequest.FOREVER;
            }
            try {
                Duration wait = DurationText.parse(text);
                if (!wait.isNegative()) {
                    return wait;
                }
            } catch (IllegalArgumentException e) {
                String why = String.valueOf(e.getMessage());
                throw new TypeConversionException(why.substring(0, why.lastIndexOf(';') + 1) + " " + FORMS);
            }
            throw new TypeConversionException("'" + text + "' is negative; " + FORMS);
        }
    }

    /** Reads a duration such as {@code 250ms} or {@code 1h30m}. */
    public static Duration parse(String text) {
        try {
            return DurationText.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /** {@return a duration for people, in at most two units, such as {@code 8.3s} or {@code 4m 10s}} */
    public static String text(Duration duration) {
        long millis = duration.toMillis();
        if (millis < 1_000) {
            return millis + "ms";
        }
        if (millis < 60_000) {
            return millis / 1_000 + "." + millis / 100 % 10 + "s";
        }
        if (duration.toDays() >= 2) {
            return duration.toDays() + "d " + duration.toHoursPart() + "h";
        }
        long seconds = millis / 1_000;
        return seconds < 3_600
                ? seconds / 60 + "m " + seconds % 60 + "s"
                : seconds / 3_600 + "h " + seconds / 60 % 60 + "m";
    }
}
