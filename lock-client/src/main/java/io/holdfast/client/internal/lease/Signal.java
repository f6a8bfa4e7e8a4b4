package io.holdfast.client.internal.lease;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An event that happens at most once, as futures. Each future completes in a task of its own, so that code which the
 * application has attached to one future delays no other. Thread safe.
 */
public final class Signal<T> {
    private final Executor executor;
    // Guarded by this object.
    private List<CompletableFuture<T>> waiting = List.of();
    private @Nullable T event;

    public Signal(Executor executor) {
        this.executor = executor;
    }

    public synchronized CompletableFuture<T> newFuture() {
        if (event != null) {
            return CompletableFuture.completedFuture(event);
        }
        waiting = waiting.isEmpty() ? new ArrayList<>() : waiting;
        CompletableFuture<T> future = new CompletableFuture<>();
        waiting.add(future);
        return future;
    }

    /** Reports the event. Called once. */
    public void report(T happened) {
        List<CompletableFuture<T>> due;
        synchronized (this) {
            event = happened;
            due = waiting;
            waiting = List.of();
        }
        // A program can ask for a future in each pass of a loop. One that nothing waits for needs no thread of its own.
        List<CompletableFuture<T>> unwatched = new ArrayList<>();
        for (CompletableFuture<T> future : due) {
            if (future.getNumberOfDependents() == 0) {
                unwatched.add(future);
            } else {
                executor.execute(() -> future.complete(happened));
            }
        }
        if (!unwatched.isEmpty()) {
            executor.execute(() -> unwatched.forEach(it -> it.complete(happened)));
        }
    }
}
