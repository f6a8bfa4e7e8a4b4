package io.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.redis.keyspace.BlockingCommands;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.Keyspace;
import io.holdfast.redis.keyspace.KeyspaceLimits;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.keyspace.RedisCommand;
import io.holdfast.redis.server.InMemoryCommands;
import io.holdfast.redis.server.Subscriptions;
import io.holdfast.redis.server.TestServer;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.support.server.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares the keyspace with each {@link ComparedServer}: random sequences of commands must get the same replies. The
 * system properties {@code redis.sequences} and {@code redis.seed} choose how many sequences run and which one is the
 * first; also for the generated programs.
 */
class RedisComparisonIT {
    private static final int COMMANDS = 20;
    private final int sequences =
            Integer.getInteger("redis.sequences", Boolean.getBoolean("holdfast.nightly") ? 5_000 : 250);
    private final long firstSeed = Long.getLong("redis.seed", 1);

    /** Remaining lifetimes differ by the time that the commands took. */
    private static final long TIME_TOLERANCE_MILLIS = 20_000;

    /** Faster than {@code FLUSHALL}, which also gives memory back. */
    private static final String DELETE_ALL =
            "for _, db in ipairs({0, 1, 15}) do redis.call('select', db) for _, key in ipairs(redis.call('keys', '*')) do redis.call('del', key) end end";

    /** Redis has no limit on steps. */
    private static final KeyspaceLimits LIMITS =
            new KeyspaceLimits(1L << 30, 1_000, 100_000_000, 1_000_000_000, 10_000);

    @TempDir
    Path folder;

    /** Each sequence is one transaction in both servers, so that blocking commands do not wait and no key expires. */
    @ParameterizedTest
    @EnumSource
    void random_sequences_get_the_same_replies_and_notifications(ComparedServer server) throws Exception {
        List<String> scripts = RandomCommands.libraryScripts();
        try (RedisServer redis = server.start(folder);
                RespConnection connection = new RespConnection(redis.port());
                RespConnection listener = new RespConnection(redis.port())) {
            connection.call("CONFIG", "SET", "notify-keyspace-events", "KAn");
            listener.call("PSUBSCRIBE", "__keyspace@*");
            List<String> differences = new ArrayList<>();
            for (long seed = firstSeed; seed < firstSeed + sequences && differences.size() < 10; seed++) {
                RandomCommands random =
                        new RandomCommands(seed, scripts).withLaterCommands().withConditionsOf(server);
                // Later servers have other texts and orders for some of these commands.
                if (server == ComparedServer.REDIS_7 && seed % 2 == 0) {
                    random = random.withRemainingCommands();
                }
                List<List<String>> commands = new ArrayList<>();
                while (commands.size() < COMMANDS) {
                    List<String> command = random.next();
                    if (isComparable(command) && !server.hasChanged(command)) {
                        commands.add(command);
                    }
                }
                String difference = lasting(() -> compare(server, commands, connection, listener));
                RedisTable store = new RedisTable(FeatureLevel.NEWEST);
                store.apply(List.of(RedisTable.command(RedisTable.transaction(commands))));
                store.restart();

                if (!difference.isEmpty()) {
                    differences.add("seed " + seed + ": " + difference);
                }
            }
            assertNone(differences);
        }
    }

    /**
     * Repeats a comparison that finds a difference, because a millisecond can pass in one server and not in the other.
     */
    private static String lasting(Callable<String> comparison) throws Exception {
        String difference = comparison.call();
        for (int i = 0; i < 20 && !difference.isEmpty(); i++) {
            difference = comparison.call();
        }
        return difference;
    }

