package io.holdfast.core;

import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.OwnerKey;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedCollection;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The waiters of one lock in queue order, at most one per owner. All operations cost O(log n). */
final class WaitQueue {
    /** The queue of each lock for which nobody waits, which saves memory. */
    static final WaitQueue EMPTY = new WaitQueue();

    // Sorted maps instead of hash maps, because clients choose the owner names.
    private final NavigableMap<Long, QueuedWaiter> bySequence = new TreeMap<>();
    private final NavigableMap<OwnerKey, QueuedWaiter> byOwner = new TreeMap<>();

    /** Waiters whose owner also waits for other locks. */
    private final NavigableMap<Long, QueuedWaiter> multiWaiters = new TreeMap<>();

    private WaitQueue() {}

    boolean isEmpty() {
        return this == EMPTY;
    }

    int size() {
        return bySequence.size();
    }

    @Nullable
    QueuedWaiter first() {
        return isEmpty() ? null : bySequence.firstEntry().getValue();
    }

    /** The waiter that commands of this owner refer to. Never the request of a keyspace. */
    @Nullable
    QueuedWaiter of(LeaseOwner owner) {
        return isEmpty() ? null : of(new OwnerKey("", owner));
    }

    @Nullable
    QueuedWaiter of(OwnerKey owner) {
        return byOwner.get(owner);
    }

    /** In queue order. */
    SequencedCollection<QueuedWaiter> all() {
        return bySequence.sequencedValues();
    }

    /** The waiters before this sequence whose owner also waits for other locks, in queue order. */
    Collection<QueuedWaiter> multiWaitersBefore(long sequence) {
        return multiWaiters.headMap(sequence).values();
    }

    /** Marks a waiter of this queue. */
    void setMultiWaiter(QueuedWaiter waiter, boolean isMultiWaiter) {
        if (isMultiWaiter) {
            multiWaiters.put(waiter.sequence, waiter);
        } else {
            multiWaiters.remove(waiter.sequence);
        }
    }

    /** {@return the queue with one more waiter; this object must not be used any longer} */
    WaitQueue with(QueuedWaiter waiter) {
        WaitQueue queue = isEmpty() ? new WaitQueue() : this;
        queue.bySequence.put(waiter.sequence, waiter);
        queue.byOwner.put(waiter.lease.ownerKey(), waiter);
        return queue;
    }

    /** {@return the queue without a waiter; this object must not be used any longer} */
    WaitQueue without(QueuedWaiter waiter) {
        bySequence.remove(waiter.sequence);
        byOwner.remove(waiter.lease.ownerKey());
        multiWaiters.remove(waiter.sequence);
        return bySequence.isEmpty() ? EMPTY : this;
    }

    /** The waiters of all queues, by their keyspace and in the order in which they began to wait. It is not stored. */
    static final class ByAge {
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

    /** The waiters that belong to transactions, by their transaction. It is not stored. */
    static final class ByTransaction {
        private final NavigableMap<Key, QueuedWaiter> waiters =
                new TreeMap<>(Comparator.comparingLong(Key::transactionId)
                        .thenComparing(Key::principal)
                        .thenComparingLong(Key::sequence));

        private record Key(long transactionId, String principal, long sequence) {
            Key(LeaseState lease, long sequence) {
                this(lease.transactionId(), lease.principal(), sequence);
            }
        }

        void add(QueuedWaiter waiter) {
            if (waiter.lease.transactionId() != 0) {
                waiters.put(new Key(waiter.lease, waiter.sequence), waiter);
            }
        }

        void remove(QueuedWaiter waiter) {
            if (waiter.lease.transactionId() != 0) {
                waiters.remove(new Key(waiter.lease, waiter.sequence));
            }
        }

        /** {@return the oldest waiter of the transaction of a lease; null if it does not wait} */
        @Nullable
        QueuedWaiter oldestOf(LeaseState lease) {
            Map.Entry<Key, QueuedWaiter> next = waiters.ceilingEntry(new Key(lease, 0));
            return next != null && next.getKey().equals(new Key(lease, next.getKey().sequence))
                    ? next.getValue()
                    : null;
        }

        /** {@return the waiters of the transaction of a lease, the oldest first} */
        Collection<QueuedWaiter> of(LeaseState lease) {
            return waiters.subMap(new Key(lease, 0), new Key(lease, Long.MAX_VALUE))
                    .values();
        }
    }
}
