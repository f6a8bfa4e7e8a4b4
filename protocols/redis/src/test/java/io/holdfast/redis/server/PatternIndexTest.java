package io.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.value.GlobPattern;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class PatternIndexTest {
    private final SplittableRandom random = new SplittableRandom(49);
    private final PatternIndex<String> index = new PatternIndex<>();

    private String text(String alphabet) {
        return (random.nextInt(10) == 0 ? "a".repeat(62) : "")
                + random.ints(random.nextInt(5), 0, alphabet.length())
                        .mapToObj(i -> alphabet.substring(i, i + 1))
                        .collect(Collectors.joining());
    }

    private List<String> candidates(String channel) {
        return index.candidates(channel).stream().map(Map.Entry::getKey).toList();
    }

    @Test
    void each_pattern_that_matches_is_a_candidate_once() {
        Set<String> all = new HashSet<>();
        for (int i = 0; i < 1_000; i++) {
            String added = text("aabbc*?[]\\");
            index.add(added, "client");
            all.add(added);
            String removed = text("ab*");
            index.remove(removed, "client");
            all.remove(removed);
            String channel = text("abc*");

            assertThat(candidates(channel))
                    .doesNotHaveDuplicates()
                    .filteredOn(it -> GlobPattern.matches(it, channel, Budget.strict()))
                    .containsExactlyInAnyOrderElementsOf(all.stream()
                            .filter(it -> GlobPattern.matches(it, channel, Budget.strict()))
                            .toList());
        }
        all.forEach(pattern -> index.remove(pattern, "client"));
        assertThat(index.isEmpty()).isTrue();
    }

    @Test
    void a_pattern_with_another_beginning_is_no_candidate() {
        List.of("*", "jobs/*", "orders/*", "orders/1*", "orders/2*").forEach(it -> index.add(it, "client"));

        assertThat(candidates("orders/23")).containsExactlyInAnyOrder("*", "orders/*", "orders/2*");
    }
}
