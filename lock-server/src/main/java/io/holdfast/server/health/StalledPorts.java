package io.holdfast.server.health;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Notices that a thread of a port for clients is blocked or far behind: it gives each thread an empty task, and
 * measures how long that waits. One thread polls; any thread may read the result.
 */
public final class StalledPorts {
    /** A task must also miss so many polls. After a pause of the whole process, each task is old but none is stuck. */
    static final int MIN_MISSED_POLLS = 4;

    private final Duration maxWait;
    private final LongSupplier nanoTime;
    private final List<PortThread> threads = new CopyOnWriteArrayList<>();
    private volatile Optional<Trouble> trouble = Optional.empty();

    /**
     * Watches no port yet.
     *
     * @param maxWait how long a task may wait
     * @param nanoTime a monotonic clock
     */
    public StalledPorts(Duration maxWait, LongSupplier nanoTime) {
        this.maxWait = maxWait;
        this.nanoTime = nanoTime;
    }

    /** Watches each thread of a port. */
    public void watch(String port, Iterable<? extends Executor> portThreads) {
        portThreads.forEach(thread -> threads.add(new PortThread(port, thread)));
    }

    /** Checks the earlier tasks, and gives a new one to each thread that has run its last. */
    public void poll() {
        long now = nanoTime.getAsLong();
        threads.forEach(thread -> thread.poll(now));
        trouble = threads.stream()
                .filter(thread -> thread.missedPolls >= MIN_MISSED_POLLS && now - thread.sentNanos > maxWait.toNanos())
                .findFirst()
                .map(thread -> new Trouble(
                        Trouble.Kind.PORT_STALLED,
                        "a thread of the " + thread.port + " port has served no client for "
                                + Duration.ofNanos(now - thread.sentNanos).toSeconds() + " s"));
    }

    /** {@return the problem that the last poll has found} */
    public Optional<Trouble> trouble() {
        return trouble;
    }

    private static final class PortThread {
        private final String port;
        private final Executor executor;
        private final AtomicBoolean hasRun = new AtomicBoolean(true);
        private long sentNanos;
        private long missedPolls;

        PortThread(String port, Executor executor) {
            this.port = port;
            this.executor = executor;
        }

        void poll(long now) {
            if (!hasRun.getAndSet(false)) {
                missedPolls++;
                return;
            }
            sentNanos = now;
            missedPolls = 0;
            try {
                executor.execute(() -> hasRun.set(true));
            } catch (RejectedExecutionException e) {
                return; // the thread has ended, so its port counts as stalled
            }
        }
    }
}
