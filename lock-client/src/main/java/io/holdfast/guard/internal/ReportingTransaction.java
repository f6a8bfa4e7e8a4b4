package io.holdfast.guard.internal;

import java.util.ArrayList;
import java.util.List;

/** A transaction of the thread that creates this object, whose owner reports its end. Thread safe. */
public final class ReportingTransaction implements OpenTransaction {
    private final Thread thread = Thread.currentThread();

    // Guarded by this object.
    private final List<Runnable> actions = new ArrayList<>();
    private final List<Runnable> checks = new ArrayList<>();
    private boolean isOpen = true;

    public Thread thread() {
        return thread;
    }

    @Override
    public synchronized boolean isOpen() {
        return isOpen;
    }

    @Override
    public boolean hasEndedBefore(OpenTransaction later) {
        return !isOpen();
    }

    /** Runs a check before a commit by Spring. If it throws an exception, Spring rolls back. */
    public synchronized void beforeCommit(Runnable check) {
        checks.add(check);
    }

    void commitBegins() {
        List<Runnable> due;
        synchronized (this) {
            due = List.copyOf(checks);
        }
        due.forEach(Runnable::run);
    }

    /** Runs an action after the commit or rollback; at once if that is over. */
    public void afterEnd(Runnable action) {
        synchronized (this) {
            if (isOpen) {
                actions.add(action);
                return;
            }
        }
        action.run();
    }

    /** Reports the commit or rollback. */
    public void end() {
        List<Runnable> due;
        synchronized (this) {
            isOpen = false;
            due = List.copyOf(actions);
            actions.clear();
        }
        due.forEach(Runnable::run);
    }
}
