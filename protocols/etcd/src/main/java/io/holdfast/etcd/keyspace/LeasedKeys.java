package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Makes each key with a lease a request in the lock table, however it is written.
 *
 * <p>The port cannot know the recipe of a client. If another protocol uses the lock, a key is therefore written only
 * behind a gate that its txn looks at; every other put is refused. If only etcd clients use the lock, each put succeeds
 * as in etcd.
 */
final class LeasedKeys implements NewLockKeys {
    private static final int WORK_PER_PARTICIPANT = 20;

    private final EtcdRequest request;
    private final LockKeys lockKeys;

    /** The keys that the selected operations create as requests. */
    private final SortedMap<String, NewKey> planned = new TreeMap<>();

    /** The lock of a single key that the selected operations put although its gate exists. */
    private @Nullable LockName gated;

    /**
     * A key that becomes a request.
     *
     * @param isTested whether the txn tests that the key does not exist
     * @param seesGate whether a gate makes the client wait
     */
    private record NewKey(String key, Role role, long lease, boolean isTested, boolean seesGate) {
        String lock() {
            return LockKeyNames.lockOf(key, role);
        }

        LockName name() {
            return LockKeyNames.lockName(key, role);
        }
    }

    LeasedKeys(EtcdRequest request, LockKeys lockKeys) {
        this.request = request;
        this.lockKeys = lockKeys;
    }

    @Override
    public boolean createGates(List<Compare> comparisons, List<RequestOp> operations) {
        SortedSet<String> tested = NewLockKeys.testedKeys(comparisons);
        planned.clear();
        gated = null;
        boolean hasCreated = false;
        for (RequestOp operation : operations) {
            PutRequest put = operation.getRequestPut();
            String key = KeyRange.latin1(put.getKey());
            Role role = LockKeyNames.roleOf(key, put.getLease());
            StoredKeyValue before = role == Role.DATA ? null : request.find(key);
            if (before != null && before.getRole() == Role.SINGLE_GATE) {
                gated = LockKeyNames.nameOf(key);
            } else if (role != Role.DATA && before == null) {
                request.budget().chargeWork(2 * EtcdRequest.WORK_PER_WRITE);
                boolean isTested = tested.contains(key);
                boolean seesGate = role == Role.QUEUE_KEY && (isTested || readsQueue(key, comparisons, operations));
                NewKey created = new NewKey(key, role, put.getLease(), isTested, seesGate);
                requirePermission(created);
                planned.put(key, created);
                hasCreated |= role == Role.SINGLE_KEY
                        ? gateSingleKey(created, put.getValue())
                        : seesGate && gateQueueKey(created, put.getValue());
            }
        }
        return hasCreated;
    }

    /** {@return whether the txn compares or reads all keys under the prefix of a queue key} */
    private boolean readsQueue(String key, List<Compare> comparisons, List<RequestOp> operations) {
        KeyRange queue = KeyRange.prefix(LockKeyNames.lockOf(key, Role.QUEUE_KEY) + "/");
        for (Compare compare : comparisons) {
            request.budget().chargeScan(64 + compare.getSerializedSize());
            if (KeyRange.of(compare.getKey(), compare.getRangeEnd()).contains(queue)) {
                return true;
            }
        }
        for (RequestOp operation : operations) {
            RangeRequest range = operation.getRequestRange();
            request.budget().chargeScan(64 + range.getSerializedSize());
            if (range.getRevision() <= 0
                    && KeyRange.of(range.getKey(), range.getRangeEnd()).contains(queue)) {
                return true;
            }
        }
        return false;
    }

    private boolean gateSingleKey(NewKey created, ByteString value) {
        if (!isBlocked(created)) {
            return false;
        }
        lockKeys.gates().createSingle(created.key, value, request);
        return true;
    }

    /** A queue key directly ahead has a gate for all that is ahead of it, unless it is from before the upgrade. */
    private boolean gateQueueKey(NewKey created, ByteString value) {
        String lock = created.lock();
        boolean isBehindOther = lockKeys.gates()
                .directlyAhead(lock)
                .filter(it -> !LockKeyNames.isKey(it) || isInConflict(lockKeys.find(created.name(), it)))
                .isPresent();
        boolean needsGate = isBehindOther
                ? !request.state().endsWithGate(lock)
                : waitsForOtherKey(created, request.find(lock))
                        && request.state().gates(lock).isEmpty();
        if (needsGate) {
            lockKeys.gates().createInQueue(lock, value, request);
        }
        return needsGate;
    }

