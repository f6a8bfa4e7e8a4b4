package io.holdfast.redis;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates Lua programs whose result the language defines. Each statement runs in {@code pcall} and adds its value or
 * error to the result. The same seed gives the same program.
 */
final class RandomPrograms {
    /** A placeholder, such as {@code $S} for a string. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$([A-Z])");

    /**
     * What the placeholders become: S string, I integer, N number, B condition, T list, V any value, F function, P
     * pattern, R replacement, C conversion of a number, J JSON, X statement. The first line needs no further depth.
     */
    private static final Map<Character, List<String>> RULES = Map.of(
            'S', lines("""
                    s|'hello world'|'k=v; x=12'|''|' a(b)c '|'A-1.5_b'|'aaab'|'x\\0y\\n\\200'|ARGV[1]|'42'
                    $S .. $I
                    $S .. $S
                    ($S):sub($I, $I)
                    ($S):upper()
                    ($S):rep($I % 4)
                    (string.gsub($S, $P, $R))
                    (string.gsub($S, $P, $R, $I))
                    (string.match($S, $P) or 'none') .. ''
                    string.format($C, $N)
                    string.format('%s|%-6s|%4.2s|%q', $S, $S, $S, $S)
                    table.concat($T, $S)
                    cjson.encode($V)
                    tostring($N)
                    type($V)
                    (function(...) return table.concat({...}, ',') end)($S, $I)"""),
            'I', lines("""
                    i|0|1|2|3|(-1)|(-4)|7|100
                    ($I + $I)
                    ($I % 5)
                    #($S)
                    #($T)
                    select('#', string.byte($S, $I, $I))
                    (string.find($S, $P, $I) or 0)
                    bit.bxor($I, $I)
                    math.max($I, $I)
                    count()"""),
            'N', lines("""
                    n|0.5|2.675|1e15|123456.789|(-1.5)|1e-7|255|1797717687741
                    $I
                    ($N + $N)
                    ($N * 3 + 1)
                    ($N / 8)
                    ($N % 7)
                    math.floor($N)
                    math.sqrt(math.abs($N))
                    (select(2, math.modf($N)) + 1)
                    (tonumber($S) or 1)"""),
            'B', lines("""
                    true|false|(i > 1)
                    ($N < $N)
                    ($S == $S)
                    (not $B)
                    ($B and $B or $B)
                    (pcall($F, $V))"""),
            'T', lines("""
                    {1, 2, 3}|{}|{'b', 'a'}|{5, 3, 9, 1, 3, 8}
                    {$S, $I, $S}
                    {$I, $I, $I, $I}
                    {string.match($S, $P, $I)}
                    {string.find($S, $P)}
                    {string.find($S, $S, $I, true)}
                    {select($I % 3 + 1, $I, $S, $I)}
                    {unpack($T)}
                    sorted($T)
                    sorted($T, function(a, b) return #tostring(a) < #tostring(b) end)
                    matches($S, $P)"""),
            'V', lines("""
                    nil|true|cjson.null|s|i
                    $S
                    $S
                    $N
                    $B
                    $T
                    $T
                    {key = $V}
                    ($F)($V, $V)
                    shape(cjson.decode($J))
                    shape(cjson.decode(($J):sub(1, $I)))
                    cjson.decode(cjson.encode($T))"""),
            'F', lines("""
                    type|count|string.len|math.abs|function(...) return ... end|function(a) return a.x end
                    function(a, b) return b, a end
                    function(a) if $B then return a end return $V end
                    function(a) error($S, $I % 3) end
                    function(a) return a .. $S end
                    function(a) local k = $I return (function() k = k + 1 return k end)() + 1 end"""),
            'R', lines("""
                    '-'|'%0%0'|'<%1>'|'%2'|'%%'|7|string.upper|{a = 'A', hello = 1}
                    function(a, b) return b end
                    function(a) return $S end"""),
            'J', lines("""
                    '1'|'-2.5e2'|'null'|'true'|'"a\\\\n\\\\u00e4"'|'[]'|'{}'|'0x1f'|'tru'|'"\\\\q"'|'1.'|'-'
                    '[' .. $J .. ', ' .. $J .. ']'
                    '{"a":' .. $J .. '}'
                    $J .. $J
                    cjson.encode($S)"""),
            'X', lines("""
                    return $S|return $V|return $T|return $N
                    s = $S return s:sub(1, 20)
                    local a, b = $V, $V a, b = b, a return {a or 0, b or 0}
                    local t = $T table.insert(t, $I % (#t + 1) + 1, $S) table.remove(t, $I) return t
                    local t = {} for k = 1, $I % 4 do t[k] = function() return k + $I end end return t[#t]()
                    local t = {} for k, v in ipairs($T) do if $B then break end t[k] = v end return t
                    local k = 0 repeat local last = k >= $I % 3 k = k + 1 until last return k
                    local function f(k) if k <= 0 then return $S end return f(k - 1) end return f($I % 9)
                    if $B then $X else $X end
                    return {xpcall(function() $X end, function(e) return type(e) end)}
                    return redis.call('echo', $S)"""));

