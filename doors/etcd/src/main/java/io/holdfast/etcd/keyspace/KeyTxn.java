package io.holdfast.etcd.keyspace;

import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.DeleteRangeResponse;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.PutResponse;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.ResponseHeader;
import io.holdfast.etcd.v1.ResponseOp;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.TxnResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Executes one txn. A single range, put or delete is a txn with one operation. */
final class KeyTxn {
    /** Bounds the work of ending one lease. */
    static final int MAX_KEYS_PER_LEASE = 10_000;

    private static final int BYTES_PER_RESPONSE = 32;

    private final EtcdRequest request;
    private final LockKeys lockKeys;
    private final KeyReads reads;

    // What the comparisons select. As in etcd, all of them see the keys before the txn, also those of nested txns.
    private final List<Boolean> branches = new ArrayList<>();
    private final List<RequestOp> operations = new ArrayList<>();

    /** The keys for which a comparison asks whether they exist. */
    private final SortedSet<String> tested = new TreeSet<>();

    private final SortedMap<String, Role> newLockKeys = new TreeMap<>();

    KeyTxn(EtcdRequest request, LockKeys lockKeys) {
        this.request = request;
        this.lockKeys = lockKeys;
        this.reads = new KeyReads(request);
    }

    ResponseOp run(RequestOp.Builder operation) {
        return run(TxnRequest.newBuilder().addSuccess(operation).build()).getResponses(0);
    }

    TxnResponse run(TxnRequest txn) {
        new TxnChecks(request.sender(), request.budget()).check(txn);
        do {
            branches.clear();
            operations.clear();
            tested.clear();
            select(txn);
            findNewLockKeys();
        } while (gateSingleKeys());
        operations.stream().filter(RequestOp::hasRequestPut).forEach(it -> check(it.getRequestPut()));
        operations.forEach(it -> reads.checkRevision(it.getRequestRange()));
        prepareLockKeys();
        return execute(txn, branches.iterator()).build();
    }

    private void select(TxnRequest txn) {
        for (Compare compare : txn.getCompareList()) {
            request.budget().chargeScan(64 + compare.getKey().size());
            if (isTestOfExistence(compare)) {
                tested.add(KeyRange.text(compare.getKey()));
            }
        }
        boolean succeeds = txn.getCompareList().stream().allMatch(reads::isTrue);
        branches.add(succeeds);
        for (RequestOp operation : succeeds ? txn.getSuccessList() : txn.getFailureList()) {
            request.budget().chargeWork(1);
            if (operation.hasRequestTxn()) {
                select(operation.getRequestTxn());
            } else {
                operations.add(operation);
            }
        }
    }

    /** A comparison of a revision or the version with 0, or "less than 1". */
    private static boolean isTestOfExistence(Compare compare) {
        long operand = switch (compare.getTarget()) {
            case CREATE -> compare.getCreateRevision();
            case MOD -> compare.getModRevision();
            case VERSION -> compare.getVersion();
            default -> -1;
        };
        return compare.getRangeEnd().isEmpty() && operand == (compare.getResult() == Compare.Result.LESS ? 1 : 0);
    }

    private void findNewLockKeys() {
        newLockKeys.clear();
        for (RequestOp operation : operations) {
            PutRequest put = operation.getRequestPut();
            String key = KeyRange.text(put.getKey());
            if (put.getLease() != 0 && tested.contains(key) && request.find(key) == null) {
                Role role = LockKeyNames.roleOfNew(key, put.getLease());
                if (role != Role.DATA) {
                    newLockKeys.put(key, role);
                }
            }
        }
    }

    /** Returns whether it has created a gate, so that the comparisons can now select other operations. */
    private boolean gateSingleKeys() {
        boolean hasCreated = false;
        for (String key : newLockKeys.keySet()) {
            request.budget().chargeWork(2 * EtcdRequest.WORK_PER_WRITE);
            hasCreated |= newLockKeys.get(key) == Role.SINGLE_KEY
                    && lockKeys.gateSingleKey(key, request.writes(), request.sender());
        }
        return hasCreated;
    }

    private void prepareLockKeys() {
        SortedSet<String> locks = new TreeSet<>();
        newLockKeys.forEach((key, role) -> {
            request.requireWriteOfLock(key, role);
            if (!locks.add(LockKeyNames.lockOf(key, role))) {
                throw EtcdError.own(
                                EtcdCode.INVALID_ARGUMENT,
                                "the txn creates two keys for the lock " + LockKeyNames.lockName(key, role)
                                        + "; use one txn for each")
                        .exception();
            }
            lockKeys.checkLimits(key, role, request.sender());
            if (role == Role.QUEUE_KEY) {
                lockKeys.gateQueueKey(key, request.writes(), request.sender());
            }
        });
    }

