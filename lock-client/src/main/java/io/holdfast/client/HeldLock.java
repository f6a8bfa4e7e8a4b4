package io.holdfast.client;

import io.holdfast.guard.FencingHold;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * A lock that is held, or several locks as one. The client renews it until it is closed. Any thread may use and close
 * it.
 *
 * <pre>{@code
 * try (HeldLock lock = client.tryLock("orders/42", Duration.ofSeconds(5))) {
 *     if (lock != null) {
 *         write(order, lock.token());
 *     }
 * } // throws LeaseLost if the lock was lost meanwhile
 * }</pre>
 *
 * <p><b>A lock can be lost while it is in use</b>, for example if this process is frozen for longer than its lease.
 * Then {@link #check} and {@link #close} throw, {@link #isHeld} returns false, {@link #lostFuture} completes, and the
 * client logs a warning. Only the {@link #token} protects a resource from a late write.
 */
public final class HeldLock implements AutoCloseable, FencingHold {
    final RenewedLock lock;
    private final List<Grant> grants;
    // That of the lock, unless this is a further user, which has its own terms and listener.
    private final KeepAlive keepAlive;
    private final TransactionLocks transactions;
    // Then the transaction is the user of the lock.
    private final boolean isForTransaction;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /** Creates the first user of a lock. */
    HeldLock(RenewedLock lock, TransactionLocks transactions) {
        this(lock, lock.grants, lock.keepAlive, transactions, false);
    }

    private HeldLock(
            RenewedLock lock,
            List<Grant> grants,
            KeepAlive keepAlive,
            TransactionLocks transactions,
            boolean isForTransaction) {
        this.lock = lock;
        this.grants = grants;
        this.keepAlive = keepAlive;
        this.transactions = transactions;
        this.isForTransaction = isForTransaction;
    }

    /** {@return a further user of the same lock, which must be closed too} */
    HeldLock share(Function<Grant, KeepAlive> renew) {
        List<Grant> own = Grant.forNextBlock(grants);
        lock.join();
        return new HeldLock(lock, own, renew.apply(own.get(0)), transactions, false);
    }

    /** {@return an object in the place of this one, whose use of the lock has passed to a transaction} */
    HeldLock forTransaction() {
        return new HeldLock(lock, grants, keepAlive, transactions, true);
    }

    /** {@return the grant of each lock, at least one; all have the same lease and token} */
    public List<Grant> grants() {
        return grants;
    }

    /**
     * Returns the fencing token. Pass it to each resource that the lock protects.
     *
     * @return positive, and greater than the token of each earlier grant in the cluster
     */
    @Override
    public long token() {
        return grants.get(0).token();
    }

    /**
     * Tells whether this process may still rely on the lock. Needs no network.
     *
     * @return false after the deadline, and if the lock was closed or lost; see {@link Grant#isHeld}
     */
    public boolean isHeld() {
        return grants.stream().allMatch(Grant::isHeld);
    }

    /** {@return the time until the deadline; zero after it. Each renewal extends it} */
    public Duration remaining() {
        return grants.get(0).local().until(deadlineNanos());
    }

    /**
     * {@return the time until which this process may rely on the lock, in terms of {@link System#nanoTime()}. Each
     * renewal extends it, and a revocation can bring it forward}
     */
    public long deadlineNanos() {
        return grants.stream()
                .mapToLong(Grant::deadlineNanos)
                .reduce((one, two) -> one - two < 0 ? one : two)
                .orElseThrow();
    }

    /**
     * Throws an exception unless the lock is held. Needs no network. The lock can be lost right after this call, so
     * pass the token to the resource anyway.
     *
     * @throws HoldfastException.LeaseLost if the lock was lost or closed, or its deadline has passed
     */
    @Override
    public void check() {
        if (!isHeld()) {
            throw lock.loss();
        }
    }

    /**
     * Reports that the work makes progress; see {@link KeepAlive#progress}.
     *
     * @throws HoldfastException.LeaseLost as {@link #check}
     */
    public void progress() {
        check();
        keepAlive.progress();
        lock.keepAlive.progress();
    }

    /** {@return a new future that completes when the lock is lost; see {@link KeepAlive#lostFuture}} */
    public CompletableFuture<HoldfastException.LeaseLost> lostFuture() {
        return keepAlive.lostFuture();
    }

    /** {@return a new future that completes when the lock is being revoked; see {@link KeepAlive#noticeFuture}} */
    public CompletableFuture<Notice> noticeFuture() {
        return keepAlive.noticeFuture();
    }

    @Override
    public boolean isExclusive() {
        return grants.stream().allMatch(Grant::isExclusive);
    }

    /**
     * Releases the lock. An interrupt does not stop this, and a second call does nothing.
     *
     * <p>A lock from {@link Locks#holdForTransaction} is not released here, but when its transaction ends.
     *
     * <p>If no node answers, the client logs a warning, and repeats the release in the background. That is not an
     * error, because the work is done, and the lock becomes free at the latest when its lease expires.
     *
     * @throws HoldfastException.LeaseLost if the lock was lost before
     */
    @Override
    public void close() {
        if (isForTransaction) {
            if (lock.users() > 0) {
                lock.requireProtection();
            }
            return;
        }
        if (isClosed.compareAndSet(false, true)) {
            leave(true);
        }
    }

    /** Ends this use of the lock. The lock is released when its last use has ended. */
    void leave(boolean throwsLoss) {
        grants.forEach(Grant::close);
        if (keepAlive != lock.keepAlive) {
            keepAlive.close();
        }
        if (lock.users() == 1 && lock.isValid()) {
            transactions.warnIfSpringCommitsLater(grants.get(0));
        }
        lock.leave(throwsLoss);
    }
}
