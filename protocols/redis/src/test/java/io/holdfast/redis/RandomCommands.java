package io.holdfast.redis;

import io.holdfast.redis.value.Xxh3;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes random commands on a few keys, with scripts of real lock libraries among them. The same seed gives the same
 * commands.
 */
final class RandomCommands {
    /**
     * Commands with placeholders: K key, V value or member, N small number, T lifetime in ms, F score, B bound of
     * scores, O name of an option. {@code OlderLevelsTest} depends on this list, so new commands go into the next one.
     */
    private static final List<String> TEMPLATES = """
            set K V
            set K V NX PX T
            SET K V px T nx
            set K V XX PX T
            set K V EX T
            set K V GET
            set K V NX GET PX T
            set K V KEEPTTL
            set K V O
            set K N
            set K V O T O
            setnx K V
            setex K T V
            psetex K T V
            getset K V
            getdel K
            get K
            get K
            strlen K
            append K V
            mget K K K
            mset K V K V
            msetnx K V K V
            incr K
            decr K
            incrby K N
            incrby K 9223372036854775807
            decrby K -9223372036854775808
            decrby K N
            del K
            del K K K
            unlink K K
            exists K K K
            type K
            expire K T
            pexpire K T
            pexpire K T O
            persist K
            ttl K
            pttl K
            keys *
            keys K
            dbsize
            echo V
            ping
            hset K V V
            hset K V N
            hset K V V V N
            hset K V V V
            hsetnx K V V
            hmset K V V
            hget K V
            hmget K V V V
            hgetall K
            hkeys K
            hvals K
            hlen K
            hexists K V
            hstrlen K V
            hdel K V V
            hincrby K V N
            lpush K V V
            rpush K V V V
            rpush K V
            lpushx K V
            rpushx K V
            lpop K
            rpop K
            lpop K N
            rpop K N
            llen K
            lindex K N
            lrange K N N
            lrange K 0 -1
            lset K N V
            lrem K N V
            ltrim K N N
            zadd K F V
            zadd K F V F V
            zadd K F V F V F V
            zadd K O F V
            zadd K O O F V
            zadd K incr F V
            zincrby K F V
            zrem K V V
            zscore K V
            zmscore K V V
            zcard K
            zcount K B B
            zrank K V
            zrevrank K V
            zrange K N N
            zrange K 0 -1 withscores
            zrange K B B byscore limit N N
            zrange K B B byscore rev withscores
            zrange K N N rev
            zrange K N N O
            zrevrange K N N
            zrangebyscore K B B
            zrangebyscore K B B withscores limit N N
            zrevrangebyscore K B B
            zremrangebyscore K B B
            zremrangebyrank K N N
            zpopmin K
            zpopmax K N
            zpopmin K N
            script exists V
            evalsha V 0
            publish K V
            nosuchcommand K V
            get
            pttl K K
            del
            """.lines().toList();

    /**
     * The commands of feature level 6, with more placeholders: A time of day, S end of a list, D database, W timeout.
     */
    private static final List<String> LATER_TEMPLATES = """
            set K V PXAT A
            set K V NX EXAT A GET
            set K V EX T PXAT A
            getex K
            getex K PX T
            getex K EXAT A
            getex K pxat A
            getex K persist
            getex K O T
            getrange K N N
            substr K N N
            expireat K A
            pexpireat K A
            pexpireat K A O
            expiretime K
            pexpiretime K
            select D
            select D
            move K D
            sadd K V
            sadd K V V V
            sadd K N N V
            srem K V V
            scard K
            sismember K V
            smismember K V V
            smembers K
            smove K K V
            spop K 0
            spop K 99
            spop K -1
            srandmember K 99
            srandmember K 0
            sinter K K
            sunion K K K
            sdiff K K
            sinterstore K K K
            sunionstore K K K
            sdiffstore K K K
            sintercard N K K
            sintercard 2 K K limit N
            sscan K 0 match V
            hscan K 0 count N
            zscan K 0 match *
            lmove K K S S
            rpoplpush K K
            lmpop 2 K K S
            lmpop N K S count N
            blpop K K W
            brpop K W
            blmove K K S S W
            brpoplpush K K W
            blmpop W 2 K K S count N
            bzpopmin K K W
            bzpopmax K W
            """.lines().toList();

