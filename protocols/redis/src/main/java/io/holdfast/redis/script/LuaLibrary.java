package io.holdfast.redis.script;

import io.holdfast.redis.script.LuaFunction.Body;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The global functions and tables of {@link LuaDialect#SUBSET}. Log entries of that dialect are replayed, so their
 * results and charges must not change. {@link LuaGlobals} adds and replaces functions for the full dialect.
 */
final class LuaLibrary {
    static final LuaFunction NEXT = new LuaFunction("next", LuaLibrary::next);
    static final LuaFunction IPAIRS_ITERATOR = LuaFunction.unsupported("the iterator of ipairs outside of a loop");
    static final LuaTable STRING = strings().makeReadOnly();
    static final Map<String, Object> GLOBALS = globals();

    /** Globals that Redis has and Holdfast has not. */
    static final List<String> UNSUPPORTED = List.of(
            "cjson",
            "cmsgpack",
            "struct",
            "bit",
            "os",
            "coroutine",
            "_G",
            "_VERSION",
            "pcall",
            "xpcall",
            "select",
            "load",
            "loadstring",
            "rawget",
            "rawset",
            "rawequal",
            "setmetatable",
            "getmetatable",
            "collectgarbage",
            "gcinfo");

    private LuaLibrary() {}

    static List<@Nullable Object> list(@Nullable Object... values) {
        return Arrays.asList(values);
    }

    private static Map<String, Object> globals() {
        Map<String, Object> globals = new TreeMap<>();
        globals.put("redis", redis().makeReadOnly());
        globals.put("string", STRING);
        globals.put("table", tables().makeReadOnly());
        globals.put("math", math().makeReadOnly());
        globals.put("next", NEXT);
        add(globals, "type", a -> list(LuaInterpreter.typeOf(a.any(0))));
        add(globals, "tostring", a -> list(tostring(a, a.any(0))));
        add(globals, "tonumber", LuaLibrary::tonumber);
        add(globals, "ipairs", a -> list(IPAIRS_ITERATOR, a.table(0), 0.0));
        add(globals, "pairs", a -> list(NEXT, a.table(0), null));
        add(globals, "unpack", LuaLibrary::unpack);
        add(globals, "error", LuaLibrary::error);
        add(globals, "assert", a -> {
            if (LuaInterpreter.isTrue(a.any(0))) {
                return a.values;
            }
            throw a.error(a.count() > 1 ? a.string(1) : "assertion failed!");
        });
        return globals;
    }

    static void add(Map<String, Object> globals, String name, Body body) {
        globals.put(name, new LuaFunction(name, body));
    }

    static void add(LuaTable library, String name, Body body) {
        library.set(name, new LuaFunction(name, body));
    }

    static void addUnsupported(LuaTable library, String prefix, String... names) {
        for (String name : names) {
            library.set(name, LuaFunction.unsupported(prefix + name));
        }
    }

    static LuaTable redis() {
        LuaTable redis = new LuaTable();
        add(redis, "call", a -> call(a, true));
        add(redis, "pcall", a -> call(a, false));
        add(redis, "error_reply", a -> {
            if (a.count() != 1 || !(a.value(0) instanceof String text)) {
                return list(LuaTable.of("err", "ERR wrong number or type of arguments"));
            }
            a.copiedString(0, 3);
            String error = trim(text.startsWith("-") ? text.substring(1) : text, "\r\n");
            return list(LuaTable.of("err", error.indexOf(' ') < 0 ? "ERR " + error : error));
        });
        add(redis, "status_reply", a -> {
            boolean valid = a.count() == 1 && a.value(0) instanceof String;
            return list(
                    valid
                            ? LuaTable.of("ok", a.string(0))
                            : LuaTable.of("err", "ERR wrong number or type of arguments"));
        });
        add(redis, "sha1hex", a -> {
            if (a.count() != 1) {
                throw LuaException.ofReply("ERR wrong number of arguments");
            }
            return list(LuaScript.sha1(a.copiedString(0, 1)));
        });
        add(redis, "log", a -> list()); // a replicated script runs on every node, so none of them logs it
        add(redis, "replicate_commands", a -> list(true));
        redis.set("LOG_DEBUG", 0.0);
        redis.set("LOG_VERBOSE", 1.0);
        redis.set("LOG_NOTICE", 2.0);
        redis.set("LOG_WARNING", 3.0);
        addUnsupported(redis, "redis.", "set_repl", "setresp", "breakpoint", "debug", "acl_check_cmd");
        return redis;
    }

    /** Removes characters at both ends of a text. Like C, sees only the part before the first zero byte. */
    static String trim(String text, String removed) {
        int zero = text.indexOf('\0');
        int end = zero < 0 ? text.length() : zero;
        int start = 0;
        while (start < end && removed.indexOf(text.charAt(start)) >= 0) {
            start++;
        }
        while (end > start && removed.indexOf(text.charAt(end - 1)) >= 0) {
            end--;
        }
        return text.substring(start, end);
    }

    private static List<@Nullable Object> call(LuaArguments arguments, boolean raiseErrors) {
        List<String> command = new ArrayList<>(arguments.count());
        RedisReply reply = null;
        for (Object value : arguments.values) {
            if (value instanceof String text) {
                command.add(text);
            } else if (value instanceof Double number) {
                command.add(arguments.interpreter.text(number, 17));
            } else {
                reply = new RedisReply.ErrorReply("ERR Lua redis lib command arguments must be strings or integers");
            }
        }
        if (command.isEmpty() && reply == null) {
            reply = new RedisReply.ErrorReply("ERR Please specify at least one argument for this redis lib call");
        }
        if (reply == null) {
            for (String word : command) {
                arguments.interpreter.count(word.length());
            }
            reply = arguments.interpreter.caller.call(command);
        }
        if (raiseErrors && reply instanceof RedisReply.ErrorReply error) {
            throw LuaException.ofReply(error.text());
        }
        if (reply instanceof RedisReply.Int token && arguments.interpreter.caller.returnsToken(command.getFirst())) {
            return list(arguments.interpreter.token(token.value()));
        }
        return list(ScriptReplies.toLua(reply, arguments.interpreter));
    }

    static LuaTable strings() {
        LuaTable string = new LuaTable();
        add(string, "len", a -> list((double) a.string(0).length()));
        add(string, "lower", a -> list(changeCase(a.copiedString(0, 2), 'A', 'Z', 32)));
        add(string, "upper", a -> list(changeCase(a.copiedString(0, 2), 'a', 'z', -32)));
        add(
                string,
                "reverse",
                a -> list(new StringBuilder(a.copiedString(0, 2)).reverse().toString()));
        add(string, "sub", a -> {
            String text = a.string(0);
            int start = position(a.integer(1), text.length());
            int end = Math.min(position(a.integer(2, -1), text.length()), text.length());
            a.interpreter.allocate(Math.max(0L, (long) end - start));
            return list(start <= end ? text.substring(Math.max(start, 1) - 1, end) : "");
        });
        add(string, "rep", a -> {
            String text = a.string(0);
            int times = Math.max(a.integer(1), 0);
            a.interpreter.checkLength((long) text.length() * times);
            return list(text.repeat(times));
        });
        add(string, "byte", a -> {
            String text = a.string(0);
            int start = Math.max(position(a.integer(1, 1), text.length()), 1);
            int end = Math.min(position(a.integer(2, start), text.length()), text.length());
            a.interpreter.allocate(LuaInterpreter.VALUE_BYTES * Math.max(0L, end + 1L - start));
            List<@Nullable Object> codes = new ArrayList<>();
            for (int i = start; i <= end; i++) {
                codes.add((double) text.charAt(i - 1));
            }
            return codes;
        });
        add(string, "char", a -> {
            a.interpreter.allocate(2L * a.count());
            StringBuilder text = new StringBuilder();
            for (int i = 0; i < a.count(); i++) {
                int code = a.integer(i);
                if (code < 0 || code > 255) {
                    throw a.bad(i, "invalid value");
                }
                text.append((char) code);
            }
            return list(text.toString());
        });
        addUnsupported(string, "string.", "find", "match", "gmatch", "gsub", "format", "dump", "gfind");
        return string;
    }

    /** Counts a negative position from the end. */
    static int position(int position, int length) {
        return position < 0 ? Math.max(length + position + 1, 0) : position;
    }

    private static String changeCase(String text, char first, char last, int distance) {
        StringBuilder changed = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            changed.append(c >= first && c <= last ? (char) (c + distance) : c);
        }
        return changed.toString();
    }

    static LuaTable tables() {
        LuaTable library = new LuaTable();
        add(library, "insert", a -> {
            LuaTable table = a.table(0);
            if (table.isReadOnly()) {
                throw a.error("Attempt to modify a readonly table");
            }
            switch (a.count()) {
                case 2 -> table.set((double) (table.length() + 1), a.value(1));
                case 3 -> {
                    a.interpreter.count(8L * table.length());
                    int position = a.integer(1);
                    a.interpreter.budget.chargeWork(table.movesOfInsert(position));
                    table.insert(position, a.value(2));
                }
                default -> throw a.error("wrong number of arguments to 'insert'");
            }
            return list();
        });
        add(library, "remove", a -> {
            LuaTable table = a.table(0);
            a.interpreter.count(8L * table.length());
            a.interpreter.budget.chargeWork(table.hasGapAtEnd() ? table.length() : 0);
            return table.length() == 0 ? list() : list(table.remove(a.integer(1, table.length())));
        });
        add(library, "getn", a -> list((double) a.table(0).length()));
        add(library, "concat", LuaLibrary::concat);
        addUnsupported(library, "table.", "sort", "foreach", "foreachi", "maxn", "setn");
        return library;
    }

    private static List<@Nullable Object> concat(LuaArguments a) {
        LuaTable table = a.table(0);
        String separator = a.value(1) == null ? "" : a.string(1);
        int first = a.integer(2, 1);
        int last = a.integer(3, table.length());
        StringBuilder text = new StringBuilder();
        for (int i = first; i <= last; i++) {
            Object item = table.get((double) i);
            if (!(item instanceof String || item instanceof Double)) {
                throw a.error(
                        "invalid value (" + LuaInterpreter.typeOf(item) + ") at index " + i + " in table for 'concat'");
            }
            String part = tostring(a, item);
            String after = i < last ? separator : "";
            a.interpreter.checkLength((long) text.length() + part.length() + after.length());
            text.append(part).append(after);
        }
        return list(text.toString());
    }

    static LuaTable math() {
        LuaTable math = new LuaTable();
        add(math, "floor", a -> list(Math.floor(a.number(0))));
        add(math, "ceil", a -> list(Math.ceil(a.number(0))));
        add(math, "abs", a -> list(Math.abs(a.number(0))));
        add(math, "max", a -> list(extreme(a, 1)));
        add(math, "min", a -> list(extreme(a, -1)));
        add(math, "fmod", a -> list(a.number(0) % a.number(1)));
        math.set("huge", Double.POSITIVE_INFINITY);
        math.set("pi", Math.PI);
        addUnsupported(
                math,
                "math.",
                "random",
                "randomseed",
                "sqrt",
                "pow",
                "exp",
                "log",
                "log10",
                "sin",
                "cos",
                "tan",
                "asin",
                "acos",
                "atan",
                "atan2",
                "sinh",
                "cosh",
                "tanh",
                "deg",
                "rad",
                "modf",
                "frexp",
                "ldexp",
                "mod");
        return math;
    }

    private static double extreme(LuaArguments a, int sign) {
        double best = a.number(0);
        for (int i = 1; i < a.count(); i++) {
            double next = a.number(i);
            best = sign * next > sign * best ? next : best;
        }
        return best;
    }

    static String tostring(LuaArguments a, @Nullable Object value) {
        return switch (value) {
            case null -> "nil";
            case Boolean condition -> condition.toString();
            case Double number -> a.interpreter.text(number, LuaInterpreter.DIGITS);
            case String text -> text;
            default -> // the address in memory differs between nodes
                throw new ScriptRefusedException(
                        "Holdfast does not support tostring of a table or function in scripts");
        };
    }

    private static List<@Nullable Object> tonumber(LuaArguments a) {
        int base = a.integer(1, 10);
        if (base == 10) {
            return list(a.interpreter.toNumber(a.any(0)));
        }
        if (base < 2 || base > 36) {
            throw a.bad(1, "base out of range");
        }
        OptionalLong number = RedisNumbers.signed(a.copiedString(0, 3).strip().toLowerCase(Locale.ROOT), base);
        return number.isPresent() ? list((double) number.getAsLong()) : list((Object) null);
    }

    private static List<@Nullable Object> unpack(LuaArguments a) {
        LuaTable table = a.table(0);
        int first = a.integer(1, 1);
        int last = a.integer(2, table.length());
        if ((long) last - first >= 8000) {
            throw a.error("too many results to unpack");
        }
        List<@Nullable Object> values = new ArrayList<>();
        a.interpreter.allocate(LuaInterpreter.VALUE_BYTES * Math.max(0L, last + 1L - first));
        for (long i = first; i <= last; i++) {
            values.add(table.get((double) i));
        }
        a.interpreter.count(8L * values.size());
        return values;
    }

    private static List<@Nullable Object> error(LuaArguments a) {
        Object value = a.value(0);
        if (value instanceof LuaTable table) {
            throw new LuaException(table);
        }
        if (value instanceof String && a.integer(1, 1) == 1) {
            throw a.error(a.string(0));
        }
        throw new LuaException(tostring(a, value));
    }

    private static List<@Nullable Object> next(LuaArguments a) {
        List<Map.Entry<Object, Object>> entries = a.interpreter.entries(a.table(0));
        a.interpreter.count(8L * entries.size());
        Object key = a.value(1);
        for (int i = 0; i < entries.size(); i++) {
            if (key == null) {
                return list(entries.get(i).getKey(), entries.get(i).getValue());
            }
            a.interpreter.chargeComparison(key);
            if (entries.get(i).getKey().equals(key)) {
                key = null;
            }
        }
        return list((Object) null);
    }
}
