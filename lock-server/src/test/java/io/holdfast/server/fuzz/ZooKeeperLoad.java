package io.holdfast.server.fuzz;

import io.holdfast.core.command.Command;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.tree.PathAccess;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Generates ZooKeeper requests for many nodes, sessions and waiters. */
final class ZooKeeperLoad implements PriceInput.PortLoad {
    private static final String LOCK = "/" + PriceInput.LOCK;
    private static final int PERSISTENT = 0;
    private static final int EPHEMERAL = 1;
    private static final int EPHEMERAL_SEQUENTIAL = 3;

    private final Choices choices;
    private final MeteredTable table;
    private final IntFunction<String> names;
    private final String data;
    private final PathAccess access;
    private String shape = "";
    private int count;

    /** The number of commands of each session. The last session does not expire. */
    private long[] commands = new long[0];

    ZooKeeperLoad(Choices choices, MeteredTable table) {
        this.choices = choices;
        this.table = table;
        this.names = choices.texts("paths", 4_000);
        this.data = "d".repeat(choices.number("value", 1, 1, 1, 4_000, 30_000));
        List<String> prefixes = IntStream.rangeClosed(0, 63)
                .mapToObj(i -> i == 63 ? "" : "z" + i)
                .toList();
        this.access = choices.sometimes("permissions")
                ? new PathAccess("shop", "shop", false, prefixes, prefixes)
                : new PathAccess("", "", true, List.of(), List.of());
    }

    @Override
    public void prepare(int wanted) {
        shape = choices.pick("nodes", "persistent", "ephemeral", "writers", "readers", "behind a writer");
        count = Math.min(wanted, (8 << 20) / (names.apply(0).length() + data.length()));
        int sessions = choices.pick("sessions", "one", "many").equals("one") ? 1 : count;
        commands = new long[sessions + 1];
        table.submit("zookeeper connect", sessions + 1, i -> {
            int millis = 1_000 * (i < sessions ? PriceInput.SHORT_SECONDS : PriceInput.LONG_SECONDS);
            return encode(
                    new TreeCommand.Steps(List.of(new SessionStep.Handshake(1L + i, "", millis, 0, true, false))));
        });
        table.submit(
                "zookeeper create",
                request(sessions, create(new JuteWriter().addInt(OpCode.CREATE), LOCK, PERSISTENT)));
        table.submit("zookeeper fill " + shape, count, i -> request(i % sessions, write("create", i, false)));
    }

    @Override
    public void act(int copies) {
        String action = choices.pick(
                "zookeeper",
                "create",
                "holder",
                "delete",
                "set",
                "multi",
                "multi",
                "children",
                "count",
                "ephemerals",
                "get",
                "close");
        boolean isNewestFirst = choices.sometimes("newest first");
        boolean isByOther = choices.sometimes("other session");
        table.fill("zookeeper " + action, copies, i -> {
            int number = isNewestFirst ? count - 1 - i % count : i % count;
            int sessions = commands.length - 1;
            return request(isByOther ? sessions : number % sessions, body(action, number));
        });
    }

    private JuteWriter body(String action, int number) {
        JuteWriter out = new JuteWriter();
        return switch (action) {
            case "children" -> out.addInt(OpCode.GET_CHILDREN2).addString(LOCK).addBoolean(false);
            case "count" -> out.addInt(OpCode.GET_ALL_CHILDREN_NUMBER).addString("/");
            case "ephemerals" -> out.addInt(OpCode.GET_EPHEMERALS).addString("/");
            case "get" -> out.addInt(OpCode.GET_DATA).addString(path(number)).addBoolean(false);
            case "close" -> out.addInt(OpCode.CLOSE_SESSION);
            case "multi" -> multi(out.addInt(OpCode.MULTI), number);
            default -> write(action, action.equals("create") ? count + number : number, false);
        };
    }

    private JuteWriter multi(JuteWriter out, int number) {
        String part = choices.pick("part", "create", "delete", "set");
        int room = RedisLoad.COMMAND_BYTES / (path(0).length() + data.length() + 50);
        int parts = Math.clamp(room, 1, choices.number("parts", 2, 100, 1_000));
        for (int i = 0; i < parts; i++) {
            int node = number * parts + i;
            out.addRaw(write(part, part.equals("create") ? count + node : node % count, true)
                    .toString());
        }
        if (choices.sometimes("undone")) {
            out.addRaw(write("holder", 0, true).toString());
        }
        return out.addInt(-1).addBoolean(true).addInt(-1);
    }

    private JuteWriter write(String action, int number, boolean isPart) {
        JuteWriter out = new JuteWriter()
                .addInt(
                        action.equals("delete")
                                ? OpCode.DELETE
                                : action.equals("set") ? OpCode.SET_DATA : OpCode.CREATE);
        if (isPart) {
            out.addBoolean(false).addInt(-1);
        }
        return switch (action) {
            case "delete" -> out.addString(path(number)).addInt(-1);
            case "set" -> out.addString(path(number)).addString(data).addInt(-1);
            case "holder" -> create(out, LOCK, EPHEMERAL);
            default ->
                isQueue()
                        ? create(out, prefix(number), EPHEMERAL_SEQUENTIAL)
                        : create(out, path(number), shape.equals("ephemeral") ? EPHEMERAL : PERSISTENT);
        };
    }

    private JuteWriter create(JuteWriter out, String path, int flags) {
        out.addString(path).addString(data).addInt(1);
        return out.addInt(31).addString("world").addString("anyone").addInt(flags);
    }

    private boolean isQueue() {
        return !shape.equals("persistent") && !shape.equals("ephemeral");
    }

    private String prefix(int number) {
        boolean writes = shape.equals("writers") || (shape.equals("behind a writer") && number == 0);
        return LOCK + (writes ? "/x-__WRIT__" : "/x-__READ__");
    }

    private String path(int number) {
        return isQueue()
                ? prefix(number) + String.format(Locale.ROOT, "%010d", number)
                : LOCK + "/" + names.apply(number);
    }

    private Command request(int session, JuteWriter body) {
        return encode(new TreeCommand.OfSession(1L + session, 1, commands[session]++, access, body.toString()));
    }

    private static Command encode(TreeCommand command) {
        return new Command.OnKeyspace("zookeeper", command.encode());
    }
}
