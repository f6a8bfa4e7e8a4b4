package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue.PlainSet;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Commands on sets. */
final class SetCommands {
    /** The units of work for finding or adding a member in a tree, without comparing its characters. */
    private static final long WORK_PER_LOOKUP = 10;

    private enum Operation {
        INTERSECTION("sinter"),
        UNION("sunion"),
        DIFFERENCE("sdiff");

        final String command;

        Operation(String command) {
            this.command = command;
        }
    }

    private SetCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(
                commands,
                "sadd",
                -3,
                Kind.GROW,
                (request, arguments) -> new RedisReply.Int(add(request, arguments.get(1), rest(arguments, 2))));
        CommandTable.add(
                commands,
                "srem",
                -3,
                Kind.WRITE,
                (request, arguments) ->
                        new RedisReply.Int(remove(request, arguments.get(1), rest(arguments, 2), "srem")));
        CommandTable.add(
                commands,
                "scard",
                2,
                Kind.READ,
                (request, arguments) ->
                        new RedisReply.Int(read(request, arguments.get(1)).size()));
        CommandTable.add(
                commands,
                "sismember",
                3,
                Kind.READ,
                (request, arguments) ->
                        RedisReply.of(read(request, arguments.get(1)).members.contains(arguments.get(2))));
        CommandTable.add(commands, "smismember", -3, Kind.READ, (request, arguments) -> {
            Set<String> members = read(request, arguments.get(1)).members;
            return new RedisReply.Array(rest(arguments, 2).stream()
                    .map(member -> RedisReply.of(members.contains(member)))
                    .toList());
        });
        CommandTable.add(
                commands,
                "smembers",
                2,
                Kind.READ,
                (request, arguments) -> reply(request, read(request, arguments.get(1)).members));
        CommandTable.add(commands, "smove", 4, Kind.GROW, 1, 2, SetCommands::move);
        CommandTable.add(commands, "spop", -2, Kind.WRITE, SetCommands::pop);
        CommandTable.add(commands, "srandmember", -2, Kind.READ, SetCommands::randomMembers);
        CommandTable.add(commands, "sintercard", -3, Kind.READ, 0, 0, SetCommands::intersectionSize);
        for (Operation operation : Operation.values()) {
            CommandTable.add(
                    commands,
                    operation.command,
                    -2,
                    Kind.READ,
                    1,
                    -1,
                    (request, arguments) -> reply(request, combine(request, operation, rest(arguments, 1)).members));
            CommandTable.add(
                    commands,
                    operation.command + "store",
                    -3,
                    Kind.GROW,
                    1,
                    -1,
                    (request, arguments) -> store(request, operation, arguments));
        }
    }

    private static List<String> rest(List<String> arguments, int from) {
        return arguments.subList(from, arguments.size());
    }

    private static PlainSet read(RedisRequest request, String key) {
        PlainSet set = request.read(key, PlainSet.class);
        return set == null ? new PlainSet() : set;
    }

    private static RedisReply reply(RedisRequest request, Collection<String> members) {
        request.chargeElements(members.size());
        return new RedisReply.Members(RedisReply.strings(members).items());
    }

    private static long add(RedisRequest request, String key, List<String> members) {
        if (read(request, key).members.containsAll(members)) {
            return 0;
        }
        PlainSet set = request.write(key, PlainSet.class, PlainSet::new);
        int before = set.size();
        members.forEach(set::add);
        request.announce('s', "sadd", key);
        return (long) set.size() - before;
    }

    private static long remove(RedisRequest request, String key, List<String> members, String event) {
        if (members.stream().noneMatch(read(request, key).members::contains)) {
            return 0;
        }
        PlainSet set = request.write(key, PlainSet.class, PlainSet::new);
        int before = set.size();
        members.forEach(set::remove);
        request.announce('s', event, key);
        return (long) before - set.size();
    }

    private static RedisReply move(RedisRequest request, List<String> arguments) {
        String source = arguments.get(1);
        String target = arguments.get(2);
        if (!request.exists(source)) {
            return RedisReply.of(false);
        }
        boolean isMember = read(request, source).members.contains(arguments.get(3));
        read(request, target); // fails if the key has another type
        if (isMember && !source.equals(target)) {
            request.checkAll(List.of("smove", target), 1, true);
            remove(request, source, rest(arguments, 3), "srem");
            add(request, target, rest(arguments, 3));
        }
        return RedisReply.of(isMember);
    }

    private static RedisReply pop(RedisRequest request, List<String> arguments) {
        CommandTable.checkSyntax(arguments.size() <= 3);
        boolean isSingle = arguments.size() == 2;
        long count = isSingle ? 1 : ListCommands.positiveArgument(arguments.get(2));
        List<String> chosen = choose(request, read(request, arguments.get(1)).members, count);
        chosen.forEach(member -> request.budget().chargeWork(WORK_PER_LOOKUP + member.length() / 8));
        remove(request, arguments.get(1), chosen, "spop");
        return isSingle ? firstOf(chosen) : reply(request, chosen);
    }

    private static RedisReply randomMembers(RedisRequest request, List<String> arguments) {
        CommandTable.checkSyntax(arguments.size() <= 3);
        long count = sampleSize(arguments);
        List<String> chosen = sample(request, read(request, arguments.get(1)).members, count);
        return arguments.size() == 2 ? firstOf(chosen) : RedisReply.strings(chosen);
    }

    /** {@return the count in a command for random elements, which follows its key} */
    static long sampleSize(List<String> arguments) {
        long count = arguments.size() == 2 ? 1 : integerArgument(arguments.get(2));
        if (count == Long.MIN_VALUE) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + -Long.MAX_VALUE + " and " + Long.MAX_VALUE);
        }
        return count;
    }

    /** {@return whether a command for random elements ends with its only option, which follows the count} */
    static boolean hasSampleOption(List<String> arguments, String option) {
        CommandTable.checkSyntax(arguments.size() <= 3
                || (arguments.size() == 4
                        && CommandTable.lowerCase(arguments.getLast()).equals(option)));
        return arguments.size() == 4;
    }

    /** {@return random elements} With a negative count, an element can occur several times. */
    static <T> List<T> sample(RedisRequest request, Collection<T> elements, long count) {
        if (count >= 0 || elements.isEmpty()) {
            return choose(request, elements, Math.max(0, count));
        }
        request.chargeElements(-count);
        List<T> all = choose(request, elements, elements.size());
        List<T> repeating = new ArrayList<>();
        while (repeating.size() < -count) {
            request.budget().chargeWork(1);
            repeating.add(all.get(Math.floorMod(request.nextRandom(), all.size())));
        }
        return repeating;
    }

    static RedisReply firstOf(List<String> members) {
        return members.isEmpty() ? RedisReply.NULL : new RedisReply.Bulk(members.getFirst());
    }

    /** {@return different members that look randomly chosen, and are the same on every node} */
    private static <T> List<T> choose(RedisRequest request, Collection<T> all, long count) {
        request.chargeElements(all.size());
        List<T> members = new ArrayList<>(all);
        if (count >= members.size()) {
            return members;
        }
        for (int i = 0; i < count; i++) {
            Collections.swap(members, i, i + Math.floorMod(request.nextRandom(), members.size() - i));
        }
        return members.subList(0, (int) count);
    }

    private static PlainSet combine(RedisRequest request, Operation operation, List<String> keys) {
        List<PlainSet> sets = keys.stream().map(key -> read(request, key)).toList();
        PlainSet result = new PlainSet();
        List<PlainSet> others = operation == Operation.UNION ? List.of() : sets.subList(1, sets.size());
        for (PlainSet set : operation == Operation.UNION ? sets : sets.subList(0, 1)) {
            for (String member : set.members) {
                request.budget().chargeWork((1L + others.size()) * (WORK_PER_LOOKUP + member.length() / 8));
                if (others.stream()
                        .allMatch(other -> other.members.contains(member) == (operation == Operation.INTERSECTION))) {
                    result.add(member);
                }
            }
        }
        return result;
    }

    private static RedisReply store(RedisRequest request, Operation operation, List<String> arguments) {
        PlainSet result = combine(request, operation, rest(arguments, 2));
        if (result.size() == 0) {
            request.delete(arguments.get(1));
        } else {
            request.budget().chargeMemory(result.heapBytes());
            request.overwrite(arguments.get(1), result, KeyHolds.NO_DEADLINE);
            request.announce('s', operation.command + "store", arguments.get(1));
        }
        return new RedisReply.Int(result.size());
    }

    private static RedisReply intersectionSize(RedisRequest request, List<String> arguments) {
        long keys = RedisNumbers.integer(arguments.get(1)).orElse(0);
        if (keys < 1) {
            throw new CommandException("ERR numkeys should be greater than 0");
        }
        if (keys > arguments.size() - 2) {
            throw new CommandException("ERR Number of keys can't be greater than number of args");
        }
        int end = 2 + (int) keys;
        long limit = 0;
        for (int i = end; i < arguments.size(); i += 2) {
            CommandTable.checkSyntax(
                    CommandTable.lowerCase(arguments.get(i)).equals("limit") && i + 1 < arguments.size());
            limit = ListCommands.notNegative(arguments.get(i + 1), "LIMIT");
        }
        int size = combine(request, Operation.INTERSECTION, arguments.subList(2, end))
                .size();
        return new RedisReply.Int(limit == 0 ? size : Math.min(size, limit));
    }
}
