package io.holdfast.etcd.keyspace;

import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.etcd.keyspace.EtcdState.Place;
import io.holdfast.etcd.keyspace.KeyWrites.Write;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the keys and the lock table in agreement. Each lock key is a request in the table until it is deleted, so no
 * later client of another protocol gets the lock before that. An etcd client decides by itself whether it holds a lock,
 * so <em>gates</em> show it the earlier ones:
 *
 * <ul>
 *   <li>A queue key has an older gate as long as another protocol is ahead of it.
 *   <li>A single key exists only if no other protocol is ahead of it. Otherwise a gate takes its name.
 * </ul>
 */
final class LockKeys {
    private static final String LABEL = "etcd client";

    private final EtcdState state;
    private final KeyspaceLocks locks;
    private final KeyGates gates;

    LockKeys(EtcdState state, KeyspaceLocks locks) {
        this.state = state;
        this.locks = locks;
        this.gates = new KeyGates(state, locks);
    }

    KeyGates gates() {
        return gates;
    }

    /** {@return whether each key with a lease is a request} */
    boolean everyLeasedKeyIsLock() {
        return locks.featureLevel() >= ReplayLevels.LEASED_KEYS_ARE_LOCKS;
    }

    /** {@return whether a single key and the queue keys of the same name ignore each other, as in etcd} */
    boolean areKeysIndependent() {
        return locks.featureLevel() >= ReplayLevels.INDEPENDENT_ETCD_KEYS;
    }

    /** {@return whether a waiting call receives the deadline of its lease} */
    boolean reportsLeaseDeadlines() {
        return locks.featureLevel() >= ReplayLevels.ETCD_LEASE_DEADLINES;
    }

    KeyTokenRule tokenRule() {
        return locks.featureLevel() >= ReplayLevels.RENEWABLE_ETCD_TOKENS
                ? new KeyTokenRule.Renewable(state)
                : new KeyTokenRule.Fixed();
    }

    // ---- before a txn creates a lock key

    boolean isFree(String lock) {
        return locks.queues().isOpenTo(LockKeyNames.nameOf(lock), HoldMode.EXCLUSIVE);
    }

    Iterable<Participant> ahead(LockName name) {
        return locks.queues().ahead(name);
    }

    /** Refuses a new lock key if the store is at a limit, or if ZooKeeper clients use its name as their path. */
    void checkLimits(String key, Role role, KeyPermissions sender) {
        locks.queues().otherSpelling(LockKeyNames.lockName(key, role)).ifPresent(reason -> {
            throw EtcdError.own(EtcdCode.FAILED_PRECONDITION, reason).exception();
        });
        locks.queues()
                .refusal(LockKeyNames.lockName(key, role), sender.principal())
                .ifPresent(reason -> {
                    throw EtcdError.own(EtcdCode.RESOURCE_EXHAUSTED, "cannot request the lock: " + reason)
                            .exception();
                });
    }

    // ---- after the writes

    /**
     * Makes writes final, and tells the lock table about the lock keys that they have created, changed and deleted.
     *
     * @param principal the principal for whose limit new lock keys count
     * @param isExpired whether the keys were deleted because their leases have expired
     */
    void commit(KeyWrites writes, String principal, boolean isExpired) {
        writes.publish();
        KeyWrites ofGates = new KeyWrites(state, locks);
        SortedMap<String, StoredKeyValue> ended = new TreeMap<>();
        List<StoredKeyValue> endedInOrder = new ArrayList<>();
        List<Write> recreated = new ArrayList<>();
        for (Write write : writes.all()) {
            StoredKeyValue before = write.before();
            if (before == null || !LockKeyNames.isRequest(before)) {
                if (ended.containsKey(write.key())) {
                    recreated.add(write);
                } else if (write.after() != null) {
                    request(write.key(), principal, new FencingToken(write.revision()), ofGates);
                }
            } else if (write.after() == null) {
                ended.put(write.key(), before);
                endedInOrder.add(before);
            } else if (tokenRule().isRenewable()) {
                changed(write, before, principal, ofGates);
            }
        }
        // The youngest first, so that no key that has ended is granted.
        endedInOrder.sort(Comparator.comparingLong(it -> -it.getKv().getCreateRevision()));
        endedInOrder.forEach(stored -> withdraw(stored, isExpired, ofGates));
        for (Write write : recreated) {
            boolean isNewest = write.revision() == locks.lastToken();
            request(write.key(), principal, isNewest ? new FencingToken(write.revision()) : null, ofGates);
        }
        ofGates.publish();
    }

