package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.decimalArgument;
import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.ListCommands.IndexRange;
import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue.SortedSet;
import io.holdfast.redis.keyspace.store.StoredValue.SortedSet.Member;
import io.holdfast.redis.value.CommandException;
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
                commands,
                "zrange",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, false, false, true));
        CommandTable.add(
                commands,
                "zrevrange",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, false, true, false));
        CommandTable.add(
                commands,
                "zrangebyscore",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, true, false, false));
        CommandTable.add(
                commands,
                "zrevrangebyscore",
                -4,
                Kind.READ,
                (request, arguments) -> range(request, arguments, true, true, false));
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

    private static RedisReply range(
            RedisRequest request,
            List<String> arguments,
            boolean scoreRange,
            boolean reverseRange,
            boolean moreOptions) {
        boolean byScore = scoreRange;
        boolean reverse = reverseRange;
        boolean withScores = false;
        long offset = 0;
        long limit = -1;
        for (int i = 4; i < arguments.size(); i++) {
            String option = CommandTable.lowerCase(arguments.get(i));
            if (option.equals("withscores")) {
                withScores = true;
            } else if (option.equals("limit") && i + 2 < arguments.size()) {
                offset = integerArgument(arguments.get(++i));
                limit = integerArgument(arguments.get(++i));
            } else if (option.equals("rev") && moreOptions && !reverse) {
                reverse = true;
            } else if (option.equals("byscore") && moreOptions && !byScore) {
                byScore = true;
            } else if (option.equals("bylex") && moreOptions && !byScore) {
                throw new CommandException("ERR Holdfast does not support the option BYLEX");
            } else {
                throw new CommandException("ERR syntax error");
            }
        }
        if (limit != -1 && !byScore) {
            throw new CommandException(
                    "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        List<Member> found;
        if (byScore) {
            ScoreRange range = ScoreRange.of(arguments.get(reverse ? 3 : 2), arguments.get(reverse ? 2 : 3));
            List<Member> selected = range.select(request, members(request, arguments));
            found = (reverse ? selected.reversed() : selected)
                    .stream()
                            .skip(offset < 0 ? selected.size() : offset)
                            .limit(limit < 0 ? Long.MAX_VALUE : limit)
                            .toList();
        } else {
            long first = integerArgument(arguments.get(2));
            long last = integerArgument(arguments.get(3));
            found = byRank(request, members(request, arguments), first, last, reverse);
        }
        request.chargeElements((withScores ? 2L : 1L) * found.size());
        return withScores ? new RedisReply.Pairs(withScores(found)) : RedisReply.strings(names(found));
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
}
