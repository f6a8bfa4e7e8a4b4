package io.holdfast.server.proposer;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks that deliver answers, one after the other and in order. Thread safe.
 *
 * <p>They usually run on a thread of their own, so that the next log entry can be applied meanwhile. For a few answers,
 * waking that thread costs more than the tasks. The thread that applies entries then {@linkplain #claim claims} the
 * queue and runs them itself.
 */
public final class AnswerQueue implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(AnswerQueue.class);

    /** A thread that has claimed the queue passes it on after this many tasks, because other threads can add more. */
    static final int MAX_CLAIMED_TASKS = 16;

    private final Executor thread;
    // This object guards both fields.
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private boolean isTaken;

    /** Creates a queue whose tasks run on a thread. */
    public AnswerQueue(Executor thread) {
        this.thread = thread;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            tasks.add(task);
            if (!claim()) {
                return;
            }
        }
        passOn();
    }

    /** {@return true if no task runs; then none starts until the caller calls {@link #runClaimed}} */
    public synchronized boolean claim() {
        boolean wasFree = !isTaken;
        isTaken = true;
        return wasFree;
    }

    /** Runs the tasks that were added since {@link #claim}, and those that they add. */
    public void runClaimed() {
        if (!run(MAX_CLAIMED_TASKS)) {
            passOn();
        }
    }

    private void passOn() {
        try {
            thread.execute(() -> run(Long.MAX_VALUE));
        } catch (RejectedExecutionException e) {
            LOG.debug("The node stopped before it could deliver an answer");
        }
    }

    /** {@return whether the queue is empty and free again} */
    private boolean run(long most) {
        for (long i = 0; i < most; i++) {
            Runnable task;
            synchronized (this) {
                task = tasks.poll();
                if (task == null) {
                    isTaken = false;
                    return true;
                }
            }
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("An answer could not be delivered", e);
            }
        }
        return false;
    }
}
