package io.holdfast.redis.keyspace.store;

import io.holdfast.redis.value.RedisNumbers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The value of a key. Each value knows how many bytes it holds. */
public sealed interface StoredValue {
    /** Bytes that an element needs besides its contents. */
    int ELEMENT_BYTES = 64;

    /** {@return the name of the type in Redis} */
    String type();

    /** {@return the size by which a store below feature level 5 limits its keys} */
    long bytes();

    /** {@return an upper estimate of the heap that the value needs. It depends only on the contents} */
    long heapBytes();

    /** Gives back the room of removed elements, if the estimate of the heap does not cover it. */
    default void compact() {}

    /** {@return the heap of a string with one byte in each character. All 64-bit integers have the same size} */
    static long heapBytes(String text) {
        // The collector keeps large arrays in regions of their own, which can be half empty.
        return 48 + (text.length() > 128 << 10 ? 2L * text.length() : Math.max(24, text.length()));
    }

    /** {@return the number of elements; Redis deletes the key when there are none} */
    int size();

    StoredValue copy();

    /** A string. */
    record Text(String value) implements StoredValue {
        @Override
        public String type() {
            return "string";
        }

        @Override
        public long bytes() {
            return value.length();
        }

        @Override
        public long heapBytes() {
            return StoredValue.heapBytes(value);
        }

        @Override
        public int size() {
            return 1;
        }

        @Override
        public Text copy() {
            return this;
        }
    }

    /** A hash. Its fields keep the order in which they were added, as in Redis while a hash is small. */
    final class Hash implements StoredValue {
        /** A node of the map, and its share of a table that is up to four times too large. */
        private static final int FIELD_HEAP = 104;

        public Map<String, String> fields = new LinkedHashMap<>();
        private long bytes;
        private long heapBytes = 176;
        private int largestSize;

        /** Sets a field and returns whether it is new. */
        public boolean put(String field, String value) {
            String old = fields.put(field, value);
            bytes += value.length() + (old == null ? field.length() + ELEMENT_BYTES : -old.length());
            heapBytes += StoredValue.heapBytes(value)
                    + (old == null ? FIELD_HEAP + StoredValue.heapBytes(field) : -StoredValue.heapBytes(old));
            largestSize = Math.max(largestSize, fields.size());
            return old == null;
        }

        public boolean remove(String field) {
            String old = fields.remove(field);
            bytes -= old == null ? 0 : old.length() + field.length() + ELEMENT_BYTES;
            heapBytes -= old == null ? 0 : FIELD_HEAP + StoredValue.heapBytes(field) + StoredValue.heapBytes(old);
            return old != null;
        }

        @Override
        public long heapBytes() {
            return heapBytes;
        }

        @Override
        public void compact() {
            if (fields.size() < largestSize / 4) {
                fields = new LinkedHashMap<>(fields);
                largestSize = fields.size();
            }
        }

        @Override
        public String type() {
            return "hash";
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public int size() {
            return fields.size();
        }

        @Override
        public Hash copy() {
            Hash copy = new Hash();
            copy.fields.putAll(fields);
            copy.largestSize = fields.size();
            copy.bytes = bytes;
            copy.heapBytes = heapBytes;
            return copy;
        }
    }

    /** A list. */
    final class Sequence implements StoredValue {
        /** A place in an array that is up to four times too large. */
        private static final int ITEM_HEAP = 24;

        public final ArrayList<String> items = new ArrayList<>();
        private long bytes;
        private long heapBytes = 128;
        private int largestSize;

        public void addAll(int index, List<String> added) {
            items.addAll(index, added);
            added.forEach(item -> count(item, 1));
            largestSize = Math.max(largestSize, items.size());
        }

        private void count(String item, long times) {
            bytes += times * (item.length() + ELEMENT_BYTES);
            heapBytes += times * (StoredValue.heapBytes(item) + ITEM_HEAP);
        }

        @Override
        public long heapBytes() {
            return heapBytes;
        }

        @Override
        public void compact() {
            if (items.size() < largestSize / 4) {
                items.trimToSize();
                largestSize = items.size();
            }
        }

        public void replace(int index, String item) {
            count(items.set(index, item), -1);
            count(item, 1);
        }

