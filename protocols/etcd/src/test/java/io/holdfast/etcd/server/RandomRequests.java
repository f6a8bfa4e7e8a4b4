package io.holdfast.etcd.server;

import static io.holdfast.etcd.keyspace.KeyRange.bytes;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.etcd.v1.CampaignRequest;
import io.holdfast.etcd.v1.CompactionRequest;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EmptyRequest;
import io.holdfast.etcd.v1.LeaderKey;
import io.holdfast.etcd.v1.LeaderRequest;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LeaseTimeToLiveRequest;
import io.holdfast.etcd.v1.LockRequest;
import io.holdfast.etcd.v1.ProclaimRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.ResignRequest;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.UnlockRequest;
import java.util.List;
import java.util.Random;

/**
 * Creates the random requests of one sequence for one server. With the same seed, two servers get the same requests,
 * each with its own numbers for the revisions. No Lock or Campaign call has to wait.
 */
final class RandomRequests {
    /** The ids of the leases that a sequence can have. */
    static final List<Long> LEASES = List.of(10L, 27L, -3L);

    static final long TTL = 3600;

    /** Some are prefixes of others, and some end with one of the {@link #LEASES}. */
    private static final List<String> KEYS = List.of("a", "a/1", "a/2", "a/a", "a/a/1b", "a\0", "b", "c\u00ff");

    private static final long FUTURE = Long.MAX_VALUE / 2;

    private final Random random;
    private final List<Long> revisions;
    private final boolean compacts;
    private int names;

    /** The answer to the last Campaign call. */
    LeaderKey leader = LeaderKey.newBuilder()
            .setName(bytes("e"))
            .setKey(bytes("e/a"))
            .setRev(1)
            .setLease(10)
            .build();

    record Request(String path, Message message) {}

    /**
     * Creates it.
     *
     * @param revisions the revisions that the server has shown in this sequence; the caller adds to them
     * @param compacts whether the sequence can compact the history
     */
    RandomRequests(long seed, List<Long> revisions, boolean compacts) {
        this.random = new Random(seed);
        this.revisions = revisions;
        this.compacts = compacts;
    }

    Request next() {
        return switch (random.nextInt(28)) {
            case 0, 1, 2, 3 -> new Request("kv/put", put(true));
            case 4, 5, 6 -> new Request("kv/range", range());
            case 7 -> new Request("kv/deleterange", delete(true));
            case 8, 9, 10, 11, 12 -> new Request("kv/txn", txn(0));
            case 13, 14, 25, 26, 27 -> new Request("kv/txn", mutex());
            case 15 ->
                new Request(
                        "lease/grant",
                        LeaseGrantRequest.newBuilder()
                                .setID(pick(LEASES))
                                .setTTL(rarely() ? 9_000_000_001L : TTL)
                                .build());
            case 16 ->
                new Request(
                        pick(List.of("lease/revoke", "lease/keepalive")),
                        LeaseId.newBuilder().setID(pick(LEASES)).build());
            case 17 ->
                new Request(
                        "lease/timetolive",
                        LeaseTimeToLiveRequest.newBuilder()
                                .setID(pick(LEASES))
                                .setKeys(random.nextBoolean())
                                .build());
            case 18 ->
                compacts
                        ? new Request(
                                "kv/compaction",
                                CompactionRequest.newBuilder()
                                        .setRevision(revision())
                                        .build())
                        : new Request("lease/leases", EmptyRequest.getDefaultInstance());
            case 19 ->
                new Request(
                        "lock/lock",
                        LockRequest.newBuilder()
                                .setName(bytes("l" + ++names))
                                .setLease(pick(LEASES))
                                .build());
            case 20 ->
                new Request(
                        "lock/unlock",
                        UnlockRequest.newBuilder()
                                .setKey(bytes(pick(List.of("q", "l" + names)) + "/" + Long.toString(pick(LEASES), 16)))
                                .build());
            case 21 ->
                new Request(
                        "election/campaign",
                        CampaignRequest.newBuilder()
                                .setName(bytes("e" + ++names))
                                .setLease(pick(LEASES))
                                .setValue(value())
                                .build());
            case 22 ->
                new Request(
                        "election/proclaim",
                        ProclaimRequest.newBuilder()
                                .setLeader(leader)
                                .setValue(value())
                                .build());
            case 23 ->
                new Request(
                        "election/leader",
                        LeaderRequest.newBuilder()
                                .setName(random.nextBoolean() ? leader.getName() : bytes("q"))
                                .build());
            default ->
                new Request(
                        "election/resign",
                        ResignRequest.newBuilder().setLeader(leader).build());
        };
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private boolean rarely() {
        return random.nextInt(12) == 0;
    }

    private ByteString key() {
        return bytes(random.nextInt(100) == 0 ? "" : pick(KEYS));
    }

    private ByteString rangeEnd(boolean canBeOpen) {
        return bytes(random.nextBoolean() ? "" : pick(List.of("a0", "b", "d", "z", canBeOpen ? "\0" : "a")));
    }

    private ByteString value() {
        return bytes(pick(List.of("", "1", "2", "10", "\u00fe")));
    }

    private long revision() {
        return rarely() ? FUTURE : pick(revisions);
    }

    private PutRequest put(boolean isAlone) {
        PutRequest.Builder put = PutRequest.newBuilder().setKey(key()).setPrevKv(random.nextBoolean());
        // etcd checks lease and key in another order in a txn than alone, so a single put has only one of these errors.
        put.setIgnoreValue(rarely()).setIgnoreLease(rarely());
        if (!put.getIgnoreValue() || rarely()) {
            put.setValue(value());
        }
        if (random.nextBoolean() && (!put.getIgnoreLease() || rarely()) && !(isAlone && put.getIgnoreValue())) {
            put.setLease(pick(LEASES));
        }
        return put.build();
    }

    private RangeRequest range() {
        RangeRequest.Builder range = RangeRequest.newBuilder()
                .setKey(key())
                .setRangeEnd(rangeEnd(true))
                .setKeysOnly(rarely())
                .setCountOnly(rarely())
                .setRevision(random.nextInt(5) == 0 ? revision() : 0)
                .setMinCreateRevision(rarely() ? revision() : 0)
                .setMaxCreateRevision(rarely() ? revision() : 0)
                .setMinModRevision(rarely() ? revision() : 0)
                .setMaxModRevision(rarely() ? revision() : 0)
                .setSortOrderValue(random.nextInt(3))
                .setSortTargetValue(random.nextInt(5));
        // With a target and no order, etcd applies the limit before it sorts.
        return range.setLimit(range.getSortOrderValue() == 0 && range.getSortTargetValue() != 0 ? 0 : random.nextInt(4))
                .build();
    }

    /** In a txn, etcd does not see that a delete without an end overlaps a put. */
    private DeleteRangeRequest delete(boolean isAlone) {
        return DeleteRangeRequest.newBuilder()
                .setKey(key())
                .setRangeEnd(rangeEnd(isAlone))
                .setPrevKv(random.nextBoolean())
                .build();
    }

    private TxnRequest txn(int depth) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        random.ints(random.nextInt(3)).forEach(it -> txn.addCompare(compare()));
        random.ints(random.nextInt(4)).forEach(it -> txn.addSuccess(operation(depth)));
        random.ints(random.nextInt(3)).forEach(it -> txn.addFailure(operation(depth)));
        return txn.build();
    }

