package io.holdfast.client.spi;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The clocks of the JVM. Thread safe.
 *
 * <p>The wall clock gains on the monotonic clock if the machine is suspended, but also if its time is set. On Linux,
 * the uptime tells the two apart, because it gains only in a suspension. It is read only after a step of the wall
 * clock.
 */
final class SystemClock implements ClientClock {
    /** A smaller gain on the monotonic clock is ignored. */
    static final long SUSPEND_MILLIS = 1_000;

    private final LongSupplier monotonicNanos;
    private final LongSupplier wall;
    private final Supplier<OptionalLong> uptime;
    private volatile Leads leads;

    /**
     * How far the other clocks are ahead of the monotonic one, in ms.
     *
     * @param suspendedNanos when the last suspension was noticed
     */
    private record Leads(long wall, OptionalLong uptime, long suspendedNanos) {}

    SystemClock() {
        this(System::nanoTime, System::currentTimeMillis, SystemClock::uptimeMillis);
    }

    SystemClock(LongSupplier monotonicNanos, LongSupplier wall, Supplier<OptionalLong> uptime) {
        this.monotonicNanos = monotonicNanos;
        this.wall = wall;
        this.uptime = uptime;
        long nanos = monotonicNanos.getAsLong();
        this.leads = new Leads(wall.getAsLong() - nanos / 1_000_000, uptimeLead(), nanos);
    }

    static OptionalLong uptimeMillis() {
        try (InputStream file = new FileInputStream("/proc/uptime")) {
            String seconds = new String(file.readNBytes(64), US_ASCII).split(" ", 2)[0];
            return OptionalLong.of((long) (1_000 * Double.parseDouble(seconds)));
        } catch (IOException | NumberFormatException | SecurityException e) {
            return OptionalLong.empty();
        }
    }

    private OptionalLong uptimeLead() {
        OptionalLong millis = uptime.get();
        return millis.isEmpty() ? millis : OptionalLong.of(millis.getAsLong() - nanoTime() / 1_000_000);
    }

    @Override
    public long nanoTime() {
        return monotonicNanos.getAsLong();
    }

    @Override
    public long wallMillis() {
        return wall.getAsLong();
    }

    @Override
    public void sleep(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos);
    }

    @Override
    public Reading read() {
        Leads before = leads;
        Reading now = new Reading(nanoTime(), wallMillis());
        long wallLead = now.wallMillis() - now.nanos() / 1_000_000;
        if (before.uptime.isPresent() && Math.abs(wallLead - before.wall) > SUSPEND_MILLIS / 4) {
            OptionalLong lead = uptimeLead();
            boolean wasSuspended = lead.isEmpty() || lead.getAsLong() - before.uptime.getAsLong() > SUSPEND_MILLIS;
            leads = wasSuspended
                    ? new Leads(wallLead, lead.isPresent() ? lead : before.uptime, now.nanos())
                    : new Leads(wallLead, before.uptime, before.suspendedNanos);
        }
        return now;
    }

    @Override
    public boolean wasSuspendedSince(Reading earlier) {
        // This reads the clocks, and so notices a suspension.
        boolean hasWallGained = ClientClock.super.wasSuspendedSince(earlier);
        Leads present = leads;
        return present.uptime.isPresent() ? present.suspendedNanos - earlier.nanos() > 0 : hasWallGained;
    }
}
