package io.holdfast.server.fuzz;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Generates scripts for Lua's parser, for each function of its library with any arguments, and random ones. */
final class LuaLoad implements PriceInput.PortLoad {
    private static final List<String> FUNCTIONS = List.of("""
            assert error ipairs next pairs pcall rawequal rawget rawset select tonumber tostring type unpack xpcall
            bit.band bit.tohex cjson.decode cjson.encode math.floor math.fmod math.frexp math.ldexp math.exp math.log
            math.max math.pow math.random math.sin math.tan redis.acl_check_cmd redis.error_reply redis.pcall
            redis.sha1hex string.byte string.char string.find string.format string.gmatch string.gsub string.lower
            string.match string.rep string.reverse string.sub table.concat table.foreach table.insert table.maxn
            table.remove table.sort""".split("\\s+", -1));

    /** Operators, with the parameters a, b and c. */
    private static final List<String> OPERATIONS =
            List.of("a + b", "a % b", "a ^ b", "a .. b", "a < b", "a == b", "a[b]", "#a", "a()", "{[a] = b}");

    /** The text is s, the array of texts is ARGV, and t has them as keys. */
    private static final List<String> VALUES = List.of(
            "s",
            "s",
            "s",
            "ARGV",
            "ARGV",
            "t",
            "json",
            "nil",
            "1",
            "-1",
            "16",
            "#s",
            "0.1",
            "1e308",
            "5e-324",
            "'z'",
            "''",
            "'%99.99f'",
            "'%g'",
            "'%q'",
            "'.-b'",
            "'(.)'",
            "'%w+'",
            "type",
            "error");

    /** What a script repeats for the parser. N stands for a number that differs each time. */
    private static final List<String> FRAGMENTS = List.of(
            "x,",
            "vN,",
            "1,",
            "1e-308,",
            "0x1p9,",
            "S,",
            "'S',",
            "{},",
            "x.x,",
            "x(),",
            "-x,",
            "x..",
            "x+",
            "function()end,",
            "function()return v1,v2,v3 end,",
            "[[]],",
            "'\\1',",
            "--[[]]");

    private final Choices choices;
    private final MeteredTable table;
    private final IntFunction<String> texts;
    private int count;

    LuaLoad(Choices choices, MeteredTable table) {
        this.choices = choices;
        this.table = table;
        this.texts = choices.texts("strings", 30_000);
    }

    @Override
    public void prepare(int wanted) {
        count = Math.clamp(40_000 / (texts.apply(0).length() + 8), 1, wanted);
    }

    @Override
    public void act(int copies) {
        switch (choices.pick("script", "parser", "function", "function", "operator", "random")) {
            case "parser" -> {
                String source = source();
                table.fill("lua parser", copies, i -> RedisLoad.encode(List.of("script", "load", source + "--" + i)));
            }
            case "function" -> {
                String function = choices.pick("function", FUNCTIONS);
                call("lua " + function, function, copies);
            }
            case "operator" -> {
                String operation = choices.pick("operation", OPERATIONS);
                call("lua " + operation, "function(a, b) return " + operation + " end", copies);
            }
            default -> {
                int size = choices.number("size", 100, 10_000, 1_000_000);
                String script = new RandomScripts(Random.from(choices), size, true).next();
                eval("lua random", repeated(choices, "pcall(function() " + script + " end)", copies));
            }
        }
    }

    private void call(String step, String function, int times) {
        String arguments = IntStream.rangeClosed(1, choices.number("arguments", 1, 2, 2, 3))
                .mapToObj(i -> choices.pick("argument " + i, VALUES))
                .collect(Collectors.joining(", "));
        eval(
                step,
                "local s, t, f = ARGV[1], {}, " + function + " for i = 1, #ARGV do t[ARGV[i]] = i end"
                        + " local json = '[' .. table.concat(ARGV, ',') .. ']' "
                        + repeated(choices, "pcall(f, " + arguments + ")", times));
    }

    private void eval(String step, String script) {
        List<String> words = new ArrayList<>(List.of("eval", script, "0"));
        IntStream.range(0, count).forEach(i -> words.add(texts.apply(i * 7_919 % count)));
        table.fill(step, 1, i -> RedisLoad.encode(words));
    }

    /** {@return a script that repeats a statement, at some depth of calls} */
    static String repeated(Choices choices, String statement, int times) {
        return "local function down(n) if n == 0 then for _ = 1, " + times + " do " + statement
                + " end return 0 end local r = down(n - 1) return r end down(" + choices.number("depth", 0, 80) + ")";
    }

    /** {@return a long table constructor inside nested functions with many variables} */
    private String source() {
        int depth = choices.number("functions", 0, 8, 45);
        String locals = IntStream.range(0, choices.number("variables", 1, 50, 190))
                .mapToObj(i -> "v" + i)
                .collect(Collectors.joining(","));
        StringBuilder source = new StringBuilder(("local " + locals + " return function() ").repeat(depth));
        source.append("return {");
        String fragment = choices.pick("fragment", FRAGMENTS);
        for (int i = 0; i == 0 || source.length() < RedisLoad.COMMAND_BYTES / 2; i++) {
            source.append(fragment.replace("N", Integer.toString(i)).replace("S", texts.apply(i)));
        }
        return source + "x}" + " end".repeat(depth);
    }
}
