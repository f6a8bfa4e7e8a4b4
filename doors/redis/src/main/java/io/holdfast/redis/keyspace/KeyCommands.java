package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.GlobPattern;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Commands on keys of any type: whether they exist, when they expire, and their names. */
final class KeyCommands {
    private KeyCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "del", -2, Kind.WRITE, 1, -1, KeyCommands::delete);
        CommandTable.add(commands, "unlink", -2, Kind.WRITE, 1, -1, KeyCommands::delete);
        CommandTable.add(
                commands, "exists", -2, Kind.READ, 1, -1, (keyspace, arguments) -> count(arguments, keyspace::exists));
        CommandTable.add(commands, "type", 2, Kind.READ, KeyCommands::type);
        CommandTable.add(
                commands, "expire", -3, Kind.WRITE, (keyspace, arguments) -> expire(keyspace, arguments, 1000));
        CommandTable.add(commands, "pexpire", -3, Kind.WRITE, (keyspace, arguments) -> expire(keyspace, arguments, 1));
        CommandTable.add(commands, "persist", 2, Kind.WRITE, KeyCommands::persist);
        CommandTable.add(commands, "ttl", 2, Kind.READ, (keyspace, arguments) -> {
            long millis = remainingMillis(keyspace, arguments.get(1));
            return new RedisReply.Int(millis < 0 ? millis : (millis + 500) / 1000);
        });
        CommandTable.add(
                commands,
                "pttl",
                2,
                Kind.READ,
                (keyspace, arguments) -> new RedisReply.Int(remainingMillis(keyspace, arguments.get(1))));
        CommandTable.add(commands, "keys", 2, Kind.READ, 0, 0, KeyCommands::keys);
        CommandTable.add(commands, "scan", -2, Kind.READ, 0, 0, KeyCommands::scan);
        CommandTable.add(
                commands, "dbsize", 1, Kind.READ, 0, 0, (keyspace, arguments) -> new RedisReply.Int(keyspace.size()));
        CommandTable.add(commands, "ping", -1, Kind.READ, 0, 0, KeyCommands::ping);
        CommandTable.add(
                commands, "echo", 2, Kind.READ, 0, 0, (keyspace, arguments) -> new RedisReply.Bulk(arguments.get(1)));
        CommandTable.add(commands, "publish", 3, Kind.WRITE, 0, 0, KeyCommands::publish);
        CommandTable.add(commands, "spublish", 3, Kind.WRITE, 0, 0, KeyCommands::publish);
    }

    private static RedisReply count(List<String> arguments, Predicate<String> test) {
        int count = 0;
        for (String name : arguments.subList(1, arguments.size())) {
            if (test.test(name)) {
                count++;
            }
        }
        return new RedisReply.Int(count);
    }

    private static RedisReply delete(Keyspace keyspace, List<String> arguments) {
        keyspace.checkAll(arguments, 1, false);
        return count(arguments, keyspace::delete);
    }

    private static RedisReply type(Keyspace keyspace, List<String> arguments) {
        return new RedisReply.Status(keyspace.type(arguments.get(1)));
    }

    private static RedisReply expire(Keyspace keyspace, List<String> arguments, long unitMillis) {
        boolean nx = false;
        boolean xx = false;
        boolean gt = false;
        boolean lt = false;
        for (String option : arguments.subList(3, arguments.size())) {
            switch (CommandTable.lowerCase(option)) {
                case "nx" -> nx = true;
                case "xx" -> xx = true;
                case "gt" -> gt = true;
                case "lt" -> lt = true;
                default -> throw new CommandException("ERR Unsupported option " + option);
            }
        }
        if (nx && (xx || gt || lt)) {
            throw new CommandException("ERR NX and XX, GT or LT options at the same time are not compatible");
        }
        if (gt && lt) {
            throw new CommandException("ERR GT and LT options at the same time are not compatible");
        }
        long time = integerArgument(arguments.get(2));
        if (time > (KeyHolds.NO_DEADLINE - 1 - keyspace.nowMillis()) / unitMillis
                || time < Long.MIN_VALUE / unitMillis) {
            throw invalidTime(CommandTable.lowerCase(arguments.getFirst()));
        }
        long deadline = keyspace.nowMillis() + time * unitMillis;
        OptionalLong current = keyspace.deadlineMillis(arguments.get(1));
        boolean refused = current.isEmpty()
                || (nx && current.getAsLong() != KeyHolds.NO_DEADLINE)
                || (xx && current.getAsLong() == KeyHolds.NO_DEADLINE)
                || (gt && deadline <= current.getAsLong())
                || (lt && deadline >= current.getAsLong());
        return RedisReply.of(!refused && keyspace.setDeadline(arguments.get(1), deadline));
    }

    static CommandException invalidTime(String command) {
        return new CommandException("ERR invalid expire time in '" + command + "' command");
    }

    private static RedisReply persist(Keyspace keyspace, List<String> arguments) {
        OptionalLong deadline = keyspace.deadlineMillis(arguments.get(1));
        return RedisReply.of(deadline.isPresent()
                && deadline.getAsLong() != KeyHolds.NO_DEADLINE
                && keyspace.setDeadline(arguments.get(1), KeyHolds.NO_DEADLINE));
    }

    private static long remainingMillis(Keyspace keyspace, String name) {
        OptionalLong deadline = keyspace.deadlineMillis(name);
        if (deadline.isEmpty()) {
            return -2;
        }
        return deadline.getAsLong() == KeyHolds.NO_DEADLINE ? -1 : deadline.getAsLong() - keyspace.nowMillis();
    }

    private static RedisReply keys(Keyspace keyspace, List<String> arguments) {
        TreeSet<String> found = new TreeSet<>();
        for (StoredKey key : keyspace.keysFrom(0)) {
            if (GlobPattern.matches(arguments.get(1), key.name, keyspace.budget())) {
                found.add(key.name);
                if (found.size() > keyspace.limits.maxKeysReply()) {
                    throw new CommandException("ERR more than " + keyspace.limits.maxKeysReply()
                            + " keys match; use SCAN instead of KEYS");
                }
            }
        }
        return RedisReply.strings(found);
    }

    /** The cursor is the fencing token at which the next call begins, so a key that stays is listed exactly once. */
    private static RedisReply scan(Keyspace keyspace, List<String> arguments) {
        long cursor;
        try {
            cursor = Long.parseUnsignedLong(arguments.get(1));
        } catch (NumberFormatException e) {
            throw new CommandException("ERR invalid cursor");
        }
        long count = 10;
        String pattern = "*";
        String type = "";
        for (int i = 2; i < arguments.size(); i += 2) {
            String option = CommandTable.lowerCase(arguments.get(i));
            if (i + 1 == arguments.size()) {
                throw new CommandException("ERR syntax error");
            }
            String value = arguments.get(i + 1);
            switch (option) {
                case "count" -> {
                    count = integerArgument(value);
                    if (count < 1) {
                        throw new CommandException("ERR syntax error");
                    }
                }
                case "match" -> pattern = value;
                case "type" -> type = CommandTable.lowerCase(value);
                default -> throw new CommandException("ERR syntax error");
            }
        }
        long most = Math.min(count, keyspace.limits.maxKeysReply());
        long next = 0;
        List<String> found = new ArrayList<>();
        long looked = 0;
        for (StoredKey key : keyspace.keysFrom(cursor < 0 ? Long.MAX_VALUE : cursor)) {
            if (looked++ == most) {
                next = key.token;
                break;
            }
            if (GlobPattern.matches(pattern, key.name, keyspace.budget())
                    && (type.isEmpty() || type.equals(key.value.type()))) {
                found.add(key.name);
            }
        }
        return new RedisReply.Array(List.of(new RedisReply.Bulk(Long.toString(next)), RedisReply.strings(found)));
    }

    private static RedisReply ping(Keyspace keyspace, List<String> arguments) {
        return switch (arguments.size()) {
            case 1 -> new RedisReply.Status("PONG");
            case 2 -> new RedisReply.Bulk(arguments.get(1));
            default -> throw new CommandException("ERR wrong number of arguments for 'ping' command");
        };
    }

    /** Publishes a message. The reply is 0, because subscribers are not replicated state; the server counts them. */
    private static RedisReply publish(Keyspace keyspace, List<String> arguments) {
        keyspace.publish(arguments.get(1), arguments.get(2));
        return new RedisReply.Int(0);
    }
}
