package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.ListWaiters;
import io.holdfast.redis.keyspace.store.StoredValue;
import io.holdfast.redis.keyspace.store.StoredValue.Sequence;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/**
 * Commands that wait for an element. In a transaction they do not wait. Otherwise the server sends them inside
 * {@link #WAIT}, which keeps the place of the client in the {@link ListWaiters}.
 */
public final class BlockingCommands {
    /**
     * Followed by the id of the waiter, its ticket or 0, and a blocking command. The reply is that of the command, or
     * the ticket if the client must wait.
     */
    public static final String WAIT = "holdfast.wait";

    /** Followed by the id of a waiter that gives up. */
    public static final String LEAVE = "holdfast.leave";

    private static final List<String> NAMES =
            List.of("blpop", "brpop", "blmove", "brpoplpush", "blmpop", "bzpopmin", "bzpopmax", "bzmpop");

    /** A waiter is removed without a budget, so its keys are limited. */
    private static final int MAX_KEYS = 128;

    private static final int WORK_PER_PLACE = 50;

    /**
     * A command that takes from the first of several keys that exists.
     *
     * @param keys the keys, in order
     * @param isSorted whether they are sorted sets, and not lists
     * @param timeoutMillis how long it waits; 0 for ever
     * @param take takes from a key that exists
     */
    private record Pop(
            List<String> keys,
            boolean isSorted,
            long timeoutMillis,
            BiFunction<RedisRequest, String, RedisReply> take) {
        String type() {
            return isSorted ? "zset" : "list";
        }

        boolean finds(RedisRequest request, String key) {
            Class<? extends StoredValue> type = isSorted ? StoredValue.SortedSet.class : Sequence.class;
            return request.read(key, type) != null;
        }
    }

