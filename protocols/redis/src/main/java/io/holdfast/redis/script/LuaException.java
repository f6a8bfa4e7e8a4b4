package io.holdfast.redis.script;

import org.jspecify.annotations.Nullable;

/** An error of a script, which {@code pcall} can catch. */
final class LuaException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Any value of Lua: usually a message, or a table with the field {@code err}. */
    final transient @Nullable Object value;

    LuaException(@Nullable Object value) {
        super(null, null, false, false);
        this.value = value;
    }

    /** Makes the error of a command, whose text begins with its code. */
    static LuaException ofReply(String text) {
        return new LuaException(LuaTable.of("err", text));
    }

    /** {@return the text for the client, such as {@code ERR user_script:1: stop}} */
    String text(LuaInterpreter interpreter) {
        String text = value instanceof LuaTable table
                ? (table.get("err") instanceof String error ? error : "ERR unknown error")
                : "ERR " + interpreter.describe(value);
        return interpreter.dialect == LuaDialect.FULL ? LuaLibrary.trim(text, "") : text;
    }
}
