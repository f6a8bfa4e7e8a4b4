package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue.Sequence;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Commands on lists. */
final class ListCommands {
    private ListCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "lpush", -3, Kind.GROW, (request, arguments) -> push(request, arguments, true));
        CommandTable.add(commands, "rpush", -3, Kind.GROW, (request, arguments) -> push(request, arguments, false));
        CommandTable.add(
                commands,
                "lpushx",
                -3,
                Kind.GROW,
                (request, arguments) ->
                        items(request, arguments).isEmpty() ? new RedisReply.Int(0) : push(request, arguments, true));
        CommandTable.add(
                commands,
                "rpushx",
                -3,
                Kind.GROW,
                (request, arguments) ->
                        items(request, arguments).isEmpty() ? new RedisReply.Int(0) : push(request, arguments, false));
        CommandTable.add(commands, "lpop", -2, Kind.WRITE, (request, arguments) -> pop(request, arguments, true));
        CommandTable.add(commands, "rpop", -2, Kind.WRITE, (request, arguments) -> pop(request, arguments, false));
        CommandTable.add(
                commands,
                "llen",
                2,
                Kind.READ,
                (request, arguments) ->
                        new RedisReply.Int(items(request, arguments).size()));
        CommandTable.add(commands, "lindex", 3, Kind.READ, ListCommands::index);
        CommandTable.add(commands, "lrange", 4, Kind.READ, (request, arguments) -> {
            long start = integerArgument(arguments.get(2));
            long end = integerArgument(arguments.get(3));
            List<String> items = items(request, arguments);
            IndexRange range = IndexRange.of(start, end, items.size());
            request.chargeElements(range.to - range.from);
            return RedisReply.strings(items.subList(range.from, range.to));
        });
        CommandTable.add(commands, "lset", 4, Kind.GROW, ListCommands::set);
        CommandTable.add(commands, "lrem", 4, Kind.WRITE, ListCommands::removeEqual);
        CommandTable.add(commands, "ltrim", 4, Kind.WRITE, (request, arguments) -> {
            long start = integerArgument(arguments.get(2));
            long end = integerArgument(arguments.get(3));
            int size = items(request, arguments).size();
            IndexRange range = IndexRange.of(start, end, size);
            if (size > 0) {
                request.budget().chargeWork(size - (range.to - range.from) + range.to / 16L);
                Sequence list = request.write(arguments.get(1), Sequence.class, Sequence::new);
                list.removeRange(range.to, size);
                list.removeRange(0, range.from);
                request.announce('l', "ltrim", arguments.get(1));
            }
            return RedisReply.OK;
        });
    }

    /** Adds the commands of feature level 6. */
    static void addLaterTo(Map<String, RedisCommand> commands) {
        CommandTable.add(
                commands,
                "lmove",
                5,
                Kind.GROW,
                1,
                2,
                (request, arguments) -> move(
                        request,
                        arguments.get(1),
                        arguments.get(2),
                        isLeft(arguments.get(3)),
                        isLeft(arguments.get(4))));
        CommandTable.add(
                commands,
                "rpoplpush",
                3,
                Kind.GROW,
                1,
                2,
                (request, arguments) -> move(request, arguments.get(1), arguments.get(2), false, true));
    }

    /** Indexes from one up to, but not including, another. */
    record IndexRange(int from, int to) {
        /** Converts first and last index, which count from the end if they are negative, to a range within a size. */
        static IndexRange of(long first, long last, int size) {
            long from = Math.max(first < 0 ? first + size : first, 0);
            long to = Math.min(last < 0 ? last + size : last, size - 1L) + 1;
            return from < to ? new IndexRange((int) from, (int) to) : new IndexRange(0, 0);
        }
    }

    private static List<String> items(RedisRequest request, List<String> arguments) {
        Sequence list = request.read(arguments.get(1), Sequence.class);
        return list == null ? List.of() : list.items;
    }

    private static RedisReply push(RedisRequest request, List<String> arguments, boolean first) {
        Sequence list = request.write(arguments.get(1), Sequence.class, Sequence::new);
        List<String> added = arguments.subList(2, arguments.size());
        if (first) {
            request.countWork(list.size());
        }
        list.addAll(first ? 0 : list.size(), first ? added.reversed() : added);
        request.announce('l', first ? "lpush" : "rpush", arguments.get(1));
        return new RedisReply.Int(list.items.size());
    }

    private static RedisReply pop(RedisRequest request, List<String> arguments, boolean first) {
        if (arguments.size() > 3) {
            throw new CommandException(
                    "ERR wrong number of arguments for '" + CommandTable.lowerCase(arguments.getFirst()) + "' command");
        }
        boolean single = arguments.size() == 2;
        long count = single ? 1 : positiveArgument(arguments.get(2));
        if (items(request, arguments).isEmpty()) {
            return single ? RedisReply.NULL : RedisReply.NULL_ARRAY;
        }
        if (count == 0) {
            return new RedisReply.Array(List.of());
        }
        List<String> popped = take(request, arguments.get(1), first, count);
        return single ? new RedisReply.Bulk(popped.getFirst()) : RedisReply.strings(popped);
    }

    /** Removes items from one end of a list that exists, and returns them. */
    static List<String> take(RedisRequest request, String key, boolean first, long count) {
        Sequence list = request.write(key, Sequence.class, Sequence::new);
        request.countWork(first ? list.size() : 0);
        int size = list.size();
        int number = (int) Math.min(count, size);
        request.chargeElements(number);
        List<String> range = list.items.subList(first ? 0 : size - number, first ? number : size);
        List<String> popped = new ArrayList<>(first ? range : range.reversed());
        list.removeRange(first ? 0 : size - number, first ? number : size);
        request.announce('l', first ? "lpop" : "rpop", key);
        return popped;
    }

    /** {@return whether an argument is LEFT and not RIGHT} */
    static boolean isLeft(String argument) {
        String side = CommandTable.lowerCase(argument);
        CommandTable.checkSyntax(side.equals("left") || side.equals("right"));
        return side.equals("left");
    }

    /** Moves an item from an end of one list to an end of another one, or of the same. */
    static RedisReply move(RedisRequest request, String source, String target, boolean fromLeft, boolean toLeft) {
        if (request.read(source, Sequence.class) == null) {
            return RedisReply.NULL;
        }
        // The target comes first, because it can refuse the item.
        Sequence to = request.write(target, Sequence.class, Sequence::new);
        Sequence from = request.write(source, Sequence.class, Sequence::new);
        request.budget().chargeWork((from.size() + (long) to.size()) / 16);
        int index = fromLeft ? 0 : from.size() - 1;
        String item = from.items.get(index);
        from.removeRange(index, index + 1);
        to.addAll(toLeft ? 0 : to.size(), List.of(item));
        request.announce('l', toLeft ? "lpush" : "rpush", target);
        request.announce('l', fromLeft ? "lpop" : "rpop", source);
        return new RedisReply.Bulk(item);
    }

    static long positiveArgument(String argument) {
        long value = RedisNumbers.integer(argument).orElse(-1);
        if (value < 0) {
            throw new CommandException("ERR value is out of range, must be positive");
        }
        return value;
    }

    private static RedisReply index(RedisRequest request, List<String> arguments) {
        List<String> items = items(request, arguments);
        if (items.isEmpty()) {
            return RedisReply.NULL;
        }
        long index = integerArgument(arguments.get(2));
        index += index < 0 ? items.size() : 0;
        return index >= 0 && index < items.size() ? new RedisReply.Bulk(items.get((int) index)) : RedisReply.NULL;
    }

    private static RedisReply set(RedisRequest request, List<String> arguments) {
        int size = items(request, arguments).size();
        if (size == 0) {
            throw new CommandException("ERR no such key");
        }
        long index = integerArgument(arguments.get(2));
        index += index < 0 ? size : 0;
        if (index < 0 || index >= size) {
            throw new CommandException("ERR index out of range");
        }
        Sequence list = request.write(arguments.get(1), Sequence.class, Sequence::new);
        list.replace((int) index, arguments.get(3));
        request.announce('l', "lset", arguments.get(1));
        return RedisReply.OK;
    }

    /**
     * Removes items equal to the argument: the first ones, the last ones if the count is negative, or all if it is 0.
     */
    private static RedisReply removeEqual(RedisRequest request, List<String> arguments) {
        long count = integerArgument(arguments.get(2));
        String item = arguments.get(3);
        request.countWork(items(request, arguments).size());
        // Only items of the same length are compared, and the list is searched twice.
        Sequence found = request.read(arguments.get(1), Sequence.class);
        request.budget()
                .chargeScan(found == null ? 0 : 2 * Math.min(found.bytes(), (long) found.size() * item.length()));
        if (!items(request, arguments).contains(item)) {
            return new RedisReply.Int(0);
        }
        Sequence list = request.write(arguments.get(1), Sequence.class, Sequence::new);
        long most = count == 0 || count == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(count);
        long removed = list.removeEqual(item, most, count < 0);
        request.announce('l', "lrem", arguments.get(1));
        return new RedisReply.Int(removed);
    }

    /** Adds the commands of feature level 14. */
    static void addRemainingTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "linsert", 5, Kind.GROW, ListCommands::insert);
        CommandTable.add(commands, "lpos", -3, Kind.READ, ListCommands::positions);
    }

    private static RedisReply insert(RedisRequest request, List<String> arguments) {
        int offset = List.of("before", "after").indexOf(CommandTable.lowerCase(arguments.get(2)));
        CommandTable.checkSyntax(offset >= 0);
        List<String> items = items(request, arguments);
        chargeSearch(request, items.size(), arguments.get(3));
        int pivot = items.indexOf(arguments.get(3));
        if (pivot < 0) {
            return new RedisReply.Int(items.isEmpty() ? 0 : -1);
        }
        Sequence list = request.write(arguments.get(1), Sequence.class, Sequence::new);
        list.addAll(pivot + offset, List.of(arguments.get(4)));
        request.announce('l', "linsert", arguments.get(1));
        return new RedisReply.Int(list.size());
    }

    private static void chargeSearch(RedisRequest request, long items, String wanted) {
        request.countWork(items);
        request.budget().chargeScan(items * wanted.length());
    }

    private static RedisReply positions(RedisRequest request, List<String> arguments) {
        long rank = 1;
        long count = -1;
        long maxLength = 0;
        for (int i = 3; i < arguments.size(); i += 2) {
            CommandTable.checkSyntax(i + 1 < arguments.size());
            String value = arguments.get(i + 1);
            switch (CommandTable.lowerCase(arguments.get(i))) {
                case "rank" -> rank = rank(value);
                case "count" -> count = notNegative(value, "COUNT");
                case "maxlen" -> maxLength = notNegative(value, "MAXLEN");
                default -> throw new CommandException("ERR syntax error");
            }
        }
        List<String> items = items(request, arguments);
        int searched = (int) (maxLength == 0 ? items.size() : Math.min(maxLength, items.size()));
        chargeSearch(request, searched, arguments.get(2));
        long wanted = count == 0 ? Long.MAX_VALUE : Math.abs(count);
        long skipped = rank > 0 ? rank - 1 : -(rank + 1);
        List<RedisReply> found = new ArrayList<>();
        for (int i = 0; i < searched && found.size() < wanted; i++) {
            int index = rank > 0 ? i : items.size() - 1 - i;
            if (items.get(index).equals(arguments.get(2)) && skipped-- <= 0) {
                request.chargeElements(1);
                found.add(new RedisReply.Int(index));
            }
        }
        if (count >= 0) {
            return new RedisReply.Array(found);
        }
        return found.isEmpty() ? RedisReply.NULL : found.getFirst();
    }

    private static long rank(String argument) {
        long rank = integerArgument(argument);
        if (rank == 0) {
            throw new CommandException("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second"
                    + " ... or use negative to start from the end of the list");
        }
        return rank;
    }

    /** {@return the value of an option that must be a whole number, 0 or greater} */
    static long notNegative(String argument, String option) {
        long value = RedisNumbers.integer(argument).orElse(-1);
        if (value < 0) {
            throw new CommandException("ERR " + option + " can't be negative");
        }
        return value;
    }
}
