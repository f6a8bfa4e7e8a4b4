package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The rule of feature levels 7 and 8: a key is a request only if the txn that creates it with a lease tests whether it
 * exists. Stored logs need this rule, so it must not change. {@link LeasedKeys} has the current one.
 */
final class TestedKeys implements NewLockKeys {
    private final EtcdRequest request;
    private final LockKeys lockKeys;
    private final SortedMap<String, Role> roles = new TreeMap<>();

    TestedKeys(EtcdRequest request, LockKeys lockKeys) {
        this.request = request;
        this.lockKeys = lockKeys;
    }

    @Override
    public boolean createGates(List<Compare> comparisons, List<RequestOp> operations) {
        SortedSet<String> tested = NewLockKeys.testedKeys(comparisons);
        roles.clear();
        for (RequestOp operation : operations) {
            PutRequest put = operation.getRequestPut();
            String key = KeyRange.latin1(put.getKey());
            if (put.getLease() != 0 && tested.contains(key) && request.find(key) == null) {
                Role role = LockKeyNames.roleByExactSpelling(key, put.getLease());
                if (role != Role.DATA) {
                    roles.put(key, role);
                }
            }
        }
        boolean hasCreated = false;
        for (String key : roles.keySet()) {
            request.budget().chargeWork(2 * EtcdRequest.WORK_PER_WRITE);
            if (roles.get(key) == Role.SINGLE_KEY && !lockKeys.isFree(key)) {
                lockKeys.gates().createSingle(key, ByteString.EMPTY, request);
                hasCreated = true;
            }
        }
        return hasCreated;
    }

    @Override
    public void check() {
        SortedSet<String> locks = new TreeSet<>();
        roles.forEach((key, role) -> {
            request.requireWriteOfLock(key, role);
            String lock = LockKeyNames.lockOf(key, role);
            if (!locks.add(lock)) {
                throw EtcdError.own(
                                EtcdCode.INVALID_ARGUMENT,
                                "the txn creates two keys for the lock " + LockKeyNames.lockName(key, role)
                                        + "; use one txn for each")
                        .exception();
            }
            lockKeys.checkLimits(key, role, request.sender());
            if (role == Role.QUEUE_KEY
                    && lockKeys.gates()
                            .directlyAhead(lock)
                            .filter(it -> !LockKeyNames.isQueueKey(it))
                            .isPresent()
                    && !request.state().endsWithGate(lock)) {
                lockKeys.gates().createInQueue(lock, ByteString.EMPTY, request);
            }
        });
    }

    @Override
    public void assignRole(String key, @Nullable StoredKeyValue before, StoredKeyValue.Builder after) {
        Role role = roles.get(key);
        if (before == null && role != null) {
            after.setRole(role)
                    .setOwner(LockKeyNames.owner(key, role, after.getKv().getLease()));
        }
    }
}