    private static String compare(
            ComparedServer server, List<List<String>> commands, RespConnection connection, RespConnection listener)
            throws IOException {
        Keyspace keyspace = new Keyspace(LIMITS, new TokenCounter(0).withRealClock());
        keyspace.execute(0, List.of("holdfast.notifications", "KAn"), Budget.strict());
        Keyspace.Result actual = keyspace.execute(0, RedisTable.transaction(commands), Budget.strict());
        if (actual.reply() instanceof RedisReply.ErrorReply error
                && error.text().contains("units of work")) {
            System.out.println("Not compared, because Redis has no budget: " + error.text());
            return "";
        }
        String difference = firstDifference(
                server, commands, runInRedis(connection, commands), ((RedisReply.Array) actual.reply()).items());
        List<KeyspaceMessage> expected =
                notifications(listener).stream().map(server::comparable).toList();
        List<KeyspaceMessage> sent = actual.messages().stream()
                .filter(it -> it instanceof KeyspaceMessage.Published published
                        && published.channel().startsWith("__key"))
                .map(server::comparable)
                .toList();
        if (difference.isEmpty() && !expected.equals(sent)) {
            difference = "notifications\n  Redis:    " + expected + "\n  Holdfast: " + sent;
        }
        return difference;
    }

    /** Leaves out commands that Redis refuses before EXEC, and those whose result depends on a millisecond. */
    private static boolean isComparable(List<String> command) {
        RedisCommand found = CommandTable.COMMANDS.get(CommandTable.lowerCase(command.getFirst()));
        // Redis removes a key that is set with a time in the past only at the next access.
        boolean isOver = Collections.indexOfSubList(command, List.of("PXAT", "4000000000")) >= 0
                || Collections.indexOfSubList(command, List.of("PXAT", "4100000000")) >= 0;
        return found != null && found.accepts(command.size()) && !comparesTimes(command) && !isOver;
    }

    /**
     * Runs commands as a transaction on empty databases, and marks their notifications with a first and last message.
     */
    private static List<? extends RedisReply> runInRedis(RespConnection connection, List<List<String>> commands)
            throws IOException {
        List<List<String>> all = new ArrayList<>(List.of(
                List.of("select", "0"),
                List.of("eval", DELETE_ALL, "0"),
                List.of("publish", "__keyspace@first", ""),
                List.of("multi")));
        all.addAll(commands);
        all.addAll(List.of(List.of("exec"), List.of("publish", "__keyspace@last", "")));
        connection.send(all);
        List<RedisReply> replies = new ArrayList<>();
        while (replies.size() < all.size()) {
            replies.add(connection.readReply());
        }
        return ((RedisReply.Array) replies.get(all.size() - 2)).items();
    }

    private static List<KeyspaceMessage> notifications(RespConnection listener) throws IOException {
        List<KeyspaceMessage> messages = new ArrayList<>();
        while (true) {
            List<? extends RedisReply> parts = ((RedisReply.Array) listener.readReply()).items();
            String channel = ((RedisReply.Bulk) parts.get(2)).value();
            switch (channel) {
                case "__keyspace@first" -> messages.clear();
                case "__keyspace@last" -> {
                    return messages;
                }
                default ->
                    messages.add(new KeyspaceMessage.Published(channel, ((RedisReply.Bulk) parts.get(3)).value()));
            }
        }
    }

    private static String firstDifference(
            ComparedServer server,
            List<List<String>> commands,
            List<? extends RedisReply> expected,
            List<? extends RedisReply> actual) {
        for (int i = 0; i < commands.size(); i++) {
            List<String> command = commands.get(i);
            UnaryOperator<RedisReply> comparable =
                    reply -> sorted(command, server.hasSameErrors(command) ? reply : withoutErrorTexts(reply));
            if (!same(comparable.apply(expected.get(i)), comparable.apply(actual.get(i)))) {
                return "command " + i + " " + commands.get(i) + "\n  Redis:    " + expected.get(i) + "\n  Holdfast: "
                        + actual.get(i);
            }
        }
        return "";
    }

    /** XXH3 has one algorithm for each range of lengths, and the last one has blocks of 1,024 bytes. */
    @Test
    void strings_of_each_length_have_the_same_digest() throws Exception {
        Keyspace keyspace = new Keyspace(LIMITS, new TokenCounter(0));
        Random random = new Random(firstSeed);
        StringBuilder value = new StringBuilder();
        try (RedisServer redis = ComparedServer.CURRENT_REDIS.start(folder);
                RespConnection connection = new RespConnection(redis.port())) {
            for (; value.length() < 2_200; value.append((char) random.nextInt(256))) {
                connection.call("SET", "key", value.toString());
                keyspace.execute(0, List.of("SET", "key", value.toString()), Budget.strict());

                assertThat(keyspace.execute(0, List.of("DIGEST", "key"), Budget.strict())
                                .reply())
                        .as("%d bytes", value.length())
                        .isEqualTo(connection.call("DIGEST", "key"));
            }
        }
    }

