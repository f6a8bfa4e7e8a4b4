package io.holdfast.server.ports.mixed;

import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.view.HoldView;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.Enqueue;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LeaseResponse;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.QueuedCall;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RangeResponse;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** etcd clients with the Go mutex, the Lock service and single keys. Each client is a lease with one digit. */
record EtcdClients(SharedTable table) implements ProtocolClients {
    @Override
    public void act(String lock, Random random) {
        long lease = 1L + random.nextInt(5);
        String queueKey = lock + "/" + lease;
        LeaseId.Builder id = LeaseId.newBuilder().setID(lease);
        run(command().setGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(SharedTable.TTL)));
        int choice = random.nextInt(16);
        // As in etcd, a single key and a queue key do not exclude each other, so a client does not mix them.
        RangeRequest.Builder otherKind =
                choice < 8 ? queue(lock) : RangeRequest.newBuilder().setKey(bytes(lock));
        if (choice >= 6 && read(otherKind).stream().anyMatch(it -> it.getLease() != 0)) {
            return;
        }
        switch (choice) {
            case 0 -> run(command().setRevoke(id));
            case 1 -> run(command().setKeepAlive(id));
            case 2, 3 -> run(command().setDeleteRange(delete(queueKey)));
            case 4 -> run(command().setDeleteRange(delete(lock)));
            case 5 -> run(command().setDeleteRange(delete(queueKey).setRangeEnd(bytes(lock + "0"))));
            case 6, 7 -> run(command().setTxn(createIfMissing(lock, lease)));
            case 8, 9 ->
                run(command()
                        .setEnqueue(Enqueue.newBuilder()
                                .setName(bytes(lock))
                                .setLease(lease)
                                .setCall(1)));
            case 10 ->
                run(command()
                        .setLeaveQueue(QueuedCall.newBuilder()
                                .setName(bytes(lock))
                                .setLease(lease)
                                .setCall(1)));
            case 11 -> // leaves the queue and enters it again in one txn
                run(command()
                        .setTxn(createIfMissing(queueKey, lease)
                                .addSuccess(RequestOp.newBuilder()
                                        .setRequestDeleteRange(delete(lock + "/" + (1 + lease % 5))))));
            default -> lockWithMutex(lock, lease);
        }
    }

    /** Puts the key of a mutex, or with a value that of an election. */
    void enqueue(String lock, long lease, String value) {
        run(command().setGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(SharedTable.TTL)));
        TxnRequest.Builder create = createIfMissing(lock + "/" + lease, lease);
        create.getSuccessBuilder(0).getRequestPutBuilder().setValue(bytes(value));
        run(command().setTxn(create));
    }

    /** Puts a key without a txn. The lease can be 0. */
    EtcdReply put(String key, long lease) {
        run(command()
                .setGrant(
                        LeaseGrantRequest.newBuilder().setID(Math.max(1, lease)).setTTL(SharedTable.TTL)));
        return run(command().setPut(PutRequest.newBuilder().setKey(bytes(key)).setLease(lease)));
    }

    /** {@return the TTL in the answer to a renewal} */
    long renew(long lease) {
        return parse(
                        LeaseResponse.parser(),
                        run(command().setKeepAlive(LeaseId.newBuilder().setID(lease)))
                                .getResponse())
                .getTTL();
    }

    /** The Go mutex holds the lock at once if its txn sees its own key as the oldest. */
    private void lockWithMutex(String lock, long lease) {
        EtcdReply reply = run(command()
                .setTxn(createIfMissing(lock + "/" + lease, lease)
                        .addSuccess(RequestOp.newBuilder().setRequestRange(queue(lock)))));
        TxnResponse txn = parse(TxnResponse.parser(), reply.getResponse());
        if (txn.getSucceeded()
                && txn.getResponses(1).getResponseRange().getKvs(0).getCreateRevision() == reply.getRevision()) {
            assertThat(table.holders(lock))
                    .singleElement()
                    .matches(it -> it.token().value() == reply.getRevision());
        }
    }

    @Override
    public List<Claim> claims(String lock) {
        List<Claim> claims = new ArrayList<>();
        EtcdReply reply = run(command().setRange(queue(lock)));
        List<KeyValue> queue =
                parse(RangeResponse.parser(), reply.getResponse()).getKvsList();
        for (int i = 0; i < queue.size(); i++) {
            KeyValue key = queue.get(i);
            if (key.getLease() == 0) {
                assertThat(i == 0 || queue.get(i - 1).getLease() != 0)
                        .as("no gate follows a gate")
                        .isTrue();
            } else if (i == 0) {
                claims.add(new Claim("etcd:" + key.getLease(), reply.getRevision()));
                assertThat(tokenOfLockService(lock, key))
                        .isPositive()
                        .isLessThanOrEqualTo(
                                run(command().setRange(queue(lock))).getRevision());
            } else {
                assertThat(tokenOfLockService(lock, key)).isZero();
            }
        }
        read(RangeRequest.newBuilder().setKey(bytes(lock))).stream()
                .filter(it -> it.getLease() != 0)
                .forEach(it -> claims.add(new Claim("etcd-key:" + it.getLease(), it.getCreateRevision())));
        return claims;
    }

    private long tokenOfLockService(String lock, KeyValue key) {
        QueuedCall.Builder call = QueuedCall.newBuilder()
                .setName(bytes(lock))
                .setLease(key.getLease())
                .setCreateRevision(key.getCreateRevision());
        return parse(Turn.parser(), run(command().setCheckTurn(call)).getResponse())
                .getToken();
    }

    @Override
    public boolean owns(HoldView hold) {
        return ClientOrigin.labelOf(hold.label()).equals("etcd client");
    }

    @Override
    public List<String> remains(String lock) {
        return read(queue(lock).setKey(bytes(lock))).stream()
                .map(it -> it.getKey().toStringUtf8())
                .toList();
    }

    private static EtcdCommand.Builder command() {
        return EtcdCommand.newBuilder();
    }

    private static DeleteRangeRequest.Builder delete(String key) {
        return DeleteRangeRequest.newBuilder().setKey(bytes(key));
    }

    private static TxnRequest.Builder createIfMissing(String key, long lease) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(bytes(key)).setTarget(Compare.Target.CREATE))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(
                                PutRequest.newBuilder().setKey(bytes(key)).setLease(lease)));
    }

    private static RangeRequest.Builder queue(String lock) {
        return RangeRequest.newBuilder()
                .setKey(bytes(lock + "/"))
                .setRangeEnd(bytes(lock + "0"))
                .setSortTarget(RangeRequest.SortTarget.CREATE);
    }

    private List<KeyValue> read(RangeRequest.Builder range) {
        return parse(RangeResponse.parser(), run(command().setRange(range)).getResponse())
                .getKvsList();
    }

    private EtcdReply run(EtcdCommand.Builder command) {
        Bytes encoded = table.run("etcd", Bytes.of(command.build().toByteArray()));
        EtcdReply reply = parse(EtcdReply.parser(), bytes(encoded.latin1()));
        if (reply.getCode() == EtcdCode.INTERNAL.number()) {
            throw new AssertionError(reply.getError());
        }
        return reply;
    }

    private static <M> M parse(Parser<M> parser, ByteString bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
