package io.holdfast.redis.keyspace;

import static io.holdfast.redis.keyspace.CommandTable.checkSyntax;
import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue.Text;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.CommonSubsequence;
import io.holdfast.redis.value.LongDouble;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.redis.value.Xxh3;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Commands on strings. The value of a lock names its owner. A command that replaces the value is therefore a takeover
 * with a new token ({@link RedisRequest#overwrite}), while {@code APPEND} and {@code INCR} keep the token.
 */
final class StringCommands {
    static final String NO_FLOAT = "ERR value is not a valid float";

    /** The options that compare the value of a key, or its digest, with their argument. */
    private static final List<String> COMPARISONS = List.of("ifeq", "ifne", "ifdeq", "ifdne");

    private StringCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "get", 2, Kind.READ, (request, arguments) -> get(request, arguments.get(1)));
        CommandTable.add(commands, "mget", -2, Kind.READ, 1, -1, StringCommands::getAll);
        CommandTable.add(commands, "strlen", 2, Kind.READ, (request, arguments) -> {
            Text text = request.read(arguments.get(1), Text.class);
            return new RedisReply.Int(text == null ? 0 : text.value().length());
        });
        CommandTable.add(commands, "set", -3, Kind.GROW, StringCommands::set);
        CommandTable.add(commands, "setnx", 3, Kind.GROW, (request, arguments) -> {
            boolean free = !request.exists(arguments.get(1));
            if (free) {
                request.set(arguments.get(1), new Text(arguments.get(2)), KeyHolds.NO_DEADLINE);
                request.announce('$', "set", arguments.get(1));
            }
            return RedisReply.of(free);
        });
        CommandTable.add(
                commands, "setex", 4, Kind.GROW, (request, arguments) -> setExpiring(request, arguments, 1000));
        CommandTable.add(commands, "psetex", 4, Kind.GROW, (request, arguments) -> setExpiring(request, arguments, 1));
        CommandTable.add(commands, "getset", 3, Kind.GROW, (request, arguments) -> {
            RedisReply old = get(request, arguments.get(1));
            request.overwrite(arguments.get(1), new Text(arguments.get(2)), KeyHolds.NO_DEADLINE);
            request.announce('$', "set", arguments.get(1));
            return old;
        });
        CommandTable.add(commands, "getdel", 2, Kind.WRITE, (request, arguments) -> {
            RedisReply old = get(request, arguments.get(1));
            request.delete(arguments.get(1));
            return old;
        });
        CommandTable.add(commands, "append", 3, Kind.GROW, (request, arguments) -> {
            Text old = request.read(arguments.get(1), Text.class);
            request.chargeReplacement(
                    arguments.get(1), old == null ? 0 : old.value().length());
            Text text = new Text((old == null ? "" : old.value()) + arguments.get(2));
            request.set(arguments.get(1), text, currentDeadline(request, arguments.get(1)));
            request.announce('$', "append", arguments.get(1));
            return new RedisReply.Int(text.value().length());
        });
        CommandTable.add(commands, "mset", -3, Kind.GROW, 1, -1, (request, arguments) -> {
            checkPairs(arguments);
            setAll(request, arguments);
            return RedisReply.OK;
        });
        CommandTable.add(commands, "msetnx", -3, Kind.GROW, 1, -1, StringCommands::setAllIfNoneExists);
        CommandTable.add(
                commands, "incr", 2, Kind.GROW, (request, arguments) -> increment(request, arguments.get(1), 1));
        CommandTable.add(
                commands, "decr", 2, Kind.GROW, (request, arguments) -> increment(request, arguments.get(1), -1));
        CommandTable.add(
                commands,
                "incrby",
                3,
                Kind.GROW,
                (request, arguments) -> increment(request, arguments.get(1), integerArgument(arguments.get(2))));
        CommandTable.add(commands, "decrby", 3, Kind.GROW, (request, arguments) -> {
            long decrement = integerArgument(arguments.get(2));
            if (decrement == Long.MIN_VALUE) {
                throw new CommandException("ERR decrement would overflow");
            }
            return increment(request, arguments.get(1), -decrement);
        });
    }

    /** Adds the commands of feature level 6. */
    static void addLaterTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "getrange", 4, Kind.READ, StringCommands::getRange);
        CommandTable.add(commands, "substr", 4, Kind.READ, StringCommands::getRange);
        CommandTable.add(commands, "getex", -2, Kind.WRITE, StringCommands::getAndExpire);
    }

    /**
     * Adds the commands of feature level 11: {@code DELEX} and {@code DIGEST} of Redis, and Valkey's {@code DELIFEQ}.
     */
    static void addConditionalTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "delex", -2, Kind.WRITE, StringCommands::deleteIf);
        CommandTable.add(commands, "delifeq", 3, Kind.WRITE, (request, arguments) -> {
            String name = arguments.get(1);
            return RedisReply.of(isMet(request, name, "ifeq", arguments.get(2)) && request.delete(name));
        });
        CommandTable.add(commands, "digest", 2, Kind.READ, (request, arguments) -> {
            Text text = request.read(arguments.get(1), Text.class);
            return text == null ? RedisReply.NULL : new RedisReply.Bulk(digest(request, text));
        });
    }

    private static RedisReply deleteIf(RedisRequest request, List<String> arguments) {
        String name = arguments.get(1);
        if (arguments.size() == 2) {
            return RedisReply.of(request.delete(name));
        }
        if (arguments.size() != 4) {
            throw new CommandException("ERR wrong number of arguments for 'delex' command");
        }
        String type = request.type(name);
        if (type.equals("none")) {
            return RedisReply.of(false);
        }
        if (!type.equals("string")) {
            throw new CommandException("ERR Key should be of string type if conditions are specified");
        }
        String comparison = CommandTable.lowerCase(arguments.get(2));
        if (!COMPARISONS.contains(comparison)) {
            throw new CommandException("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
        }
        return RedisReply.of(isMet(request, name, comparison, arguments.get(3)) && request.delete(name));
    }

    /** Evaluates one of the {@link #COMPARISONS}. A missing key differs from each value. */
    private static boolean isMet(RedisRequest request, String name, String comparison, String operand) {
        boolean wantsEqual = comparison.endsWith("eq");
        Text text = request.read(name, Text.class);
        if (text == null) {
            return !wantsEqual;
        }
        if (!comparison.startsWith("ifd")) {
            return text.value().equals(operand) == wantsEqual;
        }
        if (operand.length() != Xxh3.HEX_DIGITS) {
            throw new CommandException("ERR must be exactly " + Xxh3.HEX_DIGITS + " hexadecimal characters");
        }
        return digest(request, text).equals(CommandTable.lowerCase(operand)) == wantsEqual;
    }

    private static String digest(RedisRequest request, Text text) {
        request.budget().chargeWork(text.value().length() / 8);
        return Xxh3.digest(text.value());
    }

    private static RedisReply get(RedisRequest request, String name) {
        Text text = request.read(name, Text.class);
        return text == null ? RedisReply.NULL : new RedisReply.Bulk(text.value());
    }

    private static RedisReply getAll(RedisRequest request, List<String> arguments) {
        List<RedisReply> values = new ArrayList<>();
        for (String name : arguments.subList(1, arguments.size())) {
            // As in Redis, a key of another type is no error here.
            values.add(request.type(name).equals("string") ? get(request, name) : RedisReply.NULL);
        }
        return new RedisReply.Array(values);
    }

    private static RedisReply set(RedisRequest request, List<String> arguments) {
        String condition = "";
        @Nullable String operand = null;
        boolean get = false;
        String expiry = "";
        @Nullable String time = null;
        for (int i = 3; i < arguments.size(); i++) {
            String option = CommandTable.lowerCase(arguments.get(i));
            switch (option) {
                case "nx", "xx" -> {
                    checkSyntax(condition.isEmpty() || condition.equals(option));
                    condition = option;
                }
                case "ifeq", "ifne", "ifdeq", "ifdne" -> {
                    checkSyntax(request.rules.hasValueConditions());
                    checkSyntax((condition.isEmpty() || condition.equals(option)) && i + 1 < arguments.size());
                    condition = option;
                    operand = arguments.get(++i);
                }
                case "get" -> get = true;
                case "keepttl" -> {
                    checkSyntax(expiry.isEmpty() || expiry.equals(option));
                    expiry = option;
                }
                case "ex", "px", "exat", "pxat" -> {
                    checkSyntax((expiry.isEmpty() || expiry.equals(option)) && i + 1 < arguments.size());
                    expiry = option;
                    time = arguments.get(++i);
                }
                default -> checkSyntax(false);
            }
        }
        long deadline = KeyHolds.NO_DEADLINE;
        long timeOfDay = 0;
        if (time != null) {
            if (expiry.endsWith("at") && !request.rules.hasLibraries()) {
                throw new CommandException("ERR Holdfast does not support the option " + expiry.toUpperCase(Locale.ROOT)
                        + " because leases do not use the time of day; use PX");
            }
            timeOfDay = timeOfDay(expiry, time, "set");
            deadline =
                    timeOfDay > 0 ? request.deadlineAt(timeOfDay) : deadline(request, time, unitMillis(expiry), "set");
        }
        String name = arguments.get(1);
        RedisReply old = get ? get(request, name) : RedisReply.NULL;
        boolean exists = request.exists(name);
        if ((condition.equals("nx") && exists) || (condition.equals("xx") && !exists)) {
            return old;
        }
        if (operand != null && !isMet(request, name, condition, operand)) {
            return old;
        }
        if (expiry.equals("keepttl")) {
            deadline = currentDeadline(request, name);
        }
        request.overwrite(name, new Text(arguments.get(2)), Math.max(deadline, request.nowMillis()));
        request.announce('$', "set", name);
        if (time != null) {
            request.noteTimeOfDay(name, timeOfDay);
            request.announce('g', "expire", name);
        }
        if (deadline < request.nowMillis()) { // a time of day that is over
            request.delete(name, 'x', "expired");
        }
        return get ? old : RedisReply.OK;
    }

    private static long unitMillis(String option) {
        return option.startsWith("ex") ? 1000 : 1;
    }

    /** {@return the time after the option EXAT or PXAT, in ms since 1970; 0 after another option} */
    private static long timeOfDay(String option, String time, String command) {
        if (!option.endsWith("at")) {
            return 0;
        }
        long units = integerArgument(time);
        if (units <= 0 || units > Long.MAX_VALUE / unitMillis(option)) {
            throw KeyCommands.invalidTime(command);
        }
        return units * unitMillis(option);
    }

    private static RedisReply getAndExpire(RedisRequest request, List<String> arguments) {
        String option = "";
        String time = "";
        for (int i = 2; i < arguments.size(); i++) {
            String next = CommandTable.lowerCase(arguments.get(i));
            checkSyntax(option.isEmpty() || option.equals(next));
            option = next;
            if (!option.equals("persist")) {
                checkSyntax(List.of("ex", "px", "exat", "pxat").contains(option) && i + 1 < arguments.size());
                time = arguments.get(++i);
            }
        }
        String name = arguments.get(1);
        RedisReply value = get(request, name);
        if (value instanceof RedisReply.Null || option.isEmpty()) {
            return value;
        }
        if (option.equals("persist")) {
            KeyCommands.persist(request, arguments);
            return value;
        }
        long timeOfDay = timeOfDay(option, time, "getex");
        request.setDeadline(
                name,
                timeOfDay > 0 ? request.deadlineAt(timeOfDay) : deadline(request, time, unitMillis(option), "getex"));
        request.noteTimeOfDay(name, timeOfDay);
        return value;
    }

    private static RedisReply getRange(RedisRequest request, List<String> arguments) {
        long first = integerArgument(arguments.get(2));
        long last = integerArgument(arguments.get(3));
        Text text = request.read(arguments.get(1), Text.class);
        int length = text == null ? 0 : text.value().length();
        long from = Math.max(0, first < 0 ? first + length : first);
        long to = Math.min(length - 1L, Math.max(0, last < 0 ? last + length : last)) + 1;
        if (text == null || from >= to || (first < 0 && last < 0 && first > last)) {
            return new RedisReply.Bulk("");
        }
        request.budget().chargeScan(to - from);
        return new RedisReply.Bulk(text.value().substring((int) from, (int) to));
    }

    private static long currentDeadline(RedisRequest request, String name) {
        return request.deadlineMillis(name).orElse(KeyHolds.NO_DEADLINE);
    }

    /** Computes when a key expires that lives for some time from now. */
    static long deadline(RedisRequest request, String time, long unitMillis, String command) {
        long units = integerArgument(time);
        if (units <= 0 || units > (KeyHolds.NO_DEADLINE - 1 - request.nowMillis()) / unitMillis) {
            throw KeyCommands.invalidTime(command);
        }
        return request.nowMillis() + units * unitMillis;
    }

    private static RedisReply setExpiring(RedisRequest request, List<String> arguments, long unitMillis) {
        String command = CommandTable.lowerCase(arguments.getFirst());
        long deadline = deadline(request, arguments.get(2), unitMillis, command);
        request.overwrite(arguments.get(1), new Text(arguments.get(3)), deadline);
        request.announce('$', "set", arguments.get(1));
        request.announce('g', "expire", arguments.get(1));
        return RedisReply.OK;
    }

    private static void checkPairs(List<String> arguments) {
        if (arguments.size() % 2 == 0) {
            throw new CommandException(
                    "ERR wrong number of arguments for '" + CommandTable.lowerCase(arguments.getFirst()) + "' command");
        }
    }

    private static void setAll(RedisRequest request, List<String> arguments) {
        request.checkAll(arguments, 2, true);
        for (int i = 1; i < arguments.size(); i += 2) {
            request.overwrite(arguments.get(i), new Text(arguments.get(i + 1)), KeyHolds.NO_DEADLINE);
            request.announce('$', "set", arguments.get(i));
        }
    }

    private static RedisReply setAllIfNoneExists(RedisRequest request, List<String> arguments) {
        checkPairs(arguments);
        for (int i = 1; i < arguments.size(); i += 2) {
            if (request.exists(arguments.get(i))) {
                return RedisReply.of(false);
            }
        }
        setAll(request, arguments);
        return RedisReply.of(true);
    }

    private static RedisReply increment(RedisRequest request, String name, long increment) {
        Text old = request.read(name, Text.class);
        long value = old == null ? 0 : integerArgument(old.value());
        long sum = RedisNumbers.increment(value, increment);
        request.set(name, new Text(Long.toString(sum)), currentDeadline(request, name));
        request.announce('$', "incrby", name);
        return new RedisReply.Int(sum);
    }

    /** Adds the commands of feature level 14. */
    static void addRemainingTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "setrange", 4, Kind.GROW, StringCommands::setRange);
        CommandTable.add(commands, "incrbyfloat", 3, Kind.GROW, StringCommands::incrementByFloat);
        CommandTable.add(commands, "lcs", -3, Kind.READ, 1, 2, StringCommands::commonSubsequence);
    }

    private static RedisReply setRange(RedisRequest request, List<String> arguments) {
        String key = arguments.get(1);
        long offset = integerArgument(arguments.get(2));
        if (offset < 0) {
            throw new CommandException("ERR offset is out of range");
        }
        Text stored = request.read(key, Text.class);
        String old = stored == null ? "" : stored.value();
        String part = arguments.get(3);
        if (part.isEmpty()) {
            return new RedisReply.Int(old.length());
        }
        if (offset > RequestLimits.MAX_VALUE_BYTES - part.length()) {
            throw new CommandException("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        }
        int end = (int) offset + part.length();
        int length = Math.max(old.length(), end);
        request.budget().chargeScan(2L * length);
        request.budget().chargeMemory(length);
        StringBuilder text = new StringBuilder(length).append(old);
        text.setLength(length); // fills with zeros
        request.set(key, new Text(text.replace((int) offset, end, part).toString()), currentDeadline(request, key));
        request.announce('$', "setrange", key);
        return new RedisReply.Int(length);
    }

    private static RedisReply incrementByFloat(RedisRequest request, List<String> arguments) {
        String key = arguments.get(1);
        Text stored = request.read(key, Text.class);
        String old = stored == null ? "0" : stored.value();
        String sum = addFloats(request, old, NO_FLOAT, arguments.get(2));
        request.set(key, new Text(sum), currentDeadline(request, key));
        request.announce('$', "incrbyfloat", key);
        return new RedisReply.Bulk(sum);
    }

    /**
     * {@return the sum of a stored number and an increment} If the stored text is not a number, the command fails with
     * the message {@code error}.
     */
    static String addFloats(RedisRequest request, String stored, String error, String increment) {
        request.budget().chargeScan(stored.length());
        request.budget().chargeWork(RedisNumbers.workOfReading(stored) + RedisNumbers.workOfReading(increment));
        if (!Double.isFinite(LongDouble.check(stored, error) + LongDouble.check(increment, NO_FLOAT))) {
            throw new CommandException("ERR increment would produce NaN or Infinity");
        }
        return LongDouble.add(stored, increment, request.budget());
    }

    private static RedisReply commonSubsequence(RedisRequest request, List<String> arguments) {
        String one = comparedText(request, arguments.get(1));
        String other = comparedText(request, arguments.get(2));
        boolean wantsRanges = false;
        boolean wantsLength = false;
        boolean withMatchLength = false;
        long minMatchLength = 0;
        for (int i = 3; i < arguments.size(); i++) {
            switch (CommandTable.lowerCase(arguments.get(i))) {
                case "idx" -> wantsRanges = true;
                case "len" -> wantsLength = true;
                case "withmatchlen" -> withMatchLength = true;
                case "minmatchlen" -> {
                    checkSyntax(++i < arguments.size());
                    minMatchLength = integerArgument(arguments.get(i));
                }
                default -> throw new CommandException("ERR syntax error");
            }
        }
        if (wantsRanges && wantsLength) {
            throw new CommandException("ERR If you want both the length and indexes, please just use IDX.");
        }
        CommonSubsequence common = new CommonSubsequence(one, other, request.budget());
        if (!wantsRanges) {
            return wantsLength ? new RedisReply.Int(common.length()) : new RedisReply.Bulk(common.text());
        }
        request.chargeElements(8L * common.parts());
        return common.ranges(minMatchLength, withMatchLength);
    }

    private static String comparedText(RedisRequest request, String key) {
        if (!List.of("none", "string").contains(request.type(key))) {
            throw new CommandException("ERR The specified keys must contain string values");
        }
        Text text = request.read(key, Text.class);
        return text == null ? "" : text.value();
    }
}
