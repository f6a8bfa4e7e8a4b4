package io.holdfast.jepsen.process;

/** Runs an action again and again on a thread of its own. The action makes its own pauses. */
public final class RepeatedAction {
    private final Thread thread;
    private volatile boolean isOver;

    /** Starts the first run. */
    public RepeatedAction(Runnable action) {
        thread = Thread.startVirtualThread(() -> {
            while (!isOver) {
                action.run();
            }
        });
    }

    /** Interrupts the present run, and waits for its end. */
    public void stop() {
        isOver = true;
        thread.interrupt();
        finish();
    }

    /** Waits for the end of the present run, which is the last. */
    public void finish() {
        isOver = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
