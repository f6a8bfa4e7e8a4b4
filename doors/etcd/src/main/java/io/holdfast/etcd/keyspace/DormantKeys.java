package io.holdfast.etcd.keyspace;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.model.LockName;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.Comparator;
import java.util.List;

/**
 * Turns <em>dormant</em> keys into requests: keys with a lease that were plain data below feature level 9.
 *
 * <p>The upgrade does not convert all of them, because their holds could fill the store. A key becomes a request before
 * another protocol uses its lock, and otherwise when its lease is renewed and the store has room. If another protocol
 * has the lock at the upgrade, both clients believe that they hold it, and the key is <em>in conflict</em>.
 */
final class DormantKeys {
    private static final int MAX_KEYS_PER_RENEWAL = 64;

    /** Renewals leave this much of the store to new locks. */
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

    /** Converts the keys whose locks other protocols use. From now on, {@link #beforeOtherProtocol} prevents that. */
    void onUpgrade() {
        for (String lock : List.copyOf(state.dormantLocks())) {
            LockName name = LockKeyNames.nameOf(lock);
            for (Participant ahead : lockKeys.ahead(name)) {
                if (!LockKeyNames.isKey(ahead)) {
                    convertAll(lock, true);
                    break;
                }
            }
        }
    }

    void beforeOtherProtocol(LockName name) {
        if (!state.dormantLocks().isEmpty() && !locks.queues().isSemaphore(name)) {
            convertAll(LockKeyNames.bytesOf(name.value()), false);
        }
    }

    /** {@return the dormant keys of a lease that its renewal converts} */
    List<String> ofRenewal(long lease, Budget budget) {
        if (state.dormantLocks().isEmpty() || locks.freeBytes() < MIN_FREE_BYTES) {
            return List.of();
        }
        List<String> keys = state.keysOf(lease).stream()
                .filter(key -> state.existing(key).getRole() == Role.DATA)
                .filter(key -> LockKeyNames.roleOf(key, lease) != Role.DATA)
                .filter(key -> !locks.queues().isSemaphore(LockKeyNames.lockName(key, LockKeyNames.roleOf(key, lease))))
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

    void convert(String key, boolean isInConflict) {
        StoredKeyValue.Builder stored = state.existing(key).toBuilder().setIsInConflict(isInConflict);
        long lease = stored.getKv().getLease();
        Role role = LockKeyNames.roleOf(key, lease);
        // No key can wait for a semaphore. It is converted before the next client gets the lock.
        if (!locks.queues().isSemaphore(LockKeyNames.lockName(key, role))) {
            stored.setRole(role).setOwner(LockKeyNames.owner(key, role, lease)).setIsUntested(true);
        }
        state.setKey(key, stored.build());
        KeyWrites ofGates = new KeyWrites(state, locks);
        lockKeys.request(key, "", null, ofGates);
        ofGates.publish();
    }

    /** {@return the locks that another protocol holds beside a key} */
    List<LockName> conflicts(int max) {
        if (state.keysInConflict().isEmpty()) {
            return List.of(); // the node asks after each log entry
        }
        return state.keysInConflict().stream()
                .limit(MAX_CHECKED_CONFLICTS)
                .map(key -> LockKeyNames.lockName(key, roleOf(key, state.existing(key))))
                .distinct()
                .filter(name -> locks.queues()
                        .leader(name)
                        .filter(it -> it.owner().isPresent() && !LockKeyNames.isKey(it))
                        .isPresent())
                .limit(max)
                .toList();
    }

    private static Role roleOf(String key, StoredKeyValue stored) {
        return stored.getRole() != Role.DATA
                ? stored.getRole()
                : LockKeyNames.roleOf(key, stored.getKv().getLease());
    }
}