    /** The commands of feature level 14, with more placeholders: L bound of names, E end of a sorted set. */
    static final List<String> REMAINING_TEMPLATES = """
            setrange K N V
            incrbyfloat K F
            incrbyfloat K N
            lcs K K
            lcs K K len
            lcs K K idx minmatchlen N withmatchlen
            hincrbyfloat K V F
            hrandfield K 99 withvalues
            hrandfield K 0 O
            linsert K before V V
            linsert K AFTER V V
            lpos K V
            lpos K V rank N count N
            lpos K V maxlen N count 0
            zadd K 0 V 0 V 0 V
            zrandmember K 99 withscores
            zrandmember K 0
            zlexcount K L L
            zrangebylex K L L
            zrevrangebylex K L L
            zrangebylex K - + limit N N
            zrange K L L bylex O
            zremrangebylex K L L
            zrangestore K K N N
            zrangestore K K B B byscore O
            zrangestore K K L L bylex
            zunion 2 K K withscores
            zunion N K K O
            zinter 2 K K weights F F withscores
            zdiff 2 K K withscores
            zunionstore K 3 K K K weights F N 2 aggregate E
            zinterstore K 2 K K weights N F
            zinterstore K 1 K aggregate E
            zdiffstore K 2 K K
            zintercard 2 K K limit N
            zmpop 2 K K E
            zmpop N K E count N
            bzmpop W 2 K K E count N
            """.lines().toList();

    /** Commands whose reply is in any order in Redis. */
    static final List<String> UNORDERED =
            List.of("keys", "smembers", "spop", "srandmember", "sinter", "sunion", "sdiff", "sscan");

    /** In seconds the first two are far in the future, and in milliseconds only the third and fourth. */
    private static final String[] TIMES_OF_DAY = {
        "4000000000", "4100000000", "4000000000000", "4100000000000", "0", "-1", "x"
    };

    private static final String[] SIDES = {"left", "LEFT", "right", "right", "x"};
    private static final String[] DATABASES = {"0", "0", "1", "1", "15", "16", "-1", "x", "9999999999"};
    private static final String[] TIMEOUTS = {"0", "1", "1", "0.5", "-1", "x"};

    private static final String[] KEYS = {"lock", "lock:2", "queue", "token"};
    private static final String[] VALUES = {
        "a",
        "owner-1",
        "owner-1",
        "owner-2",
        "owner-2:write",
        "mode",
        "read",
        "write",
        "1",
        "2",
        "0",
        "",
        "3.5",
        "\r\n\0\u00ff",
        "field"
    };
    private static final String[] NUMBERS = {"0", "1", "-1", "2", "3", "-2", "5", "10", "-10", "1.5", "x", "007", "+1"};
    private static final String[] TIMES = {"100000", "200000", "30000000", "0", "-1", "x", "9223372036854775807"};
    private static final String[] SCORES = {
        "1", "2", "2", "3", "0.1", "-1.5", "1e3", "inf", "-inf", "nan", "x", "1797717687741", "0x10", ""
    };
    private static final String[] BOUNDS = {"-inf", "+inf", "0", "1", "2", "(1", "(2", "3", "(inf", "x", "1e2", "0.1"};
    private static final String[] OPTIONS = {
        "nx", "XX", "gt", "LT", "ch", "incr", "px", "ex", "get", "keepttl", "rev", "withscores", "bogus"
    };

    private final Random random;
    private final List<String> scripts;

    private final List<String> templates = new ArrayList<>(TEMPLATES);

    RandomCommands(long seed, List<String> scripts) {
        random = new Random(seed);
        this.scripts = scripts;
    }

    /** Adds the commands of feature level 6. */
    RandomCommands withLaterCommands() {
        templates.addAll(LATER_TEMPLATES);
        templates.addAll(LATER_TEMPLATES);
        return this;
    }

    /** Adds the commands of feature level 14, and so many others that they meet values of their types. */
    RandomCommands withRemainingCommands() {
        for (int i = 0; i < 5; i++) {
            templates.addAll(REMAINING_TEMPLATES);
            templates.addAll(List.of("set K V", "rpush K V V V", "hset K V N", "zadd K F V F V", "zadd K N V N V"));
        }
        return this;
    }

    /** Adds the conditional commands of a server, so often that they meet strings. H is a digest. */
    RandomCommands withConditionsOf(ComparedServer server) {
        for (int added = 0;
                !server.templates().isEmpty() && added < 100;
                added += server.templates().size()) {
            templates.addAll(server.templates());
            templates.addAll(Collections.nCopies(server.templates().size() / 2, "set K V"));
        }
        return this;
    }

