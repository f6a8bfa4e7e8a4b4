package io.holdfast.core;

import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** An index of all waiters, by their keyspace and in the order in which they began to wait. It is not stored. */
final class WaitersByAge {
    private final NavigableMap<String, NavigableMap<Long, QueuedWaiter>> byKeyspace = new TreeMap<>();

    void add(QueuedWaiter waiter) {
        beside(waiter).put(waiter.sequence, waiter);
    }

    void remove(QueuedWaiter waiter) {
        beside(waiter).remove(waiter.sequence);
    }

    private NavigableMap<Long, QueuedWaiter> beside(QueuedWaiter waiter) {
        return byKeyspace.computeIfAbsent(waiter.lease.keyspace(), it -> new TreeMap<>());
    }

    /**
     * {@return the waiters of a keyspace, the oldest first}
     *
     * @param keyspace empty for the clients of the lock table itself
     */
    Collection<QueuedWaiter> of(String keyspace) {
        NavigableMap<Long, QueuedWaiter> waiters = byKeyspace.get(keyspace);
        return waiters == null ? List.of() : waiters.values();
    }
}
