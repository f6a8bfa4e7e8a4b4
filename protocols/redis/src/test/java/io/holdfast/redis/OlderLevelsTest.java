package io.holdfast.redis;

import static io.holdfast.redis.RedisTable.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.keyspace.Keyspace;
import io.holdfast.redis.keyspace.KeyspaceLimits;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Below feature level 6, commands compute what the versions without that level compute (invariant I5). The expected
 * hashes come from such a version, and must not change.
 */
class OlderLevelsTest {
    private static final String LARGE = "local s = string.rep('1', 1000000) local t = {} ";

    private static final List<String> OTHER_COMMANDS = List.of(
            "sadd set a",
            "getrange lock 0 1",
            "set lock a PXAT 5",
            "pexpireat lock 5",
            "blpop queue 1",
            "holdfast.with 1 c 0 get lock",
            "holdfast.revision lock missing",
            "set a@redis-db1 1",
            "keys *",
            "dbsize",
            "holdfast.tracking",
            "eval_ro return 0");

    private static final List<String> OTHER_SCRIPTS = List.of(
            "local function f() end",
            "return ...",
            "return pcall(type, 1)",
            "return cjson.encode({})",
            "return ('a'):find('a')",
            "return redis.call('time')",
            "return redis.call('select', 1)",
            "return tostring({})",
            "return {set = {a = 1}}",
            "#!js\nreturn 1",
            "local t, i = {}, 1 t[i], i = 20, i + 1 return t",
            "return {[1] = 'a', 'b'}",
            "return ('abc'):byte(0)",
            "local t = {} for k in pairs(math) do t[#t + 1] = k end for k in pairs(redis) do t[#t + 1] = k end return t",
            "return 1" + "+1".repeat(501),
            LARGE + "for i = 1, 40 do t[i % 3] = s:sub(i) end for k, v in pairs(t) do t[k] = s:upper() end return 1",
            LARGE + "for i = 1, 1000 do t[i] = s:sub(i) end");

    @ParameterizedTest
    @CsvSource({"4, 9ee1439595e524c8", "5, 47b70ba3276d3852"})
    void replies_charges_and_digests_stay_the_same(int level, String expected) throws IOException {
        List<List<String>> commands = new ArrayList<>();
        OTHER_COMMANDS.forEach(line -> commands.add(List.of(line.split(" ", -1))));
        Stream.concat(
                        OTHER_SCRIPTS.stream().limit(level == 5 ? Long.MAX_VALUE : OTHER_SCRIPTS.size() - 1L),
                        RandomCommands.lines("/lua-lines.txt").stream())
                .forEach(script -> commands.add(List.of("eval", script, "1", "key", "argument", "2")));
        RandomCommands random = new RandomCommands(level, RandomCommands.libraryScripts());
        Stream.generate(random::next).limit(600).forEach(commands::add);

        RedisTable redis = new RedisTable(level);
        Keyspace alone = new Keyspace(KeyspaceLimits.DEFAULT, new TokenCounter(0).atLevel(level));
        Digest results = new Digest();
        for (List<String> command : commands) {
            redis.nowNanos += RedisTable.SECOND;
            Budget budget = level == 5 ? Budget.strict() : Budget.lenient(Budget.MAX_OUTPUT);
            alone.execute(redis.nowNanos, command, budget);
            results.add(ReplicatedKeyspace.encodeReply(redis.run(command)).latin1())
                    .add(budget.work())
                    .add(redis.bytes());
            results.add(redis.table.keyspace(ReplicatedKeyspace.TYPE).digest());
        }

        assertThat(Long.toHexString(results.value())).isEqualTo(expected);
    }

    @Test
    void a_script_that_was_loaded_before_gets_the_library_with_the_level() {
        RedisTable redis = new RedisTable(ReplayLevels.BUDGETS);
        String sha1 = ((RedisReply.Bulk) redis.run("SCRIPT", "LOAD", "return ('%d'):format(7)")).value();
        assertThat(error(redis.run("EVALSHA", sha1, "0"))).contains("does not support string.format");

        redis.apply(List.of(new Command.RaiseFeatureLevel(ReplayLevels.REDIS_LIBRARIES)));

        assertThat(redis.run("EVALSHA", sha1, "0")).isEqualTo(new RedisReply.Bulk("7"));
    }
}
