package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.HoldTerms;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The longest wait, which shows a stuck lock to monitoring. */
class LongestWaitTest {
    private static final Duration TTL = Duration.ofHours(1);

    private final TestStore store = TestStore.raised();

    @Test
    void it_is_that_of_the_oldest_waiter_also_after_a_snapshot() {
        store.tries("a", "A", TTL);
        store.tries("z", "A", TTL);
        assertThat(longestWait(store)).isZero();

        store.waits("z", "B", TTL);
        store.pass(Duration.ofSeconds(60));
        store.waits("a", "C", TTL);
        store.pass(Duration.ofSeconds(5));
        assertThat(longestWait(store)).hasSeconds(65);
        assertThat(longestWait(store.restored())).hasSeconds(65);

        store.release("z", "A");
        assertThat(longestWait(store)).hasSeconds(5);
    }

    @Test
    void the_candidate_of_an_election_does_not_count() {
        store.triesOn(HoldTerms.PLAIN.withValue("host-a"), "leader", "A", TTL);
        store.waitsOn(HoldTerms.PLAIN.withValue("host-b"), "leader", "B", TTL);

        store.pass(Duration.ofSeconds(60));

        assertThat(store.queue("leader")).hasSize(1);
        assertThat(longestWait(store)).isZero();
    }

    private static Duration longestWait(TestStore store) {
        return Duration.ofNanos(store.table.longestWaitNanos(""));
    }
}