        /** Removes items that are equal to one, and returns how many. */
        public long removeEqual(String item, long most, boolean fromEnd) {
            List<String> kept = new ArrayList<>(items.size());
            long removed = 0;
            for (String each : fromEnd ? items.reversed() : items) {
                if (removed < most && each.equals(item)) {
                    removed++;
                } else {
                    kept.add(each);
                }
            }
            items.clear();
            items.addAll(fromEnd ? kept.reversed() : kept);
            count(item, -removed);
            return removed;
        }

        /** Removes the items from one index up to, but not including, another. */
        public void removeRange(int from, int to) {
            List<String> range = items.subList(from, to);
            range.forEach(item -> count(item, -1));
            range.clear();
        }

        @Override
        public String type() {
            return "list";
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public int size() {
            return items.size();
        }

        @Override
        public Sequence copy() {
            Sequence copy = new Sequence();
            copy.items.addAll(items);
            copy.largestSize = items.size();
            copy.bytes = bytes;
            copy.heapBytes = heapBytes;
            return copy;
        }
    }

    /** A set. Integers come first and in the order of their values, as in Redis while a set has only integers. */
    final class PlainSet implements StoredValue {
        /** The node of the tree. */
        private static final int MEMBER_HEAP = 48;

        private static final Comparator<String> ORDER = (one, other) -> {
            OptionalLong first = RedisNumbers.integer(one);
            OptionalLong second = RedisNumbers.integer(other);
            if (first.isPresent() && second.isPresent()) {
                return Long.compare(first.getAsLong(), second.getAsLong());
            }
            return first.isPresent() ? -1 : second.isPresent() ? 1 : one.compareTo(other);
        };

        public final NavigableSet<String> members = new TreeSet<>(ORDER);
        private long bytes;
        private long heapBytes = 128;

        /** Adds a member and returns whether it is new. */
        public boolean add(String member) {
            return members.add(member) && count(member, 1);
        }

        public boolean remove(String member) {
            return members.remove(member) && count(member, -1);
        }

        private boolean count(String member, long times) {
            bytes += times * (member.length() + ELEMENT_BYTES);
            heapBytes += times * (StoredValue.heapBytes(member) + MEMBER_HEAP);
            return true;
        }

        @Override
        public long heapBytes() {
            return heapBytes;
        }

        @Override
        public String type() {
            return "set";
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public int size() {
            return members.size();
        }

        @Override
        public PlainSet copy() {
            PlainSet copy = new PlainSet();
            copy.members.addAll(members);
            copy.bytes = bytes;
            copy.heapBytes = heapBytes;
            return copy;
        }
    }

    /** A sorted set. */
    final class SortedSet implements StoredValue {
        /** The nodes of both trees, the member and its score. */
        private static final int MEMBER_HEAP = 128;

        private final Map<String, Double> scores = new TreeMap<>();
        public final NavigableSet<Member> members = new TreeSet<>();
        private long bytes;
        private long heapBytes = 192;

        /** A member with its score. Members are ordered by score and then by name. */
        public record Member(double score, String name) implements Comparable<Member> {
            @Override
            public int compareTo(Member other) {
                // 0 and -0 are the same score.
                return score < other.score ? -1 : score > other.score ? 1 : name.compareTo(other.name);
            }
        }

        public @Nullable Double score(String name) {
            return scores.get(name);
        }

        public void put(String name, double score) {
            remove(name);
            scores.put(name, score);
            members.add(new Member(score, name));
            heapBytes += StoredValue.heapBytes(name) + MEMBER_HEAP;
            bytes += name.length() + 2 * ELEMENT_BYTES;
        }

        @Override
        public long heapBytes() {
            return heapBytes;
        }

        public boolean remove(String name) {
            Double score = scores.remove(name);
            if (score == null) {
                return false;
            }
            members.remove(new Member(score, name));
            bytes -= name.length() + 2 * ELEMENT_BYTES;
            heapBytes -= StoredValue.heapBytes(name) + MEMBER_HEAP;
            return true;
        }

        @Override
        public String type() {
            return "zset";
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public int size() {
            return scores.size();
        }

        @Override
        public SortedSet copy() {
            SortedSet copy = new SortedSet();
            copy.scores.putAll(scores);
            copy.members.addAll(members);
            copy.bytes = bytes;
            copy.heapBytes = heapBytes;
            return copy;
        }
    }
}
