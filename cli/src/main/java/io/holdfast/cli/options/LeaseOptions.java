package io.holdfast.cli.options;

import io.holdfast.cli.output.Durations;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The length of a new lease, and the name under which its owner is shown. */
public final class LeaseOptions {
    private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");
    private static final int MAX_LABEL_BYTES = 256;

    @Option(
            names = "--ttl",
            paramLabel = "DURATION",
            defaultValue = "10s",
            converter = Durations.Converter.class,
            description = "Lease time, 100ms to 400d (default: 10s).")
    private Duration ttl = Duration.ofSeconds(10);

    @Option(names = "--label", paramLabel = "TEXT", description = "Shown to people as the holder (default: user@host).")
    private @Nullable String label;

    /** {@return the lease time} */
    public Duration ttl() {
        return ttl;
    }

    /** {@return what people see as the holder} */
    public String label() {
        return label == null ? userAtHost() : label;
    }

    /** {@return the user and the machine that run this process; empty if that is too long for a label} */
    public static String userAtHost() {
        String label = System.getProperty("user.name", "?") + "@" + host();
        return label.getBytes(StandardCharsets.UTF_8).length <= MAX_LABEL_BYTES ? label : "";
    }

    private static String host() {
        try {
            return Files.readString(HOST_NAME).strip();
        } catch (IOException e) {
            return System.getenv().getOrDefault("HOSTNAME", "?"); // not on Linux
        }
    }
}
