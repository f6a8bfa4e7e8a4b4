package io.holdfast.cli.data;

import io.holdfast.client.HeldLock;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A token below which no lock is held, or will be granted.
 *
 * @param reason says why it is not greater
 */
record TokenFloor(long token, String reason) {
    /**
     * Takes a lock and then lists all locks. A grant that the list misses is later than that lock, so it has a greater
     * token. The cluster refuses the list unless the caller may read all names.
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