    private BlockingCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        for (String name : List.of("blpop", "brpop", "bzpopmin", "bzpopmax")) {
            CommandTable.add(commands, name, -3, Kind.WRITE, 1, -2, BlockingCommands::takeNow);
        }
        CommandTable.add(commands, "blmove", 6, Kind.GROW, 1, 2, BlockingCommands::takeNow);
        CommandTable.add(commands, "brpoplpush", 4, Kind.GROW, 1, 2, BlockingCommands::takeNow);
        CommandTable.add(commands, "blmpop", -5, Kind.WRITE, 0, 0, BlockingCommands::takeNow);
        CommandTable.add(commands, "lmpop", -4, Kind.WRITE, 0, 0, BlockingCommands::takeNow);
        CommandTable.add(commands, WAIT, -6, Kind.GROW, 0, 0, BlockingCommands::takeOrWait);
        CommandTable.add(commands, LEAVE, 2, Kind.WRITE, 0, 0, (request, arguments) -> {
            request.endWait(arguments.get(1));
            return RedisReply.OK;
        });
    }

    /** Adds the commands of feature level 14. */
    static void addRemainingTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "bzmpop", -5, Kind.WRITE, 0, 0, BlockingCommands::takeNow);
        CommandTable.add(commands, "zmpop", -4, Kind.WRITE, 0, 0, BlockingCommands::takeNow);
    }

    /** {@return whether a command with a name in lower case can wait} */
    public static boolean contains(String name) {
        return NAMES.contains(name);
    }

    /**
     * Checks the arguments of a blocking command.
     *
     * @param command its name and arguments, whose number is valid
     * @return how long it waits, in ms; 0 for ever
     * @throws CommandException if an argument is invalid
     */
    public static long timeoutMillis(List<String> command) {
        return parse(command).timeoutMillis;
    }

    private static Pop parse(List<String> command) {
        String name = CommandTable.lowerCase(command.getFirst());
        List<String> keys = command.subList(1, command.size() - 1);
        return switch (name) {
            case "blpop", "brpop" ->
                new Pop(
                        keys,
                        false,
                        timeout(command.getLast()),
                        (request, key) -> RedisReply.strings(List.of(
                                key,
                                ListCommands.take(request, key, name.equals("blpop"), 1)
                                        .getFirst())));
            case "bzpopmin", "bzpopmax" ->
                new Pop(keys, true, timeout(command.getLast()), (request, key) -> {
                    RedisReply popped =
                            SortedSetCommands.pop(request, List.of(name.substring(1), key), name.equals("bzpopmax"));
                    List<RedisReply> items = new ArrayList<>(List.of(new RedisReply.Bulk(key)));
                    items.addAll(((RedisReply.Array) popped).items());
                    return new RedisReply.Array(items);
                });
            case "blmove", "brpoplpush" -> {
                boolean fromLeft = name.equals("blmove") && ListCommands.isLeft(command.get(3));
                boolean toLeft = !name.equals("blmove") || ListCommands.isLeft(command.get(4));
                yield new Pop(
                        keys.subList(0, 1),
                        false,
                        timeout(command.getLast()),
                        (request, key) -> ListCommands.move(request, key, command.get(2), fromLeft, toLeft));
            }
            default -> parseMultiplePop(command, name.startsWith("b") ? 2 : 1, name.endsWith("zmpop"));
        };
    }

    private static Pop parseMultiplePop(List<String> command, int countIndex, boolean isSorted) {
        long keys = RedisNumbers.integer(command.get(countIndex)).orElse(0);
        if (keys < 1) {
            throw new CommandException("ERR numkeys should be greater than 0");
        }
        CommandTable.checkSyntax(keys < command.size() - countIndex - 1);
        int side = countIndex + 1 + (int) keys;
        boolean isLeft = isSorted ? isLowest(command.get(side)) : ListCommands.isLeft(command.get(side));
        List<String> options = command.subList(side + 1, command.size());
        CommandTable.checkSyntax(options.isEmpty()
                || (options.size() > 1
                        && CommandTable.lowerCase(options.getFirst()).equals("count")));
        long count =
                options.isEmpty() ? 1 : RedisNumbers.integer(options.get(1)).orElse(0);
        if (count < 1) {
            throw new CommandException("ERR count should be greater than 0");
        }
        CommandTable.checkSyntax(options.size() <= 2);
        return new Pop(
                command.subList(countIndex + 1, side),
                isSorted,
                countIndex == 2 ? timeout(command.get(1)) : 0,
                (request, key) -> new RedisReply.Array(List.of(
                        new RedisReply.Bulk(key),
                        isSorted
                                ? SortedSetCommands.popPairs(request, key, !isLeft, count)
                                : RedisReply.strings(ListCommands.take(request, key, isLeft, count)))));
    }

    private static boolean isLowest(String argument) {
        String side = CommandTable.lowerCase(argument);
        CommandTable.checkSyntax(side.equals("min") || side.equals("max"));
        return side.equals("min");
    }

    private static long timeout(String argument) {
        double millis = 1000 * RedisNumbers.decimal(argument).orElse(Double.NaN);
        if (Double.isNaN(millis)) {
            throw new CommandException("ERR timeout is not a float or out of range");
        }
        if (millis < 0 || millis >= 0x1p63) {
            throw new CommandException(millis < 0 ? "ERR timeout is negative" : "ERR timeout is out of range");
        }
        return (long) Math.ceil(millis);
    }

    private static boolean isMove(List<String> command) {
        return List.of("blmove", "brpoplpush").contains(CommandTable.lowerCase(command.getFirst()));
    }

    private static RedisReply takeNow(RedisRequest request, List<String> command) {
        Pop pop = parse(command);
        for (String key : pop.keys) {
            if (pop.finds(request, key)) {
                return pop.take.apply(request, key);
            }
        }
        return isMove(command) ? RedisReply.NULL : RedisReply.NULL_ARRAY;
    }

    private static RedisReply takeOrWait(RedisRequest request, List<String> arguments) {
        String id = arguments.get(1);
        long ticket = integerArgument(arguments.get(2));
        List<String> command = arguments.subList(3, arguments.size());
        RedisCommand found =
                CommandTable.find(CommandTable.lowerCase(command.getFirst()), request.rules.featureLevel());
        CommandTable.checkSyntax(found != null && contains(found.name()) && found.accepts(command.size()));
        Pop pop = parse(command);
        if (pop.keys.size() > MAX_KEYS) {
            throw new CommandException(
                    "ERR a blocking command can wait for at most " + MAX_KEYS + " keys, not " + pop.keys.size());
        }
        request.budget().chargeWork((long) WORK_PER_PLACE * pop.keys.size());
        boolean isWaiting = false;
        try {
            // Nothing is taken unless the client can use all keys.
            (isMove(command) ? command.subList(1, 3) : pop.keys).forEach(request::exists);
            for (String key : pop.keys) {
                // As in Redis, a key of another type is an error only before the client waits.
                boolean hasElement = ticket == 0
                        ? pop.finds(request, key)
                        : request.type(key).equals(pop.type());
                if (hasElement
                        && request.store.waiters.isFirst(
                                pop.type(), request.nameOf(key), ticket == 0 ? Long.MAX_VALUE : ticket)) {
                    return pop.take.apply(request, key);
                }
            }
            long revision = request.store.nextRevision();
            ListWaiters.Waiter waiter = new ListWaiters.Waiter(
                    id,
                    ticket == 0 ? revision : ticket,
                    request.nowMillis() + ListWaiters.LEASE_MILLIS,
                    pop.type(),
                    pop.keys.stream().map(request::nameOf).toList());
            request.beginWait(waiter);
            isWaiting = true;
            return new RedisReply.Int(waiter.ticket());
        } finally {
            if (!isWaiting) {
                request.endWait(id);
            }
        }
    }
}