    /** Requests the lock of a key. If it is free, the hold gets the given token, or else a new one. */
    void request(String key, String principal, @Nullable FencingToken token, KeyWrites ofGates) {
        StoredKeyValue stored = state.key(key);
        if (stored != null && LockKeyNames.isRequest(stored)) {
            LockName name = LockKeyNames.lockName(key, stored.getRole());
            LeaseOwner.OneShot owner = new LeaseOwner.OneShot(stored.getOwner());
            Optional<FencingToken> granted = token == null
                    ? locks.queues().request(name, owner, HoldMode.EXCLUSIVE, LABEL, principal)
                    : locks.queues().request(name, owner, HoldMode.EXCLUSIVE, LABEL, principal, token);
            granted.ifPresent(it -> granted(stored, it, ofGates));
        }
    }

    /** A put with another lease is a takeover, so a guard and {@code check} must refuse the old token. */
    private void changed(Write put, StoredKeyValue before, String principal, KeyWrites ofGates) {
        StoredKeyValue after = state.key(put.key());
        if (after == null) {
            return; // the txn has also deleted it
        }
        if (after.getKv().getLease() == before.getKv().getLease()) {
            locks.queues()
                    .publish(
                            LockKeyNames.lockName(put.key(), after.getRole()),
                            new LeaseOwner.OneShot(after.getOwner()));
        } else if (!handOver(after, principal, new FencingToken(put.revision()), ofGates)) {
            dropEarlyToken(LockKeyNames.lockOf(put.key(), after.getRole()));
        }
    }

    /** If a key holds its lock, gives the hold a new token and the name of its current lease, and returns true. */
    private boolean handOver(StoredKeyValue stored, String principal, FencingToken token, KeyWrites ofGates) {
        String key = KeyRange.latin1(stored.getKv().getKey());
        String owner = LockKeyNames.owner(key, stored.getRole(), stored.getKv().getLease());
        if (locks.queues()
                .handOver(
                        LockKeyNames.lockName(key, stored.getRole()),
                        new LeaseOwner.OneShot(stored.getOwner()),
                        new LeaseOwner.OneShot(owner),
                        principal,
                        token)) {
            granted(stored.toBuilder().setOwner(owner).build(), token, ofGates);
            return true;
        }
        return false;
    }

    /**
     * {@return the token for a key whose client starts to hold its lock now} If the key still waits in the lock table,
     * for example behind the single key of its name, its grant will have this token.
     */
    long renewToken(StoredKeyValue stored, String principal) {
        if (stored.getEarlyToken() != 0) {
            return stored.getEarlyToken();
        }
        FencingToken token = locks.nextToken();
        KeyWrites ofGates = new KeyWrites(state, locks);
        if (!handOver(stored, principal, token, ofGates) && locks.featureLevel() >= ReplayLevels.EARLY_ETCD_TOKENS) {
            state.setKey(
                    KeyRange.latin1(stored.getKv().getKey()),
                    stored.toBuilder().setEarlyToken(token.value()).build());
        }
        ofGates.publish();
        return token.value();
    }

    /** After a takeover or another grant of its lock, an early token is too low for a grant (invariant I2). */
    private void dropEarlyToken(String lock) {
        if (locks.featureLevel() >= ReplayLevels.EARLY_ETCD_TOKENS
                && !state.queue(lock).isEmpty()) {
            String first = state.queue(lock).first().key();
            StoredKeyValue stored = state.existing(first);
            if (stored.getEarlyToken() != 0) {
                state.setKey(first, stored.toBuilder().clearEarlyToken().build());
            }
        }
    }

