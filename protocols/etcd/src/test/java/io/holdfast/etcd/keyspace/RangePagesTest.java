package io.holdfast.etcd.keyspace;

import static io.holdfast.etcd.keyspace.EtcdCommands.command;
import static io.holdfast.etcd.keyspace.EtcdCommands.delete;
import static io.holdfast.etcd.keyspace.EtcdCommands.put;
import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static io.holdfast.etcd.keyspace.KeyRange.latin1;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RangeResponse;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RangePagesTest {
    private final Random random = new Random(1);
    private final EtcdTable table = new EtcdTable();
    private final NavigableMap<String, String> expected = new TreeMap<>();

    private String anyKey() {
        return "k" + random.nextInt(3_000);
    }

    private void change(int count, int deletePercent) {
        for (int i = 0; i < count; i++) {
            String key = anyKey();
            if (random.nextInt(100) < deletePercent) {
                expected.remove(key);
                var unused = table.run(delete(key));
            } else {
                expected.put(key, "v" + random.nextInt());
                var unused = table.run(put(key, expected.get(key), 0));
            }
        }
    }

    private RangeResponse read(RangeRequest.Builder range) {
        return table.run(command().setRange(range), RangeResponse.parser());
    }

    private void checkPages(long revision, NavigableMap<String, String> state) {
        for (int i = 0; i < 50; i++) {
            KeyRange range = new KeyRange(anyKey(), i % 5 == 0 ? null : anyKey());
            SortedMap<String, String> all = range.in(state);
            int limit = List.of(1, 100, Math.max(1, all.size())).get(i % 3);

            RangeResponse page = read(RangeRequest.newBuilder()
                    .setKey(bytes(range.start()))
                    .setRangeEnd(bytes(range.end() == null ? "\0" : range.end()))
                    .setRevision(revision)
                    .setLimit(limit));

            assertThat(page.getCount()).isEqualTo(all.size());
            assertThat(page.getMore()).isEqualTo(all.size() > limit);
            assertThat(page.getKvsList().stream()
                            .map(it -> Map.entry(latin1(it.getKey()), latin1(it.getValue())))
                            .toList())
                    .isEqualTo(all.entrySet().stream().limit(limit).toList());
        }
    }

    @Test
    void a_page_has_the_first_keys_and_the_count_of_its_range_now_and_at_an_earlier_revision() {
        change(3_000, 10);
        NavigableMap<String, String> before = new TreeMap<>(expected);
        var unused = table.run(put("a", "outside of all ranges", 0));
        long revision = table.read("a").getFirst().getModRevision();
        checkPages(0, expected);

        change(3_000, 70);

        checkPages(0, expected);
        checkPages(revision, before);
    }

    @Test
    void the_total_of_a_range_has_the_work_of_each_key() {
        KeyTotals totals = new KeyTotals(expected);
        for (int i = 0; i < 20_000; i++) {
            String key = anyKey() + "x".repeat(random.nextInt(2) * 9);
            if (expected.remove(key) != null) {
                totals.removed(key);
            } else {
                expected.put(key, "");
                totals.added(key);
            }
            if (i % 100 == 0) {
                KeyRange range = new KeyRange(anyKey(), anyKey());
                var keys = range.in(expected).keySet();
                long work = keys.stream()
                        .mapToLong(it -> 16L * (16 + it.length()) / 64)
                        .sum();

                assertThat(totals.of(range)).isEqualTo(new KeyTotals.Total(keys.size(), work));
            }
        }
    }
}
