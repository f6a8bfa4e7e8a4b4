package io.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.keyspace.Keyspace;
import io.holdfast.redis.keyspace.KeyspaceLimits;
import io.holdfast.redis.server.InMemoryCommands;
import io.holdfast.redis.server.Subscriptions;
import io.holdfast.redis.server.TestServer;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the keyspace with {@code redis-server}: random sequences of commands must get the same replies. The system
 * properties {@code redis.sequences} and {@code redis.seed} choose how many sequences run and which one is the first.
 */
class RedisComparisonIT {
    private static final int COMMANDS = 20;

    /** Remaining lifetimes differ by the time that the commands took. */
    private static final long TIME_TOLERANCE_MILLIS = 20_000;

    /** Faster than {@code FLUSHALL}, which also gives memory back. */
    private static final String DELETE_ALL =
            "for _, key in ipairs(redis.call('keys', '*')) do redis.call('del', key) end";

    /** Redis has no limit on steps. */
    private static final KeyspaceLimits LIMITS =
            new KeyspaceLimits(1L << 30, 1_000, 100_000_000, 1_000_000_000, 10_000);

    @TempDir
    Path folder;

    @Test
    void random_sequences_get_the_same_replies() throws Exception {
        int sequences = Integer.getInteger("redis.sequences", 300);
        long firstSeed = Long.getLong("redis.seed", 1);
        List<String> scripts = RandomCommands.libraryScripts();
        try (RealRedis redis = RealRedis.start(folder);
                RespConnection connection = new RespConnection(redis.port)) {
            List<String> differences = new ArrayList<>();
            for (long seed = firstSeed; seed < firstSeed + sequences && differences.size() < 10; seed++) {
                RandomCommands random = new RandomCommands(seed, scripts);
                List<List<String>> commands = new ArrayList<>(List.of(List.of("eval", DELETE_ALL, "0")));
                for (int i = 0; i < COMMANDS; i++) {
                    commands.add(random.next());
                }
                connection.send(commands);
                connection.readReply();
                Keyspace keyspace = new Keyspace(LIMITS, new TokenCounter(0));
                boolean equal = true;
                for (int i = 1; i < commands.size(); i++) {
                    RedisReply expected = connection.readReply();
                    RedisReply actual = keyspace.execute(0, commands.get(i), Budget.strict())
                            .reply();
                    if (sequences == 1) {
                        System.out.println(commands.get(i) + "\n  " + expected + "\n  " + actual);
                    }
                    if (comparesTimes(commands.get(i))) {
                        equal = false; // one millisecond decides
                    }
                    if (equal && !same(sorted(commands.get(i), expected), sorted(commands.get(i), actual))) {
                        equal = false; // what follows may differ for the same reason
                        differences.add("seed " + seed + ", command " + i + " " + commands.get(i) + "\n  Redis:    "
                                + expected + "\n  Holdfast: " + actual);
                    }
                }
            }
            assertThat(differences).as("differences").isEmpty();
        }
    }

    /** Commands that a server answers without its keys, or that depend on the connection. */
    private static final List<String> SERVER_COMMANDS = """
            select 0
            select 99
            select x
            select
            client getname
            client setname me
            client
            hello 9
            hello x
            auth secret
            readonly x y z
            cluster info
            echo
            ping a b
            ping a
            evalsha 0000000000000000000000000000000000000000 0
            script exists a b""".lines().toList();

    private static final List<String> TRANSACTION_COMMANDS =
            List.of("multi", "multi", "multi", "exec", "exec", "discard", "watch lock", "watch", "unwatch", "nosuch");

    private static final List<String> SUBSCRIPTION_COMMANDS = List.of(
            "subscribe channel", "unsubscribe channel", "unsubscribe", "punsubscribe", "psubscribe c*", "subscribe");

