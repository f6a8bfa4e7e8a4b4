package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue;
import io.holdfast.redis.keyspace.store.StoredValue.PlainSet;
import io.holdfast.redis.keyspace.store.StoredValue.SortedSet;
import io.holdfast.redis.keyspace.store.StoredValue.SortedSet.Member;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * {@code ZUNION}, {@code ZINTER}, {@code ZDIFF} and their variants. A plain set counts as a sorted one with score 1.
 */
final class SortedSetOperations {
    /** The units of work for finding or adding a member in the trees, without comparing its characters. */
    private static final long WORK_PER_LOOKUP = 30;

    private enum Operation {
        INTERSECTION("zinter"),
        UNION("zunion"),
        DIFFERENCE("zdiff");

        final String command;

        Operation(String command) {
            this.command = command;
        }
    }

    /** What a command does with its result. */
    private enum Use {
        REPLY,
        STORE,
        COUNT
    }

    private record Input(StoredValue value, double weight) {
        Iterable<Member> members() {
            return value instanceof SortedSet set
                    ? set.members
                    : () -> ((PlainSet) value)
                            .members.stream().map(it -> new Member(1, it)).iterator();
        }

        @Nullable
        Double score(String name) {
            if (value instanceof SortedSet set) {
                return set.score(name);
            }
            return ((PlainSet) value).members.contains(name) ? 1.0 : null;
        }
    }

    private final RedisRequest request;
    private final Operation operation;
    private final List<Input> inputs = new ArrayList<>();
    private DoubleBinaryOperator aggregate = SortedSetOperations::sum;
    private boolean withScores;
    private long limit;

    private SortedSetOperations(RedisRequest request, Operation operation, Use use, List<String> arguments) {
        this.request = request;
        this.operation = operation;
        int first = use == Use.STORE ? 3 : 2;
        long keys = integerArgument(arguments.get(first - 1));
        if (keys < 1) {
            throw new CommandException("ERR at least 1 input key is needed for '"
                    + CommandTable.lowerCase(arguments.getFirst()) + "' command");
        }
        CommandTable.checkSyntax(keys <= arguments.size() - first);
        for (String key : arguments.subList(first, first + (int) keys)) {
            StoredValue value = request.type(key).equals("set")
                    ? request.read(key, PlainSet.class)
                    : request.read(key, SortedSet.class);
            inputs.add(new Input(value == null ? new SortedSet() : value, 1));
        }
        readOptions(arguments.subList(first + (int) keys, arguments.size()), use);
    }

    static void addTo(Map<String, RedisCommand> commands) {
        for (Operation operation : Operation.values()) {
            CommandTable.add(commands, operation.command, -3, Kind.READ, 0, 0, (request, arguments) -> {
                var parsed = new SortedSetOperations(request, operation, Use.REPLY, arguments);
                return SortedSetCommands.reply(request, List.copyOf(parsed.combine().members), parsed.withScores);
            });
            CommandTable.add(
                    commands,
                    operation.command + "store",
                    -4,
                    Kind.GROW,
                    (request, arguments) -> SortedSetCommands.store(
                            request,
                            arguments,
                            new SortedSetOperations(request, operation, Use.STORE, arguments).combine()));
        }
        CommandTable.add(commands, "zintercard", -3, Kind.READ, 0, 0, (request, arguments) -> {
            var parsed = new SortedSetOperations(request, Operation.INTERSECTION, Use.COUNT, arguments);
            int size = parsed.combine().size();
            return new RedisReply.Int(parsed.limit == 0 ? size : Math.min(size, parsed.limit));
        });
    }

    private void readOptions(List<String> words, Use use) {
        boolean hasScores = operation != Operation.DIFFERENCE && use != Use.COUNT;
        for (int i = 0; i < words.size(); i++) {
            String option = CommandTable.lowerCase(words.get(i));
            int remaining = words.size() - i - 1;
            if (option.equals("weights") && hasScores && remaining >= inputs.size()) {
                for (int input = 0; input < inputs.size(); input++) {
                    inputs.set(input, new Input(inputs.get(input).value, weight(words.get(++i))));
                }
            } else if (option.equals("aggregate") && hasScores && remaining >= 1) {
                aggregate = switch (CommandTable.lowerCase(words.get(++i))) {
                    case "sum" -> SortedSetOperations::sum;
                    case "min" -> (sofar, next) -> next < sofar ? next : sofar;
                    case "max" -> (sofar, next) -> next > sofar ? next : sofar;
                    default -> throw new CommandException("ERR syntax error");
                };
            } else if (option.equals("limit") && use == Use.COUNT && remaining >= 1) {
                limit = ListCommands.notNegative(words.get(++i), "LIMIT");
            } else {
                CommandTable.checkSyntax(option.equals("withscores") && use == Use.REPLY);
                withScores = true;
            }
        }
    }

    private static double weight(String argument) {
        try {
            return RedisNumbers.decimalArgument(argument);
        } catch (CommandException _) {
            throw new CommandException("ERR weight value is not a float");
        }
    }

    private static double sum(double one, double other) {
        return zeroIfUndefined(one + other);
    }

    /** Replaces NaN with 0, as Redis does for infinity minus infinity, and for infinity times 0. */
    private static double zeroIfUndefined(double score) {
        return Double.isNaN(score) ? 0 : score;
    }

    private SortedSet combine() {
        if (operation != Operation.DIFFERENCE) {
            // Redis adds the scores in this order, which decides how a sum is rounded.
            inputs.sort(Comparator.comparingInt(it -> it.value.size()));
        }
        boolean isUnion = operation == Operation.UNION;
        List<Input> others = isUnion ? List.of() : inputs.subList(1, inputs.size());
        SortedSet result = new SortedSet();
        for (Input input : isUnion ? inputs : inputs.subList(0, 1)) {
            for (Member member : input.members()) {
                request.budget()
                        .chargeWork((2L + others.size())
                                * (WORK_PER_LOOKUP + member.name().length() / 8));
                double own = zeroIfUndefined(member.score() * input.weight);
                Double before = result.score(member.name());
                Double score = before == null
                        ? withOthers(member.name(), own, others)
                        : Double.valueOf(aggregate.applyAsDouble(before, own));
                if (score != null) {
                    result.put(member.name(), score);
                }
            }
        }
        return result;
    }

    /** {@return the score of a member in the result; null if another input excludes it} */
    private @Nullable Double withOthers(String name, double own, List<Input> others) {
        double score = own;
        for (Input other : others) {
            Double its = other.score(name);
            if ((its == null) == (operation == Operation.INTERSECTION)) {
                return null;
            }
            score = its == null ? score : aggregate.applyAsDouble(score, its * other.weight);
        }
        return score;
    }
}
