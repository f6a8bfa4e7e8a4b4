package io.holdfast.redis;

import static io.holdfast.redis.RedisTable.command;
import static io.holdfast.redis.RedisTable.error;
import static io.holdfast.redis.RedisTable.repeating;
import static io.holdfast.redis.RedisTable.reply;
import static io.holdfast.redis.RedisTable.transaction;
import static io.holdfast.support.port.KeyspaceTable.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No command takes much time or memory, and one that is refused changes nothing (invariant I8). */
class CommandBudgetTest {
    private static final String REFUSED = "refused, nothing was changed";
    private static final String LARGE = "local s = string.rep('1', 1000000) local t = {} ";
    private static final List<String> READ_LIST = List.of("LRANGE", "jobs", "0", "-1");

    private final RedisTable redis = new RedisTable(ReplayLevels.BUDGETS);
    private final RedisTable older = new RedisTable(ReplayLevels.KEYSPACES);

    private static void fillList(RedisTable store) {
        store.run(repeating(1_000, "RPUSH", "jobs", "x".repeat(1_000)));
    }

    @ParameterizedTest
    @ValueSource(ints = {ReplayLevels.ZOOKEEPER, ReplayLevels.REDIS_EXPIRY_PER_ENTRY})
    void the_commands_of_an_entry_do_not_multiply_its_expiry(int featureLevel) {
        RedisTable store = new RedisTable(featureLevel);
        for (int i = 0; i < 5_000; i++) {
            store.run("SET", "no lock\n" + i, "v", "PX", "10");
        }
        store.nowNanos += RedisTable.SECOND;

        List<Outcome> outcomes = store.apply(
                List.of(RedisTable.command(List.of("GET", "no lock\n4999")), RedisTable.command(List.of("DBSIZE"))));

        assertThat(RedisTable.reply(outcomes.get(0))).isEqualTo(RedisReply.NULL);
        assertThat(RedisTable.reply(outcomes.get(1)))
                .isEqualTo(new RedisReply.Int(featureLevel == ReplayLevels.REDIS_EXPIRY_PER_ENTRY ? 4_000 : 2_000));
    }

    @Test
    void a_reply_that_is_too_large_is_refused_with_the_limit() {
        redis.run("SET", "v", "x".repeat(60_000));

        assertThat(error(redis.run(repeating(9_000, "MGET", "v"))))
                .isEqualTo(
                        "ERR command refused, nothing was changed: its reply and messages have more than 8388608 bytes; send smaller commands");
        assertThat(redis.run(repeating(100, "MGET", "v"))).isInstanceOf(RedisReply.Array.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "table.insert({}, -math.huge, 'x')",
                LARGE + "for i = 1, 1000 do t[i] = s:sub(i) end",
                LARGE + "for i = 1, 1000 do t[i] = s:upper() end",
                LARGE + "for i = 1, 1000 do t[i] = s:lower() end",
                LARGE + "for i = 1, 1000 do t[i] = s:reverse() end",
                LARGE + "for i = 1, 1000 do t[i] = {s:byte(1, -1)} end",
                LARGE + "for i = 1, 1000 do t[i] = redis.error_reply(s) end",
                LARGE + "for i = 1, 1000 do redis.sha1hex(s) end",
                LARGE + "for i = 1, 1000 do tonumber(s) end",
                LARGE + "for i = 1, 1000 do tonumber(s, 16) end",
                LARGE + "for i = 1, 1000 do t[1] = s + 1 end",
                LARGE + "local u = s .. '' for i = 1, 1000 do t[1] = s == u end",
                LARGE + "for i = 1, 1000 do t[1] = s < s end",
                LARGE + "for i = 1, 1000 do t[s] = i end",
                LARGE + "local e = {err = s .. '\\n'} for i = 1, 1000 do t[i] = e end return t",
                LARGE + "t = {s:byte(1, 100000)} for i = 1, 1000 do for k in pairs(t) do break end end",
                LARGE + "redis.call('set', 'a', s) for i = 1, 1000 do redis.call('append', 'a', 'x') end",
                "redis.call('set', string.rep('a', 20000), 1) redis.call('keys', '*' .. string.rep('a', 10000) .. 'b')",
                "for i = 1, 5000 do redis.call('lrem', 'jobs', 0, 'x') end",
            })
    void an_expensive_script_is_undone(String script) {
        fillList(redis);
        redis.run("HSET", "hash", "a", "1", "b", "2");
        var before = redis.keys();
        String changes = "redis.call('hdel', 'hash', 'a') redis.call('lpop', 'jobs') redis.call('set', 'new', 1)"
                + " redis.call('publish', 'channel', 'x') ";

        Outcome outcome = redis.apply(List.of(command(List.of("EVAL", changes + script, "0"))))
                .getFirst();

        assertThat(error(reply(outcome))).contains(REFUSED, "it needs more than");
        assertThat(((Outcome.KeyspaceReply) outcome).messages()).isEmpty();
        assertThat(redis.keys()).isEqualTo(before);
        assertThat(redis.table.lock(new LockName("new"), 0)).isEmpty();
    }

