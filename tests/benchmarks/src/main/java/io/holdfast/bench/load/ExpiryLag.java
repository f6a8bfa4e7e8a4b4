package io.holdfast.bench.load;

import io.holdfast.bench.system.BenchCaller;
import io.holdfast.bench.system.CallerThreads;
import io.holdfast.bench.system.LockSystem;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.ConcurrentHistogram;

/** Measures how long after the end of an abandoned lease a waiting client gets the lock. */
final class ExpiryLag {
    private static final int DIGITS = 3;
    private static final int TTL_SECONDS = 2;

    /** The time between two leases. They do not expire together, and not in step with a timer of a server. */
    private static final int PAUSE_MILLIS = 37;

    private final LockSystem system;
    private final LockSystem.Leases leases;
    private final ConcurrentHistogram lags = new ConcurrentHistogram(ClosedLoop.LONGEST_NANOS, DIGITS);
    private final LongAdder early = new LongAdder();
    private final LongAdder errors = new LongAdder();

    ExpiryLag(LockSystem system, LockSystem.Leases leases) {
        this.system = system;
        this.leases = leases;
    }

    Map<String, Double> run(int samples) throws Exception {
        List<Thread> waiters = new ArrayList<>();
        for (int i = 0; i < samples; i++) {
            String name = "w5/" + i;
            long asked = System.nanoTime();
            long ttlNanos = TimeUnit.MILLISECONDS.toNanos(leases.abandon(name, TTL_SECONDS));
            long granted = System.nanoTime();
            BenchCaller caller = system.caller(i);
            Thread waiter =
                    CallerThreads.threads().newThread(() -> await(caller, name, asked + ttlNanos, granted + ttlNanos));
            waiter.start();
            waiters.add(waiter);
            Thread.sleep(PAUSE_MILLIS);
        }
        for (Thread waiter : waiters) {
            waiter.join();
        }
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("lagP50Ms", lags.getValueAtPercentile(50) / 1e6);
        figures.put("lagP99Ms", lags.getValueAtPercentile(99) / 1e6);
        figures.put("lagMaxMs", lags.getMaxValue() / 1e6);
        figures.put("early", (double) early.sum());
        figures.put("errors", (double) errors.sum());
        return figures;
    }

    /**
     * Waits for the lock.
     *
     * @param earliest a TTL after the request of the former holder; until then, that holder can rely on the lock
     * @param due a TTL after the answer to this request
     */
    private void await(BenchCaller caller, String name, long earliest, long due) {
        try {
            Object hold = caller.acquire(name);
            long now = System.nanoTime();
            if (now - earliest < 0) {
                early.increment();
            }
            lags.recordValue(Math.max(0, now - due));
            caller.release(name, hold);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            errors.increment();
        }
    }
}
