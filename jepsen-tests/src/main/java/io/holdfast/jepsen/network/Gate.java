package io.holdfast.jepsen.network;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/** All data on one path passes here, or waits. Thread safe. */
final class Gate {
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final int PACKET_BYTES = 1_448;

    /** The shortest time after which Linux sends a packet again. It doubles with each further loss. */
    private static final long RETRANSMISSION_NANOS = 200_000_000;

    /** A thread can wake up late by this time without lowering the bandwidth. */
    private static final long BURST_NANOS = 20_000_000;

    private PathConditions conditions = PathConditions.CLEAR; // guarded by lock
    private long freeAtNanos = System.nanoTime(); // guarded by lock
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final AtomicLong disturbed = new AtomicLong();
    private volatile ReplyFaults replyFaults = ReplyFaults.NONE;

    void set(PathConditions next) {
        lock.lock();
        try {
            conditions = next;
            freeAtNanos = System.nanoTime();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    void set(ReplyFaults next) {
        replyFaults = next;
    }

    ReplyFaults replyFaults() {
        return replyFaults;
    }

    /** {@return how often a fault on this path took effect} */
    long disturbed() {
        return disturbed.get();
    }

    /** Another fault on this path took effect. */
    void countDisturbance() {
        disturbed.incrementAndGet();
    }

    /** Returns when so many bytes may pass. */
    void pass(int bytes) throws InterruptedException {
        PathConditions now = awaitOpen();
        long nanos = now.delay().toNanos() + queueNanos(now, bytes) + lossNanos(now, bytes);
        if (nanos > 0) {
            countDisturbance();
            LockSupport.parkNanos(nanos);
            awaitOpen();
        }
    }

    /** {@return the most bytes that should pass at once} On a narrow path, the connections take turns. */
    int pieceBytes(int usual) {
        lock.lock();
        try {
            return conditions.bytesPerSecond() > 0 ? Math.min(usual, 3 * PACKET_BYTES) : usual;
        } finally {
            lock.unlock();
        }
    }

    private long queueNanos(PathConditions now, int bytes) {
        if (now.bytesPerSecond() == 0) {
            return 0;
        }
        lock.lock();
        try {
            long nanos = System.nanoTime();
            freeAtNanos =
                    nanos + Math.max(freeAtNanos - nanos, -BURST_NANOS) + bytes * SECOND_NANOS / now.bytesPerSecond();
            return Math.max(1, freeAtNanos - nanos);
        } finally {
            lock.unlock();
        }
    }

    private static long lossNanos(PathConditions now, int bytes) {
        long nanos = 0;
        for (int sent = 0; sent < bytes && now.lossPercent() > 0; sent += PACKET_BYTES) {
            for (long pause = RETRANSMISSION_NANOS;
                    ThreadLocalRandom.current().nextDouble(100) < now.lossPercent();
                    pause *= 2) {
                nanos += pause;
            }
        }
        return nanos;
    }

    private PathConditions awaitOpen() throws InterruptedException {
        lock.lockInterruptibly();
        try {
            if (conditions.isCut()) {
                countDisturbance();
            }
            while (conditions.isCut()) {
                changed.await();
            }
            return conditions;
        } finally {
            lock.unlock();
        }
    }
}