    private static final List<String> PATTERN_ITEMS = List.of(
            "a", "b", "l", ".", "%a", "%d", "%s", "%w", "%p", "%u", "%W", "%z", "%.", "[a-l]", "[^ =]", "[%d.-]",
            "[]a]");
    private static final List<String> OTHER_ITEMS = List.of("()", "%b()", "%f[%w]", "%1", "(", ")", "[", "$", "^");

    private static final String PRELUDE = """
            local s, i, n, calls, out = 'start', 2, 0.25, 0, {}
            local function count() calls = calls + 1 return calls end
            local function sorted(t, order) table.sort(t, order) return t end
            local function matches(text, p) local t = {} for a, b in text:gmatch(p) do t[#t + 1] = a .. (b or '') end return t end
            local function shape(v) return type(v) == 'table' and cjson.encode(v) or tostring(v) end
            local function note(ok, v) out[#out + 1] = {tostring(ok), type(v), type(v) == 'number' and tostring(v) or v} end
            """;

    private final Random random;

    RandomPrograms(long seed) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
    }

    private static List<String> lines(String text) {
        return text.lines().toList();
    }

    String next() {
        StringBuilder program = new StringBuilder(PRELUDE);
        for (int i = 0; i < 6; i++) {
            program.append(expand("note(pcall(function() $X end))\n", 4));
        }
        return program.append(expand("return {out, $V}", 2)).toString();
    }

    private String expand(String template, int depth) {
        return PLACEHOLDER
                .matcher(template)
                .replaceAll(
                        found -> Matcher.quoteReplacement(choose(found.group(1).charAt(0), depth)));
    }

    private String choose(char placeholder, int depth) {
        if (placeholder == 'P') {
            return "'" + (random.nextInt(5) == 0 ? "^" : "") + pattern(2) + (random.nextInt(6) == 0 ? "$" : "") + "'";
        }
        if (placeholder == 'C') {
            return "'%" + pick(List.of("", "", "-", "+", " ", "#", "0", "+0")) + pick(List.of("", "", "3", "12"))
                    + pick(List.of("", "", ".0", ".3", ".17"))
                    + pick(List.of("d", "i", "x", "X", "o", "e", "E", "f", "g", "G")) + "'";
        }
        List<String> rules = RULES.get(placeholder);
        boolean isSimple = depth <= 0 || random.nextInt(4) == 0;
        String chosen =
                isSimple ? pick(List.of(rules.getFirst().split("\\|", -1))) : pick(rules.subList(1, rules.size()));
        return expand(chosen, depth - 1);
    }

    private String pattern(int depth) {
        StringBuilder pattern = new StringBuilder();
        for (int items = 1 + random.nextInt(3); items > 0; items--) {
            int kind = random.nextInt(12);
            if (kind == 0) {
                pattern.append(pick(OTHER_ITEMS));
            } else if (kind < 4 && depth > 0) {
                pattern.append('(').append(pattern(depth - 1)).append(')');
            } else {
                pattern.append(pick(PATTERN_ITEMS)).append(pick(List.of("", "*", "+", "-", "?")));
            }
        }
        return pattern.toString();
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
