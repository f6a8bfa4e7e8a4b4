package io.holdfast.redis.script;

import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Implements {@code cjson.encode}. The fields of an object come in the order in which the script has added them. */
final class CjsonEncoder {
    /** An array can have this length, or twice the number of its values. */
    private static final int MAX_SPARSE_LENGTH = 10;

    private final LuaArguments call;
    private final LuaBuffer json;

    private CjsonEncoder(LuaArguments call) {
        this.call = call;
        this.json = new LuaBuffer(call.interpreter);
    }

    static String encode(LuaArguments call) {
        CjsonEncoder encoder = new CjsonEncoder(call);
        encoder.write(call.value(0));
        return encoder.json.finish();
    }

    private void write(@Nullable Object value) {
        if (value == null || value.equals(CjsonDecoder.NULL)) {
            json.append("null");
        } else if (value instanceof Boolean condition) {
            json.append(condition.toString());
        } else if (value instanceof Double number) {
            json.append(digits(number));
        } else if (value instanceof String text) {
            writeString(text);
        } else if (value instanceof LuaTable table) {
            writeTable(table);
        } else {
            throw refuse(value, "type not supported");
        }
    }

    private String digits(Double number) {
        if (!Double.isFinite(number)) {
            throw refuse(number, "must not be NaN or Inf");
        }
        return call.interpreter.text(number, LuaInterpreter.DIGITS);
    }

    private void writeTable(LuaTable table) {
        call.interpreter.enter(1);
        List<Map.Entry<Object, Object>> entries = call.interpreter.entries(table);
        int length = arrayLength(table, entries);
        json.append(length > 0 ? '[' : '{');
        for (int i = 0; i < (length > 0 ? length : entries.size()); i++) {
            json.append(i > 0 ? "," : "");
            if (length == 0) {
                writeKey(entries.get(i).getKey());
            }
            write(length > 0 ? table.get(i + 1.0) : entries.get(i).getValue());
        }
        json.append(length > 0 ? ']' : '}');
        call.interpreter.leave(1);
    }

    /** {@return the greatest key if all keys are positive integers; otherwise 0} */
    private int arrayLength(LuaTable table, List<Map.Entry<Object, Object>> entries) {
        double greatest = 0;
        for (Map.Entry<Object, Object> entry : entries) {
            if (!(entry.getKey() instanceof Double key && key >= 1 && key == Math.rint(key))) {
                return 0;
            }
            greatest = Math.max(greatest, key);
        }
        if (greatest > Math.max(MAX_SPARSE_LENGTH, 2 * entries.size())) {
            throw refuse(table, "excessively sparse array");
        }
        return (int) greatest;
    }

    private void writeKey(Object key) {
        switch (key) {
            case String text -> writeString(text);
            case Double number -> writeString(digits(number));
            default -> throw refuse(key, "table key must be a number or string");
        }
        json.append(':');
    }

    private void writeString(String text) {
        call.interpreter.budget.chargeWork(text.length() / 8);
        json.append('"');
        int copied = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c == '"' || c == '\\' || c == '/' || c == 127) {
                int simple = CjsonDecoder.ESCAPED.indexOf(c);
                json.append(text, copied, i).append('\\');
                json.append(
                        simple < 0
                                ? "u" + HexFormat.of().toHexDigits(c)
                                : CjsonDecoder.ESCAPES.substring(simple, simple + 1));
                copied = i + 1;
            }
        }
        json.append(text, copied, text.length()).append('"');
    }

    private LuaException refuse(Object value, String reason) {
        return call.error("Cannot serialise " + LuaInterpreter.typeOf(value) + ": " + reason);
    }
}