    @Test
    void unpack_ends_at_the_greatest_index() {
        assertThat(redis.run("EVAL", "return unpack({}, 2147483647, 2147483647)", "0"))
                .isEqualTo(RedisReply.NULL);
    }

    @Test
    void a_name_means_the_innermost_variable_whose_block_has_not_ended() {
        String script = "local a, a = 0, 1 local t = {} do local a = 2 for a = 3, 3 do t[1] = a end t[2] = a end"
                + " for _, a in ipairs({4}) do t[3] = a end do local KEYS = 5 end t[4] = a t[5] = #KEYS"
                + " return table.concat(t)";

        assertThat(redis.run("EVAL", script, "0")).isEqualTo(new RedisReply.Bulk("32410"));
    }

    @Test
    void a_transaction_has_one_budget_and_is_undone_as_a_whole() {
        fillList(redis);
        redis.run("ZADD", "set", "1", "a", "2", "b");
        var before = redis.keys();
        List<String> publish = List.of("EVAL", "redis.call('publish', 'c', string.rep('x', 1000000))", "0");
        List<String> count = List.of("EVAL", "for i = 1, 90000 do end", "0");

        for (List<String> repeated : List.of(READ_LIST, publish, count)) {
            List<List<String>> commands = new ArrayList<>(List.of(
                    List.of("PEXPIRE", "set", "5000"),
                    List.of("ZPOPMIN", "set"),
                    List.of("RPOP", "jobs"),
                    List.of("EVAL", "redis.call('del', 'set')", "0"),
                    List.of("SET", "new", "x")));
            commands.addAll(Collections.nCopies(20, repeated));

            assertThat(error(redis.run(transaction(commands)))).contains(REFUSED);
            assertThat(redis.keys()).isEqualTo(before);
        }
    }

    @Test
    void an_entry_defers_all_keyspace_commands_after_its_budget_but_no_others() {
        fillList(redis);
        List<Command> entry = new ArrayList<>(Collections.nCopies(1_000, command(READ_LIST)));
        entry.add(command(List.of("SET", "late", "x")));
        entry.add(new Command.Acquire(new LeaseOwner.OneShot("A"), new LockName("a"), redis.request(), SECOND, 0, ""));

        List<Outcome> outcomes = redis.apply(entry);

        assertThat(outcomes.subList(0, 5)).allMatch(it -> reply(it) instanceof RedisReply.Array);
        assertThat(outcomes.subList(5, 1_001)).allMatch(Outcome.Deferred.class::isInstance);
        assertThat(outcomes.getLast()).isInstanceOf(Outcome.Granted.class);
        assertThat(redis.number("EXISTS", "late")).isZero();
    }

    @Test
    void an_older_cluster_executes_every_command_and_drops_only_large_output() {
        fillList(older);
        List<Command> entry = new ArrayList<>(Collections.nCopies(1_000, command(READ_LIST)));
        entry.add(command(transaction(List.of(List.of("SET", "late", "x"), READ_LIST))));
        entry.add(command(List.of("GET", "late")));

        List<Outcome> outcomes = older.apply(entry);

        assertThat(reply(outcomes.getFirst())).isInstanceOf(RedisReply.Array.class);
        assertThat(error(reply(outcomes.get(1_000)))).startsWith("ERR the command was executed, but its reply");
        assertThat(reply(outcomes.getLast())).isEqualTo(new RedisReply.Bulk("x"));
    }

    @Test
    void an_older_cluster_refuses_only_scripts_that_its_older_nodes_do_not_survive() {
        assertThat(error(older.run("EVAL", "table.insert({}, -math.huge, 'x')", "0")))
                .contains(REFUSED);
        assertThat(older.number("EVAL", LARGE + "for i = 1, 1000 do t[1] = s:sub(i) end return #t", "0"))
                .as("a script that copies much and holds little")
                .isOne();
        assertThat(older.number("EVAL", LARGE + "for i = 1, 50 do t[i] = s:sub(i) end return #t", "0"))
                .isEqualTo(50);
    }

    @Test
    void a_value_has_a_limit() {
        List<String> push = repeating(50, "RPUSH", "jobs", "x".repeat(1_000));
        long length = 0;
        RedisReply reply = redis.run(push);
        for (; reply instanceof RedisReply.Int number && length < 20_000; reply = redis.run(push)) {
            length = number.value();
        }

        assertThat(error(reply)).contains("the value of a key can take at most 8388608 bytes");
        assertThat(redis.number("LLEN", "jobs")).isEqualTo(length);
        assertThat(((RedisReply.Array) redis.run("LPOP", "jobs", "99999")).items())
                .hasSize((int) length);
    }

