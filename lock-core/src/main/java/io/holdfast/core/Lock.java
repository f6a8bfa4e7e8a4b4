package io.holdfast.core;

import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.SnapshotRecord;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.WaitExplanation;
import io.holdfast.core.view.WaiterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The holders and the queue of one lock. It exists only while it has a holder, a waiter or a lock-delay (invariant I7).
 */
final class Lock {
    final LockName name;

    /**
     * The number of permits of a semaphore; 0 for a lock. The first request decides, and it stays until nobody holds
     * the lock or waits for it.
     */
    final int capacity;

    Holders holders = Holders.none();
    WaitQueue queue = WaitQueue.EMPTY;

    /** While it lasts, nobody is granted the lock. */
    @Nullable
    LockDelay delay;

    /** The number of the last deadlock search that visited this lock. Not part of the replicated state. */
    long visitedBy;

    /** The log index at which {@link LeaseTable#expireDue(LockName)} last ended all due holds of this lock. */
    long expiredAtIndex;

    /** Whether the lock was removed. A later request for the same name creates another object. */
    boolean isRemoved;

    Lock(LockName name, int capacity) {
        this.name = name;
        this.capacity = capacity;
    }

    boolean isUnused() {
        return holders.isEmpty() && queue.isEmpty() && delay == null;
    }

    /** Whether a client of a keyspace holds the lock or waits for it. */
    boolean isUsedBy(String keyspace) {
        return holders.all().stream().anyMatch(it -> it.lease.keyspace().equals(keyspace))
                || queue.all().stream().anyMatch(it -> it.lease.keyspace().equals(keyspace));
    }

    boolean isHeldExclusively() {
        Hold first = holders.first();
        return first != null && first.terms.mode() instanceof HoldMode.Exclusive;
    }

    /** Whether the lock could be granted in this mode beside its current holders. Does not consider the queue. */
    boolean hasRoomFor(HoldMode mode) {
        if (delay != null) {
            return false;
        }
        return switch (mode) {
            case HoldMode.Exclusive it -> holders.isEmpty();
            case HoldMode.Shared it -> !isHeldExclusively();
            case HoldMode.Permits it -> holders.permits() + it.permits() <= capacity;
        };
    }

    /** Whether a new request gets the lock at once. While others wait, it must wait behind them. */
    boolean isOpenTo(HoldMode mode) {
        return queue.isEmpty() && hasRoomFor(mode);
    }

    /** The holder with the lowest token. */
    Optional<HoldView> holder(long clockNanos) {
        return Optional.ofNullable(holders.first()).map(hold -> hold.view(clockNanos));
    }

    /** Explains why the owner waits; empty if it does not wait. */
    Optional<WaitExplanation> explainWait(LeaseOwner owner, long clockNanos, int maxAhead) {
        QueuedWaiter waiter = queue.of(owner);
        if (waiter == null) { // it can be the request of a keyspace
            waiter = queue.all().stream()
                    .filter(it -> it.lease.owner().equals(owner))
                    .findFirst()
                    .orElse(null);
        }
        if (waiter == null) {
            return Optional.empty();
        }
        List<WaiterView> ahead = new ArrayList<>();
        int place = 1;
        for (QueuedWaiter one : queue.all()) {
            if (one == waiter) {
                break;
            }
            if (place++ <= maxAhead) {
                ahead.add(one.view(name, clockNanos));
            }
        }
        List<LockName> others = waiter.requested.stream()
                .map(RequestedLock::name)
                .filter(it -> !it.equals(name))
                .toList();
        return Optional.of(
                new WaitExplanation(view(clockNanos, 0), waiter.view(name, clockNanos), place, ahead, others));
    }

    LockView view(long clockNanos, int maxWaiters) {
        List<WaiterView> first = new ArrayList<>(Math.min(maxWaiters, queue.size()));
        for (QueuedWaiter waiter : queue.all()) {
            if (first.size() >= maxWaiters) {
                break;
            }
            first.add(waiter.view(name, clockNanos));
        }
        return new LockView(
                name,
                holders.views(clockNanos),
                first,
                queue.size(),
                delay == null ? 0 : Math.max(0, delay.deadlineNanos() - clockNanos));
    }

    /** Prevents new grants of a lock for a time after a hold has expired or was revoked. */
    static final class LockDelay extends Expirable implements SnapshotRecord {
        final Lock lock;

        LockDelay(Lock lock, long sequence, long deadlineNanos) {
            super(sequence, deadlineNanos);
            this.lock = lock;
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfDelay(lock.name);
        }

        @Override
        public int bytes() {
            return HeapSizes.DEADLINE + HeapSizes.ofLock(lock.name);
        }

        @Override
        public Image image() {
            return new Image.OfDelay(lock.name, sequence, deadlineNanos(), lock.capacity);
        }
    }
}
