package io.holdfast.core.keyspace;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * Keys that clients of another protocol see, as part of the replicated state. A pure function of its commands, like the
 * lock table.
 *
 * <p>Record ids and record contents are bytes. Each is a string with one character per byte, because strings can be
 * compared and cannot change.
 */
public interface HostedKeyspace {
    /**
     * Executes one command.
     *
     * @param leaseTimeNanos the lease time, not less than that of the previous command
     * @param command the encoded command
     * @param budget must be charged before any work or allocation that a client can make large
     * @return the encoded reply and messages; an error of the protocol if the budget does not suffice, and nothing has
     *     changed then
     */
    Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget);

    /**
     * Answers a command that only reads, on one node and outside the log. Changes nothing.
     *
     * @param leaseTimeNanos the lease time of the last entry
     * @param command the encoded command
     * @param budget as for {@link #execute}
     * @return the encoded reply
     */
    default Bytes query(long leaseTimeNanos, Bytes command, Budget budget) {
        throw new UnsupportedOperationException("the reads of this keyspace are commands in the log");
    }

    /**
     * Tells whether a command looks like the renewal or release of a lock by its holder. The limit of requests per
     * second does not apply to such commands. Changes nothing, and takes little time.
     *
     * @param command the encoded command
     * @return whether it does
     */
    default boolean isFromHolder(Bytes command) {
        return false;
    }

    /** {@return the next lease time at which {@link #expireDue} has work, in ns; empty if nothing expires} */
    default OptionalLong nextDeadlineNanos() {
        return OptionalLong.empty();
    }

    /**
     * Removes a limited number of keys whose time is over, also those that are no locks. Called at the start of each
     * log entry, from {@link io.holdfast.core.model.ReplayLevels#STRICT_KEYS} on.
     *
     * @param leaseTimeNanos the lease time of the entry
     */
    default void expireDue(long leaseTimeNanos) {}

    /**
     * Deletes a key, because the lease of its hold has expired, or an operator revokes the hold. Does nothing if the
     * key does not exist. Must not call {@link KeyspaceLocks}.
     *
     * @param name the lock with the name of the key
     */
    default void holdEnded(LockName name) {}

    /**
     * Receives the changes of the lock table in their order, from
     * {@link io.holdfast.core.model.ReplayLevels#LOCK_CHANGES} on. Called after each command and after each call of
     * {@link #expireDue}, never inside another call. It has no budget, so it must do little work for each change.
     *
     * @param leaseTimeNanos the lease time of the entry
     * @param change the change
     */
    default void onLockChange(long leaseTimeNanos, LockChange change) {}

    /**
     * {@return the messages since the last call that are not part of a reply} Called after {@link #expireDue} and after
     * each command of any client, so it must be quick if there are none.
     */
    default List<Bytes> takeMessages() {
        return List.of();
    }

    /**
     * Describes the lease of a {@linkplain KeyspaceQueues request}, for lists and for clients of other protocols.
     * Changes nothing.
     *
     * @param name the lock
     * @param owner the name of the request
     * @return its lease; empty if it has none
     */
    default Optional<RequestLease> leaseOf(LockName name, LeaseOwner.OneShot owner) {
        return Optional.empty();
    }

    /**
     * Returns the token for the grant of a waiting {@linkplain KeyspaceQueues request}, if its client has received one
     * already. Changes nothing, and must not call {@link KeyspaceLocks}.
     *
     * @param name the lock
     * @param owner the name of the request
     * @return a token that is greater than those of all earlier holds of the lock; empty for a new token
     */
    default Optional<FencingToken> earlyTokenOf(LockName name, LeaseOwner.OneShot owner) {
        return Optional.empty();
    }

    /**
     * Returns what a {@linkplain KeyspaceQueues request} publishes while it holds its lock, such as the address of a
     * leader. Called during each grant, from {@link io.holdfast.core.model.ReplayLevels#LEADER_VALUES} on. Changes
     * nothing, and must not call {@link KeyspaceLocks}.
     *
     * @param name the lock
     * @param owner the name of the request
     * @return the value. The hold has none unless these bytes are text that {@link io.holdfast.core.model.Bounds#value}
     *     allows
     */
    default Bytes valueOf(LockName name, LeaseOwner.OneShot owner) {
        return new Bytes("");
    }

    /**
     * Tells whether a waiting request follows a known recipe for locks, so that a thread of its client waits. A standby
     * in an election, a member of a group and an entry of a registry do not. This is only shown, and changes nothing.
     *
     * @param name the lock
     * @param owner the name of the request
     * @return by default, whether it publishes no value
     */
    default boolean blocksThread(LockName name, LeaseOwner.OneShot owner) {
        return valueOf(name, owner).length() == 0;
    }

    /**
     * Looks for a use of a name that is no known recipe, and so may not exclude other protocols. This is only shown,
     * changes nothing, and takes little time.
     *
     * @param name a lock that another protocol uses
     * @return a description for people; empty if there is no such use
     */
    default Optional<String> unknownRecipe(LockName name) {
        return Optional.empty();
    }

    /**
     * Returns the lock that clients of this keyspace mean by a text, if that lock has another name. Changes nothing,
     * and must be quick, because each new request of another client asks.
     *
     * @param text the name that a client of another protocol requests
     * @return the lock; can be empty if this keyspace has no request for it
     */
    default Optional<LockName> lockSpelled(LockName text) {
        return Optional.empty();
    }

    /**
     * Returns what would end with the session of a request. Changes nothing.
     *
     * @param name the lock
     * @param owner the name of the request
     * @return a view of the names of all keys of the session, with one character per byte; empty if it has no session
     */
    default Collection<String> keysOfSession(LockName name, LeaseOwner.OneShot owner) {
        return List.of();
    }

    /**
     * Ends the renewals of the session of a request, so that its client stops. The keys stay until the deadline, so
     * that no successor starts before that. Does nothing if the request has no session. Must not change the lock table.
     *
     * @param name the lock
     * @param owner the name of the request
     * @param deadlineNanos the lease time at which the session expires, in ns; an earlier revocation stays in force
     */
    default void revokeSession(LockName name, LeaseOwner.OneShot owner, long deadlineNanos) {}

    /**
     * Adapts the stored data to the rules of a higher feature level. Called once for each raise, after it.
     *
     * @param from the level before
     * @param to the level now
     */
    default void onLevelRaised(int from, int to) {}

    /** {@return for each lock, how many stored items are no requests for it yet, but become ones after an upgrade} */
    default List<Integer> futureRequests() {
        return List.of();
    }

    /**
     * Lets this keyspace request a lock for data from before an upgrade, which the lock table does not know yet. Called
     * before a client outside this keyspace acquires or looks at the lock, also during a command of another keyspace,
     * from {@link io.holdfast.core.model.ReplayLevels#LEASED_KEYS_ARE_LOCKS} on. Must be quick if there is no such
     * data.
     *
     * @param name the lock
     */
    default void beforeOtherProtocol(LockName name) {}

    /**
     * Returns the locks that a client of this keyspace believes it holds, although the lock table has not granted them.
     * Only data from before an upgrade can cause this. Changes nothing, and takes little time.
     *
     * @param max the maximum number of locks, ≥ 1
     * @return the locks
     */
    default List<LockName> conflicts(int max) {
        return List.of();
    }

    /**
     * Returns what a principal may do, if this keyspace contains the permissions. Changes nothing.
     *
     * @param principal its name
     * @return its rights; empty if this keyspace does not know it
     */
    default Optional<LeaseRights> rightsOf(String principal) {
        return Optional.empty();
    }

    /**
     * The lease of a request.
     *
     * @param ttlNanos its TTL, in ns
     * @param deadlineNanos the lease time at which it expires, in ns
     */
    record RequestLease(long ttlNanos, long deadlineNanos) {}

    /**
     * {@return an upper estimate of the heap that the keyspace needs, without the holds of its keys} It depends only on
     * the content, so it is the same after a restore. The lock table asks for it before each grant, so it must be
     * quick.
     */
    long bytes();

    /** {@return the number of records that {@link #takeChanges} would return} */
    int changeCount();

    /**
     * {@return the bytes of the names of deleted records, which stay in the heap until {@link #takeChanges}} They
     * differ between nodes, so they cannot count for {@link #bytes}. A node takes a snapshot when they grow (invariant
     * I8).
     */
    default long deletedBytes() {
        return 0;
    }

    /**
     * Returns the snapshot records that have changed since the last call, or since the keyspace was created or
     * restored.
     *
     * @return the records by id; an empty one must be deleted
     */
    SortedMap<String, Optional<String>> takeChanges();

    /** {@return the ids and contents of all snapshot records, sorted by id} */
    Iterable<Map.Entry<String, String>> records();

    /** {@return a hash of the whole keyspace, the same on every node; 0 if nothing was ever stored in it} */
    long digest();
}