    /** Ends the request of a key that no longer exists as such. */
    void withdraw(StoredKeyValue stored, boolean isExpired, KeyWrites ofGates) {
        String key = KeyRange.latin1(stored.getKv().getKey());
        String lock = LockKeyNames.lockOf(key, stored.getRole());
        LeaseOwner.OneShot owner = new LeaseOwner.OneShot(stored.getOwner());
        if (!state.keysInConflict().isEmpty()) {
            locks.forOtherClient(() -> passToKeyInConflict(lock, owner, ofGates));
        }
        locks.queues().withdraw(LockKeyNames.nameOf(lock), owner, isExpired);
        if (stored.getRole() == Role.QUEUE_KEY) {
            gates.merge(lock, Place.of(stored), ofGates);
        }
    }

    /** A key in conflict has no gate. If its client takes the lock now, it must overtake the waiters in the table. */
    private void passToKeyInConflict(String lock, LeaseOwner.OneShot ended, KeyWrites ofGates) {
        LockName name = LockKeyNames.nameOf(lock);
        Optional<StoredKeyValue> next = Stream.concat(
                        Stream.of(lock), state.queue(lock).stream().limit(1).map(Place::key))
                .flatMap(key -> Stream.ofNullable(state.key(key)))
                .filter(it -> it.getIsInConflict() && LockKeyNames.isRequest(it))
                .filter(it -> LockKeyNames.lockOf(KeyRange.latin1(it.getKv().getKey()), it.getRole())
                        .equals(lock))
                .findFirst();
        boolean isHolder = locks.queues()
                .leader(name)
                .filter(it -> LockKeyNames.isKey(it) && it.owner().equals(Optional.of(ended)))
                .isPresent();
        if (isHolder && next.isPresent() && !next.get().getOwner().equals(ended.id())) {
            LeaseOwner.OneShot owner = new LeaseOwner.OneShot(next.get().getOwner());
            locks.queues().withdraw(name, owner, false);
            FencingToken token = locks.nextToken();
            if (locks.queues().handOver(name, ended, owner, "", token)) {
                granted(next.get(), token, ofGates);
            }
        }
    }

    private void granted(StoredKeyValue stored, FencingToken token, KeyWrites ofGates) {
        String key = KeyRange.latin1(stored.getKv().getKey());
        if (stored.getRole() == Role.QUEUE_KEY) {
            String lock = LockKeyNames.lockOf(key, Role.QUEUE_KEY);
            gates.deleteBefore(lock, Place.of(stored), ofGates);
        }
        long storedToken = tokenRule().onGrant(key, stored, token);
        state.setKey(
                key,
                stored.toBuilder().setToken(storedToken).clearIsInConflict().build());
        dropEarlyToken(LockKeyNames.lockOf(key, stored.getRole()));
    }

    // ---- changes of the lock table

    void onLockChange(LockChange change) {
        KeyWrites writes = new KeyWrites(state, locks);
        if (change instanceof LockChange.Granted it) {
            find(it.name(), it.owner()).ifPresent(stored -> granted(stored, it.token(), writes));
        } else if (change instanceof LockChange.Revoked it) {
            find(it.name(), it.owner())
                    .ifPresent(stored ->
                            writes.write(KeyRange.latin1(stored.getKv().getKey()), null));
        } else if (change instanceof LockChange.Freed && state.hasGates()) {
            gates.deleteUnused(Bytes.encodeUtf8(change.name().value()), writes);
        } else if (change instanceof LockChange.LeaderChanged && state.hasGates()) {
            gates.showLeader(Bytes.encodeUtf8(change.name().value()), writes);
        }
        if (!writes.all().isEmpty()) {
            commit(writes, "", false);
        }
    }

    /** {@return the key of a request} */
    Optional<StoredKeyValue> find(LockName name, LeaseOwner.OneShot owner) {
        return Optional.ofNullable(state.key(LockKeyNames.keyOf(name, owner)))
                .filter(it -> it.getOwner().equals(owner.id()));
    }

    /** {@return the key of a participant of this keyspace; null if the current command has deleted it} */
    @Nullable
    StoredKeyValue find(LockName name, Participant key) {
        return key.owner().orElse(null) instanceof LeaseOwner.OneShot owner
                ? find(name, owner).orElse(null)
                : null;
    }
}
