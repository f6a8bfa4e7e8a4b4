package io.holdfast.server.overload;

import io.holdfast.port.UnlessStopped;
import io.holdfast.server.overload.FairWorkQueue.Taken;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of many clients on one thread, in the order of a {@link FairWorkQueue}, and charges each client the
 * time of its tasks. After each time slice, other tasks of that thread can run. Thread safe.
 */
public final class FairExecutor {
    /** How long a thread works for busy clients before it looks for a renewal (invariant I11). */
    public static final Duration TIME_SLICE = Duration.ofMillis(5);

    /** The most tasks in one slice of an event loop. Their time does not show the writes that they leave to Netty. */
    public static final int TASKS_PER_ITERATION = 32;

    private final Executor thread;
    private final int maxTasks;
    private final LongSupplier workNanos;

    // This object's lock guards the fields below.
    private final FairWorkQueue<Runnable> tasks = new FairWorkQueue<>();
    private boolean isPlanned;

    /** How often {@link #tryRunNow} has succeeded since the queue last became empty. */
    private int runAtOnce;

    /** Creates an executor that measures tasks and slices with this clock, usually {@link #processorTime}. */
    public FairExecutor(Executor thread, LongSupplier workNanos) {
        this(thread, Integer.MAX_VALUE, workNanos);
    }

    private FairExecutor(Executor thread, int maxTasks, LongSupplier workNanos) {
        this.thread = thread;
        this.maxTasks = maxTasks;
        this.workNanos = workNanos;
    }

    /** {@return an executor that lets an event loop look at its sockets between two slices} */
    public static FairExecutor onEventLoop(ScheduledExecutorService eventLoop, LongSupplier workNanos) {
        // Netty runs a scheduled task only after it has looked at the sockets, unlike one that a task executes.
        Executor nextIteration = slice -> {
            var unused = eventLoop.schedule(slice, 0, TimeUnit.NANOSECONDS);
        };
        return new FairExecutor(nextIteration, TASKS_PER_ITERATION, workNanos);
    }

    /** {@return the processor time of the calling thread} With this clock, no client pays for a pause of the thread. */
    public static LongSupplier processorTime() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        return threads.isCurrentThreadCpuTimeSupported() ? threads::getCurrentThreadCpuTime : System::nanoTime;
    }

    /**
     * {@return whether the thread can do a short task now without queuing it} It cannot if others wait, or many have
     * done so.
     */
    public synchronized boolean tryRunNow() {
        if (isPlanned) {
            return false;
        }
        if (++runAtOnce == maxTasks) {
            isPlanned = true;
            plan();
        }
        return true;
    }

    /**
     * Runs a task after the earlier ones of its client, unless the node stops.
     *
     * @param kind equal for tasks that probably need the same time
     */
    public void execute(String client, Object kind, Runnable action) {
        synchronized (this) {
            tasks.add(client, new FairWorkQueue.Item<>(action, 0, kind));
            if (isPlanned) {
                return;
            }
            isPlanned = true;
        }
        plan();
    }

    /** {@return the number of tasks that wait} */
    public synchronized int size() {
        return tasks.size();
    }

    private void plan() {
        UnlessStopped.execute(thread, this::runSlice);
    }

    private void runSlice() {
        try {
            long worked = workNanos.getAsLong();
            long endNanos = worked + TIME_SLICE.toNanos();
            for (int i = 0; i < maxTasks && worked - endNanos < 0; i++) {
                Taken<Runnable> task = next();
                if (task == null) {
                    return;
                }
                long before = worked;
                task.request().run();
                worked = workNanos.getAsLong();
                charge(task, RequestCost.ofNanos(worked - before));
            }
        } finally {
            if (endSlice()) {
                plan();
            }
        }
    }

    private synchronized @Nullable Taken<Runnable> next() {
        return tasks.isEmpty() ? null : tasks.take();
    }

    /** {@return whether a further slice is needed} */
    private synchronized boolean endSlice() {
        isPlanned = !tasks.isEmpty();
        if (!isPlanned) {
            runAtOnce = 0;
            tasks.forgetIdleClients();
        }
        return isPlanned;
    }

    private synchronized void charge(Taken<Runnable> task, long work) {
        tasks.charge(task, work);
    }
}
