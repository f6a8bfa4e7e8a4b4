package io.holdfast.server.http;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Parses large request bodies on one thread, so that they occupy at most one core. Thread safe.
 *
 * <p>The smallest body and the oldest one take turns. A list of renewals therefore does not wait for all larger bodies,
 * and no body waits for ever (invariant I8).
 */
final class LargeBodies {
    private record Body(int bytes, Runnable parse) {}

    private final Executor thread;

    // This object's lock guards the two.
    private final List<Body> waiting = new ArrayList<>();
    private boolean isTurnOfSmallest;

    LargeBodies(Executor thread) {
        this.thread = thread;
    }

    <T> CompletableFuture<T> parse(int bytes, Supplier<T> parser) {
        return CompletableFuture.supplyAsync(parser, task -> {
            synchronized (this) {
                waiting.add(new Body(bytes, task));
            }
            thread.execute(() -> takeNext().parse.run());
        });
    }

    private synchronized Body takeNext() {
        isTurnOfSmallest = !isTurnOfSmallest;
        Body next =
                isTurnOfSmallest ? Collections.min(waiting, Comparator.comparingInt(Body::bytes)) : waiting.getFirst();
        waiting.remove(next);
        return next;
    }
}
