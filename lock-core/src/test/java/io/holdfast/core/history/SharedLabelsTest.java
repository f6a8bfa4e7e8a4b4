package io.holdfast.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SharedLabelsTest {
    private final SharedLabels labels = new SharedLabels();

    @Test
    void equal_labels_become_one_object() {
        String first = labels.share("worker".repeat(2));

        assertThat(labels.share("worker".repeat(2))).isSameAs(first);
    }

    @Test
    void old_labels_are_forgotten_so_that_memory_is_limited() {
        String first = labels.share("worker".repeat(2));
        IntStream.range(0, SharedLabels.MAX_LABELS).forEach(i -> labels.share("other " + i));

        assertThat(labels.share("worker".repeat(2))).isEqualTo(first).isNotSameAs(first);
    }
}