    private Compare compare() {
        Compare.Builder compare = Compare.newBuilder()
                .setKey(key())
                .setRangeEnd(random.nextInt(4) == 0 ? rangeEnd(true) : ByteString.EMPTY)
                .setResultValue(random.nextInt(4))
                .setTargetValue(random.nextInt(5));
        return (switch (compare.getTarget()) {
                    case CREATE -> compare.setCreateRevision(random.nextBoolean() ? 0 : revision());
                    case MOD -> compare.setModRevision(random.nextBoolean() ? 0 : revision());
                    case VALUE -> compare.setValue(value());
                    case LEASE -> compare.setLease(random.nextBoolean() ? 0 : pick(LEASES));
                    default -> compare.setVersion(random.nextInt(3));
                })
                .build();
    }

    private RequestOp.Builder operation(int depth) {
        RequestOp.Builder operation = RequestOp.newBuilder();
        return switch (random.nextInt(depth < 2 ? 7 : 6)) {
            case 0, 1, 2 -> operation.setRequestPut(put(false));
            case 3, 4 -> operation.setRequestRange(range());
            case 5 -> operation.setRequestDeleteRange(delete(false));
            default -> operation.setRequestTxn(txn(depth + 1));
        };
    }

    /** The txn of the Go mutex, or the same for a single key with the name of a mutex. */
    private TxnRequest mutex() {
        long lease = pick(LEASES);
        String name = pick(List.of("q", "q", "q/a", "a", "l" + (names + 1)));
        boolean isSingle = random.nextInt(3) == 0 || name.startsWith("l"); // the next Lock call must not wait
        ByteString key = bytes(isSingle ? name : name + "/" + Long.toString(lease, 16));
        RequestOp.Builder oldest = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder()
                        .setKey(bytes(name + "/"))
                        .setRangeEnd(bytes(name + "0"))
                        .setSortTarget(RangeRequest.SortTarget.CREATE)
                        .setSortOrder(RangeRequest.SortOrder.ASCEND)
                        .setLimit(1));
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.Target.CREATE)
                        .setCreateRevision(0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setLease(lease)))
                .addSuccess(oldest)
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .addFailure(oldest)
                .build();
    }
}
