package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.door.OwnerPseudonyms;
import io.holdfast.etcd.keyspace.KeyWrites.Write;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the keys and the lock table in agreement. Each lock key is a request in the table. An etcd client decides by
 * itself whether it holds a lock, so <em>gates</em> show it the clients of other protocols:
 *
 * <ul>
 *   <li>A queue key has no older queue key or gate exactly when the table has granted it.
 *   <li>A single key exists only while the table has granted it. If the lock is in use, a gate takes its name.
 * </ul>
 */
final class LockKeys {
    private static final String LABEL = "etcd client";

    private final EtcdState state;
    private final KeyspaceLocks locks;

    LockKeys(EtcdState state, KeyspaceLocks locks) {
        this.state = state;
        this.locks = locks;
    }

    // ---- before a txn creates a lock key

    /** Creates a gate in place of a single key if its lock is in use. Returns whether it has. */
    boolean gateSingleKey(String key, KeyWrites writes, KeyPermissions sender) {
        LockName name = LockKeyNames.lockName(key, Role.SINGLE_KEY);
        if (locks.queues().isOpenTo(name, HoldMode.EXCLUSIVE)) {
            return false;
        }
        createGate(key, Role.SINGLE_GATE, name, writes, sender);
        return true;
    }

    /** Creates a gate if anything but a queue key is directly ahead of a new queue key, and no gate stands for it. */
    void gateQueueKey(String key, KeyWrites writes, KeyPermissions sender) {
        LockName name = LockKeyNames.lockName(key, Role.QUEUE_KEY);
        String lock = LockKeyNames.lockOf(key, Role.QUEUE_KEY);
        if (directlyAhead(name).filter(it -> !isQueueKey(it)).isEmpty()
                || isGate(state.queue(lock).lastEntry())) {
            return;
        }
        // A client can have created a key with the name of the gate.
        while (state.key(lock + "/holdfast-" + writes.openRevision()) != null) {
            writes.endRevision();
        }
        createGate(lock + "/holdfast-" + writes.openRevision(), Role.QUEUE_GATE, name, writes, sender);
    }

    /** Refuses a new lock key if the store is at a limit. */
    void checkLimits(String key, Role role, KeyPermissions sender) {
        locks.queues()
                .refusal(LockKeyNames.lockName(key, role), sender.principal())
                .ifPresent(reason -> {
                    throw EtcdError.own(EtcdCode.RESOURCE_EXHAUSTED, "cannot request the lock: " + reason)
                            .exception();
                });
    }

    private Optional<Participant> directlyAhead(LockName name) {
        Iterator<Participant> ahead = locks.queues().ahead(name).iterator();
        return ahead.hasNext() ? Optional.of(ahead.next()) : Optional.empty();
    }

    private static boolean isQueueKey(Participant other) {
        return other.keyspace().equals(EtcdKeyspace.ID)
                && other.owner().filter(LockKeyNames::isQueueOwner).isPresent();
    }

    private boolean isGate(Map.@Nullable Entry<Long, String> inQueue) {
        return inQueue != null && state.existing(inQueue.getValue()).getRole() == Role.QUEUE_GATE;
    }

    /** A gate has a revision of its own, because a client holds a lock if no key has a <em>lower</em> one. */
    private void createGate(String key, Role role, LockName name, KeyWrites writes, KeyPermissions sender) {
        String other = locks.otherOwner(name)
                .map(KeyspaceLocks.OtherOwner::owner)
                .orElseGet(() -> directlyAhead(name).flatMap(Participant::owner))
                .map(owner -> sender.name().isEmpty() ? owner.toString() : OwnerPseudonyms.of(owner))
                .orElse("lock-delay");
        KeyValue.Builder gate = KeyValue.newBuilder()
                .setKey(KeyRange.bytes(key))
                .setValue(ByteString.copyFromUtf8("holdfast:" + other))
                .setCreateRevision(writes.openRevision())
                .setModRevision(writes.openRevision())
                .setVersion(1);
        writes.write(key, StoredKeyValue.newBuilder().setKv(gate).setRole(role).build());
        writes.endRevision();
    }

    // ---- after the writes

