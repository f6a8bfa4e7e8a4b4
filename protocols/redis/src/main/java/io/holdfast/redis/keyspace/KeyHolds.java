package io.holdfast.redis.keyspace;

import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.redis.keyspace.store.StoredKey;
import java.util.Optional;

/** The lock table as a keyspace sees it: each key is a hold of the lock with the same name. */
public interface KeyHolds {
    /** The deadline of a hold that does not expire. */
    long NO_DEADLINE = StoredKey.NO_DEADLINE;

    /**
     * Looks for a hold by a client that does not use this keyspace.
     *
     * @param name the name of the lock
     * @return that hold, or empty if there is none
     */
    Optional<OtherHold> otherHold(String name);

    /**
     * Checks the limits of the lock table before a key is created.
     *
     * @param name the key
     * @param principal the principal of the client; empty if there is none
     * @return the limit that is reached, for people; empty if the key can be created
     */
    default Optional<String> limitReached(String name, String principal) {
        return Optional.empty();
    }

    /**
     * Returns a name for the other client that holds a lock, from which its secret id cannot be derived.
     *
     * @param name the name of the lock
     * @return the pseudonym
     */
    default String hiddenOwner(String name) {
        return "hidden";
    }

    /** {@return the feature level of the store} */
    default int featureLevel() {
        return FeatureLevel.NEWEST;
    }

    /** {@return the leader's wall clock in the present log entry, in ms since 1970} */
    default long wallTimeMillis() {
        return 0;
    }

    /** {@return the bytes by which the store can still grow} */
    default long freeBytes() {
        return Long.MAX_VALUE;
    }

    /** {@return the same, including the reserve for holders above the limit} */
    default long freeBytesWithReserve() {
        return freeBytes();
    }

    /** {@return what a client can still use of {@link #freeBytes}} */
    default StoreShare share(String principal) {
        return StoreShare.UNLIMITED;
    }

    /** Records a change of the bytes that count for a principal. */
    default void countBytes(String principal, long growth) {}

    /** {@return a fencing token, greater than all before} */
    long nextToken();

    /** {@return whether the key with this token is from a backup that was restored} */
    default boolean isFromBackup(long token) {
        return false;
    }

    /**
     * Records that a key was created, also if the same command has deleted an earlier key with this name.
     *
     * @param name the key
     * @param owner what identifies the client, as far as the value tells
     * @param principal the principal of the client; empty if there is none
     * @param token the token that the key was given
     * @param deadlineMillis lease time at which the key expires, or {@link #NO_DEADLINE}
     */
    void acquired(String name, String owner, String principal, long token, long deadlineMillis);

    /** Records that the holder of a key {@linkplain #isFromBackup from a backup} has got a new token. */
    default void tokenReplaced(String name, long token) {}

    /**
     * Records that a key now expires at another time.
     *
     * @param name the key
     * @param deadlineMillis lease time at which the key expires, or {@link #NO_DEADLINE}
     */
    void renewed(String name, long deadlineMillis);

    /**
     * Records that a key no longer exists.
     *
     * @param name the key
     * @param expired whether its lease ended; otherwise a client deleted it
     */
    void released(String name, boolean expired);

    /**
     * A lock that a client of another protocol holds.
     *
     * @param owner the owner's name
     * @param remainingMillis how long the lease still lasts, in ms
     * @param isRevokedKey whether it is a revoked Redis client instead, whose key is gone
     */
    record OtherHold(String owner, long remainingMillis, boolean isRevokedKey) {}
}
