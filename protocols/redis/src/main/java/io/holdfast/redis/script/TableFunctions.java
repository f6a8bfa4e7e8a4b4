package io.holdfast.redis.script;

import static io.holdfast.redis.script.LuaLibrary.add;
import static io.holdfast.redis.script.LuaLibrary.list;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The library {@code table} of the full dialect. */
final class TableFunctions {
    /** The units of work for one comparison of a sort, with its share of the moves. */
    private static final int WORK_PER_COMPARISON = 3;

    private TableFunctions() {}

    static LuaTable create() {
        LuaTable library = LuaLibrary.tables();
        add(library, "concat", TableFunctions::concat);
        add(library, "remove", a -> {
            LuaTable table = a.table(0);
            int position = a.integer(1, table.length());
            if (position < 1 || position > table.length()) {
                return list();
            }
            int moved = table.length() - position;
            a.interpreter.budget.chargeWork(table.hasGapAtEnd() ? moved : moved / 16);
            return list(table.remove(position));
        });
        add(library, "maxn", a -> {
            double greatest = 0;
            for (Map.Entry<Object, Object> entry : a.interpreter.entries(a.table(0))) {
                greatest = entry.getKey() instanceof Double key ? Math.max(greatest, key) : greatest;
            }
            return list(greatest);
        });
        add(library, "setn", a -> {
            a.table(0);
            throw a.error("'setn' is obsolete");
        });
        add(library, "foreach", a -> {
            LuaTable table = a.table(0);
            Object function = a.function(1);
            Object key = LuaGlobals.keyAfter(table, null, a.interpreter);
            for (; key != null; key = LuaGlobals.keyAfter(table, key, a.interpreter)) {
                Object result = a.callBack(function, list(key, table.get(key)));
                if (result != null) {
                    return list(result);
                }
            }
            return list();
        });
        add(library, "foreachi", a -> {
            LuaTable table = a.table(0);
            Object function = a.function(1);
            for (int i = 1, length = table.length(); i <= length; i++) {
                Object result = a.callBack(function, list((double) i, table.get((double) i)));
                if (result != null) {
                    return list(result);
                }
            }
            return list();
        });
        add(library, "sort", a -> {
            LuaTable table = a.table(0);
            new Sort(a, table, a.value(1) == null ? null : a.function(1)).sort(1, table.length());
            return list();
        });
        return library;
    }

    private static List<@Nullable Object> concat(LuaArguments a) {
        String separator = a.value(1) == null ? "" : a.string(1);
        LuaTable table = a.table(0);
        int first = a.integer(2, 1);
        int last = a.integer(3, table.length());
        LuaBuffer text = new LuaBuffer(a.interpreter);
        for (long i = first; i <= last; i++) {
            Object item = table.get((double) i);
            String part = a.interpreter.toText(item);
            if (part == null) {
                throw a.error(
                        "invalid value (" + LuaInterpreter.typeOf(item) + ") at index " + i + " in table for 'concat'");
            }
            text.append(part).append(i < last ? separator : "");
        }
        return list(text.finish());
    }

    /**
     * A quicksort with the median of three as its pivot. It compares the same pairs as Lua, so equal items end in the
     * same order as in Redis.
     */
    private record Sort(
            LuaArguments call, LuaTable table, @Nullable Object order) {
        void sort(int first, int last) {
            int low = first;
            int high = last;
            call.interpreter.enter(1);
            while (low < high) {
                swapIfLess(high, low);
                if (high - low == 1) {
                    break;
                }
                int middle = (low + high) >>> 1;
                if (!swapIfLess(middle, low)) {
                    swapIfLess(high, middle);
                }
                if (high - low == 2) {
                    break;
                }
                int pivot = partition(low, middle, high);
                // Only the smaller part is sorted by recursion, which limits the depth.
                if (pivot - low < high - pivot) {
                    sort(low, pivot - 1);
                    low = pivot + 1;
                } else {
                    sort(pivot + 1, high);
                    high = pivot - 1;
                }
            }
            call.interpreter.leave(1);
        }

        /** Moves the items that are less than the middle one before it, and returns its new position. */
        private int partition(int low, int middle, int high) {
            Object pivot = item(middle);
            swap(middle, high - 1);
            int up = low;
            int down = high - 1;
            while (true) {
                while (isLess(item(++up), pivot)) {
                    checkOrder(up <= high);
                }
                while (isLess(pivot, item(--down))) {
                    checkOrder(down >= low);
                }
                if (down < up) {
                    swap(high - 1, up);
                    return up;
                }
                swap(up, down);
            }
        }

        private void checkOrder(boolean isInRange) {
            if (!isInRange) {
                throw call.error("invalid order function for sorting");
            }
        }

        private boolean swapIfLess(int one, int other) {
            boolean isLess = isLess(item(one), item(other));
            if (isLess) {
                swap(one, other);
            }
            return isLess;
        }

        private boolean isLess(@Nullable Object one, @Nullable Object other) {
            call.interpreter.budget.chargeWork(WORK_PER_COMPARISON);
            return order == null
                    ? call.interpreter.compare(0, one, other) < 0
                    : LuaInterpreter.isTrue(call.callBack(order, list(one, other)));
        }

        private @Nullable Object item(int position) {
            return table.get((double) position);
        }

        private void swap(int one, int other) {
            Object first = item(one);
            table.set((double) one, item(other));
            table.set((double) other, first);
        }
    }
}