    private void check(PutRequest put) {
        if ((put.getIgnoreValue() || put.getIgnoreLease()) && request.find(KeyRange.text(put.getKey())) == null) {
            throw EtcdError.KEY_NOT_FOUND.exception();
        }
        if (put.getLease() != 0) {
            LeaseRecord lease = request.liveLease(put.getLease());
            if (lease == null) {
                throw EtcdError.LEASE_NOT_FOUND.exception();
            }
            request.requireAttach(lease);
        }
    }

    private TxnResponse.Builder execute(TxnRequest txn, Iterator<Boolean> selected) {
        TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(selected.next());
        for (RequestOp operation : response.getSucceeded() ? txn.getSuccessList() : txn.getFailureList()) {
            request.budget().chargeOutput(BYTES_PER_RESPONSE);
            ResponseOp.Builder result = ResponseOp.newBuilder();
            switch (operation.getRequestCase()) {
                case REQUEST_RANGE ->
                    result.setResponseRange(
                            reads.range(operation.getRequestRange()).setHeader(header()));
                case REQUEST_PUT ->
                    result.setResponsePut(put(operation.getRequestPut()).setHeader(header()));
                case REQUEST_DELETE_RANGE ->
                    result.setResponseDeleteRange(
                            delete(operation.getRequestDeleteRange()).setHeader(header()));
                default ->
                    result.setResponseTxn(execute(operation.getRequestTxn(), selected)
                            .setHeader(ResponseHeader.getDefaultInstance()));
            }
            response.addResponses(result);
        }
        return response;
    }

    private ResponseHeader.Builder header() {
        return ResponseHeader.newBuilder().setRevision(request.writes().currentRevision());
    }

    private PutResponse.Builder put(PutRequest put) {
        String key = KeyRange.text(put.getKey());
        StoredKeyValue before = request.find(key);
        request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE);
        PutResponse.Builder response = PutResponse.newBuilder();
        StoredKeyValue.Builder after = before == null ? created(key, put) : before.toBuilder();
        if (before != null) {
            if (LockKeyNames.isGate(before)) {
                throw EtcdError.own(
                                EtcdCode.FAILED_PRECONDITION,
                                "the key stands for other clients of the lock "
                                        + LockKeyNames.lockName(key, before.getRole())
                                        + " and cannot be changed; it is deleted when they are done")
                        .exception();
            }
            request.requireWriteOfLock(key, before.getRole());
            if (put.getPrevKv()) {
                response.setPrevKv(reads.output(before.getKv()));
            }
        }
        KeyValue.Builder kv = after.getKv().toBuilder();
        kv.setModRevision(request.writes().openRevision()).setVersion(kv.getVersion() + 1);
        if (!put.getIgnoreValue()) {
            kv.setValue(put.getValue());
        }
        if (!put.getIgnoreLease()) {
            kv.setLease(put.getLease());
        }
        request.writes().write(key, after.setKv(kv).build());
        if (request.state().keysOf(put.getLease()).size() > MAX_KEYS_PER_LEASE) {
            throw EtcdError.limitReached("a lease can have at most " + MAX_KEYS_PER_LEASE + " keys")
                    .exception();
        }
        return response;
    }

    private StoredKeyValue.Builder created(String key, PutRequest put) {
        if (put.getIgnoreValue() || put.getIgnoreLease()) {
            throw EtcdError.KEY_NOT_FOUND.exception(); // the txn has deleted it
        }
        Role role = newLockKeys.getOrDefault(key, Role.DATA);
        return StoredKeyValue.newBuilder()
                .setRole(role)
                .setOwner(role == Role.DATA ? "" : LockKeyNames.owner(key, role, put.getLease()))
                .setKv(KeyValue.newBuilder()
                        .setKey(put.getKey())
                        .setCreateRevision(request.writes().openRevision()));
    }

    private DeleteRangeResponse.Builder delete(DeleteRangeRequest delete) {
        DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
        for (KeyValue kv : reads.current(KeyRange.of(delete.getKey(), delete.getRangeEnd()))) {
            String key = KeyRange.text(kv.getKey());
            request.chargeSearch(key);
            StoredKeyValue stored = request.state().existing(key);
            if (!LockKeyNames.isGate(stored)) {
                request.requireWriteOfLock(key, stored.getRole());
                request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE);
                request.writes().write(key, null);
                response.setDeleted(response.getDeleted() + 1);
                if (delete.getPrevKv()) {
                    response.addPrevKvs(reads.output(kv));
                }
            }
        }
        return response;
    }
}
