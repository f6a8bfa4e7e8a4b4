package io.holdfast.redis.script;

import java.util.Map;

/** The part of Lua that scripts can use. It follows from the feature level, so that all nodes compute the same. */
public enum LuaDialect {
    /** No function definitions, and a part of the library. Its results and charges must never change. */
    SUBSET,
    /** All syntax of Lua 5.1, and the library of {@link LuaGlobals}. */
    FULL;

    Map<String, Object> globals() {
        return this == FULL ? LuaGlobals.ALL : LuaLibrary.GLOBALS;
    }

    /** {@return the methods of strings} */
    LuaTable strings() {
        return this == FULL ? LuaGlobals.STRING : LuaLibrary.STRING;
    }
}