    @Test
    void a_full_store_refuses_growth_and_lets_holders_renew_and_release() {
        redis.run("SET", "text", "owner", "PX", "5000");
        redis.run("HSET", "reentrant", "owner", "9");
        fillList(redis);
        redis.apply(List.of(new Command.SetLimit(Limit.STORE_MIB, 1, redis.request())));
        redis.restart();
        var before = redis.keys();

        for (List<String> growing : List.of(
                List.of("SET", "new", "x"),
                List.of("RPUSH", "jobs", "x"),
                List.of("HSET", "reentrant", "other", "1"),
                List.of("APPEND", "text", "x".repeat(100)),
                List.of("EVAL", "redis.call('rpush', 'jobs', 1)", "0"))) {
            assertThat(error(redis.run(growing)))
                    .startsWith("OOM limit reached: ")
                    .contains("store-mib");
        }
        assertThat(redis.keys()).isEqualTo(before);

        assertThat(redis.run("SET", "text", "owner", "XX", "PX", "9000")).isEqualTo(RedisReply.OK);
        assertThat(redis.number("HOLDFAST.LOCK", "text", "owner", "PX", "9000")).isPositive();
        assertThat(redis.number("HINCRBY", "reentrant", "owner", "1")).isEqualTo(10);
        String releaseWithLatch =
                "redis.call('set', 'unlock_latch:{reentrant}', 1, 'px', 500) return redis.call('del', 'reentrant')";
        assertThat(redis.number("EVAL", releaseWithLatch, "0")).isOne();
        assertThat(redis.run("LPOP", "jobs")).isInstanceOf(RedisReply.Bulk.class);
        assertThat(redis.number("DEL", "jobs")).isOne();
        assertThat(redis.run("SET", "new", "x")).isEqualTo(RedisReply.OK);
    }

    @Test
    void a_full_store_has_a_reserve_for_releases_that_create_a_key() {
        redis.apply(List.of(new Command.SetLimit(Limit.STORE_MIB, 1, redis.request())));
        redis.run("SET", "text", "owner");
        redis.run("HSET", "reentrant", "owner", "2");
        for (int i = 0; i < 1_000; i++) {
            redis.acquire("fill/" + "x".repeat(400) + i, "A".repeat(100));
            redis.run("SET", "fill/" + i, "x");
        }
        String withLatch =
                "redis.call('set', KEYS[2], 0, 'px', 500) return redis.call('hincrby', KEYS[1], ARGV[1], -1)";
        String withSignal = "redis.call('lpush', KEYS[2], 1) return redis.call('del', KEYS[1])";
        String large = "redis.call('set', KEYS[2], string.rep('x', 10000))";

        assertThat(error(redis.run("EVAL", withLatch, "2", "reentrant", "latch", "stranger")))
                .startsWith("OOM ");
        assertThat(error(redis.run("EVAL", large, "2", "reentrant", "latch", "owner")))
                .startsWith("OOM ");
        assertThat(redis.run("EVAL", withLatch, "2", "reentrant", "latch", "owner"))
                .isEqualTo(new RedisReply.Int(1));
        assertThat(redis.run("EVAL", withSignal, "2", "text", "signal", "owner"))
                .isEqualTo(new RedisReply.Int(1));

        for (int i = 0; i < 5_000; i++) {
            redis.run("EVAL", withLatch, "2", "reentrant", "x".repeat(500) + i, "owner");
        }
        assertThat(redis.table.bytes()).as("the reserve is limited").isBetween(8L << 20, 10L << 20);
    }

    /** Takes many minutes if each SCAN visits all keys. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @Tag("slow")
    void a_scan_visits_only_the_keys_that_it_is_charged_for() {
        for (int i = 0; i < 10; i++) {
            redis.run("EVAL", "for i = 1, 5000 do redis.call('set', ARGV[1] .. i, 1) end", "0", i + "/");
        }
        assertThat(redis.number("DBSIZE")).isEqualTo(50_000);

        for (int i = 0; i < 50; i++) {
            assertThat(redis.number("EVAL", "for i = 1, 4000 do redis.call('scan', 0, 'count', 1) end return 1", "0"))
                    .isOne();
        }
    }

    @Test
    @Tag("slow")
    void the_size_depends_only_on_the_contents() throws Exception {
        RandomCommands commands = new RandomCommands(3, RandomCommands.libraryScripts());
        for (int round = 0; round < 40; round++) {
            for (int i = 0; i < 50; i++) {
                redis.nowNanos += SECOND;
                redis.run(commands.next());
            }
            redis.run("holdfast.revision", "missing" + round);
            long bytes = redis.bytes();
            String digest = redis.table.digest();

            redis.restart();

            assertThat(redis.bytes()).isPositive().isEqualTo(bytes);
            assertThat(redis.table.digest()).isEqualTo(digest);
        }
    }

    @Test
    void loaded_scripts_have_a_limit_in_bytes() {
        List<String> hashes = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            hashes.add(((RedisReply.Bulk) redis.run("SCRIPT", "LOAD", "return " + i + " --" + "x".repeat(60_000)))
                    .value());
        }

        assertThat(redis.bytes()).isBetween(4L << 20, 11L << 20);
        assertThat(error(redis.run("EVALSHA", hashes.getFirst(), "0"))).startsWith("NOSCRIPT");
        assertThat(redis.number("EVALSHA", hashes.get(50), "0")).isEqualTo(50);
    }
}
