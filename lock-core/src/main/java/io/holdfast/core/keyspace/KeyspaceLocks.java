package io.holdfast.core.keyspace;

import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.util.Optional;

/**
 * The lock table as a keyspace sees it. Each key whose name is a valid lock name is an exclusive hold of that lock.
 *
 * <p>A keyspace reports created and deleted keys at the end of a command. A key that a command deletes and creates
 * again is therefore never free for another client in between.
 */
public interface KeyspaceLocks {
    /** The deadline of a key that does not expire. */
    long NO_DEADLINE = Long.MAX_VALUE;

    /**
     * Another client that holds a lock or waits for it, so that the key cannot be created.
     *
     * @param owner that client; empty if a lock-delay keeps the lock
     * @param remainingNanos the rest of its lease, in ns
     * @param isRevokedKey whether it is a revoked holder of this keyspace, whose key is gone
     */
    record OtherOwner(Optional<LeaseOwner> owner, long remainingNanos, boolean isRevokedKey) {
        /** {@return the id of the client, or {@code lock-delay}} */
        public String name() {
            return owner.map(LeaseOwner::toString).orElse("lock-delay");
        }
    }

    /** {@return the feature level of the store} */
    int featureLevel();

    /** {@return the leader's wall clock in this entry, in ms since 1970} It can be wrong, and it can go back. */
    long wallTimeMillis();

    /**
     * {@return how often the store was restored from a backup} What a client has done after that backup is lost. Only
     * backups from {@link io.holdfast.core.model.ReplayLevels#COUNTED_RESTORES} on count.
     */
    int restores();

    /**
     * Tells whether a grant is from such a backup. It must not answer a new request, because other clients can have got
     * greater tokens since.
     *
     * @param token the token of the grant
     * @return whether it is
     */
    boolean isFromBackup(long token);

    /** {@return the queues, for a protocol whose clients wait} */
    KeyspaceQueues queues();

    /** Makes requests for another client than the sender of the present command, so that they do not get its origin. */
    default void forOtherClient(Runnable requests) {
        requests.run();
    }

    /**
     * Checks whether another client uses a lock. A hold of this keyspace does not count.
     *
     * @param name the lock
     * @return the client; empty if the key can be created
     */
    Optional<OtherOwner> otherOwner(LockName name);

    /** {@return whether any client holds a lock or waits for it} Changes nothing. */
    boolean isInUse(LockName name);

    /**
     * Checks the limits of the store before a key is created, except {@link #freeBytes}. Keys that the same command has
     * created are not counted yet.
     *
     * @param name the lock
     * @param principal the principal of the client; empty if there is none
     * @return the limit that is reached, for people; empty if the key can be created
     */
    Optional<String> limitReached(LockName name, String principal);

    /**
     * {@return by how much {@link HostedKeyspace#bytes} can still grow before the store reaches its memory limit} It is
     * 0 in a full store, and {@link Long#MAX_VALUE} below {@link io.holdfast.core.model.ReplayLevels#STORE_BYTES}.
     */
    long freeBytes();

    /** {@return the same, including a reserve above the limit} Only renewals and releases may use the reserve. */
    long freeBytesWithReserve();

    /**
     * Returns what a client can still use of {@link #freeBytes}. A command asks before its first change.
     *
     * @param principal the principal of the client; empty if there is none
     * @return its share
     */
    StoreShare share(String principal);

    /**
     * Records which part of {@link HostedKeyspace#bytes} counts for a principal, also while a snapshot is loaded.
     *
     * @param principal the {@link StoreShare#principal} that is stored with a key; can be empty
     * @param growth the change, which can be negative
     */
    void countBytes(String principal, long growth);

    /** {@return a fencing token, greater than all earlier ones} */
    FencingToken nextToken();

    /** {@return the greatest token so far; 0 if there is none} Every later token is greater. */
    long lastToken();

    /**
     * Records that a key was created. Replaces the hold of a deleted key with the same name.
     *
     * @param name the lock
     * @param token the token of the key
     * @param owner a name for the client; commands of a lock client with the same name do not match this hold
     * @param label a description of the client for people
     * @param principal the principal for whose limit the key counts; empty if there is none
     * @param deadlineNanos the lease time at which the key expires, in ns, or {@link #NO_DEADLINE}
     */
    void grant(
            LockName name,
            FencingToken token,
            LeaseOwner.OneShot owner,
            String label,
            String principal,
            long deadlineNanos);

    /**
     * Records that the holder of a key has got a new token. Its lease and a revocation stay.
     *
     * @param name the lock
     * @param token the new token
     */
    void replaceToken(LockName name, FencingToken token);

    /**
     * Records that a key expires at another time, which can also be earlier.
     *
     * @param name the lock
     * @param deadlineNanos the lease time at which the key expires, in ns, or {@link #NO_DEADLINE}
     */
    void moveDeadline(LockName name, long deadlineNanos);

    /**
     * Records that a key was deleted, and grants the lock to the next waiters. Does nothing if the hold has already
     * ended.
     *
     * @param name the lock
     * @param isExpired whether its time was over; otherwise a client deleted it
     */
    void release(LockName name, boolean isExpired);
}
