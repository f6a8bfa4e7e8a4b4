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
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.TxnResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Executes one txn. A single range, put or delete is a txn with one operation. */
final class KeyTxn {
    /** Bounds the work of ending one lease. */
    static final int MAX_KEYS_PER_LEASE = 10_000;

    private static final int BYTES_PER_RESPONSE = 32;

    private final EtcdRequest request;
    private final NewLockKeys newLockKeys;
    private final KeyReads reads;
    private final KeyGates gates;

    // What the comparisons select. As in etcd, all of them see the keys before the txn, also those of nested txns.
    private final List<Boolean> branches = new ArrayList<>();
    private final List<Compare> comparisons = new ArrayList<>();
    private final List<RequestOp> operations = new ArrayList<>();

    KeyTxn(EtcdRequest request, LockKeys lockKeys) {
        this.request = request;
        this.newLockKeys =
                lockKeys.everyLeasedKeyIsLock() ? new LeasedKeys(request, lockKeys) : new TestedKeys(request, lockKeys);
        this.reads = new KeyReads(request);
        this.gates = lockKeys.gates();
    }

    ResponseOp run(RequestOp.Builder operation) {
        return run(TxnRequest.newBuilder().addSuccess(operation).build()).getResponses(0);
    }

    /**
     * Selects all branches before the first write. A new lock key can need a gate for the clients of other protocols,
     * and the comparisons must see that gate, so the selection is repeated until no gate is missing.
     */
    TxnResponse run(TxnRequest txn) {
        new TxnChecks(request.sender(), request.budget()).check(txn);
        gates.hideValuesOf(txn, request);
        do {
            branches.clear();
            operations.clear();
            comparisons.clear();
            select(txn);
        } while (newLockKeys.createGates(comparisons, operations));
        operations.stream().filter(RequestOp::hasRequestPut).forEach(it -> check(it.getRequestPut()));
        operations.forEach(it -> reads.checkRevision(it.getRequestRange()));
        newLockKeys.check();
        return execute(txn, branches.iterator()).build();
    }

    private void select(TxnRequest txn) {
        for (Compare compare : txn.getCompareList()) {
            request.budget().chargeScan(64 + compare.getKey().size());
            comparisons.add(compare);
        }
        boolean succeeds = txn.getCompareList().stream().allMatch(reads::isTrue);
        branches.add(succeeds);
        if (!succeeds && request.restores() > 0) {
            txn.getSuccessList().forEach(it -> refuseLeaseFromBackup(it.getRequestPut()));
        }
        for (RequestOp operation : succeeds ? txn.getSuccessList() : txn.getFailureList()) {
            request.budget().chargeWork(1);
            if (operation.hasRequestTxn()) {
                select(operation.getRequestTxn());
            } else {
                operations.add(operation);
            }
        }
    }

    /** Go's {@code Mutex} takes a key that exists for a new grant. One from a backup has too low a token for that. */
    private void refuseLeaseFromBackup(PutRequest put) {
        if (request.liveLease(put.getLease()) != null && request.usableLease(put.getLease()) == null) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
    }

    private void check(PutRequest put) {
        if ((put.getIgnoreValue() || put.getIgnoreLease()) && request.find(KeyRange.latin1(put.getKey())) == null) {
            throw EtcdError.KEY_NOT_FOUND.exception();
        }
        if (put.getLease() != 0) {
            LeaseRecord lease = request.usableLease(put.getLease());
            if (lease == null) {
                throw EtcdError.LEASE_NOT_FOUND.exception();
            }
            request.requireAttach(lease);
        }
    }

    /** Runs the selected branches. It visits nested txns in the order of {@link #select}, which has listed them. */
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
        String key = KeyRange.latin1(put.getKey());
        StoredKeyValue before = request.find(key);
        request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE);
        PutResponse.Builder response = PutResponse.newBuilder();
        StoredKeyValue.Builder after = before == null ? created(put) : before.toBuilder();
        if (before != null) {
            if (LockKeyNames.isGate(before)) {
                throw EtcdError.own(
                                EtcdCode.FAILED_PRECONDITION,
                                "the key stands for other clients of the lock "
                                        + LockKeyNames.lockName(key, before.getRole())
                                        + " and cannot be changed; it is deleted when they are done")
                        .exception();
            }
            request.requireChange(key, before);
            request.requireNotRevoked(before);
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
        // The key counts for the share of the principal that has made it larger.
        if (before == null || kv.getValue().size() > before.getKv().getValue().size()) {
            after.setPrincipal(request.share().principal());
        }
        newLockKeys.assignRole(key, before, after.setKv(kv));
        gates.recordValue(key, after, request);
        request.writes().write(key, after.build());
        if (request.state().keysOf(put.getLease()).size() > MAX_KEYS_PER_LEASE) {
            throw EtcdError.limitReached("a lease can have at most " + MAX_KEYS_PER_LEASE + " keys")
                    .exception();
        }
        return response;
    }

    private StoredKeyValue.Builder created(PutRequest put) {
        if (put.getIgnoreValue() || put.getIgnoreLease()) {
            throw EtcdError.KEY_NOT_FOUND.exception(); // the txn has deleted it
        }
        return StoredKeyValue.newBuilder()
                .setKv(KeyValue.newBuilder()
                        .setKey(put.getKey())
                        .setCreateRevision(request.writes().openRevision()));
    }

    private DeleteRangeResponse.Builder delete(DeleteRangeRequest delete) {
        DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
        for (KeyValue kv : reads.current(KeyRange.of(delete.getKey(), delete.getRangeEnd()))) {
            String key = KeyRange.latin1(kv.getKey());
            request.chargeSearch(key);
            StoredKeyValue stored = request.state().existing(key);
            // A gate stays: without it, the client would consider the lock of another protocol free.
            if (!LockKeyNames.isGate(stored)) {
                request.requireChange(key, stored);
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