    /** Reads the scripts of lock libraries that the tests come with. */
    static List<String> libraryScripts() throws IOException {
        try (InputStream file = RandomCommands.class.getResourceAsStream("/lock-scripts.txt")) {
            String[] parts = new String(file.readAllBytes(), StandardCharsets.UTF_8).split("(?m)^=== .*\n", -1);
            List<String> scripts = new ArrayList<>();
            for (int i = 1; i < parts.length; i++) {
                scripts.add(parts[i].substring(0, parts[i].length() - 1));
            }
            return scripts;
        }
    }

    /** Reads the lines of a resource. */
    static List<String> lines(String resource) throws IOException {
        try (InputStream file = RandomCommands.class.getResourceAsStream(resource)) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        }
    }

    List<String> next() {
        return random.nextInt(3) == 0 ? script() : fill(pick(templates));
    }

    private List<String> fill(String template) {
        List<String> command = new ArrayList<>();
        for (String word : template.split(" ", -1)) {
            command.add(
                    switch (word) {
                        case "K" -> pick(KEYS);
                        case "V" -> pick(VALUES);
                        case "N" -> pick(NUMBERS);
                        case "T" -> pick(TIMES);
                        case "F" -> pick(SCORES);
                        case "B" -> pick(BOUNDS);
                        case "O" -> pick(OPTIONS);
                        case "A" -> pick(TIMES_OF_DAY);
                        case "S" -> pick(SIDES);
                        case "D" -> pick(DATABASES);
                        case "W" -> pick(TIMEOUTS);
                        case "L" -> pick(new String[] {"-", "-", "+", "+", "[a", "(a", "[owner-1", "(read", "[", "x"});
                        case "E" -> pick(new String[] {"min", "MAX", "max", "sum"});
                        case "H" -> digest();
                        default -> word;
                    });
        }
        return command;
    }

    private String digest() {
        String digest = Xxh3.digest(pick(VALUES));
        return pick(new String[] {digest, digest, digest.toUpperCase(Locale.ROOT), "z".repeat(16), "abc"});
    }

    /** A script of a library with arguments that suit it most of the time, or one that calls a random command. */
    private List<String> script() {
        List<String> command = new ArrayList<>(List.of("eval"));
        if (random.nextInt(6) == 0) {
            List<String> inner = fill(pick(templates));
            while (UNORDERED.contains(inner.getFirst())) { // Redis gives them in any order
                inner = fill(pick(templates));
            }
            String call = random.nextBoolean() ? "redis.call(unpack(ARGV))" : "redis.pcall(unpack(ARGV))";
            command.add(pick(new String[] {
                "return " + call,
                "local r = " + call + "\nreturn {r, 1}",
                "redis.call('incr', KEYS[1])\n\nlocal r = " + call + " return r",
                "return type(" + call + ")",
                "return tostring(#" + call + ")"
            }));
            command.addAll(List.of("1", pick(KEYS)));
            command.addAll(inner);
            return command;
        }
        String script = pick(scripts);
        command.add(script);
        int keys = highest(script, "KEYS") + (script.contains("ipairs(KEYS)") ? 1 + random.nextInt(3) : 0);
        command.add(Integer.toString(keys));
        for (int i = 0; i < keys; i++) {
            command.add(pick(KEYS));
        }
        int arguments = highest(script, "ARGV") + (script.contains("#ARGV") ? random.nextInt(3) : 0);
        for (int i = 1; i <= arguments; i++) {
            String argument = "ARGV\\[" + i + "\\]";
            if (Pattern.compile("call\\(" + argument).matcher(script).find()) {
                command.add("publish");
            } else if (Pattern.compile(
                            "(?i)((timeout|leaseTime) = tonumber\\(|px', |expire['\"], ?KEYS\\[\\d\\], ?|PX['\"], )"
                                    + argument)
                    .matcher(script)
                    .find()) {
                command.add(random.nextInt(20) == 0 ? pick(TIMES) : "100000");
            } else if (Pattern.compile("tonumber\\(" + argument).matcher(script).find()) {
                command.add(random.nextInt(20) == 0 ? pick(NUMBERS) : pick(new String[] {"1", "2", "3", "5"}));
            } else {
                command.add(random.nextInt(4) == 0 ? pick(VALUES) : random.nextBoolean() ? "owner-1" : "owner-2");
            }
        }
        return command;
    }

    private static int highest(String script, String table) {
        Matcher matcher = Pattern.compile(table + "\\[(\\d+)\\]").matcher(script);
        int highest = 0;
        while (matcher.find()) {
            highest = Math.max(highest, Integer.parseInt(matcher.group(1)));
        }
        return highest;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String pick(String[] choices) {
        return choices[random.nextInt(choices.length)];
    }
}