    @Test
    void generated_programs_get_the_same_results() throws Exception {
        assertSameResults(
                LongStream.range(firstSeed, firstSeed + sequences).mapToObj(seed -> new RandomPrograms(seed).next()));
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
            script exists a b
            select 1
            eval_ro return(redis.call('set','lock',1)) 0
            eval_ro return(redis.call('get','lock')) 0
            client getredir
            client trackinginfo
            client caching yes
            client caching no""".lines().toList();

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
        try (RedisServer redis = ComparedServer.REDIS_7.start(folder);
                TestServer protocolPort = new TestServer(1 << 20, commands, subscriptions)) {
            for (int seed = 0; seed < 150 && differences.size() < 10; seed++) {
                int present = seed;
                String difference = lasting(() -> compareServers(present, scripts, redis.port(), protocolPort.port()));
                if (!difference.isEmpty()) {
                    differences.add("seed " + seed + ": " + difference);
                }
            }
        }
        assertNone(differences);
    }

    private static String compareServers(int seed, List<String> scripts, int redisPort, int port) throws IOException {
        RandomCommands random = new RandomCommands(seed, scripts).withLaterCommands();
        if (seed % 3 == 0) {
            random = random.withRemainingCommands();
        }
        Random choice = new Random(seed);
        try (RespConnection expected = new RespConnection(redisPort);
                RespConnection actual = new RespConnection(port)) {
            for (RespConnection each : List.of(expected, actual)) {
                each.call("EVAL", DELETE_ALL, "0");
                each.call("HELLO", seed % 2 == 0 ? "3" : "2");
            }
            boolean hasTransactions = seed % 4 < 2;
            List<String> others = new ArrayList<>(SERVER_COMMANDS);
            others.addAll(hasTransactions ? TRANSACTION_COMMANDS : SUBSCRIPTION_COMMANDS);
            String difference = "";
            for (int i = 0; i < COMMANDS && difference.isEmpty(); i++) {
                List<String> command = choice.nextInt(3) == 0
                        ? List.of(others.get(choice.nextInt(others.size())).split(" ", -1))
                        : random.next();
                // The replies inside that of EXEC are not sorted.
                boolean hasAnyOrder = hasTransactions && RandomCommands.UNORDERED.contains(command.getFirst());
                if (!hasAnyOrder
                        && !BlockingCommands.contains(command.getFirst())
                        && (!command.contains("PXAT") || isComparable(command))) {
                    expected.send(List.of(command));
                    actual.send(List.of(command));
                    difference = firstDifference(
                            ComparedServer.REDIS_7,
                            List.of(command),
                            List.of(expected.readReply()),
                            List.of(actual.readReply()));
                }
            }
            expected.call("RESET");
            actual.call("RESET");
            return difference;
        }
    }

    @Test
    void each_command_of_redis_7_for_the_five_types_exists_with_the_same_arity() throws Exception {
        try (RedisServer redis = ComparedServer.REDIS_7.start(folder);
                RespConnection connection = new RespConnection(redis.port())) {
            for (String type : List.of("string", "hash", "list", "set", "sortedset")) {
                var names = (RedisReply.Array) connection.call("ACL", "CAT", type);
                assertThat(names.items()).as(type).hasSizeGreaterThan(10);
                for (RedisReply item : names.items()) {
                    String name = ((RedisReply.Bulk) item).value();
                    var info = (RedisReply.Array) connection.call("COMMAND", "INFO", name);
                    RedisReply arity =
                            ((RedisReply.Array) info.items().getFirst()).items().get(1);
                    // SORT works on several types, and can read any key through its patterns.
                    if (!name.startsWith("sort")) {
                        assertThat(CommandTable.COMMANDS.get(name))
                                .as(name)
                                .returns(arity, it -> new RedisReply.Int(it.arity()));
                    }
                }
            }
        }
    }

    @Test
    void lines_of_lua_get_the_same_results() throws Exception {
        assertSameResults(Stream.concat(
                RandomCommands.lines("/lua-lines.txt").stream(), RandomCommands.lines("/lua-library.txt").stream()));
    }

    @Test
    void flags_of_scripts_have_the_same_effect() throws Exception {
        assertSameResults(Stream.of(
                        "#!lua",
                        "#!lua flags=no-writes,allow-oom",
                        "#!lua flags=",
                        "#!lua flags=x",
                        "#!lua name=x",
                        "#!js")
                .map(line -> line + "\nreturn redis.call('set', KEYS[1], 1)"));
    }

    private void assertSameResults(Stream<String> scripts) throws Exception {

        List<String> differences = new ArrayList<>();
        try (RedisServer redis = ComparedServer.REDIS_7.start(folder);
                RespConnection connection = new RespConnection(redis.port())) {
            Keyspace keyspace = new Keyspace(LIMITS, new TokenCounter(0).withRealClock());
            int count = 0;
            for (Iterator<String> each = scripts.iterator(); each.hasNext() && differences.size() < 10; ) {
                String line = each.next();
                if (++count % 1_000 == 0) {
                    connection.call("SCRIPT", "FLUSH");
                }
                List<String> command = List.of("eval", line, "1", "key", "argument", "2");
                connection.send(List.of(command));
                RedisReply expected = connection.readReply();
                RedisReply actual =
                        keyspace.execute(0, command, Budget.strict()).reply();
                if (!same(expected, actual)) {
                    differences.add(describe(line, expected, actual));
                }
            }
        }
        assertNone(differences);
    }

    /** Shows a script and its results. Of a generated program, it shows the first statement with different results. */
    private static String describe(String script, RedisReply expected, RedisReply actual) {
        List<String> statements =
                script.lines().filter(line -> line.startsWith("note(")).toList();
        if (!statements.isEmpty()
                && expected instanceof RedisReply.Array one
                && actual instanceof RedisReply.Array other) {
            var notes = ((RedisReply.Array) one.items().getFirst()).items();
            var otherNotes = ((RedisReply.Array) other.items().getFirst()).items();
            for (int i = 0; i < statements.size(); i++) {
                if (!same(notes.get(i), otherNotes.get(i))) {
                    return statements.get(i) + "\n  Redis:    " + notes.get(i) + "\n  Holdfast: " + otherNotes.get(i);
                }
            }
        }
        return script.lines().reduce("", (first, last) -> last) + "\n  Redis:    " + expected + "\n  Holdfast: "
                + actual;
    }

    private static void assertNone(List<String> differences) {
        differences.forEach(System.out::println); // the message of a failure is cut off
        assertThat(differences).as("differences").isEmpty();
    }

    /** Whether a command, perhaps one within a script, changes a deadline only if the new one is later or earlier. */
    private static boolean comparesTimes(List<String> command) {
        return (command.contains("expire") || command.contains("pexpire") || command.contains("pexpireat"))
                && (command.contains("gt") || command.contains("LT"));
    }

    private static RedisReply withoutErrorTexts(RedisReply reply) {
        return switch (reply) {
            case RedisReply.ErrorReply error ->
                new RedisReply.ErrorReply(error.text().split(" ", 2)[0]);
            case RedisReply.Array array ->
                new RedisReply.Array(array.items().stream()
                        .map(RedisComparisonIT::withoutErrorTexts)
                        .toList());
            default -> reply;
        };
    }

    /** Sorts a reply that Redis gives in any order. */
    private static RedisReply sorted(List<String> command, RedisReply reply) {
        return RandomCommands.UNORDERED.contains(command.getFirst()) ? sorted(reply) : reply;
    }

    private static RedisReply sorted(RedisReply reply) {
        Function<List<? extends RedisReply>, List<RedisReply>> sort = items -> items.stream()
                .map(RedisComparisonIT::sorted)
                .sorted(Comparator.comparing(Object::toString))
                .toList();
        return switch (reply) {
            case RedisReply.Array array -> new RedisReply.Array(sort.apply(array.items()));
            case RedisReply.Members members -> new RedisReply.Members(sort.apply(members.items()));
            default -> reply;
        };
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
            case RedisReply.Members members
            when expected instanceof RedisReply.Array -> same(expected, new RedisReply.Array(members.items()));
            case RedisReply.Bool condition
            when expected instanceof RedisReply.Int -> expected.equals(RedisReply.of(condition.value()));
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
