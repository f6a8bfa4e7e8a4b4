package io.holdfast.redis.keyspace;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.keyspace.RedisCommand.Handler;
import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** All commands on data, by name, and the names of the other commands of Redis 7.0. */
public final class CommandTable {
    static final String OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";
    static final String NOT_IN_SCRIPTS = "ERR This Redis command is not allowed from script";

    /** Commands that concern a connection. The server runs them; scripts cannot. */
    private static final SortedSet<String> CONNECTION = words("""
            asking auth bgrewriteaof bgsave client command config debug discard exec failover fcall fcall_ro function hello
            info latency lolwut memory module monitor multi psubscribe psync punsubscribe quit readonly readwrite replconf
            replicaof reset role save select shutdown slaveof slowlog ssubscribe subscribe sunsubscribe sync unsubscribe unwatch
            wait watch acl cluster eval_ro evalsha_ro""");

    /** Commands on data that Redis has, and that Holdfast lacks at some or all feature levels. */
    private static final SortedSet<String> UNSUPPORTED = words("""
            bitcount bitfield bitfield_ro bitop bitpos blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin copy dump
            expireat expiretime flushall flushdb geoadd geodist geohash geopos georadius georadius_ro georadiusbymember
            georadiusbymember_ro geosearch geosearchstore getbit getrange hincrbyfloat hrandfield hscan incrbyfloat lastsave
            lcs linsert lmove lmpop lpos migrate move object pexpireat pexpiretime pfadd pfcount pfdebug pfmerge pfselftest pubsub
            randomkey rename renamenx restore restore-asking rpoplpush sadd scard sdiff sdiffstore setbit setrange sinter
            sintercard sinterstore sismember smembers smismember smove sort sort_ro spop srandmember srem sscan substr sunion
            sunionstore swapdb time touch xack xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup
            xrevrange xsetid xtrim zdiff zdiffstore zinter zintercard zinterstore zlexcount zmpop zrandmember zrangebylex
            zrangestore zremrangebylex zrevrangebylex zscan zunion zunionstore""");

    /** Commands that only the server sends, on behalf of a connection. */
    private static final SortedSet<String> INTERNAL = words(
            "holdfast.exec holdfast.revision holdfast.wait holdfast.leave holdfast.notifications holdfast.tracking");

    /** Redis 7.0 has the other blocking commands in scripts, where they do not wait. */
    private static final SortedSet<String> FORBIDDEN_IN_SCRIPTS =
            words("blpop brpop brpoplpush blmove bzpopmin bzpopmax holdfast.wait holdfast.leave");

    /** The commands below {@link ReplayLevels#REDIS_LIBRARIES}. */
    private static final SortedMap<String, RedisCommand> BASIC = basicCommands();

    /** The commands below {@link ReplayLevels#REDIS_VALUE_CONDITIONS}. */
    private static final SortedMap<String, RedisCommand> FOR_LIBRARIES = commandsForLibraries();

    /** The commands below {@link FeatureLevel#ALL_REDIS_COMMANDS}. */
    private static final SortedMap<String, RedisCommand> WITH_CONDITIONS = commandsWithConditions();

    /** The commands of the newest feature level, by name. */
    public static final SortedMap<String, RedisCommand> COMMANDS = allCommands();

    private CommandTable() {}

    private static SortedSet<String> words(String text) {
        return new TreeSet<>(Arrays.asList(text.split("\\s+", 0)));
    }

    private static SortedMap<String, RedisCommand> allCommands() {
        TreeMap<String, RedisCommand> commands = new TreeMap<>(WITH_CONDITIONS);
        StringCommands.addRemainingTo(commands);
        HashCommands.addRemainingTo(commands);
        ListCommands.addRemainingTo(commands);
        BlockingCommands.addRemainingTo(commands);
        SortedSetCommands.addRemainingTo(commands);
        SortedSetOperations.addTo(commands);
        return Collections.unmodifiableSortedMap(commands);
    }

    private static SortedMap<String, RedisCommand> commandsWithConditions() {
        TreeMap<String, RedisCommand> commands = new TreeMap<>(FOR_LIBRARIES);
        StringCommands.addConditionalTo(commands);
        return Collections.unmodifiableSortedMap(commands);
    }

