package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseResponse;
import io.holdfast.etcd.v1.RangeResponse;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.support.port.KeyspaceTable;
import java.util.List;

/** A lock table with the etcd keyspace. Each command is a log entry. */
public final class EtcdTable extends KeyspaceTable {

    public EtcdTable() {
        this(FeatureLevel.NEWEST);
    }

    public EtcdTable(int featureLevel) {
        super(featureLevel, List.of(EtcdKeyspace.TYPE));
    }

    void grant(long lease, long ttlSeconds) {
        run(EtcdCommands.grantCommand(lease, ttlSeconds), LeaseResponse.parser());
    }

    /** Enters the queue of a lock with a new lease. */
    public void waitInQueue(String lock) {
        run(EtcdCommands.enqueue(lock, 0, 1).setRandom(1), Turn.parser());
    }

    /** {@return the keys with a prefix, the oldest first} */
    List<KeyValue> read(String prefix) {
        return run(EtcdCommands.command().setRange(EtcdCommands.prefix(prefix)), RangeResponse.parser())
                .getKvsList();
    }

    public List<String> keys(String prefix) {
        return read(prefix).stream().map(it -> KeyRange.latin1(it.getKey())).toList();
    }

    public Applied apply(Command... entry) {
        return applyEntry(List.of(entry));
    }

    public static Command command(EtcdCommand.Builder command) {
        return new Command.OnKeyspace("etcd", Bytes.of(command.build().toByteArray()));
    }

    public EtcdReply run(EtcdCommand.Builder command) {
        return reply(apply(command(command)).outcomes().getFirst());
    }

    static EtcdReply reply(Outcome outcome) {
        return parse(
                EtcdReply.parser(),
                KeyRange.bytes(((Outcome.KeyspaceReply) outcome).reply().latin1()));
    }

    /** {@return the response of a command that must succeed} */
    <M> M run(EtcdCommand.Builder command, Parser<M> response) {
        EtcdReply reply = run(command);
        if (reply.getCode() != 0) {
            throw new AssertionError(reply.getError());
        }
        return parse(response, reply.getResponse());
    }

    static <M> M parse(Parser<M> parser, ByteString bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    public EtcdKeyspace keyspace() {
        return (EtcdKeyspace) table.keyspace(EtcdKeyspace.TYPE);
    }

    void pass(long nanos) {
        nowNanos += nanos;
        apply();
    }
}
