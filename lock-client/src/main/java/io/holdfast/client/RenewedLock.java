package io.holdfast.client;

import io.holdfast.client.internal.acquire.Uninterruptibly;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a lock, or several locks as one, and releases it when its last user has left. A user is an open
 * {@link HeldLock}, or a transaction in {@link TransactionLocks}. Thread safe.
 */
final class RenewedLock {
    // Applications configure this logger by its name.
    private static final Logger LOG = LoggerFactory.getLogger(HeldLock.class);

    final List<Grant> grants;
    final KeepAlive keepAlive;
    private final Uninterruptibly.Call<ReleaseResult> release;
    private final AtomicInteger releasing;
    private final AtomicInteger users = new AtomicInteger(1);

    /**
     * Creates a lock with one user.
     *
     * @param releasing counts the releases of the client that are under way
     */
    RenewedLock(
            List<Grant> grants,
            KeepAlive keepAlive,
            Uninterruptibly.Call<ReleaseResult> release,
            AtomicInteger releasing) {
        this.grants = List.copyOf(grants);
        this.keepAlive = keepAlive;
        this.release = release;
        this.releasing = releasing;
    }

    Grant first() {
        return grants.get(0);
    }

    /** Adds a user. The caller knows of another one that cannot leave meanwhile. */
    void join() {
        users.incrementAndGet();
    }

    int users() {
        return users.get();
    }

    /** Removes a user, and releases the lock after the last one. */
    void leave(boolean throwsLoss) {
        if (users.decrementAndGet() > 0) {
            if (throwsLoss) {
                requireProtection();
            }
            return;
        }
        releasing.incrementAndGet();
        try {
            end(throwsLoss);
        } finally {
            releasing.decrementAndGet();
        }
    }

    /** {@return whether this process may rely on the lock, whichever of its users have left} */
    boolean isValid() {
        return grants.stream().allMatch(Grant::isValid);
    }

    /** Closing the client frees no lock. So the work was protected if it has ended before the deadline. */
    private boolean isOnlyUnrenewed() {
        return keepAlive.isEndedByClient()
                && grants.stream().noneMatch(it -> it.remaining().isZero())
                && first().lease().isValid();
    }

    /** Throws {@link HoldfastException.LeaseLost} unless the lock has protected the work until now. */
    void requireProtection() {
        if (!isValid() && !isOnlyUnrenewed()) {
            throw loss();
        }
    }

    /** {@return a new exception that says why the lock is not held} */
    HoldfastException.LeaseLost loss() {
        return keepAlive
                .loss()
                .map(HoldfastException.LeaseLost::new)
                .orElseGet(() -> lost(
                        Loss.NOT_RENEWED, "it was closed, its deadline has passed, or this machine was suspended"));
    }

    private void end(boolean throwsLoss) {
        keepAlive.close();
        boolean isOnlyUnrenewed = isOnlyUnrenewed();
        boolean wasHeld = isValid() || isOnlyUnrenewed;
        grants.forEach(Grant::end); // before the request is sent: from then on, another client can get the lock
        boolean isReleased = release(wasHeld);
        Optional<HoldfastException.LeaseLost> lost = isOnlyUnrenewed ? Optional.empty() : keepAlive.loss();
        if (lost.isEmpty() && !isReleased) {
            lost = Optional.of(
                    wasHeld
                            ? lost(Loss.NOT_HELD, "the lease has ended in the cluster")
                            : lost(Loss.NOT_RENEWED, "its deadline had passed"));
            LOG.warn("{}", lost.get().getMessage());
        } else {
            keepAlive.logLoss(); // the process may end before another thread has done so
        }
        if (lost.isPresent() && throwsLoss) {
            throw new HoldfastException.LeaseLost(lost.get());
        }
    }

    /** {@return whether the lock was held until now, as far as is known} */
    private boolean release(boolean wasHeld) {
        if (keepAlive.loss().isPresent() && first().lease().remaining().isZero()) {
            return false;
        }
        String name = first().name();
        try {
            // If the cluster still has this hold, no other client had the lock meanwhile, even after the deadline.
            return Uninterruptibly.run(release) instanceof ReleaseResult.Released;
        } catch (HoldfastException.ClientClosed e) {
            LOG.warn(
                    "{} is not released, because the client was closed first: it stays locked until its lease expires"
                            + " in {} ms. Close locks before the client",
                    name,
                    first().remaining().toMillis());
        } catch (HoldfastException e) {
            LOG.warn("{} is not released yet: it can stay locked until its lease expires. {}", name, e.getMessage());
        }
        return wasHeld;
    }

    private HoldfastException.LeaseLost lost(Loss reason, String why) {
        return new HoldfastException.LeaseLost(first().name(), first().token(), reason, why);
    }
}
