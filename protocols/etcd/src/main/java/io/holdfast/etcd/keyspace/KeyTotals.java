package io.holdfast.etcd.keyspace;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Counts the keys of a range without visiting most of them, because each page of a range reports how many keys follow.
 * It divides the keys into blocks, and keeps the total of each block. No result depends on where the blocks begin.
 */
final class KeyTotals {
    private static final int MAX_BLOCK_KEYS = 256;

    private final NavigableMap<String, ?> keys;

    /** The totals by the first key of their block. The first block begins with the empty text. */
    private final NavigableMap<String, Total> blocks = new TreeMap<>();

    /**
     * The size of some keys.
     *
     * @param keys their number
     * @param searchWork the work of searching for each of them
     */
    record Total(long keys, long searchWork) {
        static final Total NONE = new Total(0, 0);

        static Total of(String key) {
            return new Total(1, EtcdRequest.searchWork(key));
        }

        Total plus(Total other) {
            return new Total(keys + other.keys, searchWork + other.searchWork);
        }

        Total minus(Total other) {
            return new Total(keys - other.keys, searchWork - other.searchWork);
        }
    }

    /** Follows an empty map, whose owner reports each new and each removed key after the change. */
    KeyTotals(NavigableMap<String, ?> keys) {
        this.keys = keys;
        blocks.put("", Total.NONE);
    }

    void added(String key) {
        Map.Entry<String, Total> block = blocks.floorEntry(key);
        set(block.getKey(), block.getValue().plus(Total.of(key)));
    }

    /** A block that loses its first key joins the previous block, so that no removed key stays in memory. */
    void removed(String key) {
        Total joining = key.isEmpty() ? null : blocks.remove(key);
        Map.Entry<String, Total> block = blocks.floorEntry(key);
        set(
                block.getKey(),
                block.getValue().plus(joining == null ? Total.NONE : joining).minus(Total.of(key)));
    }

    private void set(String first, Total total) {
        blocks.put(first, total);
        if (total.keys() > MAX_BLOCK_KEYS) {
            Total half = Total.NONE;
            for (String key : keys.tailMap(first).keySet()) {
                if (half.keys() == total.keys() / 2) {
                    blocks.put(first, half);
                    blocks.put(key, total.minus(half));
                    return;
                }
                half = half.plus(Total.of(key));
            }
        }
    }

    Total of(KeyRange range) {
        String first = blocks.ceilingKey(range.start());
        if (first == null || !range.contains(first)) {
            return visit(range);
        }
        String end = range.end();
        String last = end == null ? blocks.lastKey() : blocks.lowerKey(end);
        Total total = visit(new KeyRange(range.start(), first)).plus(visit(new KeyRange(last, end)));
        for (Total block : blocks.subMap(first, last).values()) {
            total = total.plus(block);
        }
        return total;
    }

    private Total visit(KeyRange range) {
        Total total = Total.NONE;
        for (String key : range.in(keys).keySet()) {
            total = total.plus(Total.of(key));
        }
        return total;
    }
}
