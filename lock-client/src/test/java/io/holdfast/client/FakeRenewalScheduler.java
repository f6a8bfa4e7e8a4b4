package io.holdfast.client;

import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.lease.RenewalSender;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.spi.RenewalScheduler;
import java.util.Comparator;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.Executor;

/** A scheduler in the thread of the test. When the test lets time pass, the steps that are due run in order. */
public final class FakeRenewalScheduler implements RenewalScheduler {
    private final FakeClock clock;
    private final TreeSet<Entry> entries =
            new TreeSet<>(Comparator.comparingLong(Entry::atNanos).thenComparingLong(Entry::number));
    private long number;

    private record Entry(long atNanos, long number, Runnable step) {}

    public FakeRenewalScheduler(FakeClock clock) {
        this.clock = clock;
    }

    @Override
    public Runnable after(long nanos, Runnable step) {
        Entry entry = new Entry(clock.nanoTime() + nanos, ++number, step);
        entries.add(entry);
        return () -> entries.remove(entry);
    }

    /** Lets time pass from one step to the next. A step can let time pass too. */
    public void passMillis(long millis) {
        passUntil(clock.nanoTime() + millis * 1_000_000);
    }

    public void passUntil(long end) {
        while (!entries.isEmpty() && entries.first().atNanos() - end <= 0) {
            Entry next = Objects.requireNonNull(entries.pollFirst());
            clock.pass(Math.max(0, next.atNanos() - clock.nanoTime()));
            next.step().run();
        }
        clock.pass(Math.max(0, end - clock.nanoTime()));
    }

    /** Creates a watchdog with this scheduler and its clock. */
    Watchdog watchdog(Executor listeners, RenewalSender renewals) {
        return new Watchdog(
                clock,
                this,
                new CallbackExecutor(listeners, listeners),
                renewals,
                ClientObserver.NONE,
                new HoldRegistry(clock, () -> ""));
    }

    /** How many steps are planned. */
    public int size() {
        return entries.size();
    }

    @Override
    public void close() {
        entries.clear();
    }
}
