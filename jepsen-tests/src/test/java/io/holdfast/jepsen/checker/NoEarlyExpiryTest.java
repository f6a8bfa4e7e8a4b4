package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.history.Answer;
import org.junit.jupiter.api.Test;

class NoEarlyExpiryTest {
    private final NoEarlyExpiry checker = new NoEarlyExpiry();

    @Test
    void a_handover_after_the_ttl_is_correct() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .grantedAfterWaiting("B", 20, 100, 900, 1_000)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
        assertThat(checker.check(history).operations()).isEqualTo(2);
    }

    @Test
    void a_handover_one_millisecond_early_is_wrong() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .grantedAfterWaiting("B", 20, 100, 900, 999)
                .end();
        assertThat(checker.check(history).problems())
                .singleElement()
                .asString()
                .contains("granted to another client 1000 us too early");
    }

    @Test
    void the_ttl_counts_from_the_last_request_of_a_waiter() {
        var story = new Story().grantedAfterWaiting("A", 10, 0, 700, 800);
        assertThat(checker.check(story.granted("B", 20, 1_500, 1_600).end()).valid())
                .isFalse();
    }

    @Test
    void the_ttl_counts_from_the_last_renewal_even_if_its_answer_came_late() {
        var story = new Story().granted("A", 10, 0, 5).renewed("A", 10, 600, 1_700);
        assertThat(checker.check(story.granted("B", 20, 1_500, 1_599).end()).valid())
                .isFalse();
    }

    @Test
    void a_release_allows_an_immediate_handover() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .release("A", 10, 50, 500, Answer.UNKNOWN)
                .granted("B", 20, 40, 51)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
    }

    @Test
    void a_dead_client_keeps_its_lock_for_the_full_ttl() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .forgot("A", 10, 600)
                .granted("B", 20, 300, 500)
                .end();
        assertThat(checker.check(history).valid()).isFalse();
    }

    @Test
    void a_renewal_that_is_refused_within_the_ttl_is_wrong() {
        var story = new Story().granted("A", 10, 0, 5);
        assertThat(checker.check(story.renewal("A", 10, 990, 1_001, Answer.NO).end())
                        .valid())
                .isTrue();
        assertThat(checker.check(story.renewal("A", 10, 300, 310, Answer.NO).end())
                        .problems())
                .singleElement()
                .asString()
                .contains("ended too early");
    }

    @Test
    void a_renewal_that_found_no_leader_is_no_violation() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .renewal("A", 10, 300, 310, Answer.FAILED)
                .end();
        assertThat(checker.check(history).valid()).isTrue();
    }

    @Test
    void a_first_release_that_is_refused_within_the_ttl_is_wrong() {
        var story = new Story().granted("A", 10, 0, 5).release("A", 10, 300, 310, Answer.YES);
        assertThat(checker.check(story.release("A", 10, 320, 330, Answer.NO).end())
                        .valid())
                .as("a second release finds nothing")
                .isTrue();
        var lost = new Story().granted("A", 10, 0, 5).release("A", 10, 300, 310, Answer.NO);
        assertThat(checker.check(lost.end()).valid()).isFalse();
    }

    @Test
    void a_release_that_finds_nothing_may_have_come_after_another() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .release("A", 10, 300, 400, Answer.NO)
                .release("A", 10, 310, 320, Answer.UNKNOWN)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
    }

    @Test
    void a_renewal_that_is_answered_after_the_release_began_may_find_nothing() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .renewal("A", 10, 300, 330, Answer.NO)
                .release("A", 10, 310, 320, Answer.YES)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
    }
}
