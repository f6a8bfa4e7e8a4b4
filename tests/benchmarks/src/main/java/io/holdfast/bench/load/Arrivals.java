package io.holdfast.bench.load;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/** The planned times and lock names of the requests of an {@link OpenLoop}. Thread safe. */
final class Arrivals {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A name returns after this time on average, so its last lock is released by then. */
    private static final int SECONDS_PER_NAME = 2;

    private final LongSupplier gapNanos;
    private final LongFunction<String> names;
    private final int nameCount;
    private long count;
    private long nanos;

    /** A request, and its time after the start in ns. */
    record Arrival(long nanos, String name) {}

    private Arrivals(LongSupplier gapNanos, LongFunction<String> names, int nameCount) {
        this.nameCount = nameCount;
        this.gapNanos = gapNanos;
        this.names = names;
    }

    /** {@return this many requests a second with equal gaps, each for a new name} */
    static Arrivals fixed(int rate) {
        return new Arrivals(() -> SECOND_NANOS / rate, number -> "w6/" + number, Integer.MAX_VALUE);
    }

    /** {@return a Poisson process with this mean rate} The times are the same for each lock service. */
    static Arrivals random(int rate) {
        int nameCount = SECONDS_PER_NAME * rate;
        SplittableRandom random = new SplittableRandom(1);
        return new Arrivals(
                () -> (long) (random.nextExponential() * SECOND_NANOS / rate),
                number -> "w14/" + number % nameCount,
                nameCount);
    }

    synchronized Arrival next() {
        Arrival next = new Arrival(nanos, names.apply(count++));
        nanos += gapNanos.getAsLong();
        return next;
    }

    /** {@return how many different names the requests have} */
    int nameCount() {
        return nameCount;
    }
}
