package io.holdfast.redis.script;

import static io.holdfast.redis.script.LuaLibrary.add;
import static io.holdfast.redis.script.LuaLibrary.list;

import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The global functions and tables of {@link LuaDialect#FULL}: those of the subset, with additions and corrections. */
final class LuaGlobals {
    private static final LuaFunction NEXT = new LuaFunction("next", LuaGlobals::next);

    private static final LuaFunction NEXT_ITEM = new LuaFunction("ipairs", a -> {
        double index = a.integer(1) + 1.0;
        Object item = a.table(0).get(index);
        return item == null ? list() : list(index, item);
    });

    static final LuaTable STRING = StringFunctions.create().makeReadOnly();
    static final Map<String, Object> ALL = globals();

    private LuaGlobals() {}

    private static Map<String, Object> globals() {
        Map<String, Object> globals = new TreeMap<>(LuaLibrary.GLOBALS);
        globals.put("redis", redis().makeReadOnly());
        globals.put("string", STRING);
        globals.put("table", TableFunctions.create().makeReadOnly());
        globals.put("math", MathFunctions.math().makeReadOnly());
        globals.put("bit", MathFunctions.bit().makeReadOnly());
        globals.put("cjson", cjson().makeReadOnly());
        globals.put("_VERSION", "Lua 5.1");
        globals.put("next", NEXT);
        add(globals, "pairs", a -> list(NEXT, a.table(0), null));
        add(globals, "ipairs", a -> list(NEXT_ITEM, a.table(0), 0.0));
        add(globals, "tostring", a -> list(a.interpreter.describe(a.any(0))));
        add(globals, "select", LuaGlobals::select);
        add(globals, "rawequal", a -> list(a.interpreter.isEqual(a.any(0), a.any(1))));
        add(globals, "rawget", a -> {
            a.interpreter.chargeComparison(a.value(1));
            return list(a.table(0).get(a.any(1)));
        });
        add(globals, "rawset", a -> {
            a.interpreter.store(a.table(0), a.any(1), a.any(2), 0);
            return list(a.table(0));
        });
        add(globals, "assert", a -> {
            if (LuaInterpreter.isTrue(a.any(0))) {
                return a.values;
            }
            throw a.error(a.value(1) == null ? "assertion failed!" : a.copiedString(1, 1));
        });
        add(globals, "error", LuaGlobals::error);
        add(globals, "pcall", LuaGlobals::pcall);
        add(globals, "xpcall", LuaGlobals::xpcall);
        return globals;
    }

    static List<@Nullable Object> next(LuaArguments a) {
        Object key = keyAfter(a.table(0), a.value(1), a.interpreter);
        return key == null ? list((Object) null) : list(key, a.table(0).get(key));
    }

    /** {@return the next key of a traversal; null after the last one} */
    static @Nullable Object keyAfter(LuaTable table, @Nullable Object key, LuaInterpreter interpreter) {
        interpreter.allocate((long) ScriptMeter.FIELD_BYTES * table.unorderedKeys());
        interpreter.chargeComparison(key);
        if (key != null && !table.hasPlace(key)) {
            throw interpreter.error(0, "invalid key to 'next'");
        }
        return table.keyAfter(key, visited -> {
            interpreter.budget.chargeWork(1);
            interpreter.chargeComparison(visited);
        });
    }

    private static List<@Nullable Object> select(LuaArguments a) {
        if (a.value(0) instanceof String text && text.startsWith("#")) {
            return list(a.count() - 1.0);
        }
        int index = a.integer(0);
        int first = index < 0 ? a.count() + index : Math.min(index, a.count());
        if (first < 1) {
            throw a.bad(0, "index out of range");
        }
        return a.values.subList(first, a.count());
    }

    private static List<@Nullable Object> error(LuaArguments a) {
        int level = a.integer(1, 1);
        Object value = a.value(0);
        if (level > 0 && (value instanceof String || value instanceof Double)) {
            String position = LuaInterpreter.position(a.interpreter.lineOfCall(level));
            value = new LuaBuffer(a.interpreter)
                    .append(position)
                    .append(a.string(0))
                    .finish();
        }
        throw new LuaException(value);
    }

    /** As in Redis, the error of a command becomes a string. Any other table is followed by its field err. */
    private static List<@Nullable Object> pcall(LuaArguments a) {
        return a.interpreter.callProtected(a.value(0), a.values.subList(Math.min(1, a.count()), a.count()), error -> {
            if (!(error instanceof LuaTable table)) {
                return list(false, error);
            }
            Object text = table.get("err");
            return text instanceof String || text instanceof Double ? list(false, text) : list(false, table, text);
        });
    }

    private static List<@Nullable Object> xpcall(LuaArguments a) {
        Object handler = a.any(1);
        return a.interpreter.callProtected(a.value(0), list(), error -> {
            List<@Nullable Object> handled = a.interpreter.callProtected(
                    handler, list(error), ignored -> list(false, "error in error handling"));
            return list(false, handled.size() > 1 ? handled.get(1) : null);
        });
    }

    private static LuaTable cjson() {
        LuaTable cjson = new LuaTable();
        add(cjson, "encode", a -> list(CjsonEncoder.encode(checkOneArgument(a))));
        add(cjson, "decode", a -> list(CjsonDecoder.decode(checkOneArgument(a))));
        cjson.set("null", CjsonDecoder.NULL);
        LuaLibrary.addUnsupported(
                cjson,
                "cjson.",
                "new",
                "encode_sparse_array",
                "encode_max_depth",
                "decode_max_depth",
                "encode_number_precision",
                "encode_keep_buffer",
                "encode_invalid_numbers",
                "decode_invalid_numbers");
        return cjson;
    }

    private static LuaArguments checkOneArgument(LuaArguments a) {
        if (a.count() != 1) {
            throw a.bad(0, "expected 1 argument");
        }
        return a;
    }

    private static LuaTable redis() {
        LuaTable redis = LuaLibrary.redis();
        redis.set("REDIS_VERSION", "7.0.15");
        redis.set("REDIS_VERSION_NUM", (double) 0x07_00_0f);

        redis.set("REPL_NONE", 0.0);
        redis.set("REPL_AOF", 1.0);
        redis.set("REPL_SLAVE", 2.0);
        redis.set("REPL_REPLICA", 2.0);
        redis.set("REPL_ALL", 3.0);
        add(redis, "breakpoint", a -> list(false));
        add(redis, "debug", a -> list());
        add(
                redis,
                "set_repl",
                a -> { // every node runs the script, so all its changes are replicated
                    require(a.count() == 1, "redis.set_repl() requires two arguments.");
                    require(
                            (numberOrZero(a) & ~3) == 0,
                            "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
                    return list();
                });
        add(redis, "setresp", a -> {
            require(a.count() == 1, "redis.setresp() requires one argument.");
            require(numberOrZero(a) == 2 || numberOrZero(a) == 3, "RESP version must be 2 or 3.");
            a.interpreter.usesResp3 = numberOrZero(a) == 3;
            return list();
        });
        add(redis, "acl_check_cmd", LuaGlobals::checkPermissions);
        return redis;
    }

    private static List<@Nullable Object> checkPermissions(LuaArguments a) {
        require(a.count() > 0, "Please specify at least one argument for this redis lib call");
        List<String> command = new ArrayList<>();
        for (Object value : a.values) {
            String word = a.interpreter.toText(value);
            if (word == null) {
                throw LuaException.ofReply("ERR Lua redis lib command arguments must be strings or integers");
            }
            a.interpreter.count(word.length());
            command.add(word);
        }
        RedisReply reply = a.interpreter.caller.checkPermissions(command);
        if (reply instanceof RedisReply.ErrorReply error) {
            throw LuaException.ofReply(error.text());
        }
        return list(reply.equals(RedisReply.of(true)));
    }

    private static int numberOrZero(LuaArguments a) {
        return a.interpreter.toNumber(a.value(0)) == null ? 0 : a.integer(0);
    }

    private static void require(boolean isValid, String problem) {
        if (!isValid) {
            throw LuaException.ofReply("ERR " + problem);
        }
    }
}
