package io.holdfast.client.internal.lease;

import java.util.concurrent.Executor;

/**
 * Takes work away from the thread that renews leases, if that work can block: listeners, futures, observers and log
 * lines. None of them waits for another one (invariants I10 and I11). Thread safe.
 */
public final class CallbackExecutor {
    private final Executor threads;
    private final Executor listeners;
    private final ListenerNotifier records;

    /**
     * Creates the reports of a client.
     *
     * @param threads starts each task at once, and is not used for calls of the application
     * @param listeners calls the listeners; can be an executor of the application
     */
    public CallbackExecutor(Executor threads, Executor listeners) {
        this.threads = threads;
        this.listeners = listeners;
        this.records = new ListenerNotifier("log lines and observers", threads, threads);
    }

    /** {@return the queue for the listener of one lease} */
    public ListenerNotifier notifier(String subject) {
        return new ListenerNotifier(subject, threads, listeners);
    }

    public <T> Signal<T> signal() {
        return new Signal<>(threads);
    }

    /** Writes a log line or calls an observer, after the earlier ones. */
    public void record(Runnable step) {
        records.submit(step);
    }

    /** Runs a step that can wait for the network. */
    public void start(Runnable step) {
        threads.execute(step);
    }
}
