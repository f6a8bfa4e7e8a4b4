package io.holdfast.redis.script;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A Lua table. It iterates over items 1 to n first and then over other keys in the order in which they were added. */
final class LuaTable {
    private final List<@Nullable Object> items = new ArrayList<>();
    private final Map<Object, Object> others = new LinkedHashMap<>();
    private boolean readOnly;

    /** How many items Lua would have room for. Only a table with gaps shows it, by its length. */
    private int capacity;

    /** The last measurement of memory that has seen this table. */
    private int measurement;

    /**
     * The keys of {@link #others} in order, and their places; null until {@link #keyAfter} needs them. Removed keys
     * stay, because a traversal can continue after a key that it has removed.
     */
    private @Nullable KeyOrder order;

    private record KeyOrder(List<Object> keys, Map<Object, Integer> places) {
        void add(Object key) {
            if (places.putIfAbsent(key, keys.size()) == null) {
                keys.add(key);
            }
        }
    }

    /**
     * * A string or number as a key. All such keys can be compared with each other, so keys with the same hash code
     * cost O(log n) and not O(n).
     */
    private record Scalar(Object value) implements Comparable<Scalar> {
        @Override
        public int compareTo(Scalar other) {
            if (value instanceof String text) {
                return other.value instanceof String otherText ? text.compareTo(otherText) : 1;
            }
            return other.value instanceof Double number ? ((Double) value).compareTo(number) : -1;
        }
    }

    static LuaTable of(List<String> values) {
        LuaTable table = new LuaTable();
        table.items.addAll(values);
        table.capacity = values.size();
        return table;
    }

    /** Makes a table with one named field, such as an error. */
    static LuaTable of(String key, Object value) {
        LuaTable table = new LuaTable();
        table.others.put(normal(key), value);
        return table;
    }

    LuaTable makeReadOnly() {
        readOnly = true;
        order(); // all scripts share the table, so it must not change later
        return this;
    }

    boolean isReadOnly() {
        return readOnly;
    }

    @Nullable
    Object get(@Nullable Object key) {
        int index = itemIndex(key);
        if (index >= 0 && index < items.size()) {
            return items.get(index);
        }
        return key == null || others.isEmpty() ? null : others.get(normal(key));
    }

    /** Sets a field; the key is neither nil nor "not a number". */
    void set(Object key, @Nullable Object value) {
        int index = itemIndex(key);
        if (index >= 0 && index < items.size()) {
            items.set(index, value);
        } else if (value == null) {
            others.remove(normal(key));
        } else if (index == items.size()) {
            others.remove(normal(key));
            items.add(value);
            moveFollowingItems();
            grow();
        } else {
            others.put(normal(key), value);
            if (order != null) {
                order.add(normal(key));
            }
        }
    }

    /** Adds a value after the last item, also nil: a table constructor counts its positions. */
    void add(@Nullable Object value) {
        items.add(value);
        capacity = items.size();
    }

    /** Lua makes room for a power of two. */
    private void grow() {
        if (items.size() > capacity) {
            capacity = Math.max(1, Integer.highestOneBit(items.size() - 1) * 2);
        }
    }

    private void moveFollowingItems() {
        while (!others.isEmpty()) {
            Object next = others.remove(normal((double) (items.size() + 1)));
            if (next == null) {
                return;
            }
            items.add(next);
        }
    }

    /** The length operator. With gaps between items it gives one of the borders, the same as Lua in most cases. */
    int length() {
        int high = capacity;
        if (high == 0 || item(high) != null) {
            return high;
        }
        int low = 0;
        while (high - low > 1) {
            int middle = (low + high) / 2;
            if (item(middle) == null) {
                high = middle;
            } else {
                low = middle;
            }
        }
        return low;
    }

    private @Nullable Object item(int number) {
        return number <= items.size() ? items.get(number - 1) : null;
    }

    /** {@return the number of fields, also of items that are nil} */
    int slots() {
        return items.size() + others.size();
    }

