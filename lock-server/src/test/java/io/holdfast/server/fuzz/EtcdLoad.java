package io.holdfast.server.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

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
import java.util.function.IntFunction;

/** Generates etcd commands for many keys, leases and waiters. */
final class EtcdLoad implements PriceInput.PortLoad {
    private static final ByteString LOCK = bytes(PriceInput.LOCK);
    private static final ByteString ALL = bytes("\0");
    private static final int OPERATIONS = 128;

    private final Choices choices;
    private final MeteredTable table;
    private final IntFunction<String> names;
    private final ByteString value;
    private final boolean isRestricted;
    private String shape = "";
    private int count;
    private int leases;
    private long calls;

    EtcdLoad(Choices choices, MeteredTable table) {
        this.choices = choices;
        this.table = table;
        this.names = choices.texts("keys", 30_000);
        this.value = bytes("v".repeat(choices.number("value", 1, 1, 1, 4_000, 30_000)));
        this.isRestricted = choices.sometimes("permissions");
    }

    @Override
    public void prepare(int wanted) {
        shape = choices.pick("etcd data", "plain", "one lease", "own leases", "queue", "registry", "revisions");
        count = Math.min(wanted, (8 << 20) / (names.apply(0).length() + value.size()));
        leases = shape.equals("own leases") || shape.equals("queue") || shape.equals("registry") ? count : 1;
        table.submit("etcd grant", leases + 1, i -> {
            EtcdCommand.Builder command = EtcdCommand.newBuilder();
            command.getGrantBuilder()
                    .setID(1L + i)
                    .setTTL(i < leases ? PriceInput.SHORT_SECONDS : PriceInput.LONG_SECONDS);
            return encode(command);
        });
        table.submit(
                "etcd fill " + shape,
                count,
                i -> shape.equals("queue")
                        ? command("enqueue", i)
                        : encode(EtcdCommand.newBuilder().setPut(put(i))));
    }

    @Override
    public void act(int copies) {
        String action = choices.pick(
                "etcd",
                "range",
                "put",
                "touch",
                "delete",
                "delete all",
                "revoke",
                "keep alive",
                "time to live",
                "leases",
                "enqueue",
                "check turn",
                "leave",
                "txn",
                "txn",
                "txn",
                "random");
        if (action.equals("random")) {
            Command command = new RandomEtcdCommands(Random.from(choices), 60_000).next();
            table.fill("etcd random", copies, i -> command);
            return;
        }
        boolean isNewestFirst = choices.sometimes("newest first");
        table.fill("etcd " + action, copies, i -> command(action, isNewestFirst ? count - 1 - i % count : i % count));
    }

    private Command command(String action, int number) {
        EtcdCommand.Builder command = EtcdCommand.newBuilder();
        long lease = lease(number);
        switch (action) {
            case "range" -> command.setRange(range());
            case "put" -> command.setPut(put(number).setPrevKv(true));
            case "touch" -> command.setPut(put(number).clearValue().setIgnoreValue(true));
            case "delete" -> command.getDeleteRangeBuilder().setKey(key(number));
            case "delete all" -> command.setDeleteRange(deleteAll());
            case "revoke" -> command.getRevokeBuilder().setID(lease);
            case "keep alive" -> command.getKeepAliveBuilder().setID(lease);
            case "time to live" -> command.getTimeToLiveBuilder().setID(lease).setKeys(true);
            case "leases" -> command.getListLeasesBuilder();
            case "enqueue" ->
                command.getEnqueueBuilder().setName(LOCK).setLease(lease).setCall(++calls);
            case "check turn" ->
                command.getCheckTurnBuilder().setName(LOCK).setLease(lease).setCall(1L + number);
            case "leave" ->
                command.getLeaveQueueBuilder().setName(LOCK).setLease(lease).setCall(1L + number);
            default -> command.setTxn(txn(number));
        }
        return encode(command);
    }

    private TxnRequest.Builder txn(int number) {
        String operation = choices.pick("operation", "range", "put", "create", "lock", "compare", "delete all");
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        int room = RedisLoad.COMMAND_BYTES / (2 * key(0).size() + value.size() + 30);
        for (int i = 0; i < Math.clamp(room, 1, choices.number("operations", 1, OPERATIONS / 2)); i++) {
            switch (operation) {
                case "range" -> txn.addSuccessBuilder().setRequestRange(range());
                case "put" -> txn.addSuccessBuilder().setRequestPut(put(number + i));
                case "compare" ->
                    txn.addCompareBuilder()
                            .setKey(ALL)
                            .setRangeEnd(ALL)
                            .setTarget(Compare.Target.VALUE)
                            .setValue(value);
                case "delete all" -> txn.addSuccessBuilder().setRequestDeleteRange(deleteAll());
                default -> {
                    ByteString key = operation.equals("lock") && i == 0 ? LOCK : key(count + number * OPERATIONS + i);
                    txn.addCompareBuilder()
                            .setKey(key)
                            .setTarget(Compare.Target.CREATE)
                            .setCreateRevision(0);
                    txn.addSuccessBuilder().getRequestPutBuilder().setKey(key).setLease(leases + 1L);
                }
            }
        }
        if (choices.sometimes("undone")) {
            txn.addSuccessBuilder().setRequestRange(range().setRevision(1));
        }
        for (int i = choices.number("nesting", 0, 0, 40); i > 0; i--) {
            TxnRequest.Builder outer = TxnRequest.newBuilder();
            outer.addSuccessBuilder().setRequestTxn(txn);
            txn = outer;
        }
        return txn;
    }

    private RangeRequest.Builder range() {
        return RangeRequest.newBuilder()
                .setKey(ALL)
                .setRangeEnd(ALL)
                .setRevision(choices.sometimes("past") ? 4L << 16 : 0)
                .setLimit(choices.number("limit", 0, 1, 2))
                .setKeysOnly(choices.sometimes("keys only"))
                .setSortTargetValue(choices.number("sort", 0, 1, 2, 3, 4))
                .setSortOrderValue(choices.number("order", 0, 1, 2));
    }

    private DeleteRangeRequest.Builder deleteAll() {
        return DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setPrevKv(choices.sometimes("previous"));
    }

    private PutRequest.Builder put(int number) {
        boolean hasLease = !shape.equals("plain") && !shape.equals("revisions");
        return PutRequest.newBuilder().setKey(key(number)).setValue(value).setLease(hasLease ? lease(number) : 0);
    }

    private long lease(int number) {
        return 1L + number % leases;
    }

    private ByteString key(int number) {
        return bytes(
                switch (shape) {
                    case "queue", "registry" -> PriceInput.LOCK + "/" + Long.toHexString(1L + number);
                    case "revisions" -> names.apply(number % 10);
                    default -> names.apply(number);
                });
    }

    private Command encode(EtcdCommand.Builder command) {
        if (isRestricted) {
            command.getSenderBuilder().setName("shop").setPrincipal("shop");
            for (int i = 63; i >= 0; i--) {
                ByteString prefix = bytes(i == 0 ? "" : "z" + i);
                command.getSenderBuilder().addReadable(prefix).addWritable(prefix);
            }
        }
        return new Command.OnKeyspace("etcd", Bytes.of(command.build().toByteArray()));
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFrom(text, ISO_8859_1);
    }
}
