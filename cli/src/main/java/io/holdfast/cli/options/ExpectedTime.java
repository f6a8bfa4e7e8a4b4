package io.holdfast.cli.options;

import io.holdfast.cli.output.Durations;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads how often a job must succeed. */
public final class ExpectedTime implements ITypeConverter<Duration> {
    private static final Duration SHORTEST = Duration.ofSeconds(1);
    private static final Duration LONGEST = Duration.ofDays(400);

    @Override
    public Duration convert(String text) {
        Duration every = Durations.parse(text);
        if (every.compareTo(SHORTEST) < 0 || every.compareTo(LONGEST) > 0) {
            throw new TypeConversionException("'" + text + "' must be 1s to 400d");
        }
        return every;
    }

    /** Also reads {@code never}, as zero. */
    public static final class OrNever implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            return InvisibleCharacters.strip(text).strip().equalsIgnoreCase("never")
                    ? Duration.ZERO
                    : new ExpectedTime().convert(text);
        }
    }
}