    /** {@return whether another protocol uses the lock of a new key, or a key for which it must wait} */
    private boolean isBlocked(NewKey created) {
        LockName name = created.name();
        for (Participant ahead : lockKeys.ahead(name)) {
            request.budget().chargeWork(WORK_PER_PARTICIPANT + created.key.length() / 16);
            if (!LockKeyNames.isKey(ahead)) {
                return true;
            }
            StoredKeyValue other = lockKeys.find(name, ahead);
            if (waitsForOtherKey(created, other)) {
                return true;
            }
            if (!created.isTested && other != null && other.getIsAheadOfOthers()) {
                break; // a registry with many keys needs only this one step
            }
        }
        return false;
    }

    /**
     * The rule of feature level 9: a single key and a queue key with two leases exclude each other if the txns of both
     * test that they do not exist.
     */
    private boolean waitsForOtherKey(NewKey created, @Nullable StoredKeyValue other) {
        return !lockKeys.areKeysIndependent()
                && created.isTested
                && other != null
                && LockKeyNames.isRequest(other)
                && other.getRole() != created.role
                && !other.getIsUntested()
                && other.getKv().getLease() != created.lease;
    }

    private static boolean isInConflict(@Nullable StoredKeyValue stored) {
        return stored != null && stored.getIsInConflict();
    }

    @Override
    public void check() {
        if (gated != null) {
            throw inUse(gated);
        }
        for (NewKey created : planned.values()) {
            check(created, created.role == Role.QUEUE_KEY && !created.seesGate);
        }
    }

    private void check(NewKey created, boolean canHaveNoGate) {
        if (canHaveNoGate && isBlocked(created)) {
            throw inUse(created.name());
        }
        lockKeys.checkLimits(created.key, created.role, request.sender());
    }

    private void requirePermission(NewKey created) {
        if (created.role == Role.QUEUE_KEY
                && !created.isTested
                && !request.sender().canWrite(created.lock())) {
            throw EtcdError.own(
                            EtcdCode.PERMISSION_DENIED,
                            "a key that ends with its lease requests the lock " + created.name()
                                    + ", so the principal needs the permission acquire=" + created.name())
                    .exception();
        }
        request.requireWriteOfLock(created.key, created.role);
    }

    @Override
    public void assignRole(String key, @Nullable StoredKeyValue before, StoredKeyValue.Builder after) {
        long lease = after.getKv().getLease();
        if (before != null && (LockKeyNames.isRequest(before) || before.getKv().getLease() == lease)) {
            keepRole(key, before, after.build());
            return;
        }
        after.clearIsInConflict();
        NewKey created = planned.get(key);
        if (created == null) {
            // The key exists without a lease, or this txn has deleted it. No gate can come before it.
            created = new NewKey(key, LockKeyNames.roleOf(key, lease), lease, false, false);
            if (created.role == Role.DATA) {
                return;
            }
            request.budget().chargeWork(2 * EtcdRequest.WORK_PER_WRITE);
            requirePermission(created);
            check(created, true);
        }
        after.setRole(created.role)
                .setOwner(LockKeyNames.owner(key, created.role, lease))
                .setIsUntested(!created.isTested)
                .setIsAheadOfOthers(!created.seesGate);
    }

    /** A request stays what it is, and so does a dormant key with the same lease. */
    private void keepRole(String key, StoredKeyValue before, StoredKeyValue after) {
        long lease = after.getKv().getLease();
        if (LockKeyNames.isRequest(before)) {
            int published = Math.min(after.getKv().getValue().size(), Bounds.MAX_VALUE_BYTES);
            request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE + published / 4);
        }
        if (before.getKv().getLease() == lease) {
            return;
        }
        if (before.getIsInConflict()) {
            throw inUse(LockKeyNames.lockName(key, before.getRole()));
        }
        if (LockKeyNames.missingRole(key, after) == Role.QUEUE_KEY) {
            // A single key that now ends with its lease is dormant for the lock above it.
            NewKey dormant = new NewKey(key, Role.QUEUE_KEY, lease, false, false);
            requirePermission(dormant);
            check(dormant, true);
        }
    }

    private static EtcdError.Thrown inUse(LockName name) {
        return EtcdError.own(
                        EtcdCode.FAILED_PRECONDITION,
                        EtcdError.NO_GATE + ", and another client uses the lock " + name
                                + "; try again when it is free, or use another name")
                .exception();
    }
}
