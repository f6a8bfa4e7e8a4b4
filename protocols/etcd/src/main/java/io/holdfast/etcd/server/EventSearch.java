package io.holdfast.etcd.server;

import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Finds the events of a revision that are in a range, without reading all events of a large one. For one thread. */
final class EventSearch {
    /** A revision with at most this many events is not sorted. */
    private static final int FEW_EVENTS = 8;

    /** For each large revision that was searched, the positions of its events in the order of their keys. */
    private final NavigableMap<Long, int[]> orders = new TreeMap<>();

    /** {@return the events in their original order} */
    List<KeyEvent> find(HistoryRecord revision, KeyRange range) {
        if (revision.getEventsCount() <= FEW_EVENTS) {
            return revision.getEventsList().stream()
                    .filter(it -> range.contains(keyOf(it)))
                    .toList();
        }
        int[] order = orders.computeIfAbsent(revision.getRevision(), it -> sort(revision));
        String end = range.end();
        int from = countBefore(range.start(), revision, order);
        int to = end == null ? order.length : countBefore(end, revision, order);
        return Arrays.stream(order, from, Math.max(from, to))
                .sorted()
                .mapToObj(revision::getEvents)
                .toList();
    }

    /** Frees the memory for the revisions up to this one. */
    void forget(long dropped) {
        orders.headMap(dropped, true).clear();
    }

    static String keyOf(KeyEvent event) {
        return KeyRange.latin1(event.getKv().getKey());
    }

    private static int[] sort(HistoryRecord revision) {
        List<String> keys =
                revision.getEventsList().stream().map(EventSearch::keyOf).toList();
        return IntStream.range(0, keys.size())
                .boxed()
                .sorted(Comparator.comparing(keys::get))
                .mapToInt(Integer::intValue)
                .toArray();
    }

    private static int countBefore(String key, HistoryRecord revision, int[] order) {
        int low = 0;
        int high = order.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (keyOf(revision.getEvents(order[middle])).compareTo(key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
