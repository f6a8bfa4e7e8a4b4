package io.holdfast.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.LongStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;

/** The table behaves like a map that keeps the order of insertion. */
class RecentIdsProperties {
    private enum Kind {
        ADD,
        REMOVE_OLDEST,
        REMOVE_EACH_THIRD,
        REPLACE
    }

    /** The number of changes of one type; enough that the arrays grow and wrap around. */
    private record Stretch(Kind kind, int count) {}

    private record Row(long ordinal, long time, long value) {}

    /** Uses both numbers, and every kind. */
    private static final ValuePacking<Long> PACKING = new ValuePacking<>() {
        @Override
        public int kind(Long value) {
            return (int) (value % 127);
        }

        @Override
        public long number(Long value) {
            return value / 127;
        }

        @Override
        public Long unpack(int kind, long number) {
            return 127 * number + kind;
        }
    };

    private final RecentIds<Long> ring = new RecentIds<>(PACKING);
    private final SequencedMap<Long, Row> map = new LinkedHashMap<>();
    private long lastOrdinal;

    @Property(tries = 100)
    @Tag("slow")
    void the_table_behaves_like_a_map_that_keeps_insertion_order(@ForAll("stretches") List<Stretch> stretches) {
        stretches.forEach(this::apply);

        assertThat(ring.size()).isEqualTo(map.size());
        // containsExactly needs quadratic time.
        assertThat(ring.all().mapToObj(this::row).toList()).isEqualTo(List.copyOf(map.values()));
        for (long id = 0; id <= lastOrdinal + 1; id++) {
            long position = ring.find(id % 3, id);
            assertThat(position == 0 ? null : row(position)).isEqualTo(map.get(id));
        }
        long middle = lastOrdinal / 2;
        List<Row> expected =
                map.values().stream().filter(it -> it.ordinal > middle).toList();
        List<Row> copy = ring.copyAbove(middle, (high, low, ordinal, time, value) -> new Row(ordinal, time, value));
        apply(new Stretch(Kind.REPLACE, 100)); // must not change the copy
        assertThat(copy).isEqualTo(expected);
    }

    private void apply(Stretch stretch) {
        List<Long> ids = new ArrayList<>(map.keySet());
        int most = Math.min(stretch.count, ids.size());
        switch (stretch.kind) {
            case ADD -> LongStream.range(0, stretch.count).forEach(i -> add(lastOrdinal + 1));
            case REMOVE_OLDEST -> ids.subList(0, most).forEach(this::remove);
            case REMOVE_EACH_THIRD -> {
                for (int i = 0; i < most; i += 3) {
                    remove(ids.get(i));
                }
            }
            case REPLACE ->
                ids.subList(0, most).forEach(id -> {
                    remove(id);
                    add(id);
                });
        }
    }

    private void add(long id) {
        Row row = new Row(++lastOrdinal, 7 * lastOrdinal, 3 * lastOrdinal);
        ring.add(id % 3, id, row.ordinal, row.time, row.value);
        map.put(id, row);
    }

    private void remove(long id) {
        ring.remove(ring.find(id % 3, id));
        map.remove(id);
    }

    private Row row(long position) {
        return new Row(ring.ordinal(position), ring.time(position), ring.value(position));
    }

    @Provide
    Arbitrary<List<Stretch>> stretches() {
        return Combinators.combine(
                        Arbitraries.of(Kind.ADD, Kind.ADD, Kind.REMOVE_OLDEST, Kind.REMOVE_EACH_THIRD, Kind.REPLACE),
                        Arbitraries.integers().between(1, 1_500))
                .as(Stretch::new)
                .list()
                .ofMaxSize(12);
    }

    @Example
    void ids_with_the_same_hash_are_different_entries() {
        Map<Integer, Long> byHash = new HashMap<>();
        long second = 0;
        while (byHash.putIfAbsent(ring.hash(0, second), second) == null) {
            second++;
        }
        long first = byHash.getOrDefault(ring.hash(0, second), second);

        ring.add(0, first, 1, 0, 11L);
        assertThat(ring.find(0, second)).isZero();
        ring.add(0, second, 2, 0, 22L);
        ring.remove(ring.find(0, first));

        assertThat(ring.find(0, first)).isZero();
        assertThat(ring.value(ring.find(0, second))).isEqualTo(22);
    }

    /** Otherwise a client could make every command slow. */
    @Example
    void ids_that_were_chosen_to_collide_do_not_collide_for_long() {
        int home = ring.homeSlot(0, 0);
        List<Long> chosen = LongStream.iterate(0, id -> id + 1)
                .filter(id -> ring.homeSlot(0, id) == home)
                .limit(3 * RecentIds.MAX_PROBES)
                .boxed()
                .toList();
        assertThatTheyDoNotLieTogether(chosen);
    }

    @Example
    void ids_that_differ_only_in_their_upper_bits_do_not_collide() {
        assertThatTheyDoNotLieTogether(LongStream.range(0, 3 * RecentIds.MAX_PROBES)
                .map(i -> i << 52)
                .boxed()
                .toList());
    }

    private void assertThatTheyDoNotLieTogether(List<Long> chosen) {
        for (long id : chosen) {
            ring.add(0, id, ++lastOrdinal, 1_000_000_007 * lastOrdinal, 0L);
        }
        assertThat(chosen).allSatisfy(id -> {
            assertThat(ring.ordinal(ring.find(0, id))).isPositive();
            assertThat(ring.distance(ring.homeSlot(0, id), ring.findSlot(0, id)))
                    .isLessThanOrEqualTo(RecentIds.MAX_PROBES);
        });
    }
}
