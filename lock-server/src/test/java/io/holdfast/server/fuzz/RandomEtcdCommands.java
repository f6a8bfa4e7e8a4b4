package io.holdfast.server.fuzz;

import com.google.protobuf.ByteString;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bytes;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.TxnRequest;
import java.util.Random;

/** Generates etcd commands for the lock names of the other ports, with large values and many operations. */
final class RandomEtcdCommands {
    private final Random random;
    private final int size;

    RandomEtcdCommands(Random random, int size) {
        this.random = random;
        this.size = size;
    }

    Command next() {
        EtcdCommand.Builder command = EtcdCommand.newBuilder();
        long lease = 1L + random.nextInt(3);
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> command.getGrantBuilder().setID(lease).setTTL(random.nextBoolean() ? 2 : 600);
            case 3 -> command.getRevokeBuilder().setID(lease);
            case 4 -> command.getKeepAliveBuilder().setID(lease);
            case 5, 6 -> command.setPut(put(key(lease), random.nextBoolean() ? lease : 0));
            case 7 -> command.setDeleteRange(delete(lease));
            case 8 -> command.setRange(range());
            case 9, 10 ->
                command.getEnqueueBuilder()
                        .setName(bytes(lock()))
                        .setLease(lease)
                        .setCall(1);
            case 11 ->
                command.getLeaveQueueBuilder()
                        .setName(bytes(lock()))
                        .setLease(lease)
                        .setCall(1);
            case 12 -> command.setTxn(large(lease));
            default -> command.setTxn(takeLocks(lease));
        }
        if (random.nextInt(8) == 0) {
            command.getSenderBuilder()
                    .setName("shop")
                    .setPrincipal("shop")
                    .addReadable(bytes(""))
                    .addWritable(bytes("l"));
        }
        return new Command.OnKeyspace("etcd", Bytes.of(command.build().toByteArray()));
    }

    /** Creates up to three keys, usually on the condition that they are missing. */
    private TxnRequest.Builder takeLocks(long lease) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(3); i >= 0; i--) {
            ByteString key = key(lease);
            if (random.nextInt(6) > 0) {
                txn.addCompareBuilder()
                        .setKey(key)
                        .setTarget(Compare.Target.CREATE)
                        .setCreateRevision(0);
            }
            txn.addSuccessBuilder().setRequestPut(put(key, lease));
        }
        if (random.nextBoolean()) {
            txn.addFailureBuilder().setRequestDeleteRange(delete(lease));
        }
        return txn;
    }

    private TxnRequest.Builder large(long lease) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        boolean reads = random.nextBoolean();
        String prefix = "many" + random.nextInt(100) + "/";
        for (int i = Math.clamp(size / 200, 2, 128); i > 0; i--) {
            if (reads) {
                txn.addSuccessBuilder().setRequestRange(range());
            } else {
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(bytes(prefix + i))
                        .setLease(lease);
            }
        }
        return txn;
    }

    private PutRequest.Builder put(ByteString key, long lease) {
        String value = "v".repeat(random.nextInt(4) == 0 ? Math.min(size, 60_000) : 1);
        return PutRequest.newBuilder()
                .setKey(key)
                .setLease(lease)
                .setValue(bytes(value))
                .setPrevKv(random.nextBoolean());
    }

    private DeleteRangeRequest.Builder delete(long lease) {
        return DeleteRangeRequest.newBuilder()
                .setKey(key(lease))
                .setRangeEnd(bytes(random.nextInt(4) == 0 ? "\0" : ""));
    }

    private RangeRequest.Builder range() {
        return RangeRequest.newBuilder()
                .setKey(bytes("\0"))
                .setRangeEnd(bytes("\0"))
                .setSortTargetValue(random.nextInt(5))
                .setSortOrderValue(random.nextInt(3));
    }

    private ByteString key(long lease) {
        return switch (random.nextInt(5)) {
            case 0, 1 -> bytes(lock());
            case 2 -> bytes(lock() + "/" + lease);
            case 3 -> bytes(lock() + "/0" + lease);
            default -> bytes("key" + random.nextInt(50));
        };
    }

    private String lock() {
        return "lock" + random.nextInt(6);
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
