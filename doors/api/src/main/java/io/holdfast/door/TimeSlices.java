package io.holdfast.door;

import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Shares the threads of one port among its connections, for work that can be long: sending events, or reading a backlog
 * of requests. Thread safe.
 *
 * <p>A thread runs a few time slices in each iteration of its event loop, and then serves its sockets and its other
 * tasks. So a renewal waits for these few, not for all busy connections (invariant I11). First slices have a queue of
 * their own, so a connection with little work does not wait for those that have a backlog.
 */
public final class TimeSlices {
    private final int slicesPerIteration;
    private final long maxNanos;
    private final LongSupplier nanoTime;
    private final Map<ScheduledExecutorService, ThreadSlices> byThread = new ConcurrentHashMap<>();

    /** Creates it for a port whose threads run this many first slices, and as many further ones, in one iteration. */
    public TimeSlices(int slicesPerIteration) {
        this(slicesPerIteration, Long.MAX_VALUE, () -> 0);
    }

    /** Creates it with a time limit: in one iteration, first slices get {@code maxNanos}, and so do further ones. */
    public TimeSlices(int slicesPerIteration, long maxNanos, LongSupplier nanoTime) {
        this.slicesPerIteration = slicesPerIteration;
        this.maxNanos = maxNanos;
        this.nanoTime = nanoTime;
    }

    /** {@return an executor that runs each task of a connection in a slice of its own} */
    public Executor on(Channel connection) {
        return task -> add(connection.eventLoop(), () -> {
            task.run();
            return false;
        });
    }

    /**
     * Plans a slice. First slices run in the order in which they were added.
     *
     * @param thread the thread of the connection
     * @param slice works for a few milliseconds at most, and returns whether it needs a further slice
     */
    public void add(ScheduledExecutorService thread, BooleanSupplier slice) {
        ThreadSlices slices = byThread.computeIfAbsent(thread, ThreadSlices::new);
        slices.first.add(slice);
        slices.plan();
    }

    /**
     * Lets short work run without a slice, unless the thread has had its number of slices in this iteration or others
     * wait. Only that thread calls it.
     *
     * @return whether the work can run now; if not, it must be {@linkplain #add added}
     */
    public boolean tryRunNow(ScheduledExecutorService thread) {
        ThreadSlices slices = byThread.computeIfAbsent(thread, ThreadSlices::new);
        if (slices.runAtOnce == slicesPerIteration || !slices.first.isEmpty()) {
            return false;
        }
        if (++slices.runAtOnce == slicesPerIteration) {
            slices.plan();
        }
        return true;
    }

    private final class ThreadSlices {
        /** How often {@link #tryRunNow} has succeeded since slices last ran. */
        int runAtOnce;

        final Queue<BooleanSupplier> first = new ConcurrentLinkedQueue<>();
        private final Queue<BooleanSupplier> further = new ArrayDeque<>();
        private final AtomicBoolean isPlanned = new AtomicBoolean();
        private final ScheduledExecutorService thread;

        ThreadSlices(ScheduledExecutorService thread) {
            this.thread = thread;
        }

        /** Netty runs a scheduled task only after it has looked at the sockets, unlike one that a task executes. */
        void plan() {
            if (!isPlanned.getAndSet(true)) {
                try {
                    var unused = thread.schedule(this::runIteration, 0, TimeUnit.NANOSECONDS);
                } catch (RejectedExecutionException e) {
                    // The port is closed, and so are its connections.
                }
            }
        }

        private void runIteration() {
            isPlanned.set(false);
            runAtOnce = 0;
            try {
                run(further);
                run(first);
            } finally {
                if (!first.isEmpty() || !further.isEmpty()) {
                    plan();
                }
            }
        }

        private void run(Queue<BooleanSupplier> slices) {
            long startNanos = nanoTime.getAsLong();
            for (int i = 0; i < slicesPerIteration && !slices.isEmpty(); i++) {
                BooleanSupplier slice = slices.remove();
                if (slice.getAsBoolean()) {
                    further.add(slice);
                }
                if (nanoTime.getAsLong() - startNanos >= maxNanos) {
                    return;
                }
            }
        }
    }
}
