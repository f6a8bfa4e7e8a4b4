package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.keyspace.store.StoredKey;
import io.holdfast.redis.keyspace.store.StoredValue;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.GlobPattern;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Commands on keys of any type: whether they exist, when they expire, and their names. */
final class KeyCommands {
    /** The units of work for writing a score that is no small integer. */
    private static final int WORK_PER_DECIMAL = 100;

    private KeyCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "del", -2, Kind.WRITE, 1, -1, KeyCommands::delete);
        CommandTable.add(commands, "unlink", -2, Kind.WRITE, 1, -1, KeyCommands::delete);
        CommandTable.add(
                commands, "exists", -2, Kind.READ, 1, -1, (request, arguments) -> count(arguments, request::exists));
        CommandTable.add(commands, "type", 2, Kind.READ, KeyCommands::type);
        CommandTable.add(commands, "expire", -3, Kind.WRITE, (request, arguments) -> expire(request, arguments, 1000));
        CommandTable.add(commands, "pexpire", -3, Kind.WRITE, (request, arguments) -> expire(request, arguments, 1));
        CommandTable.add(commands, "persist", 2, Kind.WRITE, KeyCommands::persist);
        CommandTable.add(commands, "ttl", 2, Kind.READ, (request, arguments) -> {
            long millis = remainingMillis(request, arguments.get(1));
            return new RedisReply.Int(millis < 0 ? millis : (millis + 500) / 1000);
        });
        CommandTable.add(
                commands,
                "pttl",
                2,
                Kind.READ,
                (request, arguments) -> new RedisReply.Int(remainingMillis(request, arguments.get(1))));
        CommandTable.add(commands, "keys", 2, Kind.READ, 0, 0, KeyCommands::keys);
        CommandTable.add(commands, "scan", -2, Kind.READ, 0, 0, KeyCommands::scan);
        CommandTable.add(
                commands, "dbsize", 1, Kind.READ, 0, 0, (request, arguments) -> new RedisReply.Int(request.size()));
        CommandTable.add(commands, "ping", -1, Kind.READ, 0, 0, KeyCommands::ping);
        CommandTable.add(
                commands, "echo", 2, Kind.READ, 0, 0, (request, arguments) -> new RedisReply.Bulk(arguments.get(1)));
        CommandTable.add(commands, "publish", 3, Kind.WRITE, 0, 0, KeyCommands::publish);
        CommandTable.add(commands, "spublish", 3, Kind.WRITE, 0, 0, KeyCommands::publish);
    }

    /** Adds the commands of feature level 6. */
    static void addLaterTo(Map<String, RedisCommand> commands) {
        CommandTable.add(
                commands, "expireat", -3, Kind.WRITE, (request, arguments) -> expire(request, arguments, 1000));
        CommandTable.add(commands, "pexpireat", -3, Kind.WRITE, (request, arguments) -> expire(request, arguments, 1));
        CommandTable.add(commands, "expiretime", 2, Kind.READ, (request, arguments) -> {
            long millis = endMillis(request, arguments.get(1));
            return new RedisReply.Int(millis < 0 ? millis : millis / 1000 + (millis % 1000 >= 500 ? 1 : 0));
        });
        CommandTable.add(
                commands,
                "pexpiretime",
                2,
                Kind.READ,
                (request, arguments) -> new RedisReply.Int(endMillis(request, arguments.get(1))));
        CommandTable.add(commands, "time", 1, Kind.READ, 0, 0, (request, arguments) -> {
            // The time in the log entry, because each node must compute the same reply for a script.
            long millis = request.wallTimeMillis();
            return RedisReply.strings(List.of(Long.toString(millis / 1000), Long.toString(millis % 1000 * 1000)));
        });
        CommandTable.add(commands, "select", 2, Kind.READ, 0, 0, (request, arguments) -> {
            request.select(Databases.parse(arguments.get(1)));
            return RedisReply.OK;
        });
        CommandTable.add(commands, "move", 3, Kind.GROW, KeyCommands::move);
        CommandTable.add(
                commands,
                "hscan",
                -3,
                Kind.READ,
                (request, arguments) -> scanValue(request, arguments, StoredValue.Hash.class));
        CommandTable.add(
                commands,
                "sscan",
                -3,
                Kind.READ,
                (request, arguments) -> scanValue(request, arguments, StoredValue.PlainSet.class));
        CommandTable.add(
                commands,
                "zscan",
                -3,
                Kind.READ,
                (request, arguments) -> scanValue(request, arguments, StoredValue.SortedSet.class));
    }

    /** Moves a key to another database. There it is another lock, with a new token. */
    private static RedisReply move(RedisRequest request, List<String> arguments) {
        String key = arguments.get(1);
        int source = request.database();
        int target = Databases.parse(arguments.get(2));
        if (target == source) {
            throw new CommandException("ERR source and destination objects are the same");
        }
        StoredValue value = request.read(key, StoredValue.class);
        if (value == null) {
            return RedisReply.of(false);
        }
        long deadline = request.deadlineMillis(key).orElseThrow();
        long timeOfDay = request.timeOfDayMillis(key);
        try {
            request.select(target);
            if (request.exists(key)) {
                return RedisReply.of(false);
            }
            request.set(key, request.copy(value), deadline);
            request.noteTimeOfDay(key, timeOfDay);
            request.select(source);
            request.delete(key, 'g', "move_from");
            request.select(target);
            request.announce('g', "move_to", key);
            return RedisReply.of(true);
        } finally {
            request.select(source);
        }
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

    private static RedisReply delete(RedisRequest request, List<String> arguments) {
        request.checkAll(arguments, 1, false);
        return count(arguments, request::delete);
    }

    private static RedisReply type(RedisRequest request, List<String> arguments) {
        return new RedisReply.Status(request.type(arguments.get(1)));
    }

    private static RedisReply expire(RedisRequest request, List<String> arguments, long unitMillis) {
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
        String command = CommandTable.lowerCase(arguments.getFirst());
        boolean isTimeOfDay = command.endsWith("at");
        long time = integerArgument(arguments.get(2));
        long latest = isTimeOfDay ? Long.MAX_VALUE : KeyHolds.NO_DEADLINE - 1 - request.nowMillis();
        if (time > latest / unitMillis || time < Long.MIN_VALUE / unitMillis) {
            throw invalidTime(command);
        }
        String key = arguments.get(1);
        long millis = time * unitMillis;
        long deadline = isTimeOfDay ? request.deadlineAt(millis) : request.nowMillis() + millis;
        OptionalLong current = request.deadlineMillis(key);
        if (current.isEmpty()) {
            return RedisReply.of(false);
        }
        boolean expires = current.getAsLong() != KeyHolds.NO_DEADLINE;
        // Times of day are compared as the clients gave them, because the two clocks do not advance in step.
        int order = isTimeOfDay && expires
                ? Long.compare(millis, endMillis(request, key))
                : Long.compare(deadline, current.getAsLong());
        if ((nx && expires)
                || (xx && !expires)
                || (gt && order <= 0)
                || (lt && order >= 0)
                || !request.setDeadline(key, deadline)) {
            return RedisReply.of(false);
        }
        request.noteTimeOfDay(key, isTimeOfDay ? millis : 0);
        return RedisReply.of(true);
    }

    /** {@return the time of day at which a key ends, in ms since 1970; negative as for {@code PTTL}} */
    private static long endMillis(RedisRequest request, String key) {
        long rest = remainingMillis(request, key);
        if (rest < 0) {
            return rest;
        }
        long given = request.timeOfDayMillis(key);
        return given > 0 ? given : rest + Math.min(request.wallTimeMillis(), Long.MAX_VALUE - rest);
    }

    static CommandException invalidTime(String command) {
        return new CommandException("ERR invalid expire time in '" + command + "' command");
    }

    static RedisReply persist(RedisRequest request, List<String> arguments) {
        OptionalLong deadline = request.deadlineMillis(arguments.get(1));
        return RedisReply.of(deadline.isPresent()
                && deadline.getAsLong() != KeyHolds.NO_DEADLINE
                && request.setDeadline(arguments.get(1), KeyHolds.NO_DEADLINE));
    }

    private static long remainingMillis(RedisRequest request, String name) {
        OptionalLong deadline = request.deadlineMillis(name);
        if (deadline.isEmpty()) {
            return -2;
        }
        return deadline.getAsLong() == KeyHolds.NO_DEADLINE ? -1 : deadline.getAsLong() - request.nowMillis();
    }

    private static RedisReply keys(RedisRequest request, List<String> arguments) {
        TreeSet<String> found = new TreeSet<>();
        for (StoredKey key : request.keysFrom(0)) {
            if (GlobPattern.matches(arguments.get(1), request.keyOf(key), request.budget())) {
                found.add(request.keyOf(key));
                if (found.size() > request.limits.maxKeysReply()) {
                    throw new CommandException(
                            "ERR more than " + request.limits.maxKeysReply() + " keys match; use SCAN instead of KEYS");
                }
            }
        }
        return RedisReply.strings(found);
    }

    /** The cursor is the fencing token at which the next call begins, so a key that stays is listed exactly once. */
    private static RedisReply scan(RedisRequest request, List<String> arguments) {
        long cursor = cursor(arguments.get(1));
        ScanOptions options = ScanOptions.of(arguments.subList(2, arguments.size()), true);
        long most = Math.min(options.count, request.limits.maxKeysReply());

        long next = 0;
        List<String> found = new ArrayList<>();
        long looked = 0;
        for (StoredKey key : request.keysFrom(cursor < 0 ? Long.MAX_VALUE : cursor)) {
            if (looked++ == most) {
                next = key.token;
                break;
            }
            if (GlobPattern.matches(options.pattern, request.keyOf(key), request.budget())
                    && (options.type.isEmpty() || options.type.equals(key.value.type()))) {
                found.add(request.keyOf(key));
            }
        }
        return new RedisReply.Array(List.of(new RedisReply.Bulk(Long.toString(next)), RedisReply.strings(found)));
    }

    private static long cursor(String argument) {
        return RedisNumbers.unsigned(argument).orElseThrow(() -> new CommandException("ERR invalid cursor"));
    }

    private record ScanOptions(long count, String pattern, String type) {
        static ScanOptions of(List<String> words, boolean allowsType) {
            long count = 10;
            String pattern = "*";
            String type = "";
            for (int i = 0; i < words.size(); i += 2) {
                String option = CommandTable.lowerCase(words.get(i));
                CommandTable.checkSyntax(i + 1 < words.size());
                String value = words.get(i + 1);
                if (option.equals("count")) {
                    count = integerArgument(value);
                    CommandTable.checkSyntax(count >= 1);
                } else if (option.equals("match")) {
                    pattern = value;
                } else {
                    CommandTable.checkSyntax(option.equals("type") && allowsType);
                    type = CommandTable.lowerCase(value);
                }
            }
            return new ScanOptions(count, pattern, type);
        }
    }

    /** Returns all matching elements of a value in one call, as Redis does for a small one. */
    private static RedisReply scanValue(
            RedisRequest request, List<String> arguments, Class<? extends StoredValue> type) {
        cursor(arguments.get(2));
        StoredValue value = request.read(arguments.get(1), type);
        List<String> found = new ArrayList<>();
        if (value != null) {
            String pattern = ScanOptions.of(arguments.subList(3, arguments.size()), false).pattern;
            Predicate<String> matches = name -> GlobPattern.matches(pattern, name, request.budget());
            request.chargeElements(2L * value.size());
            if (value instanceof StoredValue.Hash hash) {
                hash.fields.entrySet().stream()
                        .filter(it -> matches.test(it.getKey()))
                        .forEach(it -> found.addAll(List.of(it.getKey(), it.getValue())));
            } else if (value instanceof StoredValue.PlainSet set) {
                set.members.stream().filter(matches).forEach(found::add);
            } else if (value instanceof StoredValue.SortedSet set) {
                set.members.stream().filter(it -> matches.test(it.name())).forEach(it -> {
                    request.budget().chargeWork(RedisNumbers.isSmallInteger(it.score()) ? 1 : WORK_PER_DECIMAL);
                    found.addAll(List.of(it.name(), RedisNumbers.text(it.score(), 17)));
                });
            }
        }
        return new RedisReply.Array(List.of(new RedisReply.Bulk("0"), RedisReply.strings(found)));
    }

    private static RedisReply ping(RedisRequest request, List<String> arguments) {
        return switch (arguments.size()) {
            case 1 -> new RedisReply.Status("PONG");
            case 2 -> new RedisReply.Bulk(arguments.get(1));
            default -> throw new CommandException("ERR wrong number of arguments for 'ping' command");
        };
    }

    /** Publishes a message. The reply is 0, because subscribers are not replicated state; the server counts them. */
    private static RedisReply publish(RedisRequest request, List<String> arguments) {
        request.publish(arguments.get(1), arguments.get(2));
        return new RedisReply.Int(0);
    }
}
