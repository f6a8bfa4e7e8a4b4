package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MutualExclusionTest {
    private final MutualExclusion checker = new MutualExclusion();

    @Test
    void a_set_or_session_must_not_be_reported_as_held_while_another_holder_has_its_lock() {
        List<Operation> session = List.of(reported(1, "session", 10, 0), reported(2, "session", 10, 500));

        assertThat(problemsWith(session, reported(3, "set", 20, 510))).isEmpty();
        assertThat(problemsWith(session, reported(3, "set", 20, 400)))
                .singleElement()
                .asString()
                .contains("the session of", "the set of");
    }

    private List<String> problemsWith(List<Operation> earlier, Operation next) {
        List<Operation> all = new ArrayList<>(earlier);
        all.add(next);
        return checker.check(new RunHistory(all)).problems();
    }

    static Operation reported(long id, String kind, long token, long millis) {
        RecordedCall call = new RecordedCall("holder-" + token, Action.RELY, "a", RecordedMode.EXCLUSIVE, token);
        return new Operation(
                id, call, millis * 1_000_000, millis * 1_000_000 + 1, Answer.YES, Optional.empty(), List.of(), kind);
    }

    @Test
    void sequential_holds_are_correct() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .released("A", 10, 400, 420)
                .grantedAfterWaiting("B", 20, 50, 300, 410)
                .granted("C", 30, 1_300, 1_400)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
        assertThat(checker.check(history).operations()).isEqualTo(3);
    }

    @Test
    void a_grant_after_the_holders_own_deadline_is_right() {
        var history =
                new Story().granted("A", 10, 0, 5).granted("B", 20, 900, 990).end();
        assertThat(checker.check(history).problems()).isEmpty();
    }

    @Test
    void a_grant_before_the_holders_own_deadline_is_wrong() {
        var history =
                new Story().granted("A", 10, 0, 5).granted("B", 20, 900, 989).end();
        assertThat(checker.check(history).problems())
                .singleElement()
                .asString()
                .contains("relied on orders/42 for 1000 us");
    }

    @Test
    void a_renewal_extends_the_time_in_which_the_client_assumes_that_it_holds_the_lock() {
        var story = new Story().granted("A", 10, 0, 5).renewed("A", 10, 500, 510);
        assertThat(checker.check(story.granted("B", 20, 1_400, 1_489).end()).valid())
                .isFalse();
    }

    @Test
    void a_renewal_answered_after_the_deadline_counts_only_from_its_answer() {
        var story = new Story().granted("A", 10, 0, 5).renewed("A", 10, 500, 1_200);
        assertThat(checker.check(story.end()).valid()).isTrue();
        assertThat(checker.check(story.granted("B", 20, 1_000, 1_100).end()).valid())
                .as("B holds until 1 990, A assumes that it holds again from 1 200")
                .isFalse();
    }

    @Test
    void a_failed_renewal_extends_nothing() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .renewal("A", 10, 500, 510, Answer.UNKNOWN)
                .granted("B", 20, 1_000, 1_001)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
    }

    @Test
    void a_hold_ends_when_the_client_calls_release_even_if_the_call_fails() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .release("A", 10, 300, 900, Answer.UNKNOWN)
                .grantedAfterWaiting("B", 20, 100, 250, 310)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
    }

    @Test
    void a_hold_ends_when_the_client_forgets_it() {
        var story = new Story().granted("A", 10, 0, 5).forgot("A", 10, 300);
        assertThat(checker.check(story.granted("B", 20, 290, 310).end()).valid())
                .isTrue();
        assertThat(checker.check(story.granted("C", 30, 290, 320).end()).valid())
                .as("C and B")
                .isFalse();
    }

    @Test
    void an_overlap_with_a_hold_before_the_last_is_seen_too() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .granted("B", 20, 995, 1_000)
                .released("B", 20, 1_010, 1_012)
                .granted("C", 30, 1_015, 1_020)
                .renewed("A", 10, 900, 1_030)
                .end();
        assertThat(checker.check(history).valid()).isFalse();
    }
}
