package io.holdfast.server.fuzz;

import io.holdfast.core.command.Command;
import java.util.List;

/**
 * Generates one input of the search: the clients of a port fill the store, time can pass, and then a port sends a log
 * entry. All ports use the lock {@link #LOCK}, so that they meet each other's holders and waiters.
 */
final class PriceInput {
    static final String LOCK = "lock1";

    /** Redis and Lua have the most commands and functions, so they come more often. */
    private static final List<String> PORTS =
            List.of("native", "native", "redis", "redis", "redis", "lua", "lua", "lua", "etcd", "zookeeper");

    /** Leases that expire have this TTL, and all others the long one. */
    static final int SHORT_SECONDS = 10;

    static final int LONG_SECONDS = 3_000;

    /** The inputs of one port. */
    interface PortLoad {
        /** Fills the store with this many elements. */
        void prepare(int count);

        /** Applies one entry with up to this many commands. */
        void act(int copies);
    }

    private PriceInput() {}

    static void run(Choices choices, MeteredTable table) {
        String port = choices.pick("port", PORTS);
        PortLoad load = load(port, choices, table);
        load.prepare(choices.number("count", 1, 100, 300, 1_000, 5_000, 30_000));
        if (choices.sometimes("other port")) {
            String other = choices.pick("second", PORTS);
            if (!other.equals(port)) {
                load = load(other, choices, table);
                load.prepare(choices.number("second count", 1, 100, 3_000));
            }
        }
        if (choices.sometimes("digest")) {
            table.digest();
        }
        boolean expires = choices.pick("expiry", "yes", "no").equals("yes");
        table.pass(expires ? (SHORT_SECONDS + 1) * MeteredTable.SECOND : 0);
        if (choices.number("fuzzer", 0, 0, 0, 0, 0, 0, 0, 0, 0, 3) == 0) {
            load.act(choices.number("copies", 1, 30, 300, MeteredTable.ENTRY_COMMANDS));
        } else {
            RandomEntries entries = new RandomEntries(choices.nextLong(), 100_000, table.table.featureLevel());
            for (int i = 0; i < choices.number("fuzzer"); i++) {
                List<Command> entry = entries.next();
                table.fill("fuzzer", entry.size(), entry::get);
            }
        }
        table.expire(port + " expiry");
    }

    static PortLoad load(String port, Choices choices, MeteredTable table) {
        return switch (port) {
            case "native" -> new NativeLoad(choices, table);
            case "redis" -> new RedisLoad(choices, table);
            case "lua" -> new LuaLoad(choices, table);
            case "etcd" -> new EtcdLoad(choices, table);
            default -> new ZooKeeperLoad(choices, table);
        };
    }
}
