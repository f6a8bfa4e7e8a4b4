package io.holdfast.redis.script;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A function that a script has defined, with the variables of enclosing functions that it uses. */
final class LuaClosure {
    final LuaNode.Definition definition;
    final List<Cell> upvalues;

    /** The last measurement of memory that has seen this function. */
    private int measurement;

    /** A variable that several functions share. */
    static final class Cell {
        @Nullable
        Object value;

        Cell(@Nullable Object value) {
            this.value = value;
        }
    }

    LuaClosure(LuaNode.Definition definition, List<Cell> upvalues) {
        this.definition = definition;
        this.upvalues = upvalues;
    }

    /** Marks the function for a measurement of memory, and returns whether it was not marked yet. */
    boolean mark(int newMeasurement) {
        boolean isNew = measurement != newMeasurement;
        measurement = newMeasurement;
        return isNew;
    }
}
