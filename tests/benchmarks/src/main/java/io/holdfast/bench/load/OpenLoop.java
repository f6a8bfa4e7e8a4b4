package io.holdfast.bench.load;

import io.holdfast.bench.system.BenchCaller;
import io.holdfast.bench.system.CallerThreads;
import io.holdfast.bench.system.LockSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;

/**
 * Sends requests at planned times, even if earlier requests have no answer yet.
 *
 * <p>Latencies are measured from the planned time of a request. So if a service stops for a second, all requests of
 * this second have a high latency.
 */
final class OpenLoop {
    private static final int CALLERS = 256;
    private static final int DIGITS = 3;

    private final LockSystem system;
    private final Arrivals arrivals;
    private final ConcurrentHistogram latencies = new ConcurrentHistogram(ClosedLoop.LONGEST_NANOS, DIGITS);
    private final LongAdder errors = new LongAdder();

    /** Prepares requests at a fixed rate. */
    OpenLoop(LockSystem system, int rate) {
        this(system, Arrivals.fixed(rate));
    }

    OpenLoop(LockSystem system, Arrivals arrivals) {
        this.system = system;
        this.arrivals = arrivals;
    }

    /**
     * Runs the load.
     *
     * @param warm the seconds at the start that are not measured
     * @param onMeasure is called after them
     */
    LoadInterval run(int warm, int seconds, Runnable onMeasure) throws Exception {
        List<BenchCaller> callers = new ArrayList<>();
        // Each caller of etcd renews a lease, so unused ones would be a load of their own.
        for (int i = 0; i < Math.min(CALLERS, arrivals.nameCount()); i++) {
            callers.add(system.caller(i));
        }
        long began = System.nanoTime();
        long countFrom = began + TimeUnit.SECONDS.toNanos(warm);
        long end = countFrom + TimeUnit.SECONDS.toNanos(seconds);
        List<Thread> threads = callers.stream()
                .map(caller -> CallerThreads.threads().newThread(() -> serve(caller, began, countFrom, end)))
                .toList();
        threads.forEach(Thread::start);
        TimeUnit.NANOSECONDS.sleep(countFrom - System.nanoTime());
        onMeasure.run();
        for (Thread thread : threads) {
            thread.join();
        }
        return new LoadInterval(seconds, latencies, List.of(), errors.sum(), 0);
    }

    private void serve(BenchCaller caller, long began, long countFrom, long end) {
        while (true) {
            Arrivals.Arrival next = arrivals.next();
            long due = began + next.nanos();
            if (due - end >= 0) {
                return;
            }
            while (due - System.nanoTime() > 0) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            try {
                String name = next.name();
                Object hold = caller.acquire(name);
                if (due - countFrom >= 0) {
                    latencies.recordValue(System.nanoTime() - due);
                }
                caller.release(name, hold);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            } catch (Exception e) {
                errors.increment();
            }
        }
    }
}
