package io.holdfast.etcd.keyspace;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.StoredKeyValue;
import org.jspecify.annotations.Nullable;

/**
 * What one command works with.
 *
 * @param state the keys and leases, including the writes so far
 * @param writes the only way to change them
 * @param sender the permissions
 * @param budget must be charged before the work
 * @param nowNanos the lease time
 * @param restores how often the store was restored from a backup
 * @param share what the sender could still use of the store before the command
 */
record EtcdRequest(
        EtcdState state,
        KeyWrites writes,
        KeyPermissions sender,
        Budget budget,
        long nowNanos,
        int restores,
        StoreShare share) {
    /** The work of changing a key, including its event and its request in the lock table. */
    static final int WORK_PER_WRITE = 100;

    /** {@return a key, after charging for the search} */
    @Nullable
    StoredKeyValue find(String key) {
        chargeSearch(key);
        return state.key(key);
    }

    void chargeSearch(String key) {
        budget.chargeWork(searchWork(key));
    }

    static long searchWork(String key) {
        return (16L + key.length()) / 4;
    }

    /** {@return a lease; null if it does not exist or is due} */
    @Nullable
    LeaseRecord liveLease(long id) {
        LeaseRecord lease = state.lease(id);
        return lease == null || lease.getDeadlineNanos() <= nowNanos ? null : lease;
    }

    /**
     * {@return a lease that can be renewed and can get keys; null for any other} A lease from before a restore cannot:
     * its client can have got a lock after the backup, and only the end of the lease tells it of the loss (invariant
     * I10). The client can also have renewed it since, so its deadline is too early for a new lock (invariant I3).
     * Neither can a lease that an operator has revoked.
     */
    @Nullable
    LeaseRecord usableLease(long id) {
        LeaseRecord lease = liveLease(id);
        return lease == null || lease.getRestores() != restores || lease.getIsEnding() ? null : lease;
    }

    /** Refuses to change a key of a lock without the permission for that lock, whose name is shorter than the key. */
    void requireWriteOfLock(String key, StoredKeyValue.Role role) {
        if (role == StoredKeyValue.Role.QUEUE_KEY) {
            sender.requireWrite(LockKeyNames.lockOf(key, role));
        }
    }

    /**
     * The same for a key that exists. A key from a plain put stays usable for the owner of its lease. If ids are bound,
     * only that owner can change the key of a lock, because the change would end its hold or replace its value.
     */
    void requireChange(String key, StoredKeyValue stored) {
        if (sender.areIdsBound() && stored.getRole() != StoredKeyValue.Role.DATA) {
            LeaseRecord ofHolder = state.lease(stored.getKv().getLease());
            sender.require(ofHolder == null || sender.owns(ofHolder));
        }
        LeaseRecord lease = stored.getIsUntested() ? state.lease(stored.getKv().getLease()) : null;
        if (lease == null || !sender.owns(lease)) {
            requireWriteOfLock(key, stored.getRole());
        }
    }

    /** Refuses to put a key of a revoked lease. Patroni would move it to a new lease, and stay the leader. */
    void requireNotRevoked(StoredKeyValue stored) {
        LeaseRecord lease = state.lease(stored.getKv().getLease());
        if (lease != null && lease.getIsEnding()) {
            throw EtcdError.own(
                            EtcdCode.FAILED_PRECONDITION,
                            "an operator has revoked the lease of this key; delete the key, or wait until it is deleted")
                    .exception();
        }
    }

    /** Refuses to attach a key to a lease of another client. Reads the other keys only if the lease has no owner. */
    void requireAttach(LeaseRecord lease) {
        if (lease.getOwner().isEmpty() || !sender.owns(lease)) {
            requireUse(lease);
        }
    }

    /** Refuses to renew or revoke a lease of another client, or one with a key that the sender cannot change. */
    void requireUse(LeaseRecord lease) {
        if (sender.canDoAll()) {
            return;
        }
        sender.requireWriteSomewhere();
        sender.require(sender.owns(lease));
        for (String key : state.keysOf(lease.getId())) {
            budget.chargeWork(4);
            StoredKeyValue stored = state.existing(key);
            // An upgrade can make a key a request for a lock, and must not end its renewals by that.
            sender.requireWrite(stored.getIsUntested() ? key : LockKeyNames.lockOf(key, stored.getRole()));
        }
    }
}
