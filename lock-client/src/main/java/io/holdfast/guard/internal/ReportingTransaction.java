package io.holdfast.guard.internal;

import java.util.ArrayList;
import java.util.List;

/** A transaction of Spring, which reports its end. Thread safe. */
public final class ReportingTransaction {
    // Guarded by this object.
    private final List<Runnable> actions = new ArrayList<>();
    private final List<Runnable> checks = new ArrayList<>();
    private boolean isOpen = true;

    /** {@return whether it can still be committed} */
    public synchronized boolean isOpen() {
        return isOpen;
    }

    /** Adds a check that prevents the commit if it throws an exception. */
    public synchronized void beforeCommit(Runnable check) {
        checks.add(check);
    }

    /** Runs the checks. */
    public void commitBegins() {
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
