package io.holdfast.redis;

import static io.holdfast.redis.RedisTable.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.value.RedisReply;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The functions and libraries of feature level 6 stay within the budget and the stack (invariants I5 and I8). */
class ScriptLimitsTest {
    private static final String LARGE = "local s = string.rep('a', 1000000) local t = {} ";

    private final RedisTable redis = new RedisTable(ReplayLevels.REDIS_LIBRARIES);

    /** Runs a script inside {@code pcall} and after a change, and checks that it is refused and undone. */
    private String refusal(String script) {
        String reply =
                error(redis.run("EVAL", "redis.call('set', 'new', 1) pcall(function() " + script + " end)", "0"));
        assertThat(reply).contains("refused, nothing was changed");
        assertThat(redis.keys()).isEmpty();
        return reply;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "string.find(('a'):rep(40), ('a?'):rep(40) .. ('a'):rep(40))",
                LARGE + "s:find('.-b')",
                LARGE + "s:find(s:sub(1, 500000) .. 'b', 1, true)",
                LARGE + "s:find('[^' .. s:sub(1, 900000) .. ']')",
                LARGE + "s:find('%bab')",
                LARGE + "s:gsub('', s)",
                LARGE + "('a'):rep(9000):gsub('.', ('%1'):rep(9000))",
                LARGE + "for i = 1, 99 do t[i] = s:match('.*') end",
                LARGE + "('%s%s'):format(s, s)",
                LARGE + "for i = 1, 9000 do ('%.99f'):format(1e308) end",
                LARGE + "cjson.encode({s, s})",
                LARGE + "for i = 1, 60 do t = {t, t} end cjson.encode(t)",
                LARGE + "cjson.decode('[' .. ('{},'):rep(300000) .. '1]')",
                LARGE + "for i = 1, 99 do local copy = s:sub(i) t[i] = function() return copy end end",
                LARGE + "table.sort({s:byte(1, 200000)})",
                "local function f(...) return f(1, ...) end f()",
                "local function f() return f() end f()",
                "redis.call('sadd', 'set', 1) redis.call('srandmember', 'set', -1e12)",
            })
    void pcall_does_not_catch_the_end_of_the_budget(String script) {
        assertThat(refusal(script)).containsAnyOf("it needs more than", "steps", "a string of more than");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                LARGE + "for i = 1, 60 do local copy = s:sub(i) t[i] = function() return copy end end",
                LARGE + "for i = 1, 60 do t[i] = s:sub(i):gmatch('b') end",
                LARGE + "next(t) for i = 1, 40 do local key = s:sub(i) t[key] = 1 t[key] = nil end",
            })
    void memory_that_functions_and_traversals_hold_is_no_garbage(String script) {
        assertThat(error(redis.run("EVAL", script, "0"))).contains("bytes of memory");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "local function f() return 1 + f() end f()",
                "local function f() pcall(f) end f()",
                "local function f() xpcall(f, f) end f()",
                "local function f() ('a'):gsub('.', f) end f()",
                "local function f() table.sort({1, 2}, f) end f()",
                "local function f() for _ in f do end end f()",
                "local function f() for i = 1, 1 do for _ in pairs({1}) do if f then local t = {f()} end end end end f()",
                "string.find('', ('.-'):rep(5000))",
                "cjson.decode(('['):rep(999))",
                "local t = {} t[1] = t cjson.encode(t)",
            })
    void recursion_is_refused_before_three_quarters_of_the_usual_stack_are_used(String script) throws Exception {
        FutureTask<String> task = new FutureTask<>(() -> refusal(script));
        new Thread(null, task, "small stack", 768 << 10).start();

        assertThat(task.get()).contains("nested more than 600 levels deep");
    }

    @Test
    void a_long_expression_is_refused_like_a_deep_recursion() {
        assertThat(refusal("local a = 1 return a" + "+a".repeat(20_000))).contains("nested more than");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "setmetatable({}, {}) | setmetatable",
                "cmsgpack.pack(1) | cmsgpack",
                "loadstring('return') | loadstring",
                "cjson.encode_max_depth(1) | cjson.encode_max_depth",
                "redis.call('xadd', 'stream') | the command 'xadd'",
            })
    void what_is_missing_is_refused_by_name(String script, String name) {
        assertThat(refusal(script)).endsWith("Holdfast does not support " + name + " in scripts");
    }

    @Test
    void random_numbers_and_members_are_the_same_on_every_node_and_differ_between_calls() {
        RedisTable other = new RedisTable(ReplayLevels.REDIS_LIBRARIES);
        String script =
                "for i = 1, 99 do redis.call('sadd', 's', i) end return {math.random(1e9), redis.call('spop', 's', 3), tostring({})}";

        RedisReply first = redis.run("EVAL", script, "0");

        assertThat(other.run("EVAL", script, "0"))
                .isInstanceOf(RedisReply.Array.class)
                .isEqualTo(first);
        assertThat(redis.run("EVAL", script, "0")).isNotEqualTo(first);
    }
}
