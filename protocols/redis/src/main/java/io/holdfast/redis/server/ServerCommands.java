package io.holdfast.redis.server;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.failover.Replication;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.RedisCommand;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.GlobPattern;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Replies that describe the server. They neither depend on the connection nor on keys. */
final class ServerCommands {
    /** The version whose replies and errors this server gives. */
    static final String REDIS_VERSION = "7.0.15";

    private static final int MAX_PATTERN_BYTES = 256;

    /** Commands that need no keys, with the number of words; negative if it is the least number. */
    private static final Map<String, Integer> WORDS = Map.ofEntries(
            Map.entry("asking", 1),
            Map.entry("auth", -2),
            Map.entry("client", -2),
            Map.entry("cluster", -2),
            Map.entry("command", -1),
            Map.entry("config", -2),
            Map.entry("hello", -1),
            Map.entry("info", -1),
            Map.entry("readonly", 1),
            Map.entry("readwrite", 1),
            Map.entry("role", 1),
            Map.entry("select", 2),
            Map.entry("sentinel", -2),
            Map.entry("time", 1),
            Map.entry("unwatch", 1),
            Map.entry("wait", 3));

    private ServerCommands() {}

    /** {@return whether a command needs no keys} */
    static boolean contains(String name) {
        return WORDS.containsKey(name);
    }

    /** {@return the number of words of such a command; negative if it is the least number} */
    static int words(String name) {
        return Objects.requireNonNull(WORDS.get(name));
    }

    static RedisReply bulk(String text) {
        return new RedisReply.Bulk(text);
    }

    /** {@return the reply to a command about the server} */
    static RedisReply run(String name, List<String> command, Replication replication) {
        return switch (name) {
            case "info" -> bulk(info(replication.isServing()));
            case "command" -> describeCommands(command);
            case "config" -> {
                if (command.size() < 3
                        || !CommandTable.lowerCase(command.get(1)).equals("get")) {
                    throw new CommandException(
                            "ERR Holdfast is not configured by CONFIG, except notify-keyspace-events outside MULTI");
                }
                yield settings(command, List.of());
            }
            case "role" -> role(replication.isServing());
            case "sentinel" -> replication.sentinel(command).orElseGet(() -> CommandTable.unknownCommand(command));
            case "time" -> {
                long micros = System.currentTimeMillis() * 1000;
                yield RedisReply.strings(List.of(Long.toString(micros / 1_000_000), Long.toString(micros % 1_000_000)));
            }
            case "wait" -> new RedisReply.Int(replication.certainCopies());
            case "asking", "readonly", "readwrite" -> RedisReply.OK;
            case "cluster" ->
                replication
                        .cluster(command)
                        .orElse(new RedisReply.ErrorReply("ERR This instance has cluster support disabled"));
            default -> throw new IllegalArgumentException(name);
        };
    }

    /**
     * {@return the reply to {@code CONFIG GET}: these names and values, and the number of databases if it is wanted}
     */
    static RedisReply settings(List<String> command, List<RedisReply> others) {
        List<RedisReply> all = new ArrayList<>(others);
        if (asksFor("databases", command)) {
            all.addAll(List.of(bulk("databases"), bulk(Integer.toString(Databases.COUNT))));
        }
        return new RedisReply.Mapping(all);
    }

    /** {@return whether a pattern of a {@code CONFIG GET} matches a setting} */
    static boolean asksFor(String setting, List<String> command) {
        return command.stream()
                .skip(2)
                .anyMatch(pattern -> pattern.length() <= MAX_PATTERN_BYTES
                        && GlobPattern.matches(CommandTable.lowerCase(pattern), setting, Budget.strict()));
    }

    /** Refuses a health check at a node that cannot serve commands. */
    static void requireServing(Replication replication) {
        if (!replication.isServing()) {
            throw new CommandException("MASTERDOWN this node has no contact with a majority of the cluster");
        }
    }

    /** A node that cannot serve looks like a replica without a master, which all clients and load balancers avoid. */
    private static RedisReply role(boolean isServing) {
        RedisReply zero = new RedisReply.Int(0);
        return new RedisReply.Array(
                isServing
                        ? List.of(bulk("master"), zero, RedisReply.strings(List.of()))
                        : List.of(bulk("slave"), bulk("?"), zero, bulk("connect"), new RedisReply.Int(-1)));
    }

    /**
     * Reports no replicas, because Dapr refuses a server that has some, and no cluster, so that ordinary clients see a
     * single server.
     */
    private static String info(boolean isServing) {
        return """
                # Server
                redis_version:%s
                redis_mode:standalone
                server_name:holdfast

                # Persistence
                loading:0

                # Replication
                %role
                connected_slaves:0

                # Cluster
                cluster_enabled:0
                """.replace("%s", REDIS_VERSION)
                .replace("%role", isServing ? "role:master" : "role:slave\nmaster_link_status:down")
                .replace("\n", "\r\n");
    }

    private static RedisReply describeCommands(List<String> command) {
        String subcommand = command.size() < 2 ? "" : CommandTable.lowerCase(command.get(1));
        List<RedisReply> descriptions = new ArrayList<>();
        switch (subcommand) {
            case "" -> CommandTable.COMMANDS.values().forEach(found -> descriptions.add(describe(found)));
            case "count" -> {
                return new RedisReply.Int(CommandTable.COMMANDS.size());
            }
            case "list" -> {
                return RedisReply.strings(CommandTable.COMMANDS.keySet());
            }
            case "info" -> {
                for (String name : command.subList(2, command.size())) {
                    RedisCommand found = CommandTable.COMMANDS.get(CommandTable.lowerCase(name));
                    descriptions.add(found == null ? RedisReply.NULL_ARRAY : describe(found));
                }
            }
            case "docs" -> {
                return new RedisReply.Mapping(List.of());
            }
            default -> throw new CommandException("ERR unknown subcommand '" + command.get(1) + "'. Try COMMAND HELP.");
        }
        return new RedisReply.Array(descriptions);
    }

    private static RedisReply describe(RedisCommand command) {
        List<String> flags = switch (command.kind()) {
            case READ -> List.of("readonly");
            case WRITE -> List.of("write");
            case GROW -> List.of("write", "denyoom");
            case SCRIPT -> List.of("noscript", "movablekeys");
        };
        RedisReply none = RedisReply.strings(List.of());
        return new RedisReply.Array(List.of(
                bulk(command.name()),
                new RedisReply.Int(command.arity()),
                new RedisReply.Array(flags.stream().map(RedisReply.Status::new).toList()),
                new RedisReply.Int(command.firstKey()),
                new RedisReply.Int(command.lastKey()),
                new RedisReply.Int(command.firstKey() == 0 ? 0 : command.name().startsWith("mset") ? 2 : 1),
                none,
                none,
                none,
                none));
    }
}
