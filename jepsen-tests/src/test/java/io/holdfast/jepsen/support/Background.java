package io.holdfast.jepsen.support;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs blocking calls while the test continues. On a machine with two cores, the common pool has only one thread. */
public final class Background {
    private Background() {}

    public static <T> CompletableFuture<T> run(Supplier<T> call) {
        return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
    }
}
