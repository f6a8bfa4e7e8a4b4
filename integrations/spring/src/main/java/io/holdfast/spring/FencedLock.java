package io.holdfast.spring;

import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.HoldfastLock;
import io.holdfast.client.Notice;
import io.holdfast.guard.FencingHold;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;

/**
 * A lock of a {@link FencedLockRegistry}. It behaves as a {@link HoldfastLock}: reentrant for each thread, fair, and
 * renewed while it is held. Thread safe.
 *
 * <p><b>The lock can be lost while it is held</b>, for example if this process is frozen for longer than the TTL. Then
 * {@link #check} and {@link #unlock} throw {@link HoldfastException.LeaseLost}, and {@link #lostFuture} completes. Only
 * the {@link #token} protects a resource from a late write.
 *
 * <p>To protect a transaction, use {@link Locked}.
 *
 * <p>If the lock is being revoked, {@link #noticeFuture} completes, and the {@code tryLock} methods throw an
 * {@link IllegalStateException} for the thread that holds it. A leader of Spring Integration then resigns at its next
 * heartbeat.
 */
public class FencedLock implements Lock, FencingHold {
    private final Function<Duration, HoldfastLock> byTtl;
    private final HoldfastLock lock;

    // How often threads have entered the locks of the registry without leaving them.
    private final AtomicInteger entered;

    FencedLock(Function<Duration, HoldfastLock> byTtl, Duration ttl, AtomicInteger entered) {
        this.byTtl = byTtl;
        this.lock = byTtl.apply(ttl);
        this.entered = entered;
    }

    @Override
    public void lock() {
        lock.lock();
        entered.incrementAndGet();
    }

    /**
     * Waits until the current thread holds the lock.
     *
     * @param ttl how long the lock stays locked after this process has died, 100 ms to 400 days. If the thread already
     *     holds the lock, its TTL does not change
     */
    public void lock(Duration ttl) {
        byTtl.apply(ttl).lock();
        entered.incrementAndGet();
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        lock.lockInterruptibly();
        entered.incrementAndGet();
    }

    @Override
    public boolean tryLock() {
        requireNoNotice();
        return counted(lock.tryLock());
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        requireNoNotice();
        return counted(lock.tryLock(time, unit));
    }

    /**
     * Takes the lock if it is available in time.
     *
     * @param waitTime how long to wait
     * @param ttl as in {@link #lock(Duration)}
     * @return whether the current thread holds the lock
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean tryLock(Duration waitTime, Duration ttl) throws InterruptedException {
        requireNoNotice();
        return counted(byTtl.apply(ttl).tryLock(waitTime.toNanos(), TimeUnit.NANOSECONDS));
    }

    private void requireNoNotice() {
        if (lock.holdCount() > 0 && grant().isHeld()) {
            requireNoNotice(grant());
        }
    }

    static void requireNoNotice(Grant grant) {
        grant.notice().ifPresent(notice -> {
            throw new IllegalStateException(grant.name() + " is being revoked (" + notice.reason() + ") and ends in "
                    + notice.remaining().toMillis() + " ms; stop the work and unlock it");
        });
    }

    Grant grant() {
        return lock.grants().get(0);
    }

    private boolean counted(boolean isLocked) {
        if (isLocked) {
            entered.incrementAndGet();
        }
        return isLocked;
    }

    /**
     * Leaves the lock; see {@link HoldfastLock#unlock}.
     *
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws HoldfastException.LeaseLost if the lock was lost meanwhile. The thread has left it nevertheless
     */
    @Override
    public void unlock() {
        try {
            lock.unlock();
        } catch (HoldfastException.LeaseLost e) {
            entered.decrementAndGet();
            throw e;
        }
        entered.decrementAndGet();
    }

    /**
     * Not supported.
     *
     * @throws UnsupportedOperationException always
     */
    @Override
    public Condition newCondition() {
        return lock.newCondition();
    }

    /**
     * Returns the fencing token. Pass it to each resource that the lock protects.
     *
     * @return positive, and greater than the token of each earlier grant in the cluster
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    @Override
    public long token() {
        return lock.token();
    }

    /**
     * Throws an exception unless the current thread may still rely on the lock. Needs no network.
     *
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws HoldfastException.LeaseLost if the lock was lost
     */
    @Override
    public void check() {
        lock.check();
    }

    @Override
    public boolean isExclusive() {
        return lock.isExclusive();
    }

    /**
     * Returns a future that completes when the current thread loses the lock.
     *
     * @return a new future
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    public CompletableFuture<HoldfastException.LeaseLost> lostFuture() {
        return lock.lostFuture();
    }

    /**
     * Returns a future that completes when the lock of the current thread is being revoked. Stop the work and unlock.
     *
     * @return a new future
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    public CompletableFuture<Notice> noticeFuture() {
        return lock.noticeFuture();
    }
}
