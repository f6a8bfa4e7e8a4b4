package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.history.Answer;
import org.junit.jupiter.api.Test;

class FencedWritesTest {
    private static Verdict check(Story story) {
        return FencedWrites.STALE_WRITES_REFUSED.check(story.end());
    }

    private static Story afterNewerWrite() {
        return new Story().wrote("b", 2, 0, 10, 20, Answer.YES);
    }

    @Test
    void a_stale_write_that_was_accepted_breaks_the_rule() {
        assertThat(check(afterNewerWrite().wrote("a", 1, 0, 30, 40, Answer.YES)).problems())
                .singleElement()
                .asString()
                .startsWith("a stale write was accepted: #2 a WRITE");
    }

    @Test
    void a_stale_write_that_was_refused_counts_as_a_test_of_the_fence() {
        Verdict verdict = check(afterNewerWrite().wrote("a", 1, 0, 30, 40, Answer.NO));

        assertThat(verdict.problems()).isEmpty();
        assertThat(verdict.operations()).isOne();
    }

    @Test
    void writes_at_the_same_time_or_under_another_lock_are_not_stale() {
        Verdict verdict = check(afterNewerWrite()
                .wrote("a", 1, 0, 15, 40, Answer.YES)
                .on("other")
                .wrote("c", 1, 0, 30, 40, Answer.YES));

        assertThat(verdict.problems()).isEmpty();
        assertThat(verdict.operations()).isZero();
    }
}
