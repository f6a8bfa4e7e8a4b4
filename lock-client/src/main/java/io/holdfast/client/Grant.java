package io.holdfast.client;

import io.holdfast.client.internal.lease.LocalHold;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.guard.FencingHold;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A lock that was granted to this process. Thread safe.
 *
 * <p>The process may rely on it until the deadline, which is {@code sent + TTL × (1 − drift)} on its monotonic clock.
 * {@code sent} is the time at which the request was <em>sent</em>. So the deadline passes before the cluster can grant
 * the lock to another client, if the rates of the clocks differ by less than the drift.
 */
public final class Grant implements FencingHold {
    private final Holder hold;
    private final LocalHold local;
    private final List<LocalHold> set;
    private final LocalLease lease;

    // Set if the application has closed the lock. A Spring transaction can still be using the lock after that.
    private volatile boolean isClosed;

    /**
     * Creates a grant.
     *
     * @param set all holds that were granted together, including this one
     * @param lease the lease that came with the response
     */
    Grant(Holder hold, LocalHold local, List<LocalHold> set, LocalLease lease) {
        this.hold = hold;
        this.local = local;
        this.set = set;
        this.lease = local.leaseOfGrant(lease);
    }

    /** {@return the same grants for another block of the application, which can close them independently} */
    static List<Grant> forNextBlock(List<Grant> grants) {
        return grants.stream()
                .map(it -> new Grant(it.hold, it.local, it.set, it.lease))
                .toList();
    }

    /** Ends the grant because it is about to be released. A late response to a renewal does not change that. */
    void end() {
        local.release();
    }

    /** Ends the grant for the application, while the client still renews it. */
    void close() {
        isClosed = true;
    }

    /** {@return whether the client may rely on the lock, even if the application has closed it} */
    boolean isValid() {
        return local.isHeld(lease);
    }

    LocalHold local() {
        return local;
    }

    List<LocalHold> set() {
        return set;
    }

    LocalLease lease() {
        return lease;
    }

    /** {@return the name of the lock} */
    public String name() {
        return hold.name();
    }

    /** {@return the one-shot owner or session that holds the lock} */
    public Owner owner() {
        return hold.isSession() ? new Owner.Session(hold.owner()) : new Owner.OneShot(hold.owner());
    }

    /**
     * Returns the fencing token. Pass it to each resource that the lock protects.
     *
     * @return positive, and greater than the token of each earlier grant in the cluster
     */
    @Override
    public long token() {
        return hold.token();
    }

    /** {@return the log index of the entry that granted the lock} */
    public long logIndex() {
        return hold.logIndex();
    }

    /** {@return mode, value and lock delay at the time of the grant; later changes are not included} */
    public Terms terms() {
        return hold.terms();
    }

    /** {@return the TTL of the lease in the cluster} */
    public Duration ttl() {
        return lease.ttl();
    }

    /** {@return the deadline, in terms of {@link System#nanoTime()}. A {@link #notice} can bring it forward} */
    public long deadlineNanos() {
        return local.deadlineNanos(lease);
    }

    /** {@return the time until the deadline; zero after it} */
    public Duration remaining() {
        return local.until(deadlineNanos());
    }

    /** {@return the notice with the time that is left, if this client has learned that the lock is being revoked} */
    public Optional<Notice> notice() {
        return local.notice();
    }

    /**
     * Tells whether this process may still rely on the lock. Needs no network.
     *
     * @return false after the deadline, after a loss, and from the moment at which this client sends a release,
     *     hand-off or conversion of the lock or closes its session. If the cluster refuses such a call, true again.
     *     Also false if this machine seems to have been suspended since the last renewal, because its monotonic clock
     *     may have stood still
     */
    public boolean isHeld() {
        return !isClosed && isValid();
    }

    /**
     * Throws an exception unless the lock {@linkplain #isHeld is held}. Needs no network.
     *
     * @throws HoldfastException.LeaseLost if the lock was lost or released, or its deadline has passed
     */
    @Override
    public void check() {
        if (!isHeld()) {
            throw new HoldfastException.LeaseLost(
                    name(),
                    token(),
                    remaining().isZero() ? Loss.NOT_RENEWED : Loss.NOT_HELD,
                    "it was released or lost, or its deadline has passed");
        }
    }

    @Override
    public boolean isExclusive() {
        return terms().mode() instanceof Mode.Exclusive;
    }
}
