package io.holdfast.etcd.keyspace;

import static io.holdfast.etcd.keyspace.KeyRange.bytes;

import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.Enqueue;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.QueuedCall;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.Sender;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.TxnRequest;

/** Builds commands for {@link EtcdTable}. */
final class EtcdCommands {
    private EtcdCommands() {}

    static EtcdCommand.Builder command() {
        return EtcdCommand.newBuilder();
    }

    static Sender sender(String name, String prefix) {
        return Sender.newBuilder()
                .setName(name)
                .setPrincipal(name)
                .addReadable(bytes(prefix))
                .addWritable(bytes(prefix))
                .build();
    }

    static EtcdCommand.Builder grantCommand(long id, long ttlSeconds) {
        return command().setGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds));
    }

    static EtcdCommand.Builder keepAlive(long id) {
        return command().setKeepAlive(LeaseId.newBuilder().setID(id));
    }

    static EtcdCommand.Builder revoke(long id) {
        return command().setRevoke(LeaseId.newBuilder().setID(id));
    }

    static EtcdCommand.Builder put(String key, String value, long lease) {
        return command()
                .setPut(PutRequest.newBuilder()
                        .setKey(bytes(key))
                        .setValue(bytes(value))
                        .setLease(lease));
    }

    static EtcdCommand.Builder delete(String key) {
        return command().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)));
    }

    static EtcdCommand.Builder createIfMissing(String key, long lease) {
        return command()
                .setTxn(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(bytes(key)).setTarget(Compare.Target.CREATE))
                        .addSuccess(RequestOp.newBuilder()
                                .setRequestPut(put(key, "", lease).getPut())));
    }

    static EtcdCommand.Builder enqueue(String name, long lease, long call) {
        return command()
                .setEnqueue(Enqueue.newBuilder()
                        .setName(bytes(name))
                        .setLease(lease)
                        .setCall(call));
    }

    static EtcdCommand.Builder check(String name, Turn turn) {
        return command()
                .setCheckTurn(QueuedCall.newBuilder()
                        .setName(bytes(name))
                        .setLease(turn.getLease())
                        .setCreateRevision(turn.getCreateRevision()));
    }

    static EtcdCommand.Builder leave(String name, long lease, long call) {
        return command()
                .setLeaveQueue(QueuedCall.newBuilder()
                        .setName(bytes(name))
                        .setLease(lease)
                        .setCall(call));
    }

    /** {@return the request for the keys with a prefix, the oldest first} */
    static RangeRequest.Builder prefix(String prefix) {
        String end = KeyRange.prefix(prefix).end();
        return RangeRequest.newBuilder()
                .setKey(bytes(prefix.isEmpty() ? "\0" : prefix))
                .setRangeEnd(bytes(end == null ? "\0" : end))
                .setSortTarget(RangeRequest.SortTarget.CREATE);
    }
}
