package io.holdfast.redis.script;

import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Converts between the replies of commands and the values of scripts. */
final class ScriptReplies {
    /** Most tables inside each other in a result. */
    private static final int MAX_DEPTH = 50;

    private ScriptReplies() {}

    /** Converts the reply to a command into the value that the script sees. */
    static @Nullable Object toLua(RedisReply reply, LuaInterpreter interpreter) {
        boolean isTyped = interpreter.usesResp3;
        return switch (reply) {
            case RedisReply.Status status -> LuaTable.of("ok", status.text());
            case RedisReply.ErrorReply error -> {
                interpreter.allocate(error.text().length());
                yield LuaTable.of("err", error.text());
            }
            case RedisReply.Int number -> (double) number.value();
            case RedisReply.Bool condition -> condition.value();
            case RedisReply.Decimal number when isTyped -> typed("double", number.value(), interpreter);
            case RedisReply.Decimal number -> interpreter.text(number.value(), 17);
            case RedisReply.Bulk text -> {
                interpreter.count(text.value().length());
                yield text.value();
            }
            case RedisReply.Null ignored -> isTyped ? null : false;
            case RedisReply.Array array -> toLua(array.items(), interpreter);
            case RedisReply.Members members
            when isTyped -> typed("set", toFields(members.items(), 1, interpreter), interpreter);
            case RedisReply.Members members -> toLua(members.items(), interpreter);
            case RedisReply.Mapping mapping
            when isTyped -> typed("map", toFields(mapping.items(), 2, interpreter), interpreter);
            case RedisReply.Mapping mapping -> toLua(mapping.items(), interpreter);
            case RedisReply.Pairs pairs
            when isTyped -> {
                LuaTable table = new LuaTable();
                for (int i = 0; i < pairs.items().size(); i += 2) {
                    interpreter.allocate(LuaInterpreter.TABLE_BYTES);
                    table.add(toLua(pairs.items().subList(i, i + 2), interpreter));
                }
                yield table;
            }
            case RedisReply.Pairs pairs -> toLua(pairs.items(), interpreter);
        };
    }

    private static LuaTable typed(String type, Object value, LuaInterpreter interpreter) {
        interpreter.allocate(LuaInterpreter.TABLE_BYTES + LuaInterpreter.FIELD_BYTES);
        return LuaTable.of(type, value);
    }

    /** Makes a field of each item, whose value is true, or of each pair of items. */
    private static LuaTable toFields(List<? extends RedisReply> items, int step, LuaInterpreter interpreter) {
        interpreter.allocate((long) LuaInterpreter.FIELD_BYTES * items.size());
        LuaTable table = new LuaTable();
        for (int i = 0; i < items.size(); i += step) {
            table.set(
                    Objects.requireNonNull(toLua(items.get(i), interpreter)),
                    step == 1 ? true : toLua(items.get(i + 1), interpreter));
        }
        return table;
    }

    private static LuaTable toLua(List<? extends RedisReply> items, LuaInterpreter interpreter) {
        interpreter.budget.chargeWork(items.size());
        interpreter.allocate((long) LuaInterpreter.VALUE_BYTES * items.size());
        LuaTable table = new LuaTable();
        for (RedisReply item : items) {
            table.add(toLua(item, interpreter));
        }
        return table;
    }

    /** Converts the result of a script, or a part of it at some depth, into its reply. */
    static RedisReply toReply(@Nullable Object value, int depth, LuaInterpreter interpreter) {
        interpreter.count(0);
        if (depth > MAX_DEPTH) {
            return new RedisReply.ErrorReply("ERR reached lua stack limit");
        }
        return switch (value) {
            case null -> RedisReply.NULL;
            case Boolean condition when interpreter.usesResp3 -> new RedisReply.Bool(condition);
            case Boolean condition -> condition ? new RedisReply.Int(1) : RedisReply.NULL;
            case Double number ->
                new RedisReply.Int(Objects.requireNonNullElse(interpreter.exactToken(number), toInteger(number)));
            case String text -> {
                interpreter.count(text.length());
                yield new RedisReply.Bulk(text);
            }
            case LuaTable table -> toReply(table, depth, interpreter);
            default -> RedisReply.NULL; // a function
        };
    }

    /** Converts as C does on the usual processors: what does not fit becomes the smallest integer. */
    private static long toInteger(double number) {
        return Math.abs(number) < 0x1p63 ? (long) number : Long.MIN_VALUE;
    }

    private static RedisReply toReply(LuaTable table, int depth, LuaInterpreter interpreter) {
        if (table.get("err") instanceof String error) {
            interpreter.allocate(error.length());
            return new RedisReply.ErrorReply(error);
        }
        if (table.get("ok") instanceof String status) {
            interpreter.allocate(status.length());
            return new RedisReply.Status(status);
        }
        if (table.get("double") instanceof Double number) {
            return new RedisReply.Decimal(number);
        }
        boolean isFull = interpreter.dialect == LuaDialect.FULL;
        if (isFull && table.get("big_number") instanceof String digits) {
            return toReply(digits, depth, interpreter);
        }
        if (isFull
                && table.get("verbatim_string") instanceof LuaTable verbatim
                && verbatim.get("format") instanceof String
                && verbatim.get("string") instanceof String text) {
            return toReply(text, depth, interpreter);
        }
        List<RedisReply> items = new ArrayList<>();
        if (table.get("map") instanceof LuaTable map) {
            for (Map.Entry<Object, Object> entry : interpreter.entries(map)) {
                items.add(toReply(entry.getKey(), depth + 1, interpreter));
                items.add(toReply(entry.getValue(), depth + 1, interpreter));
            }
            return new RedisReply.Mapping(items);
        }
        if (isFull && table.get("set") instanceof LuaTable set) {
            for (Map.Entry<Object, Object> entry : interpreter.entries(set)) {
                items.add(toReply(entry.getKey(), depth + 1, interpreter));
            }
            return new RedisReply.Members(items);
        }
        Object item = table.get(1.0);
        for (int i = 2; item != null; i++) {
            items.add(toReply(item, depth + 1, interpreter));
            item = table.get((double) i);
        }
        return new RedisReply.Array(items);
    }
}
