package io.holdfast.core.history;

import io.holdfast.core.image.ComputedList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * A hash table from 128-bit ids to values that also keeps the order of insertion.
 *
 * <p>It contains hundreds of thousands of entries that change all the time. They are stored in arrays of numbers, which
 * cost the garbage collector nothing.
 *
 * <p>Each entry has a position that increases with each insertion. {@link #add} can renumber all positions.
 *
 * @param <V> the type of the values
 */
final class RecentIds<V> {
    private static final int MIN_CAPACITY = 1_024;

    /**
     * The table is at most half full, so random ids never need this many probes. If it happens, a client has chosen ids
     * that collide.
     */
    static final int MAX_PROBES = 256;

    private static final int FIELDS = 5;
    private static final int HIGH = 0;
    private static final int LOW = 1;
    private static final int ORDINAL = 2;
    private static final int TIME = 3;
    private static final int VALUE = 4;

    private final ValuePacking<V> packing;

    /**
     * The kind of each value plus one; 0 where there is no entry. An entry is at its position modulo the length, which
     * is a power of two.
     */
    private int[] kinds = new int[MIN_CAPACITY];

    /** Five numbers for each entry: the two halves of the id, the ordinal, the time and the number of the value. */
    private long[] numbers = new long[FIELDS * MIN_CAPACITY];

    /**
     * The hash table. A slot contains the hash of an id in its upper half, and the index of the entry plus one in its
     * lower half; 0 if it is free. With the hash, a probe rarely has to read the entry.
     */
    private long[] table = new long[2 * MIN_CAPACITY];

    /** Part of the hash function. Changes when ids collide. */
    private long salt;

    private int size;
    private long first = 1;
    private long last;

    RecentIds(ValuePacking<V> packing) {
        this.packing = packing;
    }

    int size() {
        return size;
    }

    /** The position of the oldest entry, if there is one. */
    long first() {
        return first;
    }

    /** The position of the newest entry, if it was not removed. */
    long last() {
        return last;
    }

    /** The positions of all entries, oldest first. */
    LongStream all() {
        return LongStream.rangeClosed(first, last).filter(this::exists);
    }

    /**
     * Copies the entries above an ordinal, oldest first. The list creates an element when it is read, and any thread
     * can read it.
     */
    <T> List<T> copyAbove(long ordinal, EntryMapper<V, T> mapper) {
        long from = firstAbove(ordinal);
        int start = index(from);
        int count = (int) (last - from + 1);
        int beforeEnd = Math.min(count, kinds.length - start);
        return ComputedList.concat(
                List.of(copyRange(start, start + beforeEnd, mapper), copyRange(0, count - beforeEnd, mapper)));
    }

    /** The first position with a greater ordinal. Removed entries keep their ordinals, so all are in order. */
    private long firstAbove(long ordinal) {
        long low = first;
        long high = last + 1;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (ordinal(middle) <= ordinal) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /**
     * Copies ranges of the arrays. No log entry is applied meanwhile, and a loop over all fields would be slow, because
     * it runs too rarely to be compiled.
     */
    private <T> List<T> copyRange(int fromIndex, int toIndex, EntryMapper<V, T> mapper) {
        int[] copiedKinds = Arrays.copyOfRange(kinds, fromIndex, toIndex);
        long[] copied = Arrays.copyOfRange(numbers, FIELDS * fromIndex, FIELDS * toIndex);
        int[] existing = new int[copiedKinds.length];
        int count = 0;
        for (int i = 0; i < copiedKinds.length; i++) {
            if (copiedKinds[i] != 0) {
                existing[count++] = i;
            }
        }
        return new ComputedList<>(count, index -> {
            int at = FIELDS * existing[index];
            V value = packing.unpack(copiedKinds[existing[index]] - 1, copied[at + VALUE]);
            return mapper.map(copied[at + HIGH], copied[at + LOW], copied[at + ORDINAL], copied[at + TIME], value);
        });
    }

    /** Converts an entry. */
    interface EntryMapper<V, T> {
        T map(long high, long low, long ordinal, long time, V value);
    }

    private void copy(long position, int[] toKinds, long[] toNumbers, int toIndex) {
        toKinds[toIndex] = kinds[index(position)];
        for (int field = 0; field < FIELDS; field++) {
            toNumbers[FIELDS * toIndex + field] = number(position, field);
        }
    }

    private boolean exists(long position) {
        return kinds[index(position)] != 0;
    }

    V value(long position) {
        return packing.unpack(kinds[index(position)] - 1, number(position, VALUE));
    }

    long high(long position) {
        return number(position, HIGH);
    }

    long low(long position) {
        return number(position, LOW);
    }

    long ordinal(long position) {
        return number(position, ORDINAL);
    }

    long time(long position) {
        return number(position, TIME);
    }

    private long number(long position, int field) {
        return numbers[FIELDS * index(position) + field];
    }

    private int index(long position) {
        return (int) (position & (kinds.length - 1));
    }

    /** The position of an id; 0 if it is missing. */
    long find(long high, long low) {
        long content = table[findSlot(high, low)];
        return content == 0 ? 0 : first + index(indexIn(content) - first);
    }

    /** Adds an id that is missing, with an ordinal above the last. */
    void add(long high, long low, long ordinal, long time, V value) {
        if (last - first + 1 == kinds.length) {
            // If many entries were removed, closing the gaps frees enough space.
            resize(size > kinds.length / 2 ? 2 * kinds.length : kinds.length);
        }
        last++;
        size++;
        kinds[index(last)] = packing.kind(value) + 1;
        int at = FIELDS * index(last);
        numbers[at + HIGH] = high;
        numbers[at + LOW] = low;
        numbers[at + ORDINAL] = ordinal;
        numbers[at + TIME] = time;
        numbers[at + VALUE] = packing.number(value);
        int slot = addToTable(last);
        if (distance(homeSlot(high, low), slot) > MAX_PROBES) {
            rehash();
        }
    }

    /** Removes an entry that exists. */
    void remove(long position) {
        freeSlot(findSlot(high(position), low(position)));
        kinds[index(position)] = 0;
        size--;
        while (first <= last && !exists(first)) {
            first++;
        }
    }

    private void resize(int capacity) {
        int[] newKinds = new int[capacity];
        long[] newNumbers = new long[FIELDS * capacity];
        long next = first;
        for (long position = first; position <= last; position++) {
            if (exists(position)) {
                copy(position, newKinds, newNumbers, (int) (next & (capacity - 1)));
                next++;
            }
        }
        last = next - 1;
        kinds = newKinds;
        numbers = newNumbers;
        rehash();
    }

    // ---- the hash table: open addressing with linear probing (Knuth, The Art of Computer Programming, volume 3, 6.4)

    /** The slot of an id, or the free slot where it would be added. */
    int findSlot(long high, long low) {
        int hash = hash(high, low);
        int slot = homeSlot(hash);
        while (table[slot] != 0 && !(hashIn(table[slot]) == hash && hasId(indexIn(table[slot]), high, low))) {
            slot = next(slot);
        }
        return slot;
    }

    private boolean hasId(int index, long high, long low) {
        return numbers[FIELDS * index + LOW] == low && numbers[FIELDS * index + HIGH] == high;
    }

    /** {@return the slot that the entry got} */
    private int addToTable(long position) {
        int slot = findSlot(high(position), low(position));
        table[slot] = ((long) hash(high(position), low(position)) << Integer.SIZE) | (index(position) + 1L);
        return slot;
    }

    private static int hashIn(long content) {
        return (int) (content >>> Integer.SIZE);
    }

    private static int indexIn(long content) {
        return (int) content - 1;
    }

    int hash(long high, long low) {
        return (int) Digest.mix(Digest.mix(high ^ salt) ^ low);
    }

    /** The slot of an id if there is no collision. */
    int homeSlot(long high, long low) {
        return homeSlot(hash(high, low));
    }

    private int homeSlot(int hash) {
        return hash & (table.length - 1);
    }

    private int next(int slot) {
        return (slot + 1) & (table.length - 1);
    }

    /** The number of probes from one slot to another. */
    int distance(int from, int to) {
        return (to - from) & (table.length - 1);
    }

    /** Frees a slot. Moves later entries forward if they could otherwise not be found. */
    private void freeSlot(int slot) {
        int free = slot;
        for (int i = next(free); table[i] != 0; i = next(i)) {
            int homeSlot = homeSlot(hashIn(table[i]));
            if (distance(homeSlot, i) >= distance(free, i)) {
                table[free] = table[i];
                free = i;
            }
        }
        table[free] = 0;
    }

    /**
     * Rebuilds the hash table with another salt. The salt depends on the times at which requests finish, which clients
     * cannot choose, so they cannot cause collisions again.
     */
    private void rehash() {
        salt = 31 * salt + time(last);
        table = new long[2 * kinds.length];
        all().forEach(this::addToTable);
    }
}
