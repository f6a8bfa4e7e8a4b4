package io.holdfast.core;

import io.holdfast.core.Hold.RevocationNotice;
import io.holdfast.core.Lock.LockDelay;

/**
 * Something with a deadline in lease time: a lease, a waiter, a lock-delay or a revocation notice. {@link DeadlineHeap}
 * sorts it by deadline.
 */
abstract sealed class Expirable permits LeaseState, QueuedWaiter, LockDelay, RevocationNotice {
    /** The index in the heap; −1 outside. Only the heap changes it. */
    int heapIndex = -1;

    /** The order of creation. Decides between equal deadlines, the same on every node. */
    final long sequence;

    /** The number of the last deadlock search that visited this object. Not part of the replicated state. */
    long visitedBy;

    private long deadlineNanos;

    private int countedBytes;

    Expirable(long sequence, long deadlineNanos) {
        this.sequence = sequence;
        this.deadlineNanos = deadlineNanos;
    }

    final long deadlineNanos() {
        return deadlineNanos;
    }

    /** Only for objects that are not in the heap, and for the heap itself. */
    final void setDeadlineNanos(long nanos) {
        deadlineNanos = nanos;
    }

    /**
     * Whether the deadline has passed. An object that is due has ended for every command, even if no entry has expired
     * it yet.
     */
    final boolean isDue(long clockNanos) {
        return deadlineNanos <= clockNanos;
    }

    /**
     * Implements {@link io.holdfast.core.image.SnapshotRecord#exchangeCountedBytes} for the subclasses that are
     * records.
     */
    public final int exchangeCountedBytes(int bytes) {
        int before = countedBytes;
        countedBytes = bytes;
        return before;
    }

    final boolean comesBefore(Expirable other) {
        return deadlineNanos != other.deadlineNanos ? deadlineNanos < other.deadlineNanos : sequence < other.sequence;
    }
}
