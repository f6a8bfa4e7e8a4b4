package io.holdfast.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The indexes for watches and events find what a search through everything finds. */
class WatchSearchTest {
    private final SplittableRandom random = new SplittableRandom(49);

    private String key() {
        StringBuilder key = new StringBuilder();
        for (int length = random.nextInt(1, 4); length > 0; length--) {
            key.append("\0ab\u00ff".charAt(random.nextInt(4)));
        }
        return key.toString();
    }

    private KeyRange range() {
        KeyRange range = switch (random.nextInt(3)) {
            case 0 -> KeyRange.only(key());
            case 1 -> KeyRange.prefix(key());
            default -> new KeyRange(key(), key());
        };
        return range.isEmpty() ? range() : range;
    }

    @Test
    void the_index_returns_each_overlapping_range_once() {
        RangeIndex<Integer> index = new RangeIndex<>();
        Map<Integer, KeyRange> all = new HashMap<>();
        for (int i = 0; i < 10_000; i++) {
            all.put(i, range());
            index.add(all.get(i), i);
            int earlier = i - random.nextInt(20);
            if (random.nextInt(4) == 0 && all.containsKey(earlier)) {
                KeyRange removed = all.remove(earlier);
                assertThat(index.contains(removed, earlier)).isTrue();
                index.remove(removed, earlier);
            }
            if (random.nextInt(10) == 0) {
                KeyRange changed = random.nextInt(5) == 0 ? range() : KeyRange.only(key());
                List<Integer> expected = all.entrySet().stream()
                        .filter(it -> it.getValue().contains(changed.start())
                                || changed.contains(it.getValue().start()))
                        .map(Map.Entry::getKey)
                        .toList();
                assertThat(index.takeOverlapping(changed)).containsExactlyInAnyOrderElementsOf(expected);
                expected.forEach(all::remove);
            }
            assertThat(index.isEmpty()).isEqualTo(all.isEmpty());
        }
    }

    @Test
    void ranges_that_arrive_in_order_do_not_make_the_index_deep() {
        RangeIndex<Integer> index = new RangeIndex<>();
        for (int i = 100_000; i < 150_000; i++) {
            index.add(KeyRange.only("key" + i), i);
        }

        assertThat(index.takeOverlapping(KeyRange.prefix("key"))).hasSize(50_000);
    }

    @Test
    void the_events_of_a_range_keep_their_order() {
        EventSearch search = new EventSearch();
        for (int number = 1; number <= 100; number++) {
            HistoryRecord.Builder events = HistoryRecord.newBuilder().setRevision(number);
            for (int i = 0; i < number; i++) {
                events.addEvents(KeyEvent.newBuilder()
                        .setKv(KeyValue.newBuilder()
                                .setKey(KeyRange.bytes(key()))
                                .setVersion(i)));
            }
            HistoryRecord revision = events.build();
            for (int i = 0; i < 10; i++) {
                KeyRange range = range();
                assertThat(search.find(revision, range))
                        .isEqualTo(revision.getEventsList().stream()
                                .filter(it -> range.contains(EventSearch.keyOf(it)))
                                .toList());
            }
        }
    }
}
