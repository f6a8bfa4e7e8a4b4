package io.holdfast.client.internal.lease;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the listener of one lease on the executor for listeners, one call after the other. Thread safe. */
public final class ListenerNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerNotifier.class);

    private final String subject;
    private final Executor own;
    private final Executor executor;

    // Guarded by its own monitor, as is isRunning.
    private final Queue<Runnable> calls = new ArrayDeque<>(1);
    private boolean isRunning;

    /**
     * Creates a notifier.
     *
     * @param subject what has the lease, for log messages
     * @param own hands the calls to {@code executor}, because an executor of the application can block
     */
    ListenerNotifier(String subject, Executor own, Executor executor) {
        this.own = own;
        this.subject = subject;
        this.executor = executor;
    }

    public void submit(Runnable call) {
        synchronized (calls) {
            calls.add(call);
            if (isRunning) {
                return;
            }
            isRunning = true;
        }
        own.execute(executor.equals(own) ? this::runAll : this::handOver);
    }

    private void handOver() {
        try {
            executor.execute(this::runAll);
        } catch (RejectedExecutionException e) {
            LOG.warn("The listener for {} is not called: the executor accepts no more tasks", subject);
        }
    }

    private void runAll() {
        while (true) {
            Runnable call;
            synchronized (calls) {
                Runnable next = calls.poll();
                if (next == null) {
                    isRunning = false;
                    return;
                }
                call = next;
            }
            try {
                call.run();
            } catch (RuntimeException e) {
                LOG.error("The listener for {} failed; the lease is not affected", subject, e);
            }
        }
    }
}
