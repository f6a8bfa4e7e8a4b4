package io.holdfast.cli.data;

import io.holdfast.client.HeldLock;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A lower bound for fencing tokens: no present hold and no future grant has a token below it.
 *
 * @param reason explains to the user why the floor is not higher, for example by naming the oldest held lock
 */
record TokenFloor(long token, String reason) {
    /**
     * Finds the floor. It acquires a temporary lock to get a new token, then lists all locks, and returns the lowest
     * token that it has seen.
     *
     * <p>A hold that the list misses was granted after the temporary lock, so its token is greater. No lock is hidden
     * by permissions, because the cluster refuses the list unless the caller may read all names.
     */
    static TokenFloor of(HoldfastClient client) throws InterruptedException {
        AtomicReference<TokenFloor> lowest;
        try (HeldLock probe = client.locks().hold(LockRequest.of("holdfast-prune/" + UUID.randomUUID()))) {
            lowest = new AtomicReference<>(new TokenFloor(probe.token(), "no older lock is held"));
        }
        client.forEachPage(
                "",
                false,
                page -> page.stream()
                        .flatMap(lock -> lock.holders().stream())
                        .forEach(holder -> lowest.updateAndGet(it -> it.orThatOf(holder))));
        return Objects.requireNonNull(lowest.get());
    }

    private TokenFloor orThatOf(Holder holder) {
        return holder.token() < token ? new TokenFloor(holder.token(), holder.name() + " is held with it") : this;
    }
}
