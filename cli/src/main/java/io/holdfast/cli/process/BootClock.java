package io.holdfast.cli.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The time since the machine was booted, including the time for which it was suspended. {@link System#nanoTime()} does
 * not include that time, but a lease continues to run.
 *
 * <p>Without {@code /proc/uptime}, this is the monotonic clock. Used by one thread.
 */
final class BootClock {
    private static final Path UPTIME = Path.of("/proc/uptime");
    private static final long NANOS_PER_HUNDREDTH = 10_000_000;

    private final LongSupplier monotonic;
    private final Uptime uptime;

    // The difference between boot time and monotonic time, by the monotonic time from which on it is known. It only
    // grows:
    // after a suspend, and by less than 10 ms when a later reading of the coarse uptime is more exact.
    private final TreeMap<Long, Long> offsets = new TreeMap<>();
    private long offset;

    /** Reads the time since boot, in hundredths of a second. */
    interface Uptime {
        long hundredths() throws IOException;
    }

    BootClock(LongSupplier monotonic, Uptime uptime) {
        this.monotonic = monotonic;
        this.uptime = uptime;
        long nanos = monotonic.getAsLong();
        this.offset = read(nanos, 0);
        offsets.put(nanos, offset);
    }

    /** {@return the clock of this machine} */
    static BootClock system() {
        return new BootClock(System::nanoTime, BootClock::systemUptime);
    }

    /** {@return the time since boot in ns} */
    long now() {
        long nanos = monotonic.getAsLong();
        long seen = read(nanos, offset);
        if (seen > offset) {
            offset = seen;
            offsets.put(nanos, offset);
        }
        return nanos + offset;
    }

    /**
     * Converts a time of the monotonic clock. The result is never too late: it does not include a suspend that came
     * after {@code since}.
     *
     * @param moment a value of {@link System#nanoTime()}
     * @param since the value from which {@code moment} was calculated
     */
    long at(long moment, long since) {
        var known = offsets.floorEntry(since);
        return moment + (known == null ? offsets.firstEntry() : known).getValue();
    }

    static long hundredths(long bootNanos) {
        return Math.floorDiv(bootNanos, NANOS_PER_HUNDREDTH);
    }

    private long read(long nanos, long otherwise) {
        try {
            return uptime.hundredths() * NANOS_PER_HUNDREDTH - nanos;
        } catch (IOException | NumberFormatException e) {
            return otherwise; // no uptime: only the client notices a suspend, by the wall clock
        }
    }

    private static long systemUptime() throws IOException {
        String text = Files.readString(UPTIME);
        return Long.parseLong(text.substring(0, text.indexOf(' ')).replace(".", ""));
    }
}
