package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue.Hash;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.LongDouble;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Commands on hashes. They read before they write, because {@link RedisRequest#write} creates a missing key, which
 * acquires its lock.
 */
final class HashCommands {
    private HashCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(
                commands,
                "hget",
                3,
                Kind.READ,
                (request, arguments) -> bulk(field(request, arguments.get(1), arguments.get(2))));
        CommandTable.add(commands, "hmget", -3, Kind.READ, (request, arguments) -> {
            List<RedisReply> values = new ArrayList<>();
            for (String field : arguments.subList(2, arguments.size())) {
                values.add(bulk(field(request, arguments.get(1), field)));
            }
            return new RedisReply.Array(values);
        });
        CommandTable.add(commands, "hexists", 3, Kind.READ, (request, arguments) -> {
            boolean exists = field(request, arguments.get(1), arguments.get(2)) != null;
            request.expectHash(arguments.get(1));
            return RedisReply.of(exists);
        });
        CommandTable.add(commands, "hstrlen", 3, Kind.READ, (request, arguments) -> {
            String value = field(request, arguments.get(1), arguments.get(2));
            return new RedisReply.Int(value == null ? 0 : value.length());
        });
        CommandTable.add(
                commands,
                "hlen",
                2,
                Kind.READ,
                (request, arguments) ->
                        new RedisReply.Int(fields(request, arguments).size()));
        CommandTable.add(
                commands, "hkeys", 2, Kind.READ, (request, arguments) -> list(request, arguments, Map::keySet));
        CommandTable.add(
                commands, "hvals", 2, Kind.READ, (request, arguments) -> list(request, arguments, Map::values));
        CommandTable.add(commands, "hgetall", 2, Kind.READ, (request, arguments) -> {
            request.chargeElements(2L * fields(request, arguments).size());
            List<RedisReply> items = new ArrayList<>();
            fields(request, arguments).forEach((field, value) -> {
                items.add(new RedisReply.Bulk(field));
                items.add(new RedisReply.Bulk(value));
            });
            return new RedisReply.Mapping(items);
        });
        CommandTable.add(
                commands, "hset", -4, Kind.GROW, (request, arguments) -> new RedisReply.Int(set(request, arguments)));
        CommandTable.add(commands, "hmset", -4, Kind.GROW, (request, arguments) -> {
            set(request, arguments);
            return RedisReply.OK;
        });
        CommandTable.add(commands, "hsetnx", 4, Kind.GROW, (request, arguments) -> {
            boolean free = field(request, arguments.get(1), arguments.get(2)) == null;
            if (free) {
                request.write(arguments.get(1), Hash.class, Hash::new).put(arguments.get(2), arguments.get(3));
                request.announce('h', "hset", arguments.get(1));
            }
            return RedisReply.of(free);
        });
        CommandTable.add(commands, "hincrby", 4, Kind.GROW, HashCommands::increment);
        CommandTable.add(commands, "hdel", -3, Kind.WRITE, (request, arguments) -> {
            long removed = 0;
            for (String field : arguments.subList(2, arguments.size())) {
                if (field(request, arguments.get(1), field) != null) {
                    request.write(arguments.get(1), Hash.class, Hash::new).remove(field);
                    removed++;
                }
            }
            if (removed > 0) {
                request.announce('h', "hdel", arguments.get(1));
            }
            return new RedisReply.Int(removed);
        });
    }

    private static RedisReply bulk(@Nullable String value) {
        return value == null ? RedisReply.NULL : new RedisReply.Bulk(value);
    }

    private static @Nullable String field(RedisRequest request, String name, String field) {
        Hash hash = request.read(name, Hash.class);
        return hash == null ? null : hash.fields.get(field);
    }

    private static Map<String, String> fields(RedisRequest request, List<String> arguments) {
        Hash hash = request.read(arguments.get(1), Hash.class);
        return hash == null ? Collections.emptyMap() : hash.fields;
    }

    private static RedisReply list(
            RedisRequest request, List<String> arguments, Function<Map<String, String>, Collection<String>> part) {
        request.chargeElements(fields(request, arguments).size());
        return RedisReply.strings(part.apply(fields(request, arguments)));
    }

    private static long set(RedisRequest request, List<String> arguments) {
        if (arguments.size() % 2 == 1) {
            throw new CommandException(
                    "ERR wrong number of arguments for '" + CommandTable.lowerCase(arguments.getFirst()) + "' command");
        }
        Hash hash = request.write(arguments.get(1), Hash.class, Hash::new);
        long created = 0;
        for (int i = 2; i < arguments.size(); i += 2) {
            created += hash.put(arguments.get(i), arguments.get(i + 1)) ? 1 : 0;
        }
        request.announce('h', "hset", arguments.get(1));
        return created;
    }

    private static RedisReply increment(RedisRequest request, List<String> arguments) {
        long increment = integerArgument(arguments.get(3));
        String old = field(request, arguments.get(1), arguments.get(2));
        long value = old == null
                ? 0
                : RedisNumbers.integer(old).orElseThrow(() -> new CommandException("ERR hash value is not an integer"));
        long sum = RedisNumbers.increment(value, increment);
        request.write(arguments.get(1), Hash.class, Hash::new).put(arguments.get(2), Long.toString(sum));
        request.announce('h', "hincrby", arguments.get(1));
        return new RedisReply.Int(sum);
    }

    /** Adds the commands of feature level 14. */
    static void addRemainingTo(Map<String, RedisCommand> commands) {
        CommandTable.add(commands, "hincrbyfloat", 4, Kind.GROW, HashCommands::incrementByFloat);
        CommandTable.add(commands, "hrandfield", -2, Kind.READ, HashCommands::randomFields);
    }

    private static RedisReply incrementByFloat(RedisRequest request, List<String> arguments) {
        request.budget().chargeWork(RedisNumbers.workOfReading(arguments.get(3)));
        if (Double.isInfinite(LongDouble.check(arguments.get(3), StringCommands.NO_FLOAT))) {
            throw new CommandException("ERR value is NaN or Infinity");
        }
        String old = field(request, arguments.get(1), arguments.get(2));
        String sum = StringCommands.addFloats(
                request, old == null ? "0" : old, "ERR hash value is not a float", arguments.get(3));
        request.write(arguments.get(1), Hash.class, Hash::new).put(arguments.get(2), sum);
        request.announce('h', "hincrbyfloat", arguments.get(1));
        return new RedisReply.Bulk(sum);
    }

    private static RedisReply randomFields(RedisRequest request, List<String> arguments) {
        long count = SetCommands.sampleSize(arguments);
        boolean withValues = SetCommands.hasSampleOption(arguments, "withvalues");
        List<String> chosen = new ArrayList<>();
        for (var field : SetCommands.sample(request, fields(request, arguments).entrySet(), count)) {
            chosen.addAll(withValues ? List.of(field.getKey(), field.getValue()) : List.of(field.getKey()));
        }
        request.chargeElements(chosen.size());
        if (arguments.size() == 2) {
            return SetCommands.firstOf(chosen);
        }
        return withValues ? new RedisReply.Pairs(RedisReply.strings(chosen).items()) : RedisReply.strings(chosen);
    }
}
