package io.holdfast.core.model;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Counts objects or bytes by the name of their namespace or principal. Nothing is counted for an empty name. */
public final class CountsByName {
    private static final Comparator<Map.Entry<String, Long>> FULLEST_FIRST =
            Map.Entry.<String, Long>comparingByValue().reversed().thenComparing(Map.Entry.comparingByKey());

    private final Map<String, Long> counts = new LinkedHashMap<>();

    private long bytes;

    /** The heap that the counts need. */
    public long bytes() {
        return bytes;
    }

    public long of(String name) {
        return counts.getOrDefault(name, 0L);
    }

    public void add(String name) {
        add(name, 1);
    }

    /** Adds to a count, or subtracts if the number is negative. */
    public void add(String name, long count) {
        if (name.isEmpty() || count == 0) {
            return;
        }
        long after = counts.merge(name, count, Long::sum);
        if (after == count) {
            bytes += HeapSizes.MAP_ENTRY + HeapSizes.of(name);
        } else if (after == 0) {
            counts.remove(name);
            bytes -= HeapSizes.MAP_ENTRY + HeapSizes.of(name);
        }
    }

    public void remove(String name) {
        remove(name, 1);
    }

    public void remove(String name, int count) {
        add(name, -count);
    }

    /** The name with the highest count; of several, the first in sorted order. Reads all names. */
    public Optional<Map.Entry<String, Long>> fullest() {
        Map.Entry<String, Long> most = null;
        for (Map.Entry<String, Long> entry : counts.entrySet()) {
            if (most == null || FULLEST_FIRST.compare(entry, most) < 0) {
                most = entry;
            }
        }
        return Optional.ofNullable(most);
    }
}
