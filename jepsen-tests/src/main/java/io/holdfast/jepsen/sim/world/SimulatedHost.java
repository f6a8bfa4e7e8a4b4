package io.holdfast.jepsen.sim.world;

import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.RenewalScheduler;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A host with one process and its clocks. The steps of the process wait while it is paused, and never run after it was
 * killed. The process can use the client library.
 */
public final class SimulatedHost implements ClientClock, RenewalScheduler {
    /** After a pause, the process handles everything that has arrived within this time. */
    private static final long RESUME_NANOS = 10_000_000;

    private final Timeline time;
    private final double rate;
    private final SeededRandom random;

    /** What has arrived during the pause, in order. */
    private final Deque<Runnable> held = new ArrayDeque<>();

    private long clockShift;
    private long pausedAt;
    private long resumedAt;
    private boolean isPaused;
    private boolean isUp = true;

    /** The number of the process on this host. Steps of an earlier process do not run. */
    private int process;

    /**
     * Starts a process.
     *
     * @param rate the speed of its clock; 1 is true time
     * @param clockNanos the time of its clock at the beginning
     * @param random for the pauses of the client library
     */
    public SimulatedHost(Timeline time, double rate, long clockNanos, SeededRandom random) {
        this.time = time;
        this.rate = rate;
        this.clockShift = clockNanos;
        this.random = random;
    }

    @Override
    public long nanoTime() {
        return clockShift + (long) (time.now() * rate);
    }

    @Override
    public long wallMillis() {
        return time.now() / 1_000_000;
    }

    @Override
    public long jitter(long nanos) {
        return random.between(0, nanos - 1);
    }

    @Override
    public void sleep(long nanos) {
        throw new UnsupportedOperationException("the only thread of the simulation does not sleep");
    }

    /** {@return the true time for a time of its clock, if the clock does not stop in between} */
    public long trueNanos(long clockNanos) {
        return (long) ((clockNanos - clockShift) / rate);
    }

    /** {@return the present true time} */
    public long trueNow() {
        return time.now();
    }

    /** {@return whether the process has not been killed} */
    public boolean isUp() {
        return isUp;
    }

    /** {@return whether the process runs: it is neither killed nor paused} */
    public boolean isRunning() {
        return isUp && !isPaused;
    }

    /** {@return when the last pause ended, in true time; 0 if there was none} */
    public long resumedAt() {
        return resumedAt;
    }

    @Override
    public Runnable after(long clockNanos, Runnable action) {
        int planned = process;
        // Rounded up: if the clock showed a nanosecond less than planned, the step would have to wait again.
        long trueNanos = clockNanos >= Long.MAX_VALUE / 2 ? clockNanos / 2 : (long) (clockNanos / rate) + 1;
        return time.after(trueNanos, () -> run(planned, action))::cancel;
    }

    @Override
    public void close() {}

    /** Something arrives from another host. It is handled now, or after a pause, or never. */
    public void receive(Runnable action) {
        run(process, action);
    }

    private void run(int planned, Runnable action) {
        if (planned != process || !isUp) {
            return;
        }
        if (isPaused) {
            held.add(() -> run(planned, action));
        } else {
            action.run();
        }
    }

    /** Pauses the process, like SIGSTOP or a long garbage collection. The clock continues. */
    public void pause() {
        if (!isPaused) {
            isPaused = true;
            pausedAt = time.now();
        }
    }

    /**
     * Ends the pause.
     *
     * @param wasSuspended whether the whole machine was suspended, so that the clock has stopped
     * @param random decides in which order the threads handle what has arrived
     */
    public void resume(boolean wasSuspended, SeededRandom random) {
        if (!isPaused) {
            return;
        }
        isPaused = false;
        resumedAt = time.now();
        if (wasSuspended) {
            clockShift -= (long) ((time.now() - pausedAt) * rate);
        }
        while (!held.isEmpty()) {
            time.after(random.between(0, RESUME_NANOS), held.remove());
        }
    }

    /** Kills the process. */
    public void kill() {
        isUp = false;
        isPaused = false;
        held.clear();
        process++;
    }

    /** Starts another process. */
    public void restart() {
        isUp = true;
    }
}
