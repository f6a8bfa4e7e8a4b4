package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.client.ThreadHolds.Hold;
import io.holdfast.client.internal.acquire.Uninterruptibly;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.guard.FencingHold;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A lock, or several locks as one, as a {@link Lock}: reentrant for each thread, fair, and renewed while it is held.
 * Thread safe.
 *
 * <p>All {@code HoldfastLock}s of a client with the same name are the same lock: a thread that holds it through one
 * object enters it again through another. Threads of one client compete in the same way as different clients do.
 *
 * <p>There are two differences to the locks of the JDK. Methods that lock throw {@link HoldfastException.Unavailable}
 * if no leader answers in time. {@link #unlock} throws {@link HoldfastException.LeaseLost} if the lock was lost; the
 * thread can lock it again afterwards. It can also skip {@code unlock} if a method of this lock has reported the loss.
 * A thread that is interrupted in {@link #lock} keeps waiting, but at the end of the queue.
 */
public final class HoldfastLock implements Lock, FencingHold {
    private final ThreadHolds holds;
    private final ClientClock clock;
    private final List<String> names;
    private final boolean isShared;
    private final Acquire acquire;

    /** Acquires the lock for the current thread, or throws {@link HoldfastException.NotAcquired}. */
    interface Acquire {
        HeldLock acquire(Duration maxWait) throws InterruptedException;
    }

    HoldfastLock(ThreadHolds holds, ClientClock clock, List<String> names, boolean isShared, Acquire acquire) {
        this.holds = holds;
        this.clock = clock;
        this.names = List.copyOf(names);
        this.isShared = isShared;
        this.acquire = acquire;
    }

    /**
     * Waits until the current thread holds the lock.
     *
     * @throws HoldfastException.LeaseLost if the thread has entered the lock and lost it, and no method of this lock
     *     has told it so, because its earlier steps were not protected. The next call takes the lock again
     * @throws HoldfastException.NotAcquired if the thread would wait for itself, or the name is a semaphore
     * @throws HoldfastException.Unavailable if no leader answers in time
     */
    @Override
    public void lock() {
        Uninterruptibly.run(() -> enter(LockRequest.FOREVER));
    }

    /**
     * Waits until the current thread holds the lock.
     *
     * @throws InterruptedException if the thread is interrupted, also before this call; the place in the queue is given
     *     up
     */
    @Override
    public void lockInterruptibly() throws InterruptedException {
        requireNotInterrupted();
        var unused = enter(LockRequest.FOREVER);
    }

    @CheckReturnValue
    @Override
    public boolean tryLock() {
        return Uninterruptibly.run(() -> enter(Duration.ZERO));
    }

    @CheckReturnValue
    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        requireNotInterrupted();
        return enter(Duration.ofNanos(Math.max(0, unit.toNanos(time))));
    }

    /**
     * Leaves the lock. When the thread has left it as often as it has entered it, the lock is released; see
     * {@link HeldLock#close}.
     *
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws HoldfastException.LeaseLost if the lock was lost meanwhile. The thread has left it nevertheless, and
     *     other holders are not affected
     */
    @Override
    public void unlock() {
        Hold hold = mine();
        if (hold.count(isShared) == 0) {
            throw notHeld();
        }
        hold.add(isShared, -1);
        if (hold.exclusive + hold.shared > 0) {
            hold.check();
        } else {
            holds.remove(hold);
            hold.close();
        }
    }

    /**
     * Not supported: a thread that waits for a condition would have to release the lock, and get it back with another
     * token.
     *
     * @throws UnsupportedOperationException always
     */
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException(
                "a lock of the cluster has no conditions, because waiting would change its token; watch events instead"
                        + " (HoldfastClient.watches)");
    }

    /**
     * Returns the fencing token. Pass it to each resource that the lock protects.
     *
     * @return positive, and greater than the token of each earlier grant in the cluster
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    @Override
    public long token() {
        return mine().lock.token();
    }

    /**
     * Tells whether the current thread has entered the lock, and may still rely on it. Needs no network.
     *
     * @return false after a loss. The thread then need not call {@link #unlock}, and can take the lock again
     */
    public boolean isHeldByCurrentThread() {
        return holdCount() > 0 && mine().isHeld();
    }

    /**
     * Returns how often the current thread has entered the lock without leaving it.
     *
     * @return 0 if the thread does not hold the lock
     */
    public int holdCount() {
        return found().filter(it -> !it.isReplaced())
                .map(it -> it.count(isShared))
                .orElse(0);
    }

    /**
     * Reports that the work makes progress; see {@link KeepAlive#progress}.
     *
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws HoldfastException.LeaseLost if the lock was lost
     */
    public void progress() {
        check();
        mine().lock.progress();
    }

    /**
     * Throws an exception unless the current thread may still rely on the lock; see {@link HeldLock#check}.
     *
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws HoldfastException.LeaseLost if the lock was lost
     */
    @Override
    public void check() {
        mine().check();
    }

    @Override
    public boolean isExclusive() {
        return mine().lock.isExclusive();
    }

    /**
     * Returns a future that completes when the current thread loses the lock; see {@link KeepAlive#lostFuture}.
     *
     * @return a new future
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    public CompletableFuture<HoldfastException.LeaseLost> lostFuture() {
        return mine().lock.lostFuture();
    }

    /**
     * Returns a future that completes when the lock of the current thread is being revoked; see
     * {@link KeepAlive#noticeFuture}.
     *
     * @return a new future
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    public CompletableFuture<Notice> noticeFuture() {
        return mine().lock.noticeFuture();
    }

    /**
     * Returns the grants of the current thread; see {@link HeldLock#grants}.
     *
     * @return one for each lock
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    public List<Grant> grants() {
        return mine().lock.grants();
    }

    private boolean enter(Duration maxWait) throws InterruptedException {
        long start = clock.nanoTime();
        boolean isForever = maxWait.compareTo(LockRequest.FOREVER) >= 0;
        while (true) {
            Duration left = isForever ? maxWait : maxWait.minusNanos(clock.nanoTime() - start);
            try {
                if (!enterAgain()) {
                    holds.add(acquire.acquire(left.isNegative() ? Duration.ZERO : left), names, isShared);
                }
                return true;
            } catch (HoldfastException.NotAcquired no) {
                Acquisition.Reason reason = no.why().reason();
                boolean isOver = !isForever && (left.isNegative() || left.isZero());
                // If this process was frozen, its place in the queue has expired. It waits again.
                if (reason == Acquisition.Reason.EXPIRED && !isOver) {
                    continue;
                }
                if (!isForever && isUnavailableNow(reason)) {
                    return false;
                }
                throw no;
            }
        }
    }

    private static boolean isUnavailableNow(Acquisition.Reason reason) {
        return switch (reason) {
            case HELD, TIMED_OUT, EXPIRED, DEADLOCK -> true;
            default -> false;
        };
    }

    /** Enters the lock again if the current thread holds it. */
    private boolean enterAgain() {
        List<Hold> found = holds.inTheWay(names);
        if (found.isEmpty()) {
            return false;
        }
        Hold hold = found.get(0);
        found.forEach(Hold::check);
        if (found.size() > 1 || !hold.names.equals(names) || (hold.isShared && !isShared)) {
            throw waitsForItself();
        }
        hold.add(isShared, 1);
        return true;
    }

    private HoldfastException.NotAcquired waitsForItself() {
        return new HoldfastException.NotAcquired(
                String.join(", ", names), new Acquisition.NotGranted(Acquisition.Reason.DEADLOCK, Optional.empty()));
    }

    private Optional<Hold> found() {
        return holds.find(names);
    }

    private Hold mine() {
        return found().orElseThrow(this::notHeld);
    }

    private IllegalMonitorStateException notHeld() {
        return new IllegalMonitorStateException("the current thread does not hold " + String.join(", ", names));
    }

    private static void requireNotInterrupted() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted before the lock was requested");
        }
    }
}
