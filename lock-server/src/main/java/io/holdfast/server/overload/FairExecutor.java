package io.holdfast.server.overload;

import io.holdfast.server.overload.FairWorkQueue.Taken;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of many clients on one thread, in the order of a {@link FairWorkQueue}, and charges each client the
 * time of its tasks. After each time slice, other tasks of that thread can run. Thread safe.
 */
public final class FairExecutor {
    /** How long a thread works for busy clients before it looks for a renewal (invariant I11). */
    public static final Duration TIME_SLICE = Duration.ofMillis(5);

    private final Executor thread;
    private final LongSupplier nanoTime;

    // This object's lock guards the two.
    private final FairWorkQueue<Runnable> tasks = new FairWorkQueue<>();
    private boolean isPlanned;

    public FairExecutor(Executor thread, LongSupplier nanoTime) {
        this.thread = thread;
        this.nanoTime = nanoTime;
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
        try {
            thread.execute(this::runSlice);
        } catch (RejectedExecutionException e) {
            // The node stops, and has closed the connections of the clients.
        }
    }

    private void runSlice() {
        boolean hasMore = true;
        try {
            long now = nanoTime.getAsLong();
            long end = now + TIME_SLICE.toNanos();
            while (now - end < 0) {
                Taken<Runnable> task = next();
                if (task == null) {
                    hasMore = false;
                    return;
                }
                long start = now;
                task.request().run();
                now = nanoTime.getAsLong();
                charge(task, Work.ofNanos(now - start));
            }
        } finally {
            if (hasMore) {
                plan();
            }
        }
    }

    private synchronized @Nullable Taken<Runnable> next() {
        isPlanned = !tasks.isEmpty();
        return isPlanned ? tasks.take() : null;
    }

    private synchronized void charge(Taken<Runnable> task, long work) {
        tasks.charge(task, work);
    }
}
