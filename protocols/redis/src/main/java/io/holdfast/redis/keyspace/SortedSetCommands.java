package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.decimalArgument;
import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.ListCommands.IndexRange;
import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue.SortedSet;
import io.holdfast.redis.keyspace.store.StoredValue.SortedSet.Member;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.NameRange;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalDouble;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Commands on sorted sets. */
final class SortedSetCommands {
    /** The units of work for removing a member from both trees. */
    private static final long WORK_PER_REMOVAL = 10;

    private SortedSetCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "zadd", -4, Kind.GROW, SortedSetCommands::add);
        CommandTable.add(commands, "zincrby", 4, Kind.GROW, (request, arguments) -> {
            Changes changes = new Changes();
            changes.increment = true;
            return add(request, arguments.get(1), changes, List.of(arguments.get(2), arguments.get(3)));
        });
        CommandTable.add(commands, "zrem", -3, Kind.WRITE, (request, arguments) -> {
            List<Member> found = new ArrayList<>();
            for (String name : new TreeSet<>(arguments.subList(2, arguments.size()))) {
                Double score = score(request, arguments.get(1), name);
                if (score != null) {
                    found.add(new Member(score, name));
                }
            }
            return remove(request, arguments, found);
        });
        CommandTable.add(
                commands,
                "zscore",
                3,
                Kind.READ,
                (request, arguments) -> decimal(score(request, arguments.get(1), arguments.get(2))));
        CommandTable.add(commands, "zmscore", -3, Kind.READ, (request, arguments) -> {
            List<RedisReply> scores = new ArrayList<>();
            for (String name : arguments.subList(2, arguments.size())) {
                scores.add(decimal(score(request, arguments.get(1), name)));
            }
            return new RedisReply.Array(scores);
        });
        CommandTable.add(
                commands,
                "zcard",
                2,
                Kind.READ,
                (request, arguments) ->
                        new RedisReply.Int(members(request, arguments).size()));
        CommandTable.add(commands, "zcount", 4, Kind.READ, (request, arguments) -> {
            ScoreRange range = ScoreRange.of(arguments.get(2), arguments.get(3));
            return new RedisReply.Int(
                    range.select(request, members(request, arguments)).size());
        });
        CommandTable.add(commands, "zrank", 3, Kind.READ, (request, arguments) -> rank(request, arguments, false));
        CommandTable.add(commands, "zrevrank", 3, Kind.READ, (request, arguments) -> rank(request, arguments, true));
        CommandTable.add(
                commands, "zrange", -4, Kind.READ, (request, arguments) -> range(request, arguments, null, false));
        CommandTable.add(
                commands,
                "zrevrange",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, Order.RANK, true));
        CommandTable.add(
                commands,
                "zrangebyscore",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, Order.SCORE, false));
        CommandTable.add(
                commands,
                "zrevrangebyscore",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, Order.SCORE, true));
        CommandTable.add(commands, "zremrangebyscore", 4, Kind.WRITE, (request, arguments) -> {
            ScoreRange range = ScoreRange.of(arguments.get(2), arguments.get(3));
            return remove(request, arguments, range.select(request, members(request, arguments)));
        });
        CommandTable.add(commands, "zremrangebyrank", 4, Kind.WRITE, (request, arguments) -> {
            long first = integerArgument(arguments.get(2));
            long last = integerArgument(arguments.get(3));
            return remove(request, arguments, byRank(request, members(request, arguments), first, last, false));
        });
        CommandTable.add(commands, "zpopmin", -2, Kind.WRITE, (request, arguments) -> pop(request, arguments, false));
        CommandTable.add(commands, "zpopmax", -2, Kind.WRITE, (request, arguments) -> pop(request, arguments, true));
    }

    private static RedisReply decimal(@Nullable Double score) {
        return score == null ? RedisReply.NULL : new RedisReply.Decimal(score);
    }

    private static @Nullable Double score(RedisRequest request, String key, String name) {
        SortedSet set = request.read(key, SortedSet.class);
        return set == null ? null : set.score(name);
    }

    private static NavigableSet<Member> members(RedisRequest request, List<String> arguments) {
        SortedSet set = request.read(arguments.get(1), SortedSet.class);
        return set == null ? new TreeSet<>() : set.members;
    }

    /** Removes members for a command, whose name is also the name of the event. */
    private static RedisReply remove(RedisRequest request, List<String> command, Collection<Member> removed) {
        String key = command.get(1);
        if (!removed.isEmpty()) {
            request.budget().chargeWork(WORK_PER_REMOVAL * removed.size());
            SortedSet set = request.write(key, SortedSet.class, SortedSet::new);
            removed.forEach(member -> set.remove(member.name()));
            request.announce('z', CommandTable.lowerCase(command.getFirst()), key);
        }
        return new RedisReply.Int(removed.size());
    }

    /** The options of {@code ZADD}. */
    private static final class Changes {
        boolean onlyNew;
        boolean onlyExisting;
        boolean onlyGreater;
        boolean onlyLess;
        boolean countChanged;
        boolean increment;

        boolean accept(String option) {
            switch (CommandTable.lowerCase(option)) {
                case "nx" -> onlyNew = true;
                case "xx" -> onlyExisting = true;
                case "gt" -> onlyGreater = true;
                case "lt" -> onlyLess = true;
                case "ch" -> countChanged = true;
                case "incr" -> increment = true;
                default -> {
                    return false;
                }
            }
            return true;
        }
    }

    private static RedisReply add(RedisRequest request, List<String> arguments) {
        Changes changes = new Changes();
        int first = 2;
        while (first < arguments.size() && changes.accept(arguments.get(first))) {
            first++;
        }
        List<String> pairs = arguments.subList(first, arguments.size());
        if (pairs.isEmpty() || pairs.size() % 2 == 1) {
            throw new CommandException("ERR syntax error");
        }
        if (changes.onlyNew && changes.onlyExisting) {
            throw new CommandException("ERR XX and NX options at the same time are not compatible");
        }
        if ((changes.onlyNew && (changes.onlyGreater || changes.onlyLess))
                || (changes.onlyGreater && changes.onlyLess)) {
            throw new CommandException("ERR GT, LT, and/or NX options at the same time are not compatible");
        }
        if (changes.increment && pairs.size() > 2) {
            throw new CommandException("ERR INCR option supports a single increment-element pair");
        }
        return add(request, arguments.get(1), changes, pairs);
    }

    private static RedisReply add(RedisRequest request, String key, Changes changes, List<String> pairs) {
        double[] scores = new double[pairs.size() / 2];
        for (int i = 0; i < scores.length; i++) {
            scores[i] = decimalArgument(pairs.get(2 * i));
        }
        request.read(key, SortedSet.class); // fails if the key has another type
        long added = 0;
        long updated = 0;
        Double result = null;
        for (int i = 0; i < scores.length; i++) {
            String name = pairs.get(2 * i + 1);
            Double old = score(request, key, name);
            double score = changes.increment && old != null ? old + scores[i] : scores[i];
            if (old == null ? changes.onlyExisting : changes.onlyNew) {
                continue;
            }
            if (Double.isNaN(score)) {
                throw new CommandException("ERR resulting score is not a number (NaN)");
            }
            if (old != null && ((changes.onlyGreater && score <= old) || (changes.onlyLess && score >= old))) {
                continue;
            }
            result = score;
            if (old == null || old != score) {
                request.write(key, SortedSet.class, SortedSet::new).put(name, score);
                added += old == null ? 1 : 0;
                updated += old == null ? 0 : 1;
            }
        }
        if (added + updated > 0) {
            request.announce('z', changes.increment ? "zincr" : "zadd", key);
        }
        return changes.increment ? decimal(result) : new RedisReply.Int(changes.countChanged ? added + updated : added);
    }

    private static RedisReply rank(RedisRequest request, List<String> arguments, boolean reverse) {
        Double score = score(request, arguments.get(1), arguments.get(2));
        if (score == null) {
            return RedisReply.NULL;
        }
        NavigableSet<Member> members = members(request, arguments);
        request.countWork(members.size());
        Member member = new Member(score, arguments.get(2));
        return new RedisReply.Int(
                reverse
                        ? members.tailSet(member, false).size()
                        : members.headSet(member, false).size());
    }

    /** Scores between two bounds. */
    private record ScoreRange(double min, boolean withoutMin, double max, boolean withoutMax) {
        static ScoreRange of(String min, String max) {
            return new ScoreRange(bound(min), min.startsWith("("), bound(max), max.startsWith("("));
        }

        private static double bound(String argument) {
            String text = argument.startsWith("(") ? argument.substring(1) : argument;
            OptionalDouble value = text.isEmpty() ? OptionalDouble.of(0) : RedisNumbers.decimal(text.stripLeading());
            if (value.isEmpty() || Double.isNaN(value.getAsDouble())) {
                throw new CommandException("ERR min or max is not a float");
            }
            return value.getAsDouble();
        }

        List<Member> select(RedisRequest request, NavigableSet<Member> members) {
            List<Member> selected = new ArrayList<>();
            for (Member member : members.tailSet(new Member(min, ""), true)) {
                request.budget().chargeWork(1); // also for members at an excluded bound
                if (withoutMax ? member.score() >= max : member.score() > max) {
                    break;
                }
                if (!withoutMin || member.score() > min) {
                    selected.add(member);
                }
            }
            request.countWork(selected.size());
            return selected;
        }
    }

    private static List<Member> byRank(
            RedisRequest request, NavigableSet<Member> members, long first, long last, boolean reverse) {
        IndexRange range = IndexRange.of(first, last, members.size());
        request.countWork(range.to());
        return (reverse ? members.descendingSet() : members)
                .stream().skip(range.from()).limit(range.to() - range.from()).toList();
    }

    /** What the two bounds of a range are. */
    private enum Order {
        RANK,
        SCORE,
        NAME
    }

    private record Selection(List<Member> members, boolean withScores) {}

    private static RedisReply range(
            RedisRequest request, List<String> arguments, @Nullable Order order, boolean reverse) {
        Selection found = select(request, arguments, order, reverse, true);
        return reply(request, found.members, found.withScores);
    }

    /**
     * Finds the members for {@code ZRANGE} and its relatives.
     *
     * @param fixedOrder null if options choose the order and the direction
     */
    private static Selection select(
            RedisRequest request,
            List<String> arguments,
            @Nullable Order fixedOrder,
            boolean reverseRange,
            boolean allowsScores) {
        Order order = fixedOrder;
        boolean reverse = reverseRange;
        boolean withScores = false;
        long offset = 0;
        long limit = -1;
        for (int i = 4; i < arguments.size(); i++) {
            String option = CommandTable.lowerCase(arguments.get(i));
            if (option.equals("withscores") && allowsScores) {
                withScores = true;
            } else if (option.equals("limit") && i + 2 < arguments.size()) {
                offset = integerArgument(arguments.get(++i));
                limit = integerArgument(arguments.get(++i));
            } else if (option.equals("rev") && fixedOrder == null && !reverse) {
                reverse = true;
            } else if (option.equals("byscore") && order == null) {
                order = Order.SCORE;
            } else if (option.equals("bylex") && order == null) {
                if (!request.rules.hasNameRanges()) {
                    throw new CommandException("ERR Holdfast does not support the option BYLEX");
                }
                order = Order.NAME;
            } else {
                throw new CommandException("ERR syntax error");
            }
        }
        if (order == null || order == Order.RANK) {
            if (limit != -1) {
                throw new CommandException(
                        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
            }
            long first = integerArgument(arguments.get(2));
            long last = integerArgument(arguments.get(3));
            return new Selection(byRank(request, members(request, arguments), first, last, reverse), withScores);
        }
        if (withScores && order == Order.NAME) {
            throw new CommandException("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
        }
        String min = arguments.get(reverse ? 3 : 2);
        String max = arguments.get(reverse ? 2 : 3);
        List<Member> selected;
        if (order == Order.NAME) {
            selected = byName(request, arguments, new NameRange(min, max), reverse);
        } else {
            selected = ScoreRange.of(min, max).select(request, members(request, arguments));
            selected = reverse ? selected.reversed() : selected;
        }
        return new Selection(
                selected.stream()
                        .skip(offset < 0 ? selected.size() : offset)
                        .limit(limit < 0 ? Long.MAX_VALUE : limit)
                        .toList(),
                withScores);
    }

    static RedisReply reply(RedisRequest request, List<Member> members, boolean withScores) {
        request.chargeElements((withScores ? 2L : 1L) * members.size());
        return withScores ? new RedisReply.Pairs(withScores(members)) : RedisReply.strings(names(members));
    }

    private static List<String> names(List<Member> members) {
        return members.stream().map(Member::name).toList();
    }

    private static List<RedisReply> withScores(List<Member> members) {
        List<RedisReply> items = new ArrayList<>();
        for (Member member : members) {
            items.add(new RedisReply.Bulk(member.name()));
            items.add(new RedisReply.Decimal(member.score()));
        }
        return items;
    }

    static RedisReply pop(RedisRequest request, List<String> arguments, boolean highest) {
        if (arguments.size() > 3) {
            throw new CommandException("ERR syntax error");
        }
        boolean single = arguments.size() == 2;
        long count = single ? 1 : ListCommands.positiveArgument(arguments.get(2));
        NavigableSet<Member> members = members(request, arguments);
        List<Member> popped = count == 0 ? List.of() : byRank(request, members, 0, count - 1, highest);
        request.chargeElements(2L * popped.size());
        remove(request, arguments, popped);
        List<RedisReply> items = withScores(popped);
        return single ? new RedisReply.Array(items) : new RedisReply.Pairs(items);
    }

    /** Removes members for {@code ZMPOP}. The reply has a separate list for each member, even in RESP2. */
    static RedisReply popPairs(RedisRequest request, String key, boolean highest, long count) {
        List<String> command = List.of(highest ? "zpopmax" : "zpopmin", key);
        List<Member> popped = byRank(request, members(request, command), 0, count - 1, highest);
        request.chargeElements(3L * popped.size());
        remove(request, command, popped);
        return new RedisReply.Array(popped.stream()
                .map(it -> new RedisReply.Array(withScores(List.of(it))))
                .toList());
    }

    /** Adds the commands of feature level 14. */
    static void addRemainingTo(Map<String, RedisCommand> commands) {
        CommandTable.add(
                commands,
                "zrangebylex",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, Order.NAME, false));
        CommandTable.add(
                commands,
                "zrevrangebylex",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, Order.NAME, true));
        CommandTable.add(
                commands,
                "zlexcount",
                4,
                Kind.READ,
                (request, arguments) ->
                        new RedisReply.Int(byName(request, arguments).size()));
        CommandTable.add(
                commands,
                "zremrangebylex",
                4,
                Kind.WRITE,
                (request, arguments) -> remove(request, arguments, byName(request, arguments)));
        CommandTable.add(commands, "zrangestore", -5, Kind.GROW, 1, 2, (request, arguments) -> {
            SortedSet result = new SortedSet();
            for (Member member : select(request, arguments.subList(1, arguments.size()), null, false, false).members) {
                request.budget().chargeWork(4 * WORK_PER_REMOVAL + member.name().length() / 4);
                result.put(member.name(), member.score());
            }
            return store(request, arguments, result);
        });
        CommandTable.add(commands, "zrandmember", -2, Kind.READ, (request, arguments) -> {
            long count = SetCommands.sampleSize(arguments);
            boolean withScores = SetCommands.hasSampleOption(arguments, "withscores");
            List<Member> chosen =
                    SetCommands.sample(request, members(request, arguments).descendingSet(), count);
            return arguments.size() == 2 ? SetCommands.firstOf(names(chosen)) : reply(request, chosen, withScores);
        });
    }

    private static List<Member> byName(RedisRequest request, List<String> arguments) {
        return byName(request, arguments, new NameRange(arguments.get(2), arguments.get(3)), false);
    }

    private static List<Member> byName(RedisRequest request, List<String> arguments, NameRange range, boolean reverse) {
        List<Member> selected = range.select(members(request, arguments), Member::name, reverse, request.budget());
        request.countWork(selected.size());
        return selected;
    }

    /** Stores the result of a command under its first argument. The name of the command is also that of the event. */
    static RedisReply store(RedisRequest request, List<String> command, SortedSet result) {
        if (result.size() == 0) {
            request.delete(command.get(1));
        } else {
            request.budget().chargeMemory(result.heapBytes());
            request.overwrite(command.get(1), result, KeyHolds.NO_DEADLINE);
            request.announce('z', CommandTable.lowerCase(command.getFirst()), command.get(1));
        }
        return new RedisReply.Int(result.size());
    }
}
