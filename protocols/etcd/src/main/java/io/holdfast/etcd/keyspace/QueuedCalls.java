package io.holdfast.etcd.keyspace;

import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.EmptyResponse;
import io.holdfast.etcd.v1.Enqueue;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.QueuedCall;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.TxnRequest;
import java.util.Comparator;
import java.util.List;

/**
 * Executes one command of a Lock or Campaign call. These calls use the same keys as clients that lock with txns.
 *
 * <p>A client can repeat a call at another node while the first node cancels it. So a key lists the calls that use it,
 * and a cancellation deletes the key only if it was the last of them.
 */
final class QueuedCalls {
    private static final long DEFAULT_TTL_SECONDS = 60;

    /** With more calls, no cancellation deletes the key. */
    private static final int MAX_CALLS = 8;

    private final EtcdRequest request;
    private final LockKeys lockKeys;

    QueuedCalls(EtcdRequest request, LockKeys lockKeys) {
        this.request = request;
        this.lockKeys = lockKeys;
    }

    /** Creates or joins the key of a call. {@link #withToken} completes the result. */
    Turn enqueue(Enqueue call, long random) {
        String lock = KeyRange.latin1(call.getName());
        request.sender().requireWrite(lock);
        long lease = call.getLease() != 0
                ? call.getLease()
                : new LeaseRequests(request)
                        .grant(0, DEFAULT_TTL_SECONDS, random)
                        .getID();
        LeaseRecord live = request.usableLease(lease);
        if (live == null) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        String key = LockKeyNames.queueKey(lock, lease);
        StoredKeyValue before = request.find(key);
        if (before != null) {
            request.requireAttach(live);
            requireQueueKey(key, before, lease);
        }
        if (before == null
                || (call.hasValue() && !call.getValue().equals(before.getKv().getValue()))) {
            PutRequest.Builder put = PutRequest.newBuilder()
                    .setKey(KeyRange.bytes(key))
                    .setValue(call.getValue())
                    .setLease(lease);
            RequestOp operation = RequestOp.newBuilder().setRequestPut(put).build();
            new KeyTxn(request, lockKeys)
                    .run(TxnRequest.newBuilder()
                            .addCompare(Compare.newBuilder().setKey(put.getKey()))
                            .addSuccess(operation)
                            .addFailure(operation)
                            .build());
        }
        StoredKeyValue.Builder stored = request.state().existing(key).toBuilder();
        if (stored.getCallsCount() == MAX_CALLS) {
            request.writes().replace(key, stored.clearCalls().build());
        } else if (before == null || stored.getCallsCount() > 0) {
            request.writes().replace(key, stored.addCalls(call.getCall()).build());
        }
        return turn(lock, lease, stored.getKv().getCreateRevision());
    }

    /**
     * A key that had no lease or another one has no place in the queue, so clients of other protocols would not wait
     * for it.
     */
    private static void requireQueueKey(String key, StoredKeyValue existing, long lease) {
        if (existing.getRole() != Role.QUEUE_KEY && LockKeyNames.roleByExactSpelling(key, lease) == Role.QUEUE_KEY) {
            throw EtcdError.own(
                            EtcdCode.FAILED_PRECONDITION,
                            "the key of this lease for the lock " + LockKeyNames.lockName(key, Role.QUEUE_KEY)
                                    + " exists and is no lock request; delete it, or use another lease")
                    .exception();
        }
    }

    /** Tells whether a call must still wait. {@link #withToken} completes the result. */
    Turn checkTurn(QueuedCall call) {
        String lock = KeyRange.latin1(call.getName());
        request.sender().requireWrite(lock);
        return turn(lock, call.getLease(), call.getCreateRevision());
    }

    private Turn turn(String lock, long lease, long createRevision) {
        StoredKeyValue stored = request.find(LockKeyNames.queueKey(lock, lease));
        LeaseRecord live = request.usableLease(lease);
        if (stored == null || stored.getKv().getCreateRevision() != createRevision || live == null) {
            throw EtcdError.SESSION_EXPIRED.exception();
        }
        Turn.Builder turn = Turn.newBuilder()
                .setKey(stored.getKv().getKey())
                .setLease(lease)
                .setCreateRevision(createRevision);
        if (lockKeys.reportsLeaseDeadlines()) {
            turn.setLeaseTimeNanos(request.nowNanos()).setDeadlineNanos(live.getDeadlineNanos());
        }
        EtcdState.Place ahead = request.state().queue(lock).lower(EtcdState.Place.of(stored));
        if (ahead != null) {
            return turn.setAhead(KeyRange.bytes(ahead.key())).build();
        }
        // As in etcd, any older key under the prefix counts, so that the services exclude all kinds of recipes.
        new KeyReads(request)
                .current(KeyRange.prefix(lock + "/")).stream()
                        .filter(it -> it.getCreateRevision() < createRevision)
                        .max(Comparator.comparingLong(KeyValue::getCreateRevision))
                        .ifPresent(it -> turn.setAhead(it.getKey()));
        return turn.build();
    }

    /** Adds the token if the call holds the lock. The lock table knows a new key only after the commit. */
    Turn withToken(Turn turn) {
        EtcdState state = request.state();
        String key = KeyRange.latin1(turn.getKey());
        StoredKeyValue stored = state.existing(key);
        boolean isRenewable = lockKeys.tokenRule().isRenewable() && stored.getRole() == Role.QUEUE_KEY;
        if (!turn.getAhead().isEmpty()) {
            if (isRenewable && stored.getToken() != 0) {
                // The table has granted the lock, but the call still waits for an older key. The owner of that key can
                // see revisions above this token, so the call gets a new token when its turn comes.
                state.setKey(key, stored.toBuilder().clearToken().build());
            }
            return turn;
        }
        long token = stored.getRole() == Role.QUEUE_KEY
                ? stored.getToken()
                : state.revisions().getCurrent();
        if (isRenewable && token == 0 && !stored.getIsInConflict()) {
            token = lockKeys.renewToken(stored, request.sender().principal());
        }
        state.raiseRevision(token); // the client gets it as a revision
        return turn.toBuilder().setToken(token).build();
    }

    /** Does the same as {@link #withToken} without a change, or throws {@link EtcdError#NEEDS_ENTRY}. */
    Turn withStoredToken(Turn turn) {
        StoredKeyValue stored = request.state().existing(KeyRange.latin1(turn.getKey()));
        boolean waits = !turn.getAhead().isEmpty();
        if (waits != (stored.getToken() == 0)
                || stored.getToken() > request.state().revisions().getCurrent()
                || stored.getRole() != Role.QUEUE_KEY) {
            throw EtcdError.NEEDS_ENTRY.exception();
        }
        return turn.toBuilder().setToken(stored.getToken()).build();
    }

    EmptyResponse leave(QueuedCall call) {
        String key = LockKeyNames.queueKey(KeyRange.latin1(call.getName()), call.getLease());
        StoredKeyValue stored = request.find(key);
        if (stored != null && stored.getCallsList().contains(call.getCall())) {
            request.budget().chargeWork(EtcdRequest.WORK_PER_WRITE);
            List<Long> others = stored.getCallsList().stream()
                    .filter(it -> it != call.getCall())
                    .toList();
            if (others.isEmpty()) {
                request.writes().write(key, null);
            } else {
                request.writes()
                        .replace(
                                key,
                                stored.toBuilder()
                                        .clearCalls()
                                        .addAllCalls(others)
                                        .build());
            }
        }
        return EmptyResponse.getDefaultInstance();
    }
}
