package io.holdfast.cli.process;

import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Passes the signals of this process to a {@link Supervisor}. While this process still waits for the lock, a signal
 * that stops a process ends the wait.
 */
public final class CommandSignals {
    private final Supervisor supervisor;

    // Guards the two fields: the thread must not be interrupted after the wait has ended.
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable Thread waiting;
    private @Nullable String received;

    /** Handles the signals of this process from now on. */
    public CommandSignals(Supervisor supervisor) {
        this.supervisor = supervisor;
        Signals.handle(Signals.PASSED_ON, this::receive);
        JobWatchdog.current().ifPresent(watchdog -> {
            watchdog.onDeath(this::parentDied);
            watchdog.onSignal(this::receive, supervisor::noticed);
        });
    }

    /** Work that can be interrupted, and can fail with an exception of its own. */
    public interface Wait<T, E extends Exception> {
        /** Does the work. */
        T run() throws InterruptedException, E;
    }

    /** Does work on this thread, which a signal that stops a process interrupts. */
    public <T, E extends Exception> T interrupting(Wait<T, E> work) throws InterruptedException, E {
        setWaiting(Thread.currentThread());
        try {
            return work.run();
        } finally {
            setWaiting(null);
            boolean unused = Thread.interrupted(); // by a signal that came after the work had ended
        }
    }

    /** {@return the exit code for the signal that was received} */
    public int exitCode() {
        lock.lock();
        try {
            return Signals.exitCode(received == null ? "TERM" : received);
        } finally {
            lock.unlock();
        }
    }

    private void setWaiting(@Nullable Thread thread) {
        lock.lock();
        try {
            waiting = thread;
            if (thread != null && received != null) {
                thread.interrupt();
            }
        } finally {
            lock.unlock();
        }
    }

    private void receive(String signal) {
        supervisor.signalled(signal);
        if (Signals.stopsProcess(signal)) {
            interrupt(signal);
        }
    }

    private void parentDied() {
        supervisor.orphaned();
        interrupt("TERM");
    }

    private void interrupt(String signal) {
        lock.lock();
        try {
            received = signal;
            if (waiting != null) {
                waiting.interrupt();
            }
        } finally {
            lock.unlock();
        }
    }
}
