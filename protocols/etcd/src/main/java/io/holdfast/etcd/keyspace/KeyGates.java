package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.etcd.keyspace.EtcdState.Place;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.port.GateValues;
import io.holdfast.port.OwnerPseudonyms;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Creates, updates and deletes gates: the keys that show an etcd client who is ahead of it.
 *
 * <p>Some recipes recognize their own key by its value. A gate therefore shows only a pseudonym if the value of the
 * leader is also that of a contender.
 */
final class KeyGates {
    /** The contenders for a single key store nothing, so its gate remembers this many of their latest values. */
    private static final int MAX_CONTENDERS = 16;

    private final EtcdState state;
    private final KeyspaceLocks locks;

    KeyGates(EtcdState state, KeyspaceLocks locks) {
        this.state = state;
        this.locks = locks;
    }

    /** {@return what is directly ahead of a new request for a lock} */
    Optional<Participant> directlyAhead(String lock) {
        Iterator<Participant> ahead =
                locks.queues().ahead(LockKeyNames.nameOf(lock)).iterator();
        return ahead.hasNext() ? Optional.of(ahead.next()) : Optional.empty();
    }

    /** Creates a gate in place of a single key that a contender wants to put with a value. */
    void createSingle(String key, ByteString ofContender, EtcdRequest request) {
        create(key, Role.SINGLE_GATE, ofContender, request);
    }

    /** Creates a gate at the end of a queue, before the key of a contender with a value. */
    void createInQueue(String lock, ByteString ofContender, EtcdRequest request) {
        KeyWrites writes = request.writes();
        // A client can have created a key with the name of the gate.
        while (state.key(lock + "/holdfast-" + writes.openRevision()) != null) {
            writes.endRevision();
        }
        create(lock + "/holdfast-" + writes.openRevision(), Role.QUEUE_GATE, ofContender, request);
    }

    /** A gate has a revision of its own, because a client holds a lock if no key has a <em>lower</em> one. */
    private void create(String key, Role role, ByteString ofContender, EtcdRequest request) {
        KeyWrites writes = request.writes();
        String lock = LockKeyNames.lockOf(key, role);
        StoredKeyValue.Builder stored = StoredKeyValue.newBuilder().setRole(role);
        if (role == Role.SINGLE_GATE && hidesContenders()) {
            stored.addContenders(EtcdState.hash(lock, ofContender));
        }
        ByteString value = locks.featureLevel() < ReplayLevels.HIDDEN_OWNERS
                ? valueOfEarlierLevels(lock, request.sender())
                : firstValue(lock, stored.build(), ofContender);
        KeyValue.Builder gate = KeyValue.newBuilder()
                .setKey(KeyRange.bytes(key))
                .setValue(value)
                .setCreateRevision(writes.openRevision())
                .setModRevision(writes.openRevision())
                .setVersion(1);
        writes.write(key, stored.setKv(gate).build());
        writes.endRevision();
    }

    /** Only the oldest gate of a queue is kept up to date, so the later ones begin with a pseudonym. */
    private ByteString firstValue(String lock, StoredKeyValue gate, ByteString ofContender) {
        Participant shown = leaderShownBy(lock, gate.getRole())
                .or(() -> directlyAhead(lock))
                .orElseThrow();
        ByteString value = valueOf(shown, lock, gate);
        boolean isLater =
                gate.getRole() == Role.QUEUE_GATE && !state.gates(lock).isEmpty();
        return hidesContenders() && (isLater || value.equals(ofContender)) ? pseudonym(shown) : value;
    }

    private boolean hidesContenders() {
        return locks.featureLevel() >= ReplayLevels.HIDDEN_CONTENDER_VALUES;
    }

