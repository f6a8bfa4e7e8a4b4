package io.holdfast.server.fuzz;

import java.util.List;
import java.util.Random;

/** Generates Lua scripts that call the library in loops, with large strings and extreme numbers. */
final class RandomScripts {
    /** Calls and operations. S stands for a string, N for a number, T for a table and V for any value. */
    private static final List<String> OF_STRING = List.of(
            "(S):sub(N)",
            "(S):sub(N, N)",
            "(S):upper()",
            "(S):lower()",
            "(S):reverse()",
            "(S):rep(N)",
            "S .. S",
            "tostring(N)",
            "redis.sha1hex(S)",
            "table.concat(T, S)",
            "redis.error_reply(S).err",
            "type(V)");

    private static final List<String> OF_ANY = List.of(
            "S",
            "S",
            "S",
            "N",
            "T",
            "{V, V}",
            "{err = S}",
            "{ok = S}",
            "{map = T}",
            "{(S):byte(N, N)}",
            "{unpack(T, N, N)}",
            "{assert(1, (S):byte(1, N))}",
            "tonumber(S)",
            "tonumber(S, 36)",
            "S == S",
            "S < S",
            "next(T)",
            "next(T, V)",
            "T[V]",
            "table.remove(T, N)",
            "math.max(N, N)",
            "N % N",
            "string.char(65, 66)",
            "C");

    private static final List<String> STATEMENTS = List.of(
            "t[i] = V",
            "t[i] = S",
            "t[S] = V",
            "u = {u, V}",
            "s = S",
            "table.insert(T, V)",
            "table.insert(T, N, V)",
            "C",
            "C",
            "t[i] = C",
            "for k, v in pairs(T) do break end",
            "for k, v in ipairs(T) do u[k] = v end");

    private static final List<String> CALLS = List.of(
            "'set', S, S",
            "'set', 'text', S",
            "'append', 'text', S",
            "'get', 'text'",
            "'rpush', 'list', S",
            "'lpush', 'list', i",
            "'lrange', 'list', 0, -1",
            "'lrem', 'list', 1, S",
            "'lpop', 'list'",
            "'hset', 'hash', i, S",
            "'hgetall', 'hash'",
            "'hdel', 'hash', i",
            "'zadd', 'zset', N, S .. i",
            "'zrange', 'zset', 0, -1",
            "'publish', 'channel', S",
            "'keys', '*' .. S .. 'b'",
            "'set', 'key' .. i, S, 'px', 500",
            "'del', 'text'",
            "'pexpire', 'list', 90000",
            "'mset', 'lock1', i, 'lock2', S",
            "'holdfast.lock', 'lock3', S, 'px', 900");

    // From feature level 6 on, half of the choices come from these lists. P stands for a pattern, and F for a function.
    private static final List<String> LATER_OF_STRING = List.of(
            "(S):gsub(P, S)",
            "(S):gsub(P, '%0%0')",
            "(S):gsub(P, F)",
            "(S):match(P) or s",
            "('%s%q%99.99f'):format(S, S, N)",
            "cjson.encode(V)",
            "tostring(V)",
            "select(2, pcall(error, S))");

    private static final List<String> LATER_OF_ANY = List.of(
            "{(S):find(P)}",
            "(S):find(S, 1, true)",
            "(S):gmatch(P)",
            "{pcall(cjson.decode, S)}",
            "cjson.decode('[' .. ('{},'):rep(N) .. '1]')",
            "{pcall(cjson.decode, ('['):rep(N))}",
            "{select(2, unpack(T))}",
            "{pcall(F, V)}",
            "{xpcall(F, F)}",
            "F",
            "math.random(N)",
            "math.sin(N)",
            "bit.tohex(N, N)",
            "table.maxn(T)");

    private static final List<String> LATER_STATEMENTS = List.of(
            "for w in (S):gmatch(P) do t[i] = w end",
            "pcall(table.sort, T)",
            "pcall(table.sort, {(S):byte(1, N)}, F)",
            "table.foreach(T, F)",
            "while next(u) do u[next(u)] = nil end",
            "local v = V t[i] = function() return v end",
            "pcall(F, V, V)");

