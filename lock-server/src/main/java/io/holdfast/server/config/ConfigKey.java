package io.holdfast.server.config;

import java.util.Optional;
import java.util.function.Function;

/**
 * A key of the configuration file that has a single value. {@link ConfigKeys} declares all of them.
 *
 * @param <T> type of the value
 * @param name the full name, such as {@code tick.max-interval}
 * @param defaultText the value of a key that the file does not set, as text; empty if the file must set the key
 * @param limit the allowed values, in words
 * @param explanation what the key does, for {@code config/holdfast.yaml}
 * @param parser converts a text; empty if the text is not an allowed value
 * @param hint says what to correct in a text that is not allowed; empty if the limit says enough
 */
public record ConfigKey<T>(
        String name,
        String defaultText,
        String limit,
        String explanation,
        Function<String, Optional<T>> parser,
        Function<String, Optional<String>> hint) {
    /** {@return the default; empty if the key is required, or if its default follows from other keys} */
    public Optional<T> defaultValue() {
        return parser.apply(defaultText);
    }

    @Override
    public String toString() {
        return name;
    }
}
