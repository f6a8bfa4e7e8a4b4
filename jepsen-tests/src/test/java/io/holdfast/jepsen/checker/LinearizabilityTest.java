package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedMode;
import org.junit.jupiter.api.Test;

class LinearizabilityTest {
    private static Verdict verdict(Story story) {
        return new Linearizability().check(story.end());
    }

    private static void assertFine(Story story) {
        assertThat(verdict(story).problems()).isEmpty();
    }

    private static void assertConvicted(Story story) {
        assertThat(verdict(story).problems()).hasSize(1);
    }

    @Test
    void sequential_holds_are_correct() {
        assertFine(new Story()
                .granted("A", 1, 0, 10)
                .saw("B", 11, 12, 1L)
                .released("A", 1, 20, 30)
                .saw("B", 31, 32)
                .granted("B", 2, 40, 50));
    }

    @Test
    void overlapping_operations_may_take_effect_in_any_order() {
        assertFine(new Story().granted("A", 1, 0, 10).granted("B", 2, 5, 40).released("A", 1, 20, 30));
        assertFine(new Story().granted("A", 1, 0, 10).saw("B", 5, 40).saw("C", 5, 40, 1L));
    }

    @Test
    void two_holders_at_a_time_are_found() {
        assertConvicted(
                new Story().granted("A", 1, 0, 10).granted("B", 2, 20, 30).renewed("A", 1, 40, 50));
    }

    @Test
    void a_grant_before_the_release_began_is_found() {
        assertConvicted(
                new Story().granted("A", 1, 0, 10).granted("B", 2, 12, 18).released("A", 1, 20, 30));
    }

    @Test
    void a_lease_may_end_when_its_time_is_over_and_not_before() {
        assertFine(new Story().granted("A", 1, 0, 10).granted("B", 2, 990, 1001));
        assertConvicted(new Story().granted("A", 1, 0, 10).granted("B", 2, 900, 999));
        assertConvicted(
                new Story().granted("A", 1, 0, 10).renewed("A", 1, 500, 510).granted("B", 2, 1001, 1100));
    }

    @Test
    void a_lease_that_was_seen_after_its_time_had_not_ended_yet() {
        assertConvicted(
                new Story().granted("A", 1, 0, 10).granted("B", 2, 1100, 1110).saw("C", 1120, 1130, 1L));
    }

    @Test
    void a_stale_read_is_found() {
        assertConvicted(new Story()
                .granted("A", 1, 0, 10)
                .released("A", 1, 20, 30)
                .granted("B", 2, 40, 50)
                .saw("C", 60, 70, 1L));
        assertConvicted(new Story().granted("A", 1, 0, 10).saw("C", 60, 70));
    }

    @Test
    void a_refusal_while_nobody_holds_it_is_found() {
        assertConvicted(
                new Story().granted("A", 1, 0, 10).released("A", 1, 20, 30).refused("B", 40, 50));
        assertFine(new Story().granted("A", 1, 0, 10).released("A", 1, 20, 30).refused("B", 29, 50));
    }

    @Test
    void a_lost_hold_is_found() {
        assertConvicted(new Story().granted("A", 1, 0, 10).renewal("A", 1, 20, 30, Answer.NO));
        assertConvicted(new Story().granted("A", 1, 0, 10).release("A", 1, 20, 30, Answer.NO));
    }

    @Test
    void an_operation_without_an_answer_may_or_may_not_have_taken_effect() {
        assertFine(new Story()
                .acquire("A", 0, 10, Answer.UNKNOWN)
                .refused("B", 20, 30)
                .granted("C", 5, 40, 50));
        assertFine(new Story().acquire("A", 0, 10, Answer.UNKNOWN).saw("B", 20, 30, 3L));
        assertFine(new Story().acquire("A", 0, 10, Answer.UNKNOWN).saw("B", 20, 30));
        assertConvicted(new Story().acquire("A", 0, 10, Answer.FAILED).refused("B", 20, 30));
        assertFine(new Story()
                .granted("A", 1, 0, 10)
                .release("A", 1, 20, 30, Answer.UNKNOWN)
                .granted("B", 2, 40, 50));
        assertFine(new Story()
                .granted("A", 1, 0, 10)
                .release("A", 1, 20, 30, Answer.UNKNOWN)
                .renewed("A", 1, 40, 50));
        // Once the operation is known to have taken effect, it cannot be undone.
        assertConvicted(new Story()
                .granted("A", 1, 0, 10)
                .release("A", 1, 20, 30, Answer.UNKNOWN)
                .granted("B", 2, 40, 50)
                .renewed("A", 1, 60, 70));
    }

    /** Found by the fault harness: the client froze while it waited, and its wait had timed out when it resumed. */
    @Test
    void a_client_that_waits_longer_than_a_lease_may_have_held_the_lock_without_knowing() {
        Story waited = new Story().granted("A", 1, 0, 10).released("A", 1, 100, 110);
        assertFine(waited.timedOut("B", 20, 2_000).saw("C", 200, 210, 3L).saw("C", 1_500, 1_510));

        Story tried = new Story().granted("A", 1, 0, 10).released("A", 1, 100, 110);
        assertConvicted(tried.timedOut("B", 20, 500).saw("C", 200, 210, 3L));
    }

    @Test
    void a_decreasing_token_is_found() {
        assertConvicted(
                new Story().granted("A", 7, 0, 10).released("A", 7, 20, 30).granted("B", 6, 40, 50));
    }

    @Test
    void readers_share_and_writers_do_not() {
        assertFine(new Story()
                .as(RecordedMode.SHARED)
                .granted("A", 1, 0, 10)
                .granted("B", 2, 20, 30)
                .saw("C", 40, 50, 1L, 2L)
                .released("A", 1, 60, 70)
                .renewed("B", 2, 80, 90));
        assertConvicted(new Story()
                .as(RecordedMode.SHARED)
                .granted("A", 1, 0, 10)
                .granted("B", 2, 20, 30)
                .as(RecordedMode.EXCLUSIVE)
                .granted("C", 3, 40, 50));
        assertConvicted(
                new Story().granted("C", 3, 0, 10).as(RecordedMode.SHARED).granted("A", 4, 20, 30));
    }

    @Test
    void no_more_permits_are_held_than_exist() {
        assertFine(new Story()
                .as(RecordedMode.permits(1, 3))
                .granted("A", 1, 0, 10)
                .as(RecordedMode.permits(2, 3))
                .granted("B", 2, 20, 30));
        assertConvicted(new Story()
                .as(RecordedMode.permits(2, 3))
                .granted("A", 1, 0, 10)
                .granted("B", 2, 20, 30));
    }

    @Test
    void a_search_that_reaches_its_limit_gives_no_verdict() {
        var history = new Story()
                .granted("A", 1, 0, 10)
                .released("A", 1, 20, 30)
                .granted("B", 2, 40, 50)
                .released("B", 2, 60, 70)
                .end();
        assertThat(new Linearizability().check(history, 1)).isEmpty();
        assertThat(new Linearizability().check(history, 100))
                .hasValueSatisfying(verdict -> assertThat(verdict.valid()).isTrue());
    }

    @Test
    void the_verdict_names_the_impossible_operation() {
        Verdict verdict = verdict(
                new Story().granted("A", 1, 0, 10).granted("B", 2, 20, 30).renewed("A", 1, 40, 50));
        assertThat(verdict.operations()).isEqualTo(3);
        assertThat(verdict.problems().getFirst())
                .contains("orders/42", "held by token 1", "#2 B ACQUIRE")
                .doesNotContain("#1 ");
    }
}