    private static final List<String> LATER_CALLS = List.of(
            "'sadd', 'set', S .. i",
            "'sunionstore', 'key' .. i, 'set', 'set'",
            "'spop', 'set', N",
            "'srandmember', 'set', N",
            "'getrange', 'text', 0, N",
            "'lmove', 'list', 'list', 'left', 'right'",
            "'hscan', 'hash', 0, 'match', S",
            "'select', i % 2",
            "'move', 'list', 1",
            "'pexpireat', 'text', N");

    /** Most of these backtrack. */
    private static final List<String> PATTERNS = List.of(
            "'.'",
            "''",
            "'.-b'",
            "'.*.*.*b'",
            "'(.*)%1b'",
            "'%b1b'",
            "('.?'):rep(40) .. 'b'",
            "('.-'):rep(2000)",
            "'[^' .. s .. ']'",
            "s");

    /** Most of these call themselves. */
    private static final List<String> FUNCTIONS = List.of(
            "function() return V end",
            "function(a, b) return true end",
            "function(...) t[#t + 1] = {...} end",
            "function() local function f() return 1 + f() end return f() end",
            "function() local function f(...) return f(s, ...) end return f() end",
            "function() local function f() return {S, pcall(f)} end return f() end",
            "function() local function f() return s:gsub('.', f) end return f() end",
            "function() local function f() table.sort({1, 2}, f) end f() end");

    private final Random random;
    private final int size;
    private final boolean isLater;

    /** Creates a generator whose strings have up to {@code size} bytes. Below 10,000 it uses no extreme numbers. */
    RandomScripts(Random random, int size, boolean isLater) {
        this.isLater = isLater;
        this.random = random;
        this.size = size;
    }

    String next() {
        StringBuilder script = new StringBuilder("local s = string.rep('" + pick(List.of("a", "1", "\\n")) + "', "
                + length() + ") local t, u, i = {}, {1, 2}, 1");
        for (int loops = 1 + random.nextInt(3); loops > 0; loops--) {
            script.append(" for i = 1, ")
                    .append(pick(List.of(1, 5, size / 1_000 + 1, size / 200 + 1)))
                    .append(" do ");
            script.append(expand(pick(STATEMENTS, LATER_STATEMENTS), 2)).append(" end");
        }
        return script.append(" return ").append(expand("V", 1)).toString();
    }

    private int length() {
        return pick(List.of(1, size / 100, size / 10, size));
    }

    private String expand(String template, int depth) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < template.length(); i++) {
            text.append(
                    switch (template.charAt(i)) {
                        case 'S' ->
                            depth <= 0 || random.nextBoolean()
                                    ? "s"
                                    : "(" + expand(pick(OF_STRING, LATER_OF_STRING), depth - 1) + ")";
                        case 'V' -> depth <= 0 ? "i" : expand(pick(OF_ANY, LATER_OF_ANY), depth - 1);
                        case 'C' -> "redis.pcall(" + expand(pick(CALLS, LATER_CALLS), depth - 1) + ")";
                        case 'P' -> pick(PATTERNS);
                        case 'F' -> expand(pick(FUNCTIONS), depth - 1);
                        case 'T' -> pick(List.of("t", "u"));
                        case 'N' -> number();
                        default -> template.substring(i, i + 1);
                    });
        }
        return text.toString();
    }

    private String number() {
        return size >= 10_000 && random.nextInt(4) == 0
                ? pick(List.of("math.huge", "-math.huge", "2147483647", "-2147483648", "-1e9", "1e308", "(0/0)"))
                : pick(List.of("i", "i", "1", "-1", "0", "2", "0.1", "#s"));
    }

    private String pick(List<String> always, List<String> later) {
        return pick(isLater && random.nextBoolean() ? later : always);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
