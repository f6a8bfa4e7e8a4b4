package io.holdfast.statemachine.ratis;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Makes a second snapshot of the leader wait until the first one is loaded.
 *
 * <p>Ratis 3.3.1 can receive the next snapshot while it still loads the previous one, but then forgets that there is
 * another ({@code StateMachineUpdater}). The node would have the state of the first snapshot and a log that starts
 * after the second.
 */
final class SnapshotReloads {
    /**
     * Ratis holds the lock of the division during the wait. If loading takes longer, the leader sends the next snapshot
     * again.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final long POLL_NANOS = 1_000_000;

    /**
     * The method of Ratis that loads a snapshot. It starts before the call of the state machine and ends after Ratis
     * has updated its own state.
     */
    private static final String RELOAD_METHOD = "reload";

    // The thread that loads a snapshot. Guarded by the lock of the division.
    private @Nullable Thread loadingThread;

    /**
     * Must be called on the thread that loads a snapshot, before it starts.
     *
     * @param division the object that Ratis locks from {@link LockStateMachine#pause} until the received files are in
     *     their place
     */
    void begin(Object division) {
        synchronized (division) {
            loadingThread = Thread.currentThread();
        }
    }

    /**
     * Waits until Ratis has loaded the previous snapshot, if there is one. The caller holds the lock of the division.
     *
     * @throws IllegalStateException if this takes too long
     */
    void awaitEnd() {
        Thread thread = loadingThread;
        if (thread == null) {
            return;
        }
        long startNanos = System.nanoTime();
        while (isReloading(thread)) {
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new IllegalStateException("the previous snapshot is still being loaded after "
                        + TIMEOUT.toSeconds() + " s. The leader sends this one again");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        loadingThread = null;
    }

    private static boolean isReloading(Thread thread) {
        return Arrays.stream(thread.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals(RELOAD_METHOD)
                        && frame.getClassName().startsWith("org.apache.ratis."));
    }
}
