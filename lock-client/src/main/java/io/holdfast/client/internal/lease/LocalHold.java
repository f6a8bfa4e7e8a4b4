package io.holdfast.client.internal.lease;

import io.holdfast.client.Loss;
import io.holdfast.client.Notice;
import io.holdfast.client.Owner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What this client knows about one hold, or about a session itself. All grants of the hold share it. Thread safe; only
 * its {@link HoldRegistry} changes it, under the lock of the registry.
 */
public final class LocalHold {
    /** The name under which a session itself is registered. No lock can have it. */
    public static final String SESSION = "";

    final HoldRegistry registry;
    final Owner owner;
    final String name;
    final long token;
    final String clusterId;

    /**
     * The lease of the first grant. For the lock of a session it is that of all grants, and a renewal extends it only
     * if the cluster still has this lock.
     */
    final LocalLease lease;

    volatile @Nullable HoldEnd end;

    /** The number of calls under way that may end the hold. */
    volatile int doubts;

    volatile @Nullable GracePeriod grace;

    /** Set if the cluster ended the hold during such a call. If the call then has no effect, this was a loss. */
    @Nullable
    HoldEnd endInDoubt;

    List<HoldKeeper> keepers = List.of();
    int grants;

    /** No grant of this hold is valid after this time, unless it is being renewed. */
    long validUntilNanos;

    /**
     * The time in which a revoked hold can still be used.
     *
     * @param deadlineNanos its end by the clock of this process, which is before its end in the cluster
     */
    record GracePeriod(LocalHold hold, Notice notice, long deadlineNanos) {}

    LocalHold(HoldRegistry registry, Owner owner, String name, long token, String clusterId, LocalLease lease) {
        this.registry = registry;
        this.owner = owner;
        this.name = name;
        this.token = token;
        this.clusterId = clusterId;
        this.lease = owner instanceof Owner.Session ? lease.copy() : lease;
        this.validUntilNanos = lease.deadlineNanos();
    }

    public String name() {
        return name;
    }

    boolean isSession() {
        return name.equals(SESSION);
    }

    /** {@return the lease for a new grant that came with the given one} */
    public LocalLease leaseOfGrant(LocalLease given) {
        return owner instanceof Owner.Session ? lease : given;
    }

    /** {@return whether this process may rely on a grant of this hold with the given lease} */
    public boolean isHeld(LocalLease ofGrant) {
        // The lease is read first, because a renewal records a notice before it extends the lease.
        boolean isValid = ofGrant.isValid();
        GracePeriod period = grace;
        // The doubts are read before the end, because a call ends the hold before it removes its doubt.
        return isValid
                && (period == null || period.deadlineNanos - registry.nanoTime() > 0)
                && doubts == 0
                && end == null;
    }

    /** {@return the end of the given lease, or of the grace period of a revocation if that is earlier} */
    public long deadlineNanos(LocalLease ofGrant) {
        return earlier(ofGrant.deadlineNanos(), grace);
    }

    /** {@return the time until a deadline of this hold; zero after it} */
    public Duration until(long deadlineNanos) {
        return Duration.ofNanos(Math.max(0, deadlineNanos - registry.nanoTime()));
    }

    /** {@return the notice of its revocation, with the time that is left now} */
    public Optional<Notice> notice() {
        return Optional.ofNullable(grace)
                .map(it -> new Notice(until(it.deadlineNanos), it.notice.reason(), it.notice.by()));
    }

    /** Ends the hold because its holder is about to release it. */
    public void release() {
        registry.end(new HoldEnd(this, HoldEnd.Kind.RELEASED, Loss.NOT_HELD, "it was released"));
    }

    /** Takes back a grant that the application has never received. */
    public void dropGrant() {
        registry.dropGrant(this);
    }

    static long earlier(long deadlineNanos, @Nullable GracePeriod period) {
        return period != null && period.deadlineNanos - deadlineNanos < 0 ? period.deadlineNanos : deadlineNanos;
    }
}