    @Test
    void the_server_writes_the_same_replies_in_both_versions_of_the_protocol() throws Exception {
        List<String> differences = new ArrayList<>();
        List<String> scripts = RandomCommands.libraryScripts();
        Subscriptions subscriptions = new Subscriptions();
        InMemoryCommands commands = new InMemoryCommands(subscriptions);
        try (RealRedis redis = RealRedis.start(folder);
                TestServer door = new TestServer(1 << 20, commands, subscriptions)) {
            for (int seed = 0; seed < 150 && differences.size() < 10; seed++) {
                RandomCommands random = new RandomCommands(seed, scripts);
                Random choice = new Random(seed);
                try (RespConnection expected = new RespConnection(redis.port);
                        RespConnection actual = new RespConnection(door.port())) {
                    String version = seed % 2 == 0 ? "3" : "2";
                    expected.call("HELLO", version);
                    actual.call("HELLO", version);
                    List<String> others = new ArrayList<>(SERVER_COMMANDS);
                    others.addAll(seed % 4 < 2 ? TRANSACTION_COMMANDS : SUBSCRIPTION_COMMANDS);
                    boolean equal = true;
                    for (int i = 0; i < COMMANDS && equal; i++) {
                        List<String> command = choice.nextInt(3) == 0
                                ? List.of(others.get(choice.nextInt(others.size()))
                                        .split(" ", -1))
                                : random.next();
                        expected.send(List.of(command));
                        actual.send(List.of(command));
                        RedisReply reply = sorted(command, expected.readReply());
                        RedisReply other = sorted(command, actual.readReply());
                        equal = same(reply, other);
                        if (!equal) {
                            differences.add("seed " + seed + ", version " + version + " " + command + "\n  Redis:    "
                                    + reply + "\n  Holdfast: " + other);
                        }
                    }
                    expected.call("RESET");
                    expected.call("EVAL", DELETE_ALL, "0");
                    actual.call("RESET");
                    actual.call("EVAL", DELETE_ALL, "0");
                }
            }
        }
        assertThat(differences).as("differences").isEmpty();
    }

    @Test
    void lines_of_lua_get_the_same_results() throws Exception {
        List<String> lines;
        try (InputStream file = RedisComparisonIT.class.getResourceAsStream("/lua-lines.txt")) {
            lines = new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        }
        List<String> differences = new ArrayList<>();
        try (RealRedis redis = RealRedis.start(folder);
                RespConnection connection = new RespConnection(redis.port)) {
            Keyspace keyspace = new Keyspace(LIMITS, new TokenCounter(0));
            for (String line : lines) {
                List<String> command = List.of("eval", line, "1", "key", "argument", "2");
                connection.send(List.of(command));
                RedisReply expected = connection.readReply();
                RedisReply actual =
                        keyspace.execute(0, command, Budget.strict()).reply();
                if (!same(expected, actual)) {
                    differences.add(line + "\n  Redis:    " + expected + "\n  Holdfast: " + actual);
                }
            }
        }
        assertThat(differences).as("differences").isEmpty();
    }

    /** Whether a command, perhaps one within a script, changes a deadline only if the new one is later or earlier. */
    private static boolean comparesTimes(List<String> command) {
        return (command.contains("expire") || command.contains("pexpire"))
                && (command.contains("gt") || command.contains("LT"));
    }

    /** Sorts the reply to {@code KEYS}, which Redis gives in any order. */
    private static RedisReply sorted(List<String> command, RedisReply reply) {
        return command.getFirst().equals("keys") && reply instanceof RedisReply.Array array
                ? new RedisReply.Array(array.items().stream()
                        .sorted(Comparator.comparing(Object::toString))
                        .toList())
                : reply;
    }

    /** Whether two numbers can be remaining lifetimes that were read at slightly different times. */
    private static boolean isSameTime(double one, double other) {
        return Math.min(one, other) > 2 * TIME_TOLERANCE_MILLIS && Math.abs(one - other) < TIME_TOLERANCE_MILLIS;
    }

    /** Compares replies; the keyspace gives types that only version 3 of the protocol shows. */
    private static boolean same(RedisReply expected, RedisReply actual) {
        return switch (actual) {
            case RedisReply.Decimal number
            when expected instanceof RedisReply.Bulk ->
                same(expected, new RedisReply.Bulk(RedisNumbers.text(number.value(), 17)));
            case RedisReply.Bulk text
            when expected instanceof RedisReply.Bulk other ->
                text.equals(other)
                        || isSameTime(
                                RedisNumbers.decimal(text.value()).orElse(0),
                                RedisNumbers.decimal(other.value()).orElse(0));
            case RedisReply.Mapping mapping
            when expected instanceof RedisReply.Mapping other ->
                same(new RedisReply.Array(other.items()), new RedisReply.Array(mapping.items()));
            case RedisReply.Mapping mapping -> same(expected, new RedisReply.Array(mapping.items()));
            case RedisReply.Pairs pairs -> same(expected, new RedisReply.Array(pairs.items()));
            case RedisReply.Int number
            when expected instanceof RedisReply.Int other ->
                number.equals(other) || isSameTime((double) number.value(), (double) other.value());
            case RedisReply.Array array
            when expected instanceof RedisReply.Array other -> {
                boolean equal = array.items().size() == other.items().size();
                for (int i = 0; equal && i < array.items().size(); i++) {
                    equal = same(other.items().get(i), array.items().get(i));
                }
                yield equal;
            }
            default -> actual.equals(expected);
        };
    }
}
