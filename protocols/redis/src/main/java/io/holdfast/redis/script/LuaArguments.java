package io.holdfast.redis.script;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The arguments of one call of a library function, with Lua's checks of their types. */
final class LuaArguments {
    final LuaInterpreter interpreter;
    final List<@Nullable Object> values;
    private final String function;
    /** The line of the call; 0 if a library function makes it. */
    private final int line;

    /** Whether the first value stands before a colon, so that errors do not count it. */
    private final boolean isMethod;

    LuaArguments(
            LuaInterpreter interpreter, String function, List<@Nullable Object> values, int line, boolean isMethod) {
        this.isMethod = isMethod;
        this.interpreter = interpreter;
        this.function = function;
        this.values = values;
        this.line = line;
    }

    int count() {
        return values.size();
    }

    @Nullable
    Object value(int index) {
        return index < values.size() ? values.get(index) : null;
    }

    /** The value, which may be nil but must be given. */
    @Nullable
    Object any(int index) {
        if (index >= values.size()) {
            throw bad(index, "value expected");
        }
        return values.get(index);
    }

    double number(int index) {
        Double number = interpreter.toNumber(value(index));
        if (number == null) {
            throw wrongType(index, "number");
        }
        return number;
    }

    int integer(int index) {
        return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, (long) number(index)));
    }

    int integer(int index, int missing) {
        return value(index) == null ? missing : integer(index);
    }

    String string(int index) {
        Object value = value(index);
        if (value instanceof String text) {
            return text;
        }
        if (value instanceof Double number) {
            return interpreter.text(number, LuaInterpreter.DIGITS);
        }
        throw wrongType(index, "string");
    }

    /** A string that the function is going to copy or read as a whole, this many times. */
    String copiedString(int index, int copies) {
        String text = string(index);
        interpreter.budget.chargeWork(text.length() / 4); // character by character
        interpreter.allocate((long) copies * text.length());
        return text;
    }

    LuaTable table(int index) {
        if (value(index) instanceof LuaTable table) {
            return table;
        }
        throw wrongType(index, "table");
    }

    Object function(int index) {
        Object value = value(index);
        if (!LuaInterpreter.isFunction(value)) {
            throw wrongType(index, "function");
        }
        return Objects.requireNonNull(value);
    }

    /** Calls a function that the script has passed, and returns its first result. */
    @Nullable
    Object callBack(Object callback, List<@Nullable Object> arguments) {
        List<@Nullable Object> results = interpreter.callBack(callback, arguments);
        interpreter.line = line > 0 ? line : interpreter.line;
        return results.isEmpty() ? null : results.getFirst();
    }

    /** An error at the line of the call. */
    LuaException error(String message) {
        return interpreter.error(line, message);
    }

    LuaException bad(int index, String problem) {
        int number = isMethod ? index : index + 1;
        return error(
                number == 0
                        ? "calling '" + function + "' on bad self (" + problem + ")"
                        : "bad argument #" + number + " to '" + function + "' (" + problem + ")");
    }

    LuaException wrongType(int index, String expected) {
        String found = index < values.size() ? LuaInterpreter.typeOf(values.get(index)) : "no value";
        return bad(index, expected + " expected, got " + found);
    }
}
