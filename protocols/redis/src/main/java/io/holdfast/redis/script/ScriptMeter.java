package io.holdfast.redis.script;

import io.holdfast.core.keyspace.Budget;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Counts the steps, memory and depth of one run of a script, and stops the script at its limits (invariant I8). */
class ScriptMeter {
    /** The bytes of a value in a table or a list of results, without the characters of a string. */
    static final int VALUE_BYTES = 32;

    /** The bytes of an empty table, and of a field that has a key. */
    static final int TABLE_BYTES = 4 * VALUE_BYTES;

    static final int FIELD_BYTES = 4 * VALUE_BYTES;

    /**
     * The most statements, expressions, calls, items of a pattern and levels of JSON that are under way at once. Each
     * takes up to 700 bytes of the Java stack, which has 1 MiB. An overflow would not happen at the same point on every
     * node.
     */
    static final int MAX_DEPTH = 600;

    /** Longest string that a script may make. */
    private static final int MAX_STRING = 1 << 20;

    /** Bytes that are copied for the price of one step. */
    private static final int BYTES_PER_STEP = 64;

    /** The units of work of one step. */
    private static final int WORK_PER_STEP = 3;

    /** The size of a region of the default heap. */
    private static final long REGION_BYTES = 1 << 20;

    /** The bytes that a script allocates between two measurements of what it still holds. */
    private static final long MEASURE_AFTER = 8L << 20;

    final Budget budget;
    private final long maxSteps;
    private final int maxDepth;
    private long steps;
    private int depth;

    /** The memory that this script has charged and not released. */
    private long heldBytes;

    /** The memory that was held when the innermost {@code for ... in} of the subset began, which can keep all of it. */
    long pinnedBytes;

    private long measureAtBytes = MEASURE_AFTER;
    private int measurements;

    ScriptMeter(long maxSteps, int maxDepth, Budget budget) {
        this.maxSteps = maxSteps;
        this.maxDepth = maxDepth;
        this.budget = budget;
    }

    /** Counts steps and the bytes that they copy, so that every script ends. */
    final void count(long bytes) {
        long added = 1 + bytes / BYTES_PER_STEP;
        steps += added;
        if (steps > maxSteps) {
            throw new ScriptRefusedException("the script took more than " + maxSteps + " steps");
        }
        budget.chargeWork(WORK_PER_STEP);
        allocate(added * BYTES_PER_STEP);
    }

    /** Counts the bytes of a new string and refuses one that is too long. */
    final void checkLength(long length) {
        count(length);
        refuseLongString(length);
    }

    static void refuseLongString(long length) {
        if (length > MAX_STRING) {
            throw new ScriptRefusedException("the script made a string of more than " + MAX_STRING + " bytes");
        }
    }

    /** Counts levels of recursion. The code that catches an error must leave the levels that the error has skipped. */
    final void enter(int levels) {
        depth += levels;
        if (depth > maxDepth) {
            throw new ScriptRefusedException("the calls, blocks and expressions of the script are nested more than "
                    + maxDepth + " levels deep");
        }
    }

    final void leave(int levels) {
        depth -= levels;
    }

    final int depth() {
        return depth;
    }

    /** Charges memory that the script is going to allocate. Costs no steps. */
    final void allocate(long bytes) {
        budget.chargeMemory(inHeap(bytes));
        heldBytes += inHeap(bytes);
    }

    /** The collector gives whole regions to an array of more than half a region. */
    private static long inHeap(long bytes) {
        return bytes < REGION_BYTES / 2 - VALUE_BYTES
                ? bytes
                : Math.ceilDiv(bytes + VALUE_BYTES, REGION_BYTES) * REGION_BYTES;
    }

    /** Charges the comparison of a value with another one, as in a lookup. */
    final void chargeComparison(@Nullable Object value) {
        if (value instanceof String text) {
            budget.chargeScan(text.length());
        }
    }

    final void pinHeldBytes() {
        pinnedBytes = heldBytes;
    }

    /** Returns the memory of the script to the budget, because the script has ended. */
    final void releaseAll() {
        budget.releaseMemory(heldBytes);
        heldBytes = 0;
    }

    final boolean isMeasurementDue() {
        return heldBytes > measureAtBytes;
    }

    /**
     * Returns the memory of values that no root leads to any more. A string counts each time that it is found, because
     * nodes differ in which strings they share.
     */
    final void releaseGarbage(List<@Nullable Object> roots) {
        measurements++;
        long reachable = pinnedBytes;
        Deque<Object> found = new ArrayDeque<>();
        for (Object value : roots) {
            reachable += measure(value, found);
        }
        while (!found.isEmpty()) {
            Object next = found.remove();
            if (next instanceof LuaTable table) {
                reachable += measureFields(table, found);
            } else if (next instanceof LuaClosure closure) {
                budget.chargeWork(1L + closure.upvalues.size());
                reachable += VALUE_BYTES * (2L + closure.upvalues.size());
                for (LuaClosure.Cell cell : closure.upvalues) {
                    reachable += measure(cell, found);
                }
            }
        }
        long garbage = Math.max(0, heldBytes - reachable);
        budget.releaseMemory(garbage);
        heldBytes -= garbage;
        measureAtBytes = heldBytes + MEASURE_AFTER;
    }

    private long measureFields(LuaTable table, Deque<Object> found) {
        budget.chargeWork(1L + table.slots());
        long bytes = TABLE_BYTES + (long) VALUE_BYTES * table.slots();
        for (Map.Entry<Object, Object> entry : table.entries()) {
            bytes += measure(entry.getKey(), found) + measure(entry.getValue(), found);
        }
        for (Object key : table.orderedKeys()) {
            budget.chargeWork(1);
            bytes += FIELD_BYTES + measure(key, found);
        }
        return bytes;
    }

    /** Returns the bytes of a string, and queues a table or function that this measurement has not seen. */
    private long measure(@Nullable Object variable, Deque<Object> found) {
        Object value = variable instanceof LuaClosure.Cell cell ? cell.value : variable;
        if ((value instanceof LuaTable table && table.mark(measurements))
                || (value instanceof LuaClosure closure && closure.mark(measurements))) {
            found.add(value);
        }
        if (value instanceof LuaFunction function) {
            return inHeap(function.heldBytes());
        }
        return value instanceof String text ? VALUE_BYTES + inHeap(text.length()) : 0;
    }
}
