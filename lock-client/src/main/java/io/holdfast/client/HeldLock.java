package io.holdfast.client;

import io.holdfast.client.internal.acquire.Uninterruptibly;
import io.holdfast.client.internal.lease.KeptLock;
import io.holdfast.guard.FencingHold;
import io.holdfast.guard.UncommittedWrites;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A lock that is held, or several locks as one. The client renews it until it is closed. Any thread may use and close
 * it.
 *
 * <pre>{@code
 * try (HeldLock lock = client.tryLock("orders/42", Duration.ofSeconds(5))) {
 *     if (lock != null) {
 *         write(order, lock.token());
 *         lock.check(); // throws LeaseLost if the lock was lost meanwhile
 *     }
 * }
 * }</pre>
 *
 * <p><b>A lock can be lost while it is in use</b>, for example if this process is frozen for longer than its lease.
 * Then {@link #check} throws, {@link #isHeld} returns false, {@link #lostFuture} completes, and the client logs a
 * warning. Only the {@link #token} protects a resource from a late write.
 */
public final class HeldLock implements AutoCloseable, FencingHold {
    private static final Logger LOG = LoggerFactory.getLogger(HeldLock.class);

    private final List<Grant> grants;
    private final KeepAlive keepAlive;
    private final Uninterruptibly.Call<ReleaseResult> release;
    private final boolean throwsIfLost;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /**
     * Creates a lock.
     *
     * @param throwsIfLost whether {@link #close} reports a loss as an exception
     */
    HeldLock(
            List<Grant> grants,
            KeepAlive keepAlive,
            Uninterruptibly.Call<ReleaseResult> release,
            boolean throwsIfLost) {
        this.grants = List.copyOf(grants);
        this.keepAlive = keepAlive;
        this.release = release;
        this.throwsIfLost = throwsIfLost;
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
        keepAlive.loss().ifPresent(lost -> {
            throw new HoldfastException.LeaseLost(lost);
        });
        if (!isHeld()) {
            throw lost(Loss.NOT_RENEWED, "it was closed, its deadline has passed, or this machine was suspended");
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
    public Optional<UncommittedWrites> uncommittedWrites() {
        return grants.get(0).uncommittedWrites();
    }

    /**
     * Releases the lock. An interrupt does not stop this, and a second call does nothing.
     *
     * <p>If a guard was given this lock and has written in a transaction of Spring that is still open, the lock ends
     * for the application now, but the client renews it until that transaction ends. If it is a transaction of plain
     * JDBC or JPA, the client releases the lock and logs a warning.
     *
     * <p>If no node answers, the client logs a warning, and the lock becomes free when its lease expires. That is not
     * an error, because the work is done.
     *
     * @throws HoldfastException.LeaseLost if the lock was lost before, but only if it comes from {@link Locks}. A lock
     *     from {@link HoldfastClient#tryLock(String, Duration)} does not throw here: call {@link #check} at the end of
     *     the work
     */
    @Override
    public void close() {
        if (!isClosed.compareAndSet(false, true)) {
            return;
        }
        UncommittedWrites writes = grants.get(0).writes();
        if (isHeld()) {
            if (!writes.reportingThreads().isEmpty()) {
                grants.forEach(Grant::close);
                keepAlive.stopInterrupts();
                KeptLock.keep(grants.get(0).set(), writes, () -> end(false));
                return;
            }
            KeptLock.warnIfUncommitted(grants.get(0).name(), writes);
        }
        end(throwsIfLost);
    }

    private void end(boolean throwsLoss) {
        keepAlive.close();
        // Closing the client frees no lock. So the work was protected if it has ended before the deadline.
        boolean isOnlyUnrenewed = keepAlive.isEndedByClient()
                && !remaining().isZero()
                && grants.get(0).lease().isValid();
        boolean wasHeld = grants.stream().allMatch(Grant::isValid) || isOnlyUnrenewed;
        grants.forEach(Grant::end); // before the request is sent: from then on, another client can get the lock
        boolean isReleased = release(wasHeld);
        Optional<HoldfastException.LeaseLost> lost = isOnlyUnrenewed ? Optional.empty() : keepAlive.loss();
        if (lost.isEmpty() && !isReleased) {
            lost = Optional.of(
                    wasHeld
                            ? lost(Loss.NOT_HELD, "the lease has ended in the cluster")
                            : lost(Loss.NOT_RENEWED, "its deadline had passed"));
            LOG.warn("{}", lost.get().getMessage()); // an earlier loss was logged when it happened
        }
        if (lost.isPresent() && throwsLoss) {
            throw new HoldfastException.LeaseLost(lost.get());
        }
    }

    /** {@return whether the lock was held until now, as far as is known} */
    private boolean release(boolean wasHeld) {
        if (keepAlive.loss().isPresent() && grants.get(0).lease().remaining().isZero()) {
            return false;
        }
        String name = grants.get(0).name();
        try {
            // If the cluster still has this hold, no other client had the lock meanwhile, even after the deadline.
            return Uninterruptibly.run(release) instanceof ReleaseResult.Released;
        } catch (HoldfastException.ClientClosed e) {
            LOG.warn(
                    "{} is not released, because the client was closed first: it stays locked until its lease expires"
                            + " in {} ms. Close locks before the client",
                    name,
                    remaining().toMillis());
        } catch (HoldfastException e) {
            LOG.warn("{} is not released: it stays locked until its lease expires. {}", name, e.getMessage());
        }
        return wasHeld;
    }

    private HoldfastException.LeaseLost lost(Loss reason, String why) {
        return new HoldfastException.LeaseLost(grants.get(0).name(), token(), reason, why);
    }
}
