package io.holdfast.jepsen.checker;

import static io.holdfast.jepsen.checker.MutualExclusionTest.reported;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.RunHistory;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FencingOrderTest {
    private final FencingOrder checker = new FencingOrder();

    @Test
    void growing_tokens_are_right() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .released("A", 10, 6, 8)
                .granted("B", 20, 9, 12)
                .renewed("B", 20, 300, 303)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
        assertThat(checker.check(history).operations()).isEqualTo(2);
    }

    @Test
    void reported_holds_of_one_lock_need_growing_tokens() {
        Operation first = reported(1, "lock", 20, 0);

        Verdict growing = checker.check(new RunHistory(List.of(first, reported(2, "lock", 30, 500))));
        Verdict falling = checker.check(new RunHistory(List.of(first, reported(2, "lock", 10, 500))));

        assertThat(growing.problems()).isEmpty();
        assertThat(growing.operations()).isEqualTo(2);
        assertThat(falling.problems()).singleElement().asString().contains("a later hold with a lower token");
    }

    @Test
    void only_one_client_reports_a_lock_with_one_token() {
        Operation first = reported(1, "lock", 20, 0);
        RecordedCall ofOther = new RecordedCall("other", Action.RELY, first.lock(), RecordedMode.EXCLUSIVE, 20);
        Operation twin = new Operation(2, ofOther, 500, 501, Answer.YES, Optional.empty(), List.of(), "lock");

        Verdict again = checker.check(new RunHistory(List.of(first, reported(2, "lock", 20, 500))));
        Verdict shared = checker.check(new RunHistory(List.of(first, twin)));

        assertThat(again.problems()).isEmpty();
        assertThat(shared.problems()).singleElement().asString().contains("two holders with one token");
    }

    @Test
    void concurrent_acquires_may_be_granted_in_any_order() {
        var history = new Story()
                .granted("A", 20, 0, 50)
                .granted("B", 10, 1, 60)
                .granted("C", 15, 49, 70)
                .end();
        assertThat(checker.check(history).problems()).isEmpty();
    }

    @Test
    void a_token_that_was_given_out_twice_is_wrong() {
        var history =
                new Story().granted("A", 10, 0, 50).granted("B", 10, 1, 60).end();
        assertThat(checker.check(history).problems()).singleElement().asString().contains("two grants with one token");
    }

    @Test
    void locks_that_are_granted_together_have_one_token() {
        var history = new Story().granted("A", 10, 0, 50).on("orders/43").granted("A", 10, 0, 50);
        assertThat(checker.check(history.end()).problems()).isEmpty();
        var twoClients = history.on("orders/44").granted("B", 10, 0, 50);
        assertThat(checker.check(twoClients.end()).valid()).isFalse();
    }

    @Test
    void a_lower_token_for_a_request_sent_after_a_higher_token_was_known_is_wrong() {
        var history = new Story()
                .granted("A", 20, 0, 50)
                .granted("B", 30, 0, 40)
                .granted("C", 29, 41, 70)
                .end();
        assertThat(checker.check(history).problems())
                .singleElement()
                .asString()
                .contains("#2 B")
                .contains("#3 C");
    }

    @Test
    void a_renewal_that_changes_the_token_is_wrong() {
        var history = new Story()
                .granted("A", 10, 0, 5)
                .renewedAs("A", 10, 11, 300, 303)
                .end();
        assertThat(checker.check(history).problems()).singleElement().asString().contains("changed the token");
    }
}
