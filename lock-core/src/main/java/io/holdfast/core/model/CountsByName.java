package io.holdfast.core.model;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Counts objects by the name of their namespace or principal. Objects without a name are not counted. */
public final class CountsByName {
    private static final Comparator<Map.Entry<String, Integer>> FULLEST_FIRST =
            Map.Entry.<String, Integer>comparingByValue().reversed().thenComparing(Map.Entry.comparingByKey());

    private final Map<String, Integer> counts = new LinkedHashMap<>();

    private long bytes;

    /** The heap that the counts need. */
    public long bytes() {
        return bytes;
    }

    public int of(String name) {
        return counts.getOrDefault(name, 0);
    }

    public void add(String name) {
        add(name, 1);
    }

    public void add(String name, int count) {
        if (!name.isEmpty() && counts.merge(name, count, Integer::sum) == count) {
            bytes += HeapSizes.MAP_ENTRY + HeapSizes.of(name);
        }
    }

    public void remove(String name) {
        remove(name, 1);
    }

    public void remove(String name, int count) {
        if (!name.isEmpty()
                && counts.computeIfPresent(name, (key, before) -> before == count ? null : before - count) == null) {
            bytes -= HeapSizes.MAP_ENTRY + HeapSizes.of(name);
        }
    }

    /** The name with the highest count; of several, the first in sorted order. Reads all names. */
    public Optional<Map.Entry<String, Integer>> fullest() {
        Map.Entry<String, Integer> most = null;
        for (Map.Entry<String, Integer> entry : counts.entrySet()) {
            if (most == null || FULLEST_FIRST.compare(entry, most) < 0) {
                most = entry;
            }
        }
        return Optional.ofNullable(most);
    }
}
