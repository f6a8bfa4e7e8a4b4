package io.holdfast.client.internal.acquire;

import com.google.errorprone.annotations.CanIgnoreReturnValue;

/** Runs calls that must not end because of an interrupt. */
public final class Uninterruptibly {
    private Uninterruptibly() {}

    /** A call that an interrupt ends. */
    public interface Call<T> {
        T run() throws InterruptedException;
    }

    /**
     * Repeats a call until it is not interrupted. If there was an interrupt, the thread is marked as interrupted
     * afterwards.
     */
    @CanIgnoreReturnValue
    public static <T> T run(Call<T> call) {
        boolean isInterrupted = Thread.interrupted();
        try {
            while (true) {
                try {
                    return call.run();
                } catch (InterruptedException e) {
                    isInterrupted = true;
                }
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
