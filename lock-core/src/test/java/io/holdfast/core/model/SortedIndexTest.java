package io.holdfast.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedIndexTest {
    private final SortedIndex<LockName, Integer> index = new SortedIndex<>();
    private final TreeMap<LockName, Integer> expected = new TreeMap<>();

    /** "Aa" and "BB" have the same hash, and so have all names that consist of equally many of them. */
    private static LockName colliding(int number) {
        return new LockName(
                Integer.toBinaryString(number | 1 << 14).replace("0", "Aa").replace("1", "BB"));
    }

    @Test
    void it_agrees_with_a_sorted_map_also_if_all_names_collide() {
        Random random = new Random(42);
        assertThat(colliding(1)).hasSameHashCodeAs(colliding(2));

        for (int step = 0; step < 40_000; step++) {
            LockName name = colliding(random.nextInt(4 * SortedIndex.MAX_UNSORTED));
            assertThat(index.get(name)).isEqualTo(expected.get(name));
            if (expected.remove(name) == null) {
                expected.put(name, step);
                index.add(name, step);
            } else {
                index.remove(name);
            }
            assertThat(index.size()).isEqualTo(expected.size());
            if (step % 15_000 == 10) {
                assertThat(List.copyOf(index.sorted().entrySet())).isEqualTo(List.copyOf(expected.entrySet()));
            }
        }
    }

    /** Only then does a hash map of the JDK keep colliding keys in a tree instead of a list. */
    @ParameterizedTest
    @ValueSource(strings = {"model.LockName", "model.SessionId", "image.DirtyRecords$Key"})
    void the_keys_that_clients_choose_are_comparable_to_their_own_class(String name) throws Exception {
        Class<?> key = Class.forName("io.holdfast.core." + name);

        assertThat(key.getGenericInterfaces())
                .extracting(Type::getTypeName)
                .contains("java.lang.Comparable<" + key.getName() + ">");
    }
}
