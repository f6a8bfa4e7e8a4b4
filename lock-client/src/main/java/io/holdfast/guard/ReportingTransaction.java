package io.holdfast.guard;

import java.util.ArrayList;
import java.util.List;

/** A transaction of the thread that creates this object, whose owner reports its end. Thread safe. */
final class ReportingTransaction implements OpenTransaction {
    private final Thread thread = Thread.currentThread();

    // Guarded by this object.
    private final List<Runnable> actions = new ArrayList<>();
    private boolean isOpen = true;

    Thread thread() {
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

    /** Runs an action after the commit or rollback; at once if that is over. */
    void afterEnd(Runnable action) {
        synchronized (this) {
            if (isOpen) {
                actions.add(action);
                return;
            }
        }
        action.run();
    }

    /** Reports the commit or rollback. */
    void end() {
        List<Runnable> due;
        synchronized (this) {
            isOpen = false;
            due = List.copyOf(actions);
            actions.clear();
        }
        due.forEach(Runnable::run);
    }
}
