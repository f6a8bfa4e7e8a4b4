package io.holdfast.redis.script;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A function of the library.
 *
 * @param name its name in the errors of the subset
 * @param body what it does
 * @param heldBytes the characters that it keeps between its calls
 */
record LuaFunction(String name, Body body, long heldBytes) {
    LuaFunction(String name, Body body) {
        this(name, body, 0);
    }
    /** What the function does. */
    @FunctionalInterface
    interface Body {
        List<@Nullable Object> call(LuaArguments arguments);
    }

    /** A function that Redis has and Holdfast has not: calling it ends the script without effect. */
    static LuaFunction unsupported(String name) {
        return new LuaFunction(name, arguments -> {
            throw new ScriptRefusedException("Holdfast does not support " + name + " in scripts");
        });
    }
}
