package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.keyspace.OverBudgetException;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.keyspace.StoreShare.Use;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EmptyResponse;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.ResponseOp;
import io.holdfast.etcd.v1.RevisionsRecord;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.TxnRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * The keyspace of etcd clients as part of the replicated state. Commands are {@link EtcdCommand}s and replies are
 * {@link EtcdReply}s. A message is the newest revision as a decimal number; watches read the events with
 * {@link #history}.
 */
public final class EtcdKeyspace implements HostedKeyspace {
    static final String ID = "etcd";

    /** Creates the keyspace in a lock table. */
    public static final KeyspaceType TYPE = new KeyspaceType() {
        @Override
        public String id() {
            return ID;
        }

        @Override
        public int featureLevel() {
            return ReplayLevels.ETCD;
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            EtcdState state = new EtcdState(locks::countBytes);
            return Loader.of(state::load, () -> {
                state.finishLoading();
                return new EtcdKeyspace(state, locks);
            });
        }
    };

    /** After this many leases and keys, an entry expires no further lease. */
    static final int EXPIRY_BATCH = 4_096;

    /** A larger command is not recognized as one of a holder. */
    private static final int MAX_HOLDER_BYTES = 8 << 10;

    private final EtcdState state;
    private final KeyspaceLocks locks;
    private final LockKeys lockKeys;
    private final DormantKeys dormantKeys;

    /** The revision in the last message. No part of the state, because nothing but messages depends on it. */
    private long announced;

    private EtcdKeyspace(EtcdState state, KeyspaceLocks locks) {
        this.state = state;
        this.locks = locks;
        this.lockKeys = new LockKeys(state, locks);
        this.dormantKeys = new DormantKeys(state, locks, lockKeys);
        this.announced = state.revisions().getCurrent();
    }

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes encoded, Budget budget) {
        return reply(leaseTimeNanos, encoded, budget, this::commit);
    }

    @Override
    public Bytes query(long leaseTimeNanos, Bytes encoded, Budget budget) {
        Outcome.KeyspaceReply outcome = reply(leaseTimeNanos, encoded, budget, this::read);
        outcome.failure().ifPresent(bug -> {
            throw bug;
        });
        return outcome.reply();
    }

    /** {@return whether {@link #query} can answer a command} The remaining time of a lease needs a new entry. */
    public static boolean isQuery(EtcdCommand command) {
        return switch (command.getRequestCase()) {
            case RANGE, REVISIONS, CHECK_TURN -> true;
            case TXN -> onlyReads(command.getTxn());
            default -> false;
        };
    }

    private static boolean onlyReads(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .allMatch(it -> it.hasRequestRange() || (it.hasRequestTxn() && onlyReads(it.getRequestTxn())));
    }

    /**
     * Runs a command, and undoes its writes if it fails. An error can come after the first write, because a txn learns
     * its cost only while it runs.
     */
    private Outcome.KeyspaceReply reply(
            long leaseTimeNanos, Bytes encoded, Budget budget, BiFunction<EtcdCommand, EtcdRequest, EtcdReply> action) {
        KeyWrites writes = new KeyWrites(state, locks);
        EtcdError error;
        Optional<RuntimeException> bug = Optional.empty();
        try {
            budget.chargeMemory(16L * encoded.length());
            EtcdCommand command = EtcdCommand.parseFrom(encoded.toArray());
            KeyPermissions sender = new KeyPermissions(command, budget);
            StoreShare share = locks.share(sender.principal());
            EtcdReply reply = action.apply(
                    command, new EtcdRequest(state, writes, sender, budget, leaseTimeNanos, locks.restores(), share));
            return new Outcome.KeyspaceReply(Bytes.of(reply.toByteArray()));
        } catch (EtcdError.Thrown e) {
            error = e.error();
        } catch (OverBudgetException e) {
            error = EtcdError.limitReached("the request is too expensive: " + e.getMessage());
        } catch (InvalidProtocolBufferException e) {
            error = EtcdError.own(EtcdCode.INVALID_ARGUMENT, "the request is malformed or nested too deeply");
        } catch (RuntimeException e) {
            // A bug. It happens on every node, and must not stop all of them at this log entry.
            bug = Optional.of(e);
            error = EtcdError.own(
                    EtcdCode.INTERNAL, "internal error: " + e.getClass().getSimpleName());
        }
        writes.undo();
        return new Outcome.KeyspaceReply(error.toReply(), List.of(), error.code() == EtcdCode.RESOURCE_EXHAUSTED, bug);
    }

    private EtcdReply read(EtcdCommand command, EtcdRequest request) {
        if (!isQuery(command)) {
            throw EtcdError.NEEDS_ENTRY.exception();
        }
        MessageLite response = run(command, request);
        if (response instanceof Turn turn) {
            response = new QueuedCalls(request, lockKeys).withStoredToken(turn);
        }
        return EtcdReply.newBuilder()
                .setRevision(revision())
                .setResponse(response.toByteString())
                .build();
    }

    /** Runs a command, checks the limits, and only then tells the lock table, which cannot undo a grant. */
    private EtcdReply commit(EtcdCommand command, EtcdRequest request) {
        long bytesBefore = state.bytes();
        long dataBefore = state.dataBytes();
        int leasesBefore = state.leaseCount();
        long freeBytes = locks.freeBytes();
        MessageLite response = run(command, request);
        if (state.bytes() - bytesBefore > freeBytes) {
            throw EtcdError.NO_SPACE.exception();
        }
        // Data may fill less of the store than leases, and leases less than lock keys, so that locks work longest.
        Use use =
                state.dataBytes() > dataBefore ? Use.DATA : state.leaseCount() > leasesBefore ? Use.FOR_LOCK : Use.LOCK;
        request.share().refusal(use, state.bytes() - bytesBefore).ifPresent(limit -> {
            throw EtcdError.own(EtcdCode.RESOURCE_EXHAUSTED, "limit reached: " + limit)
                    .exception();
        });
        // Clients take this for the create revision of their key. Gates that the commit deletes get a later one.
        long revision = request.writes().currentRevision();
        List<String> renewed = command.hasKeepAlive() && lockKeys.everyLeasedKeyIsLock()
                ? dormantKeys.ofRenewal(command.getKeepAlive().getID(), request.budget())
                : List.of();
        lockKeys.commit(request.writes(), request.sender().principal(), false);
        renewed.forEach(key -> dormantKeys.convert(key, false));
        if (response instanceof Turn turn) {
            response = new QueuedCalls(request, lockKeys).withToken(turn);
        }
        return EtcdReply.newBuilder()
                .setRevision(revision)
                .setResponse(response.toByteString())
                .build();
    }

    private MessageLite run(EtcdCommand command, EtcdRequest request) {
        RequestOp.Builder operation = RequestOp.newBuilder();
        return switch (command.getRequestCase()) {
            case RANGE -> single(operation.setRequestRange(command.getRange()), request);
            case PUT -> single(operation.setRequestPut(command.getPut()), request);
            case DELETE_RANGE -> single(operation.setRequestDeleteRange(command.getDeleteRange()), request);
            case TXN -> new KeyTxn(request, lockKeys).run(command.getTxn());
            case COMPACT -> compact(command.getCompact().getRevision(), request);
            case GRANT ->
                new LeaseRequests(request)
                        .grant(command.getGrant().getID(), command.getGrant().getTTL(), command.getRandom());
            case REVOKE -> new LeaseRequests(request).revoke(command.getRevoke().getID());
            case KEEP_ALIVE ->
                new LeaseRequests(request).keepAlive(command.getKeepAlive().getID());
            case TIME_TO_LIVE -> new LeaseRequests(request).timeToLive(command.getTimeToLive());
            case LIST_LEASES -> new LeaseRequests(request).list();
            case REVISIONS -> state.revisions();
            case ENQUEUE -> new QueuedCalls(request, lockKeys).enqueue(command.getEnqueue(), command.getRandom());
            case CHECK_TURN -> new QueuedCalls(request, lockKeys).checkTurn(command.getCheckTurn());
            case LEAVE_QUEUE -> new QueuedCalls(request, lockKeys).leave(command.getLeaveQueue());
            case REQUEST_NOT_SET ->
                throw EtcdError.own(EtcdCode.UNIMPLEMENTED, "unknown command").exception();
        };
    }

    /** Runs one operation as a txn. The response has no header, because the node that sends it adds its own. */
    private MessageLite single(RequestOp.Builder operation, EtcdRequest request) {
        ResponseOp done = new KeyTxn(request, lockKeys).run(operation);
        return switch (operation.getRequestCase()) {
            case REQUEST_RANGE ->
                done.getResponseRange().toBuilder().clearHeader().build();
            case REQUEST_PUT -> done.getResponsePut().toBuilder().clearHeader().build();
            default -> done.getResponseDeleteRange().toBuilder().clearHeader().build();
        };
    }

    /** A compaction affects the watches of all clients, so it needs the permission for all keys. */
    private EmptyResponse compact(long revision, EtcdRequest request) {
        request.sender().requireWrite(KeyRange.prefix(""));
        if (revision <= state.revisions().getCompacted()) {
            throw EtcdError.COMPACTED.exception();
        }
        if (revision > state.revisions().getCurrent()) {
            throw EtcdError.FUTURE_REVISION.exception();
        }
        state.compact(revision);
        return EmptyResponse.getDefaultInstance();
    }

    @Override
    public boolean isFromHolder(Bytes encoded) {
        try {
            return encoded.length() <= MAX_HOLDER_BYTES && isFromHolder(EtcdCommand.parseFrom(encoded.toArray()));
        } catch (InvalidProtocolBufferException e) {
            return false; // execute replies with an error
        }
    }

    /** A renewal or release has priority only if its lease or key exists, so that made-up ids get none. */
    private boolean isFromHolder(EtcdCommand command) {
        TxnRequest txn = command.getTxn();
        return switch (command.getRequestCase()) {
            case KEEP_ALIVE -> state.lease(command.getKeepAlive().getID()) != null;
            case REVOKE -> state.lease(command.getRevoke().getID()) != null;
            case DELETE_RANGE -> deletesLockKey(command.getDeleteRange());
            case TXN ->
                txn.getCompareCount() == 1
                        && txn.getCompare(0).getRangeEnd().isEmpty()
                        && txn.getSuccessCount() == 1
                        && txn.getFailureCount() == 0
                        && deletesLockKey(txn.getSuccess(0).getRequestDeleteRange());
            case CHECK_TURN, LEAVE_QUEUE -> true;
            default -> false;
        };
    }

    private boolean deletesLockKey(DeleteRangeRequest delete) {
        StoredKeyValue stored = state.key(KeyRange.latin1(delete.getKey()));
        return stored != null
                && LockKeyNames.isRequest(stored)
                && delete.getRangeEnd().isEmpty();
    }

    @Override
    public OptionalLong nextDeadlineNanos() {
        LeaseRecord next = state.earliestLease();
        return next == null ? OptionalLong.empty() : OptionalLong.of(next.getDeadlineNanos());
    }

    @Override
    public void expireDue(long leaseTimeNanos) {
        if (nextDeadlineNanos().orElse(Long.MAX_VALUE) > leaseTimeNanos) {
            return;
        }
        KeyWrites writes = new KeyWrites(state, locks);
        int leases = 0;
        for (LeaseRecord due = state.earliestLease();
                due != null
                        && due.getDeadlineNanos() <= leaseTimeNanos
                        && leases++ + writes.all().size() < EXPIRY_BATCH;
                due = state.earliestLease()) {
            LeaseRequests.remove(state, due.getId(), writes);
        }
        lockKeys.commit(writes, "", true);
    }

    @Override
    public void onLockChange(long leaseTimeNanos, LockChange change) {
        lockKeys.onLockChange(change);
    }

    @Override
    public void onLevelRaised(int from, int to) {
        if (from < ReplayLevels.HIDDEN_OWNERS && to >= ReplayLevels.HIDDEN_OWNERS) {
            lockKeys.gates().hideOwners();
        }
        if (from < ReplayLevels.LEASED_KEYS_ARE_LOCKS && to >= ReplayLevels.LEASED_KEYS_ARE_LOCKS) {
            dormantKeys.onUpgrade();
        }
    }

    @Override
    public List<Integer> futureRequests() {
        return dormantKeys.countsByLock();
    }

    @Override
    public void beforeOtherProtocol(LockName name) {
        dormantKeys.beforeOtherProtocol(name);
    }

    @Override
    public List<LockName> conflicts(int max) {
        return dormantKeys.conflicts(max);
    }

    @Override
    public Bytes valueOf(LockName name, LeaseOwner.OneShot owner) {
        StoredKeyValue stored = state.key(LockKeyNames.keyOf(name, owner));
        ByteString value = stored == null ? ByteString.EMPTY : stored.getKv().getValue();
        return new Bytes(value.size() <= Bounds.MAX_VALUE_BYTES ? KeyRange.latin1(value) : "");
    }

    @Override
    public List<Bytes> takeMessages() {
        if (announced == state.revisions().getCurrent()) {
            return List.of();
        }
        announced = state.revisions().getCurrent();
        return List.of(new Bytes(Long.toString(announced)));
    }

    @Override
    public Optional<RequestLease> leaseOf(LockName name, LeaseOwner.OneShot owner) {
        return findLease(name, owner)
                .map(it ->
                        new RequestLease(it.getTtlSeconds() * LeaseRequests.NANOS_PER_SECOND, it.getDeadlineNanos()));
    }

    @Override
    public Optional<FencingToken> earlyTokenOf(LockName name, LeaseOwner.OneShot owner) {
        return lockKeys.find(name, owner)
                .filter(it -> it.getEarlyToken() != 0)
                .map(it -> new FencingToken(it.getEarlyToken()));
    }

    private Optional<LeaseRecord> findLease(LockName name, LeaseOwner.OneShot owner) {
        return lockKeys.find(name, owner)
                .map(stored -> state.lease(stored.getKv().getLease()));
    }

    @Override
    public Collection<String> keysOfSession(LockName name, LeaseOwner.OneShot owner) {
        return findLease(name, owner).map(it -> state.keysOf(it.getId())).orElseGet(Collections::emptySortedSet);
    }

    @Override
    public void revokeSession(LockName name, LeaseOwner.OneShot owner, long deadlineNanos) {
        findLease(name, owner)
                .map(lease -> LeaseRequests.revokedAt(lease, deadlineNanos, locks.featureLevel()))
                .ifPresent(lease -> state.setLease(lease.getId(), lease));
    }

    @Override
    public boolean blocksThread(LockName name, LeaseOwner.OneShot owner) {
        return lockKeys.find(name, owner)
                .filter(it -> KeyRecipes.blocksThread(state, it))
                .isPresent();
    }

    @Override
    public Optional<String> unknownRecipe(LockName name) {
        return KeyRecipes.unknownUse(state, name);
    }

    /**
     * A part of the history.
     *
     * @param revisions the revisions that have events, in their order
     * @param through the revision up to which there are no others
     * @param hasMore whether there are later ones
     * @param dropped the newest revision that is no longer stored; unless it is before the start, events are missing
     */
    public record History(List<HistoryRecord> revisions, long through, boolean hasMore, long dropped) {}

    /**
     * Returns the kept revisions from one on.
     *
     * @param from the first revision, which need not exist
     * @param max the maximum number of revisions, ≥ 1
     * @return them
     */
    public History history(long from, int max) {
        List<HistoryRecord> found = new ArrayList<>();
        Iterator<HistoryRecord> rest = state.historyFrom(from).values().iterator();
        while (rest.hasNext() && found.size() < max) {
            found.add(rest.next());
        }
        RevisionsRecord kept = state.revisions();
        return new History(
                found,
                rest.hasNext() ? found.getLast().getRevision() : kept.getCurrent(),
                rest.hasNext(),
                kept.getDropped());
    }

    /** {@return the newest revision} */
    public long revision() {
        return state.revisions().getCurrent();
    }

    @Override
    public long bytes() {
        return state.bytes();
    }

    @Override
    public int changeCount() {
        return state.changeCount();
    }

    @Override
    public long deletedBytes() {
        return state.deletedBytes();
    }

    @Override
    public SortedMap<String, Optional<String>> takeChanges() {
        return state.takeChanges();
    }

    @Override
    public Iterable<Map.Entry<String, String>> records() {
        return state::records;
    }

    @Override
    public long digest() {
        long sum = 0;
        for (Map.Entry<String, String> stored : records()) {
            sum += new Digest().add(stored.getKey()).add(stored.getValue()).value();
        }
        return sum;
    }

    /** {@return the present state of a key} */
    public Optional<KeyValue> find(String key) {
        return Optional.ofNullable(state.key(key)).map(StoredKeyValue::getKv);
    }
}