    /** Marks the table for a measurement of memory, and returns whether it counts and was not marked yet. */
    boolean mark(int newMeasurement) {
        if (readOnly || measurement == newMeasurement) { // all scripts share the read-only tables
            return false;
        }
        measurement = newMeasurement;
        return true;
    }

    /** {@return whether there are places for items after the length, so that items must be moved one by one} */
    boolean hasGapAtEnd() {
        return length() != items.size();
    }

    /** {@return how many positions {@link #insert} visits one by one} */
    long movesOfInsert(int position) {
        return position >= 1 && !hasGapAtEnd() ? 0 : Math.max(0, length() + 1L - position);
    }

    /** Inserts a value before an item and moves the following items up. */
    void insert(int position, @Nullable Object value) {
        int last = length();
        if (position >= 1 && position <= last && last == items.size()) {
            items.add(position - 1, value);
            moveFollowingItems();
            grow();
            return;
        }
        for (int i = last; i >= position; i--) {
            set((double) (i + 1), get((double) i));
        }
        set((double) position, value);
    }

    /** Removes an item and moves the following items down. */
    @Nullable
    Object remove(int position) {
        int last = length();
        if (position < 1 || position > last) {
            return null;
        }
        if (last == items.size()) {
            return items.remove(position - 1);
        }
        Object removed = get((double) position);
        for (int i = position; i < last; i++) {
            set((double) i, get((double) (i + 1)));
        }
        set((double) last, null);
        return removed;
    }

    /** All fields with a value, as they are now. */
    List<Map.Entry<Object, Object>> entries() {
        List<Map.Entry<Object, Object>> entries = new ArrayList<>(items.size() + others.size());
        for (int i = 0; i < items.size(); i++) {
            Object value = items.get(i);
            if (value != null) {
                entries.add(Map.entry((double) (i + 1), value));
            }
        }
        others.forEach((key, value) -> entries.add(Map.entry(plain(key), value)));
        return entries;
    }

    /** {@return the number of keys that the next call of {@link #keyAfter} has to copy} */
    int unorderedKeys() {
        return order == null ? others.size() : 0;
    }

    /** {@return the keys that traversals keep, also removed ones} */
    List<Object> orderedKeys() {
        return order == null
                ? List.of()
                : order.keys.stream().map(LuaTable::plain).toList();
    }

    private KeyOrder order() {
        if (order == null) {
            order = new KeyOrder(new ArrayList<>(), new LinkedHashMap<>());
            others.keySet().forEach(order::add);
        }
        return order;
    }

    /** {@return whether a traversal can continue after a key} */
    boolean hasPlace(Object key) {
        return itemIndex(key) >= 0 || order().places.containsKey(normal(key));
    }

    /**
     * Finds the next key that has a value.
     *
     * @param key a key that {@link #hasPlace}; null for the first one
     * @param charge is called with each key that is looked at
     * @return the next key; null after the last one
     */
    @Nullable
    Object keyAfter(@Nullable Object key, Consumer<@Nullable Object> charge) {
        KeyOrder known = order();
        int index = itemIndex(key);
        Integer place = key == null || (index >= 0 && index < items.size()) ? null : known.places.get(normal(key));
        for (long i = index + 1L; place == null && i < items.size(); i++) {
            charge.accept(null);
            if (items.get((int) i) != null) {
                return (double) (i + 1);
            }
        }
        for (int i = place == null ? 0 : place + 1; i < known.keys.size(); i++) {
            Object next = known.keys.get(i);
            charge.accept(plain(next));
            if (others.containsKey(next)) {
                return plain(next);
            }
        }
        return null;
    }

    private static Object plain(Object key) {
        return key instanceof Scalar scalar ? scalar.value : key;
    }

    private static int itemIndex(@Nullable Object key) {
        return key instanceof Double number && number == Math.rint(number) && number >= 1 && number <= Integer.MAX_VALUE
                ? (int) (double) number - 1
                : -1;
    }

    /** Lua's 0 and -0 are one key. */
    private static Object normal(Object key) {
        return key instanceof Double number ? new Scalar(number + 0.0) : key instanceof String ? new Scalar(key) : key;
    }
}