    /**
     * Makes writes final, and tells the lock table about the lock keys that they have created and deleted.
     *
     * @param principal the principal for whose limit new lock keys count
     * @param isExpired whether the keys were deleted because their leases have expired
     */
    void commit(KeyWrites writes, String principal, boolean isExpired) {
        writes.publish();
        KeyWrites gates = new KeyWrites(state, locks);
        List<StoredKeyValue> ended = new ArrayList<>();
        for (Write write : writes.all()) {
            StoredKeyValue before = write.before();
            if (before != null && write.after() == null && LockKeyNames.isRequest(before)) {
                ended.add(before);
            } else if (before == null) {
                request(write, principal, gates);
            }
        }
        // The youngest first, so that no key that has ended is granted.
        ended.sort(Comparator.comparingLong(it -> -it.getKv().getCreateRevision()));
        for (StoredKeyValue stored : ended) {
            String key = KeyRange.text(stored.getKv().getKey());
            locks.queues()
                    .withdraw(
                            LockKeyNames.lockName(key, stored.getRole()),
                            new LeaseOwner.OneShot(stored.getOwner()),
                            isExpired);
            if (stored.getRole() == Role.QUEUE_KEY) {
                mergeGates(
                        LockKeyNames.lockOf(key, Role.QUEUE_KEY), stored.getKv().getCreateRevision(), gates);
            }
        }
        gates.publish();
    }

    /** If the lock is free, the revision of the key is also its token. */
    private void request(Write created, String principal, KeyWrites gates) {
        StoredKeyValue stored = state.key(created.key());
        if (stored != null && LockKeyNames.isRequest(stored)) {
            locks.queues()
                    .request(
                            LockKeyNames.lockName(created.key(), stored.getRole()),
                            new LeaseOwner.OneShot(stored.getOwner()),
                            HoldMode.EXCLUSIVE,
                            LABEL,
                            principal,
                            new FencingToken(created.revision()))
                    .ifPresent(token -> granted(created.key(), stored, token, gates));
        }
    }

    private void granted(String key, StoredKeyValue stored, FencingToken token, KeyWrites gates) {
        state.setKey(key, stored.toBuilder().setToken(token.value()).build());
        if (stored.getRole() == Role.QUEUE_KEY) {
            String lock = LockKeyNames.lockOf(key, Role.QUEUE_KEY);
            Map.Entry<Long, String> older =
                    state.queue(lock).lowerEntry(stored.getKv().getCreateRevision());
            if (older != null && isGate(older)) {
                gates.write(older.getValue(), null);
            }
        }
    }

    /** Of two gates without a queue key between them, deletes the younger. */
    private void mergeGates(String lock, long deletedAt, KeyWrites gates) {
        if (isGate(state.queue(lock).lowerEntry(deletedAt))) {
            Map.Entry<Long, String> next = state.queue(lock).higherEntry(deletedAt);
            if (next != null && isGate(next)) {
                gates.write(next.getValue(), null);
            }
        }
    }

    // ---- changes of the lock table

    void onLockChange(LockChange change) {
        KeyWrites writes = new KeyWrites(state, locks);
        if (change instanceof LockChange.Granted it) {
            find(it.name(), it.owner())
                    .ifPresent(stored -> granted(KeyRange.text(stored.getKv().getKey()), stored, it.token(), writes));
        } else if (change instanceof LockChange.Revoked it) {
            find(it.name(), it.owner())
                    .ifPresent(
                            stored -> writes.write(KeyRange.text(stored.getKv().getKey()), null));
        } else if (change instanceof LockChange.Freed && state.hasGates()) {
            deleteUnusedGates(LockKeyNames.bytesOf(change.name().value()), writes);
        }
        if (!writes.all().isEmpty()) {
            commit(writes, "", false);
        }
    }

    /**
     * The last gate of a queue stays until the lock is free. A waiter whose lease has ended can still watch it, and
     * some clients take its deletion for a grant.
     */
    private void deleteUnusedGates(String lock, KeyWrites writes) {
        StoredKeyValue single = state.key(lock);
        if (single != null && single.getRole() == Role.SINGLE_GATE) {
            writes.write(lock, null);
        }
        Map.Entry<Long, String> last = state.queue(lock).lastEntry();
        if (last != null && isGate(last)) {
            writes.write(last.getValue(), null);
        }
    }

    /** {@return the key of a request} */
    Optional<StoredKeyValue> find(LockName name, LeaseOwner.OneShot owner) {
        return Optional.ofNullable(state.key(LockKeyNames.keyOf(name, owner)))
                .filter(it -> it.getOwner().equals(owner.id()));
    }
}
