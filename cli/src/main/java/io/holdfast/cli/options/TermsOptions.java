package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.client.Mode;
import io.holdfast.client.Terms;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The mode, value and lock-delay of a lock that a command acquires. */
public final class TermsOptions {
    @Option(names = "--shared", description = "Share the lock with other --shared clients.")
    private boolean isShared;

    @Option(names = "--permits", paramLabel = "N", description = "Take N permits of a semaphore; needs --capacity.")
    private @Nullable Integer permits;

    @Option(names = "--capacity", paramLabel = "M", description = "The semaphore's total number of permits.")
    private @Nullable Integer capacity;

    @Option(
            names = "--value",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "Text that others see, up to 4096 bytes.")
    private String value = "";

    @Option(
            names = "--lock-delay",
            paramLabel = "DURATION",
            defaultValue = "0s",
            converter = Durations.Converter.class,
            description = "After an expiry, nobody gets the lock for this time.")
    private Duration lockDelay = Duration.ZERO;

    public Terms terms() {
        return new Terms(mode(), value, lockDelay);
    }

    private Mode mode() {
        if (permits == null && capacity == null) {
            return isShared ? Mode.SHARED : Mode.EXCLUSIVE;
        }
        if (isShared) {
            throw CommandFailure.usage("shared", "--shared and --permits exclude each other");
        }
        if (capacity == null) {
            throw CommandFailure.usage("capacity", "--capacity is missing: how many permits does the semaphore have?");
        }
        return new Mode.Permits(permits == null ? 1 : permits, capacity);
    }
}
