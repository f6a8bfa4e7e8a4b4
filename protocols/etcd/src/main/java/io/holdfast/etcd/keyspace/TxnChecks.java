package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Checks the form and the permissions of a txn. It checks both branches and reads no key, so that a refusal tells
 * nothing about keys that the sender cannot read.
 */
final class TxnChecks {
    static final int MAX_OPERATIONS = 128;

    private final KeyPermissions sender;
    private final Budget budget;

    TxnChecks(KeyPermissions sender, Budget budget) {
        this.sender = sender;
        this.budget = budget;
    }

    void check(TxnRequest txn) {
        check(txn, MAX_OPERATIONS);
        written(txn.getSuccessList());
        written(txn.getFailureList());
    }

    /** A nested txn can have what its parents leave of the limit. */
    private void check(TxnRequest txn, int maxOperations) {
        int operations = Math.max(txn.getCompareCount(), Math.max(txn.getSuccessCount(), txn.getFailureCount()));
        if (operations > maxOperations) {
            throw EtcdError.TOO_MANY_OPERATIONS.exception();
        }
        budget.chargeWork(3L * operations);
        for (Compare compare : txn.getCompareList()) {
            sender.requireRead(range(compare.getKey(), compare.getRangeEnd()));
            if (compare.getTarget() == Compare.Target.UNRECOGNIZED
                    || compare.getResult() == Compare.Result.UNRECOGNIZED) {
                throw EtcdError.own(
                                EtcdCode.INVALID_ARGUMENT,
                                "a comparison has target " + compare.getTargetValue() + " and result "
                                        + compare.getResultValue() + "; the target must be 0 to 4, the result 0 to 3")
                        .exception();
            }
        }
        txn.getSuccessList().forEach(it -> check(it, maxOperations - operations));
        txn.getFailureList().forEach(it -> check(it, maxOperations - operations));
    }

    private void check(RequestOp operation, int maxOperations) {
        switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> {
                RangeRequest range = operation.getRequestRange();
                sender.requireRead(range(range.getKey(), range.getRangeEnd()));
                if (range.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                        || range.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
                    throw EtcdError.INVALID_SORT.exception();
                }
            }
            case REQUEST_PUT -> {
                PutRequest put = operation.getRequestPut();
                sender.requireWrite(range(put.getKey(), ByteString.EMPTY));
                if (put.getIgnoreValue() && !put.getValue().isEmpty()) {
                    throw EtcdError.VALUE_PROVIDED.exception();
                }
                if (put.getIgnoreLease() && put.getLease() != 0) {
                    throw EtcdError.LEASE_PROVIDED.exception();
                }
            }
            case REQUEST_DELETE_RANGE -> {
                DeleteRangeRequest delete = operation.getRequestDeleteRange();
                sender.requireWrite(range(delete.getKey(), delete.getRangeEnd()));
            }
            case REQUEST_TXN -> check(operation.getRequestTxn(), maxOperations);
            case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
        }
    }

    private static KeyRange range(ByteString key, ByteString rangeEnd) {
        if (key.isEmpty()) {
            throw EtcdError.EMPTY_KEY.exception();
        }
        return KeyRange.of(key, rangeEnd);
    }

    /** The keys that a branch can put, and the ranges that it can delete. */
    private record Written(SortedSet<String> puts, List<KeyRange> deletes) {}

    /**
     * Refuses a branch that can put a key twice, or put and delete it. Like etcd, it accepts a delete without an end,
     * and a delete in a nested txn after a put in another nested txn.
     */
    private Written written(List<RequestOp> branch) {
        Written all = new Written(new TreeSet<>(), new ArrayList<>());
        for (RequestOp operation : branch) {
            if (operation.hasRequestDeleteRange()) {
                DeleteRangeRequest delete = operation.getRequestDeleteRange();
                KeyRange range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
                if (range.end() != null) {
                    all.deletes.add(range);
                }
            }
        }
        for (RequestOp operation : branch) {
            if (operation.hasRequestTxn()) {
                Written success = written(operation.getRequestTxn().getSuccessList());
                Written failure = written(operation.getRequestTxn().getFailureList());
                success.puts.addAll(failure.puts); // only one of the two runs
                success.puts.forEach(key -> addPut(all, key));
                all.deletes.addAll(success.deletes);
                all.deletes.addAll(failure.deletes);
            }
        }
        for (RequestOp operation : branch) {
            if (operation.hasRequestPut()) {
                addPut(all, KeyRange.latin1(operation.getRequestPut().getKey()));
            }
        }
        return all;
    }

    private void addPut(Written all, String key) {
        budget.chargeScan((8L + all.deletes.size()) * (64 + key.length()));
        if (!all.puts.add(key) || all.deletes.stream().anyMatch(it -> it.contains(key))) {
            throw EtcdError.DUPLICATE_KEY.exception();
        }
    }
}