    /**
     * Removes the values that a txn can put, in any branch, from the gates of their keys. Call it before the txn reads
     * or writes. This change stays if the txn is refused, because its client can read the gate afterwards.
     */
    void hideValuesOf(TxnRequest txn, EtcdRequest request) {
        if (!state.hasGates() || !hidesContenders()) {
            return;
        }
        for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
            for (RequestOp operation : branch) {
                if (operation.hasRequestPut()) {
                    hideValueOf(operation.getRequestPut(), request);
                } else if (operation.hasRequestTxn()) {
                    hideValuesOf(operation.getRequestTxn(), request);
                }
            }
        }
    }

    /** Stores the hash of a new value in its queue key, so that no later change of the key must compute it. */
    void recordValue(String key, StoredKeyValue.Builder stored, EtcdRequest request) {
        ByteString value = stored.clearContenders().getKv().getValue();
        if (stored.getRole() == Role.QUEUE_KEY && !value.isEmpty() && hidesContenders()) {
            request.budget().chargeScan(Math.min(value.size(), Bounds.MAX_VALUE_BYTES));
            stored.addContenders(EtcdState.hash(LockKeyNames.lockOf(key, Role.QUEUE_KEY), value));
        }
    }

    private void hideValueOf(PutRequest put, EtcdRequest request) {
        String key = KeyRange.latin1(put.getKey());
        StoredKeyValue single = request.find(key);
        if (single != null && single.getRole() == Role.SINGLE_GATE) {
            request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE);
            state.setKey(key, withContender(single, EtcdState.hash(key, put.getValue())));
            hide(key, key, put.getValue(), request);
        }
        String lock = key.substring(0, Math.max(0, key.lastIndexOf('/')));
        if (!state.gates(lock).isEmpty()) {
            hide(lock, state.gates(lock).first().key(), put.getValue(), request);
        }
    }

    private static StoredKeyValue withContender(StoredKeyValue gate, long hash) {
        List<Long> others = gate.getContendersList().stream()
                .filter(it -> it != hash)
                .limit(MAX_CONTENDERS - 1)
                .toList();
        return gate.toBuilder()
                .clearContenders()
                .addContenders(hash)
                .addAllContenders(others)
                .build();
    }

    private void hide(String lock, String gate, ByteString ofContender, EtcdRequest request) {
        if (state.existing(gate).getKv().getValue().equals(ofContender)) {
            request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE);
            KeyWrites writes = new KeyWrites(state, locks);
            locks.queues().leader(LockKeyNames.nameOf(lock)).ifPresent(it -> show(gate, pseudonym(it), writes));
            writes.publish();
        }
    }

    private ByteString valueOfEarlierLevels(String lock, KeyPermissions sender) {
        String other = locks.otherOwner(LockKeyNames.nameOf(lock))
                .map(KeyspaceLocks.OtherOwner::owner)
                .orElseGet(() -> directlyAhead(lock).flatMap(Participant::owner))
                .map(owner -> sender.name().isEmpty() ? owner.toString() : OwnerPseudonyms.of(owner))
                .orElse("lock-delay");
        return ByteString.copyFromUtf8("holdfast:" + other);
    }

    /**
     * A gate in a queue does not repeat the value of a queue key, because its client could take the gate for its own.
     */
    private Optional<Participant> leaderShownBy(String lock, Role role) {
        return locks.queues()
                .leader(LockKeyNames.nameOf(lock))
                .filter(it -> role == Role.SINGLE_GATE || !LockKeyNames.isQueueKey(it));
    }

    private ByteString valueOf(Participant other, String lock, StoredKeyValue gate) {
        ByteString value = ByteString.copyFromUtf8(GateValues.of(other, locks.freeBytes()));
        long hash = EtcdState.hash(lock, value);
        boolean isOfContender = gate.getRole() == Role.SINGLE_GATE
                ? gate.getContendersList().contains(hash)
                : state.hasQueueKeyWith(hash);
        return hidesContenders() && isOfContender ? pseudonym(other) : value;
    }

    private static ByteString pseudonym(Participant other) {
        return ByteString.copyFromUtf8(GateValues.pseudonym(other));
    }

    /** Shows the current leader of a lock in the gates that observers take for the leader. */
    void showLeader(String lock, KeyWrites writes) {
        StoredKeyValue single = state.key(lock);
        if (single != null && single.getRole() == Role.SINGLE_GATE) {
            leaderShownBy(lock, Role.SINGLE_GATE)
                    .ifPresent(leader -> show(lock, valueOf(leader, lock, single), writes));
        }
        NavigableSet<Place> gates = state.gates(lock);
        if (!gates.isEmpty()) {
            String first = gates.first().key();
            leaderShownBy(lock, Role.QUEUE_GATE)
                    .ifPresent(leader -> show(first, valueOf(leader, lock, state.existing(first)), writes));
        }
    }

    /** Replaces the values of all gates, because those of earlier feature levels can contain the id of an owner. */
    void hideOwners() {
        for (String key : state.allGates()) {
            LockName name = LockKeyNames.lockName(key, state.existing(key).getRole());
            KeyWrites writes = new KeyWrites(state, locks);
            locks.queues().leader(name).ifPresent(it -> show(key, pseudonym(it), writes));
            writes.publish();
        }
        for (String key : state.allGates()) {
            KeyWrites writes = new KeyWrites(state, locks);
            showLeader(LockKeyNames.lockOf(key, state.existing(key).getRole()), writes);
            writes.publish();
        }
    }

    private void show(String key, ByteString value, KeyWrites writes) {
        StoredKeyValue gate = state.existing(key);
        if (!value.equals(gate.getKv().getValue())) {
            KeyValue.Builder kv = gate.getKv().toBuilder()
                    .setValue(value)
                    .setVersion(gate.getKv().getVersion() + 1);
            StoredKeyValue withOldRevision = gate.toBuilder().setKv(kv).build();
            writes.write(
                    key,
                    gate.toBuilder()
                            .setKv(kv.setModRevision(writes.openRevision()))
                            .build());
            if (gate.getRole() == Role.QUEUE_GATE) {
                // Only the event has the new revision. A client that sorts by mod revision would overtake the gate.
                writes.replace(key, withOldRevision);
            }
        }
    }

    /** Deletes the gates before a queue key that was granted. */
    void deleteBefore(String lock, Place granted, KeyWrites writes) {
        List.copyOf(state.gates(lock).headSet(granted, false)).forEach(gate -> writes.write(gate.key(), null));
    }

    /** After a queue key was deleted: of two gates without a queue key between them, deletes the younger. */
    void merge(String lock, Place deleted, KeyWrites writes) {
        Place next = state.queue(lock).higher(deleted);
        if (isGate(lock, state.queue(lock).lower(deleted)) && next != null && isGate(lock, next)) {
            writes.write(next.key(), null);
        }
    }

    private boolean isGate(String lock, @Nullable Place place) {
        return place != null && state.gates(lock).contains(place);
    }

    /**
     * Deletes the gates of a lock that is free. The last gate of a queue stays until then: a waiter whose lease has
     * ended can still watch it, and some clients take its deletion for a grant.
     */
    void deleteUnused(String lock, KeyWrites writes) {
        StoredKeyValue single = state.key(lock);
        if (single != null && single.getRole() == Role.SINGLE_GATE) {
            writes.write(lock, null);
        }
        if (state.endsWithGate(lock)) {
            writes.write(state.queue(lock).last().key(), null);
        }
    }
}
