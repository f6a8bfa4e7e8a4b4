package io.holdfast.jepsen;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs blocking calls while the test continues. On a machine with two cores, the common pool has only one thread. */
final class Background {
    private Background() {}

    static <T> CompletableFuture<T> run(Supplier<T> call) {
        return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
    }
}
