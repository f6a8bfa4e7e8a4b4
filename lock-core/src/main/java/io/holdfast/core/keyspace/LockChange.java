package io.holdfast.core.keyspace;

import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;

/** A change of the lock table that a keyspace may have to show to its clients. */
public sealed interface LockChange {
    /** {@return the lock} */
    LockName name();

    /** A request of this keyspace has waited, and now holds the lock. */
    record Granted(LockName name, LeaseOwner.OneShot owner, FencingToken token) implements LockChange {}

    /** An operator revokes a hold of this keyspace. It ends after the grace period, which can be 0. */
    record Revoking(LockName name, LeaseOwner.OneShot owner) implements LockChange {}

    /** A hold of this keyspace has ended, because an operator has revoked it. */
    record Revoked(LockName name, LeaseOwner.OneShot owner) implements LockChange {}

    /** A client outside this keyspace was granted the lock, or has started to wait for it. */
    record UsedByOther(LockName name) implements LockChange {}

    /**
     * The {@linkplain KeyspaceQueues#leader leader} of a lock that stays in use, or its value, can have changed. From
     * {@link io.holdfast.core.model.ReplayLevels#LEADER_VALUES} on.
     */
    record LeaderChanged(LockName name) implements LockChange {}

    /** The lock had no holder, waiter or lock-delay for a moment. A keyspace can have taken it since. */
    record Freed(LockName name) implements LockChange {}
}
