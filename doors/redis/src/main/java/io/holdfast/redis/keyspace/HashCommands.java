package io.holdfast.redis.keyspace;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.keyspace.RedisCommand.Kind;
import io.holdfast.redis.keyspace.store.StoredValue.Hash;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Commands on hashes. */
final class HashCommands {
    private HashCommands() {}

    static void addTo(Map<String, RedisCommand> commands) {
        CommandTable.add(
                commands,
                "hget",
                3,
                Kind.READ,
                (keyspace, arguments) -> bulk(field(keyspace, arguments.get(1), arguments.get(2))));
        CommandTable.add(commands, "hmget", -3, Kind.READ, (keyspace, arguments) -> {
            List<RedisReply> values = new ArrayList<>();
            for (String field : arguments.subList(2, arguments.size())) {
                values.add(bulk(field(keyspace, arguments.get(1), field)));
            }
            return new RedisReply.Array(values);
        });
        CommandTable.add(
                commands,
                "hexists",
                3,
                Kind.READ,
                (keyspace, arguments) -> RedisReply.of(field(keyspace, arguments.get(1), arguments.get(2)) != null));
        CommandTable.add(commands, "hstrlen", 3, Kind.READ, (keyspace, arguments) -> {
            String value = field(keyspace, arguments.get(1), arguments.get(2));
            return new RedisReply.Int(value == null ? 0 : value.length());
        });
        CommandTable.add(
                commands,
                "hlen",
                2,
                Kind.READ,
                (keyspace, arguments) ->
                        new RedisReply.Int(fields(keyspace, arguments).size()));
        CommandTable.add(
                commands, "hkeys", 2, Kind.READ, (keyspace, arguments) -> list(keyspace, arguments, Map::keySet));
        CommandTable.add(
                commands, "hvals", 2, Kind.READ, (keyspace, arguments) -> list(keyspace, arguments, Map::values));
        CommandTable.add(commands, "hgetall", 2, Kind.READ, (keyspace, arguments) -> {
            keyspace.chargeElements(2L * fields(keyspace, arguments).size());
            List<RedisReply> items = new ArrayList<>();
            fields(keyspace, arguments).forEach((field, value) -> {
                items.add(new RedisReply.Bulk(field));
                items.add(new RedisReply.Bulk(value));
            });
            return new RedisReply.Mapping(items);
        });
        CommandTable.add(
                commands, "hset", -4, Kind.GROW, (keyspace, arguments) -> new RedisReply.Int(set(keyspace, arguments)));
        CommandTable.add(commands, "hmset", -4, Kind.GROW, (keyspace, arguments) -> {
            set(keyspace, arguments);
            return RedisReply.OK;
        });
        CommandTable.add(commands, "hsetnx", 4, Kind.GROW, (keyspace, arguments) -> {
            boolean free = field(keyspace, arguments.get(1), arguments.get(2)) == null;
            if (free) {
                keyspace.write(arguments.get(1), Hash.class, Hash::new).put(arguments.get(2), arguments.get(3));
                keyspace.announce('h', "hset", arguments.get(1));
            }
            return RedisReply.of(free);
        });
        CommandTable.add(commands, "hincrby", 4, Kind.GROW, HashCommands::increment);
        CommandTable.add(commands, "hdel", -3, Kind.WRITE, (keyspace, arguments) -> {
            long removed = 0;
            for (String field : arguments.subList(2, arguments.size())) {
                if (field(keyspace, arguments.get(1), field) != null) {
                    keyspace.write(arguments.get(1), Hash.class, Hash::new).remove(field);
                    removed++;
                }
            }
            if (removed > 0) {
                keyspace.announce('h', "hdel", arguments.get(1));
            }
            return new RedisReply.Int(removed);
        });
    }

    private static RedisReply bulk(@Nullable String value) {
        return value == null ? RedisReply.NULL : new RedisReply.Bulk(value);
    }

    private static @Nullable String field(Keyspace keyspace, String name, String field) {
        Hash hash = keyspace.read(name, Hash.class);
        return hash == null ? null : hash.fields.get(field);
    }

    private static Map<String, String> fields(Keyspace keyspace, List<String> arguments) {
        Hash hash = keyspace.read(arguments.get(1), Hash.class);
        return hash == null ? Collections.emptyMap() : hash.fields;
    }

    private static RedisReply list(
            Keyspace keyspace, List<String> arguments, Function<Map<String, String>, Collection<String>> part) {
        keyspace.chargeElements(fields(keyspace, arguments).size());
        return RedisReply.strings(part.apply(fields(keyspace, arguments)));
    }

    private static long set(Keyspace keyspace, List<String> arguments) {
        if (arguments.size() % 2 == 1) {
            throw new CommandException(
                    "ERR wrong number of arguments for '" + CommandTable.lowerCase(arguments.getFirst()) + "' command");
        }
        Hash hash = keyspace.write(arguments.get(1), Hash.class, Hash::new);
        long created = 0;
        for (int i = 2; i < arguments.size(); i += 2) {
            created += hash.put(arguments.get(i), arguments.get(i + 1)) ? 1 : 0;
        }
        keyspace.announce('h', "hset", arguments.get(1));
        return created;
    }

    private static RedisReply increment(Keyspace keyspace, List<String> arguments) {
        long increment = integerArgument(arguments.get(3));
        String old = field(keyspace, arguments.get(1), arguments.get(2));
        long value = old == null
                ? 0
                : RedisNumbers.integer(old).orElseThrow(() -> new CommandException("ERR hash value is not an integer"));
        long sum = value + increment;
        if (((value ^ sum) & (increment ^ sum)) < 0) {
            throw new CommandException("ERR increment or decrement would overflow");
        }
        keyspace.write(arguments.get(1), Hash.class, Hash::new).put(arguments.get(2), Long.toString(sum));
        keyspace.announce('h', "hincrby", arguments.get(1));
        return new RedisReply.Int(sum);
    }
}
