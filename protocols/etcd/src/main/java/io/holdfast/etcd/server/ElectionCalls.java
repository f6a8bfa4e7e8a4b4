package io.holdfast.etcd.server;

import com.google.protobuf.ByteString;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaderKey;
import io.holdfast.etcd.v1.LeaderRequest;
import io.holdfast.etcd.v1.LeaderResponse;
import io.holdfast.etcd.v1.ProclaimRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RangeResponse;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.ResignRequest;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.TxnResponse;
import java.util.Optional;

/** Serves the calls of the Election service that are one txn or range. */
final class ElectionCalls {
    private ElectionCalls() {}

    static void proclaim(EtcdCall call, ProclaimRequest request) {
        LeaderKey leader = required(request.hasLeader(), request.getLeader());
        if (leader.getRev() == 0) {
            throw EtcdError.NOT_ELECTED.exception(); // the comparison would be true for a missing key
        }
        PutRequest.Builder put = PutRequest.newBuilder()
                .setKey(leader.getKey())
                .setValue(request.getValue())
                .setLease(leader.getLease())
                .setIgnoreLease(leader.getLease() == 0); // a key without a lease would lead forever
        call.submit(ifKeyExists(leader, RequestOp.newBuilder().setRequestPut(put)), reply -> {
            if (!EtcdCall.parse(TxnResponse.parser(), reply.getResponse()).getSucceeded()) {
                throw EtcdError.NOT_ELECTED.exception();
            }
            call.answer(reply.getRevision(), ByteString.EMPTY);
        });
    }

    static void resign(EtcdCall call, ResignRequest request) {
        LeaderKey leader = required(request.hasLeader(), request.getLeader());
        DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(leader.getKey());
        call.submit(
                ifKeyExists(leader, RequestOp.newBuilder().setRequestDeleteRange(delete)),
                reply -> call.answer(reply.getRevision(), ByteString.EMPTY));
    }

    private static LeaderKey required(boolean isPresent, LeaderKey leader) {
        if (!isPresent) {
            throw EtcdError.NO_LEADER_KEY.exception();
        }
        return leader;
    }

    private static EtcdCommand.Builder ifKeyExists(LeaderKey leader, RequestOp.Builder then) {
        return EtcdCommand.newBuilder()
                .setTxn(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder()
                                .setKey(leader.getKey())
                                .setTarget(Compare.Target.CREATE)
                                .setCreateRevision(leader.getRev()))
                        .addSuccess(then));
    }

    static void leader(EtcdCall call, LeaderRequest request) {
        call.submit(
                findLeader(request.getName()),
                reply -> call.answer(
                        reply.getRevision(),
                        response(leaderIn(reply).orElseThrow(EtcdError.NOBODY_ELECTED::exception))));
    }

    /** {@return the keys of the candidates of an election} */
    static KeyRange candidates(ByteString name) {
        return KeyRange.prefix(KeyRange.latin1(name) + "/");
    }

    /** {@return the command that reads the oldest key of an election} */
    static EtcdCommand.Builder findLeader(ByteString name) {
        return EtcdCommand.newBuilder()
                .setRange(RangeRequest.newBuilder()
                        .setKey(name.concat(KeyRange.bytes("/")))
                        .setRangeEnd(name.concat(KeyRange.bytes("0"))) // the byte after the slash
                        .setSortTarget(RangeRequest.SortTarget.CREATE)
                        .setLimit(1));
    }

    static Optional<KeyValue> leaderIn(EtcdReply found) {
        return EtcdCall.parse(RangeResponse.parser(), found.getResponse()).getKvsList().stream()
                .findFirst();
    }

    static ByteString response(KeyValue leader) {
        return LeaderResponse.newBuilder().setKv(leader).build().toByteString();
    }
}
