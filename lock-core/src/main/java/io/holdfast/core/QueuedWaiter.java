package io.holdfast.core;

import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.SnapshotRecord;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.WaiterView;
import java.util.List;

/**
 * An owner's place in the queue of one lock, or in the queues of several locks that it gets at the same time. Its
 * deadline is the wait deadline.
 */
final class QueuedWaiter extends Expirable implements SnapshotRecord {
    /** The locks that the owner waits for, in the order of their names. */
    final List<RequestedLock> requested;

    final LeaseState lease;
    final long logIndex;
    final long queuedAtNanos;

    /** The same locks as objects; empty before the waiter joins the queues. */
    List<Lock> locks = List.of();

    /** Whether this waiter can get its locks according to the deadlock search {@link #visitedBy}. */
    boolean isGrantable;

    /** The requests that this waiter answers: the acquire that queued it, and later acquires of the same session. */
    List<RequestIdentity> requests;

    QueuedWaiter(
            List<RequestedLock> requested,
            LeaseState lease,
            long sequence,
            long logIndex,
            long queuedAtNanos,
            long deadlineNanos,
            List<RequestIdentity> requests) {
        super(sequence, deadlineNanos);
        this.requested = requested;
        this.lease = lease;
        this.logIndex = logIndex;
        this.queuedAtNanos = queuedAtNanos;
        this.requests = requests;
    }

    static long deadline(long clockNanos, long waitNanos) {
        return waitNanos >= Bounds.WAIT_FOREVER - clockNanos ? Bounds.WAIT_FOREVER : clockNanos + waitNanos;
    }

    boolean hasDeadline() {
        return deadlineNanos() != Bounds.WAIT_FOREVER;
    }

    /** Whether its lease or its wait has ended. It must not be granted the lock any more. */
    boolean isExpired(long clockNanos) {
        return isDue(clockNanos) || lease.isDue(clockNanos);
    }

    /** The reason why it {@link #isExpired}. */
    EndReason expiryReason(long clockNanos) {
        return lease.isDue(clockNanos) ? EndReason.EXPIRED : EndReason.TIMED_OUT;
    }

    /** Whether it waits for exactly these locks in these modes. */
    boolean matches(List<RequestedLock> others) {
        if (others.size() != requested.size()) {
            return false;
        }
        for (int i = 0; i < others.size(); i++) {
            if (!others.get(i).name().equals(requested.get(i).name())
                    || !others.get(i)
                            .terms()
                            .mode()
                            .equals(requested.get(i).terms().mode())) {
                return false;
            }
        }
        return true;
    }

    boolean isForSet() {
        return requested.size() > 1;
    }

    LockName firstName() {
        return requested.get(0).name();
    }

    /** The requested terms for one of its locks. */
    HoldTerms termsOf(LockName name) {
        int low = 0;
        int high = requested.size() - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (requested.get(middle).name().compareTo(name) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return requested.get(low).terms();
    }

    @Override
    public ImageKey key() {
        return new ImageKey.OfWaiter(firstName(), sequence);
    }

    @Override
    public Image image() {
        return new Image.OfWaiter(
                firstName(),
                sequence,
                lease.ownerImage(),
                logIndex,
                queuedAtNanos,
                deadlineNanos(),
                requests,
                requested.get(0).terms(),
                requested.subList(1, requested.size()));
    }

    @Override
    public String principal() {
        return lease.principal();
    }

    /** At least as much as the holds that it becomes, so that a grant never needs more memory. */
    @Override
    public int bytes() {
        int perLock = HeapSizes.PLACE_IN_QUEUE + HeapSizes.of(requests) + lease.bytesInRecord();
        int bytes = HeapSizes.WAITER;
        for (RequestedLock one : requested) {
            // The lock and the request each have a copy of the name.
            bytes += perLock
                    + HeapSizes.ofLock(one.name())
                    + HeapSizes.of(one.name().value())
                    + HeapSizes.of(one.terms().value());
        }
        return bytes;
    }

    WaiterView view(LockName name, long clockNanos) {
        return new WaiterView(
                lease.owner(),
                lease.label(),
                logIndex,
                Math.max(0, clockNanos - queuedAtNanos),
                hasDeadline() ? Math.max(0, deadlineNanos() - clockNanos) : Bounds.WAIT_FOREVER,
                lease.remainingNanos(clockNanos),
                termsOf(name));
    }
}