    private static SortedMap<String, RedisCommand> commandsForLibraries() {
        TreeMap<String, RedisCommand> commands = new TreeMap<>(BASIC);
        KeyCommands.addLaterTo(commands);
        StringCommands.addLaterTo(commands);
        ListCommands.addLaterTo(commands);
        BlockingCommands.addTo(commands);
        SetCommands.addTo(commands);
        ScriptCommands.addLaterTo(commands);
        return Collections.unmodifiableSortedMap(commands);
    }

    private static SortedMap<String, RedisCommand> basicCommands() {
        TreeMap<String, RedisCommand> commands = new TreeMap<>();
        KeyCommands.addTo(commands);
        StringCommands.addTo(commands);
        HashCommands.addTo(commands);
        ListCommands.addTo(commands);
        SortedSetCommands.addTo(commands);
        ScriptCommands.addTo(commands);
        return Collections.unmodifiableSortedMap(commands);
    }

    /** Adds a command that has one key, its first argument. */
    static void add(Map<String, RedisCommand> commands, String name, int arity, Kind kind, Handler handler) {
        add(commands, name, arity, kind, 1, 1, handler);
    }

    static void add(
            Map<String, RedisCommand> commands,
            String name,
            int arity,
            Kind kind,
            int firstKey,
            int lastKey,
            Handler handler) {
        commands.put(name, new RedisCommand(name, arity, kind, firstKey, lastKey, handler));
    }

    /** {@return the command with a name in lower case; null if a feature level does not have it} */
    static @Nullable RedisCommand find(String name, int featureLevel) {
        if (featureLevel >= ReplayLevels.REDIS_VALUE_CONDITIONS) {
            return (featureLevel >= FeatureLevel.ALL_REDIS_COMMANDS ? COMMANDS : WITH_CONDITIONS).get(name);
        }
        return (featureLevel >= ReplayLevels.REDIS_LIBRARIES ? FOR_LIBRARIES : BASIC).get(name);
    }

    /** {@return the command with a name in lower case; null if a client cannot send it} */
    public static @Nullable RedisCommand findForClient(String name) {
        return INTERNAL.contains(name) ? null : COMMANDS.get(name);
    }

    /** {@return whether a command does not exist below {@link ReplayLevels#REDIS_LIBRARIES}} */
    static boolean isLater(String name) {
        return COMMANDS.containsKey(name) && !BASIC.containsKey(name);
    }

    /** {@return whether clients cannot send a command, because only the server does} */
    public static boolean isInternal(String name) {
        return INTERNAL.contains(name);
    }

    static boolean isForbiddenInScripts(String name) {
        return FORBIDDEN_IN_SCRIPTS.contains(name);
    }

    static void checkSyntax(boolean isValid) {
        if (!isValid) {
            throw new CommandException("ERR syntax error");
        }
    }

    public static boolean isUnsupported(String name) {
        return UNSUPPORTED.contains(name);
    }

    public static boolean isConnectionCommand(String name) {
        return CONNECTION.contains(name);
    }

    /**
     * Makes the error for a command that does not exist.
     *
     * @param command its name and arguments
     * @return the error, which repeats the first arguments as in Redis
     */
    public static RedisReply.ErrorReply unknownCommand(List<String> command) {
        StringBuilder arguments = new StringBuilder();
        for (int i = 1; i < command.size() && arguments.length() < 128; i++) {
            String argument = text(command.get(i));
            int room = 128 - arguments.length();
            arguments
                    .append('\'')
                    .append(argument, 0, Math.min(room, argument.length()))
                    .append("' ");
        }
        String name = text(command.getFirst());
        return new RedisReply.ErrorReply("ERR unknown command '" + name.substring(0, Math.min(128, name.length()))
                + "', with args beginning with: " + arguments);
    }

    /** The part of a binary string that C prints: up to the first zero byte. */
    private static String text(String argument) {
        int end = argument.indexOf('\0');
        return end < 0 ? argument : argument.substring(0, end);
    }

    /**
     * Converts the ASCII letters of a name to lower case.
     *
     * @param name the name
     * @return the name in lower case
     */
    public static String lowerCase(String name) {
        for (int i = 0; i < name.length(); i++) {
            if (name.charAt(i) >= 'A' && name.charAt(i) <= 'Z') {
                StringBuilder lower = new StringBuilder(name);
                for (int j = i; j < name.length(); j++) {
                    char c = name.charAt(j);
                    lower.setCharAt(j, c >= 'A' && c <= 'Z' ? (char) (c + 32) : c);
                }
                return lower.toString();
            }
        }
        return name;
    }
}
