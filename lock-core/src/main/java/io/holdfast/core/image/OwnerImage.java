package io.holdfast.core.image;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.RecordChecks;
import io.holdfast.core.model.SessionId;

/**
 * The owner in the record of a hold or waiter. For a one-shot owner it contains the lease; the lease of a session is in
 * the record of the session.
 */
public sealed interface OwnerImage {
    /** {@return the owner} */
    LeaseOwner owner();

    /**
     * A session.
     *
     * @param session the session id
     */
    record OfSession(SessionId session) implements OwnerImage {
        @Override
        public LeaseOwner owner() {
            return new LeaseOwner.OfSession(session);
        }
    }

    /**
     * A one-shot owner with the lease of this hold or waiter.
     *
     * @param owner the owner
     * @param sequence the order of creation of the lease among leases and waiters, ≥ 1
     * @param deadlineNanos the deadline of the lease, in ns of lease time, ≥ 0
     * @param ttlNanos the TTL of the lease, 100 ms to 400 days, in ns
     * @param label who that is, for people; may be empty
     * @param principal the principal for whose limits its locks count; may be empty
     * @param transactionId the transaction that the lease belongs to; 0 if there is none
     */
    record OneShot(
            LeaseOwner.OneShot owner,
            long sequence,
            long deadlineNanos,
            long ttlNanos,
            String label,
            String principal,
            long transactionId)
            implements OwnerImage {
        /** Refuses values that {@link Bounds} does not allow, and numbers out of range. */
        public OneShot {
            RecordChecks.atLeast(1, sequence, "sequence");
            RecordChecks.atLeast(0, deadlineNanos, "deadline");
            RecordChecks.ttl(ttlNanos);
            RecordChecks.storedLabel(label);
        }

        /** Creates the image of a lease without a transaction. */
        public OneShot(
                LeaseOwner.OneShot owner,
                long sequence,
                long deadlineNanos,
                long ttlNanos,
                String label,
                String principal) {
            this(owner, sequence, deadlineNanos, ttlNanos, label, principal, 0);
        }
    }

    /**
     * A client of another protocol, whose key is the hold.
     *
     * @param keyspace the id of the keyspace that contains the key
     * @param owner a name for the client
     * @param sequence as in {@link OneShot}
     * @param deadlineNanos the lease time at which the key expires, in ns, ≥ 0; 2^63 − 1 if it does not expire
     * @param ttlNanos the time from the last change of the deadline to the deadline, in ns, ≥ 0; 2^63 − 1 if the key
     *     does not expire
     * @param label a description of the client for people; may be empty
     * @param principal as in {@link OneShot}
     */
    record OfKey(
            String keyspace,
            LeaseOwner.OneShot owner,
            long sequence,
            long deadlineNanos,
            long ttlNanos,
            String label,
            String principal)
            implements OwnerImage {
        /** Refuses an invalid keyspace id or label, and numbers out of range. */
        public OfKey {
            RecordChecks.keyspace(keyspace);
            RecordChecks.atLeast(1, sequence, "sequence");
            RecordChecks.atLeast(0, deadlineNanos, "deadline");
            RecordChecks.atLeast(0, ttlNanos, "TTL");
            RecordChecks.storedLabel(label);
        }
    }
}
