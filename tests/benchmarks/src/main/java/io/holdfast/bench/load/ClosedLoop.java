package io.holdfast.bench.load;

import io.holdfast.bench.system.CallerThreads;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Callers that each send the next request as soon as they have the answer to the last one. */
final class ClosedLoop implements AutoCloseable {
    private static final int DIGITS = 3;

    /**
     * The range of the histograms. With a fixed range they never grow; growing makes threads wait for each other, and
     * virtual threads can then block forever.
     */
    static final long LONGEST_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final int STOP_SECONDS = 30;
    private static final int PAUSE_MILLIS = 10;
    private static final int CHECK_MILLIS = 200;
    private static final int CHECKS_WITH_ANSWERS = 10;

    /** One caller. */
    @FunctionalInterface
    interface Caller {
        /**
         * Makes one step, such as to acquire and release a lock.
         *
         * @param round 0, 1, 2 …
         * @return the time that is measured, in ns
         * @throws Exception if the step fails
         */
        long step(long round) throws Exception;
    }

    private final Recorder latencies = new Recorder(LONGEST_NANOS, DIGITS);
    private final AtomicLongArray byCaller;
    private final LongAdder errors = new LongAdder();
    private final CountDownLatch running;

    // The time of the last answer to any caller, and the longest time between two answers in the present measurement.
    private final AtomicLong answeredAt = new AtomicLong(System.nanoTime());
    private final AtomicLong longestGap = new AtomicLong();

    private volatile boolean isOver;

    private ClosedLoop(int callers) {
        this.byCaller = new AtomicLongArray(callers);
        this.running = new CountDownLatch(callers);
    }

    /** Creates the callers. */
    @FunctionalInterface
    interface Callers {
        Caller caller(int number) throws Exception;
    }

    static ClosedLoop start(int count, Callers callers) throws Exception {
        Caller[] all = new Caller[count];
        for (int i = 0; i < count; i++) {
            all[i] = callers.caller(i);
        }
        ClosedLoop loop = new ClosedLoop(count);
        for (int i = 0; i < count; i++) {
            int number = i;
            CallerThreads.threads()
                    .newThread(() -> loop.run(number, all[number]))
                    .start();
        }
        return loop;
    }

    private void run(int number, Caller caller) {
        try {
            for (long round = 0; !isOver; round++) {
                try {
                    latencies.recordValue(caller.step(round));
                    byCaller.incrementAndGet(number);
                    answered();
                } catch (InterruptedException e) {
                    throw e;
                } catch (Exception e) {
                    errors.increment();
                    Thread.sleep(PAUSE_MILLIS); // do not flood a service that fails at once
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            running.countDown();
        }
    }

    private void answered() {
        long now = System.nanoTime();
        longestGap.accumulateAndGet(now - answeredAt.getAndSet(now), Math::max);
    }

    /** Measures for some seconds from now on. */
    LoadInterval measure(double seconds) throws InterruptedException {
        return measureDuring(() -> Thread.sleep((long) (seconds * 1_000)));
    }

    /**
     * Measures until a fault has happened and the callers have then received answers for two seconds. Ends after
     * {@code maxSeconds} at the latest.
     */
    LoadInterval measureOutage(int maxSeconds, BooleanSupplier hasFailed) throws InterruptedException {
        return measureDuring(() -> {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(maxSeconds);
            int checksWithAnswers = 0;
            while (checksWithAnswers < CHECKS_WITH_ANSWERS && end - System.nanoTime() > 0) {
                long before = answeredAt.get();
                Thread.sleep(CHECK_MILLIS);
                checksWithAnswers = hasFailed.getAsBoolean() && answeredAt.get() != before ? checksWithAnswers + 1 : 0;
            }
        });
    }

    @FunctionalInterface
    private interface Period {
        void await() throws InterruptedException;
    }

    private LoadInterval measureDuring(Period period) throws InterruptedException {
        Histogram unused = latencies.getIntervalHistogram();
        long errorsBefore = errors.sum();
        List<Long> before =
                IntStream.range(0, byCaller.length()).mapToObj(byCaller::get).toList();
        longestGap.set(0);
        long began = System.nanoTime();
        period.await();
        double elapsed = (System.nanoTime() - began) / 1e9;
        // There may have been no answer until the end.
        long gap = Math.max(longestGap.get(), System.nanoTime() - answeredAt.get());
        List<Long> steps = IntStream.range(0, byCaller.length())
                .mapToObj(i -> byCaller.get(i) - before.get(i))
                .toList();
        return new LoadInterval(
                elapsed, latencies.getIntervalHistogram(unused), steps, errors.sum() - errorsBefore, gap);
    }

    /** Waits until each caller has ended its step. */
    @Override
    public void close() {
        isOver = true;
        try {
            if (!running.await(STOP_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException(running.getCount() + " callers got no answer within 30 s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the callers end by themselves
        }
    }
}
