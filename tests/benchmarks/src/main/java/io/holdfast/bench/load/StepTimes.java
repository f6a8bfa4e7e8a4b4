package io.holdfast.bench.load;

import io.holdfast.bench.system.BenchCaller;
import io.holdfast.bench.system.LockSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.HdrHistogram.Histogram;

/** Short measurements of a running lock service that each give one figure. */
public final class StepTimes {
    private static final double QUIET_PAUSE_MILLIS = 100;
    private static final double MIN_SECONDS = 0.05;
    private static final double MAX_EXTRA_SECONDS = 30;

    private StepTimes() {}

    /** {@return the ms from one lock to the next, if callers take their own locks or compete for one} */
    public static double locks(LockSystem system, String prefix, int callers, boolean isOneLock, double seconds)
            throws Exception {
        return millisPerStep(callers, seconds, number -> {
            BenchCaller caller = system.caller(number);
            String name = prefix + (isOneLock ? "one" : number);
            return round -> {
                caller.release(name, caller.acquire(name));
                return 0;
            };
        });
    }

    /** {@return the ms for one caller to read a lock} */
    public static double reads(LockSystem.Reads system, String name, double seconds) throws Exception {
        return millisPerStep(1, seconds, number -> round -> {
            system.read(name);
            return 0;
        });
    }

    /** One step of the caller with a number. */
    @FunctionalInterface
    public interface Step {
        /** Runs it. */
        void run(int caller) throws Exception;
    }

    /** {@return the ms from one step to the next, if callers repeat it without a pause} */
    public static double steps(int callers, double seconds, Step step) throws Exception {
        return millisPerStep(callers, seconds, number -> round -> {
            step.run(number);
            return 0;
        });
    }

    private static double millisPerStep(int callers, double seconds, ClosedLoop.Callers steps) throws Exception {
        try (ClosedLoop loop = ClosedLoop.start(callers, steps)) {
            var unused = millisPerStep(loop, callers, 0); // the first steps open connections and sessions
            return millisPerStep(loop, 1, seconds);
        }
    }

    /** Measures for some seconds, and longer if fewer steps than {@code least} have ended by then. */
    private static double millisPerStep(ClosedLoop loop, int least, double seconds) throws InterruptedException {
        long count = 0;
        double elapsed = 0;
        while (count < least) {
            LoadInterval interval = loop.measure(Math.max(seconds, MIN_SECONDS));
            count += interval.latencies().getTotalCount();
            elapsed += interval.seconds();
            if (interval.errors() > 0 || (count < least && elapsed > seconds + MAX_EXTRA_SECONDS)) {
                throw new IllegalStateException(count + " calls succeeded, and " + interval.errors() + " failed");
            }
        }
        return elapsed * 1_000 / (double) count;
    }

    /** {@return the ns of each acquire after a first period, if about ten come each second, at random times} */
    public static Histogram quietAcquires(LockSystem system, Duration first, Duration measured) throws Exception {
        Histogram times = new Histogram(ClosedLoop.LONGEST_NANOS, 3);
        BenchCaller caller = system.caller(0);
        long from = System.nanoTime() + first.toNanos();
        while (System.nanoTime() - from < measured.toNanos()) {
            Thread.sleep(
                    Math.round(QUIET_PAUSE_MILLIS * ThreadLocalRandom.current().nextExponential()));
            long began = System.nanoTime();
            Object hold = caller.acquire("quiet");
            if (began - from >= 0) {
                times.recordValue(System.nanoTime() - began);
            }
            caller.release("quiet", hold);
        }
        return times;
    }

    /** {@return the mean of the MiB that the servers occupy} */
    public static double mebibytesPerServer(LockSystem system) throws IOException {
        long bytes = ProcessMemory.residentBytes(system.servers())
                .orElseThrow(() -> new IOException("only Linux shows the memory of a process"));
        return (double) bytes / (1 << 20) / system.servers().size();
    }
}
