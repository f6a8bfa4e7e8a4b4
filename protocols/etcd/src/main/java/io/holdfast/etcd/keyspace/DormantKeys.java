package io.holdfast.etcd.keyspace;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.Comparator;
import java.util.List;

/**
 * Turns <em>dormant</em> keys into requests. These are keys with a lease whose lock the table does not know: below
 * feature level 9 they were plain data, or a single key because their lease was spelled in another way.
 *
 * <p>The upgrade does not convert all of them, because their holds could fill the store. A key becomes a request before
 * another protocol uses its lock, and otherwise when its lease is renewed and the store has room. If another protocol
 * uses the lock at the upgrade, the key is <em>in conflict</em>: it has no gate, but is behind that client in the
 * table.
 */
final class DormantKeys {
    private static final int MAX_KEYS_PER_RENEWAL = 64;

    /** Renewals leave this much of the store below the limit for data. */
    private static final long MIN_FREE_BYTES = 4 << 20;

    /** Keys stay marked until they are granted, so some of the marked ones are no longer in conflict. */
    private static final int MAX_CHECKED_CONFLICTS = 200;

    private final EtcdState state;
    private final KeyspaceLocks locks;
    private final LockKeys lockKeys;

    DormantKeys(EtcdState state, KeyspaceLocks locks, LockKeys lockKeys) {
        this.state = state;
        this.locks = locks;
        this.lockKeys = lockKeys;
    }

    List<Integer> countsByLock() {
        return state.dormantLocks().stream()
                .map(lock -> state.dormantKeys(lock).size())
                .toList();
    }

    /** Converts the keys whose locks other protocols use. From now on, {@link #beforeOtherProtocol} prevents that. */
    void onUpgrade() {
        for (String lock : List.copyOf(state.dormantLocks())) {
            LockName name = LockKeyNames.nameOf(lock);
            forgetEarlyToken(name);
            for (Participant ahead : lockKeys.ahead(name)) {
                if (!LockKeyNames.isKey(ahead)) {
                    convertAll(lock, true);
                    break;
                }
            }
        }
    }

    /** The holder in the table can be a Lock call that still waits for a dormant key. It then needs a later token. */
    private void forgetEarlyToken(LockName name) {
        locks.queues()
                .leader(name)
                .filter(LockKeyNames::isQueueKey)
                .map(holder -> lockKeys.find(name, holder))
                .ifPresent(it -> state.setKey(
                        KeyRange.latin1(it.getKv().getKey()),
                        it.toBuilder().clearToken().build()));
    }

    void beforeOtherProtocol(LockName name) {
        if (!state.dormantLocks().isEmpty() && !locks.queues().isSemaphore(name)) {
            convertAll(Bytes.encodeUtf8(name.value()), false);
        }
    }

    /** {@return the dormant keys of a lease that its renewal converts} */
    List<String> ofRenewal(long lease, Budget budget) {
        if (state.dormantLocks().isEmpty() || locks.share("").keyspaceBytes(StoreShare.Use.DATA) < MIN_FREE_BYTES) {
            return List.of();
        }
        List<String> keys = state.keysOf(lease).stream()
                .filter(key -> missingRole(key) != Role.DATA)
                .filter(key -> !locks.queues().isSemaphore(LockKeyNames.lockName(key, missingRole(key))))
                .limit(MAX_KEYS_PER_RENEWAL)
                .toList();
        budget.chargeWork(8L * state.keysOf(lease).size() + 2L * EtcdRequest.WORK_PER_WRITE * keys.size());
        return keys;
    }

    /** The oldest first, because that is the order of a queue. */
    private void convertAll(String lock, boolean isInConflict) {
        state.dormantKeys(lock).stream()
                .sorted(Comparator.comparing(key -> EtcdState.Place.of(state.existing(key))))
                .toList()
                .forEach(key -> convert(key, isInConflict));
    }

    private Role missingRole(String key) {
        return LockKeyNames.missingRole(key, state.existing(key));
    }

    void convert(String key, boolean isInConflict) {
        StoredKeyValue before = state.existing(key);
        StoredKeyValue.Builder after = before.toBuilder().setIsInConflict(isInConflict);
        Role role = missingRole(key);
        if (locks.queues().isSemaphore(LockKeyNames.lockName(key, role))) {
            // No key can wait for a semaphore. It is converted before the next client gets the lock.
            state.setKey(key, after.build());
            return;
        }
        String owner = LockKeyNames.owner(key, role, before.getKv().getLease());
        after.setRole(role)
                .setOwner(owner)
                .setIsUntested(true)
                .clearIsAheadOfOthers()
                .clearToken();
        state.setKey(key, after.build());
        KeyWrites ofGates = new KeyWrites(state, locks);
        if (LockKeyNames.isRequest(before)) {
            lockKeys.withdraw(before, false, ofGates);
        }
        locks.forOtherClient(() -> lockKeys.request(key, "", null, ofGates));
        ofGates.publish();
    }

    /** {@return the locks that another protocol holds beside a key} */
    List<LockName> conflicts(int max) {
        return state.keysInConflict().stream()
                .limit(MAX_CHECKED_CONFLICTS)
                .map(key -> LockKeyNames.lockName(key, roleOf(key)))
                .distinct()
                .filter(name -> locks.queues()
                        .leader(name)
                        .filter(it -> it.owner().isPresent() && !LockKeyNames.isKey(it))
                        .isPresent())
                .limit(max)
                .toList();
    }

    private Role roleOf(String key) {
        return missingRole(key) != Role.DATA
                ? missingRole(key)
                : state.existing(key).getRole();
    }
}
