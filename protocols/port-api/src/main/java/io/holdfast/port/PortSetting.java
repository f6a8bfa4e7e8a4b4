package io.holdfast.port;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * A configuration key of a port. The node reads, checks and documents it.
 *
 * @param <T> the type of the value
 */
public sealed interface PortSetting<T> {
    /** {@return the name within the group of the port, such as {@code password-file}} */
    String name();

    /** A number of bytes. Its default and its limits are texts such as {@code 64KiB}. */
    record Size(String name, String defaultText, String min, String max, String explanation)
            implements PortSetting<Long> {}

    /** A duration. Its default and its limits are texts such as {@code 40s}. */
    record Time(String name, String defaultText, String min, String max, String explanation)
            implements PortSetting<Duration> {}

    /** A text that matches a regular expression. The limit says the same in words. */
    record Word(String name, String defaultText, String pattern, String limit, String explanation)
            implements PortSetting<String> {}

    /** A file that the node can read, or none. */
    record OptionalFile(String name, String explanation) implements PortSetting<Optional<Path>> {}
}
