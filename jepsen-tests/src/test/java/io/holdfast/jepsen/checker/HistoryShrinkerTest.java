package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.RunHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how a long history with one wrong grant is reduced. */
class HistoryShrinkerTest {
    private final List<Operation> operations = new ArrayList<>();

    @Test
    void a_thousand_operations_are_reduced_to_the_two_overlapping_holds() {
        for (int i = 1; i <= 200; i++) {
            hold("x", i, 10L * i, 10L * i + 5);
        }
        hold("x", 201, 2_010, 2_030);
        hold("x", 202, 2_015, 2_020); // the wrong one
        for (int i = 203; i <= 400; i++) {
            hold("x", i, 10L * i + 30, 10L * i + 35);
        }
        RunHistory history = new RunHistory(operations);
        Checker rule = new MutualExclusion();
        assertThat(rule.check(history).valid()).isFalse();

        RunHistory small = new HistoryShrinker(rule).shrink(history);

        assertThat(rule.check(small).valid()).isFalse();
        assertThat(small.operations())
                .filteredOn(it -> it.action() == Action.ACQUIRE)
                .extracting(it -> it.lease().orElseThrow().token())
                .containsExactly(201L, 202L);
    }

    @Test
    void a_history_that_follows_the_rule_is_not_changed() {
        hold("x", 1, 10, 20);
        RunHistory history = new RunHistory(operations);

        assertThat(new HistoryShrinker(new Linearizability()).shrink(history)).isEqualTo(history);
    }

    private void hold(String lock, long token, long from, long until) {
        String client = "c" + token;
        add(
                new RecordedCall(client, Action.ACQUIRE, lock, RecordedMode.EXCLUSIVE, 0),
                from,
                Optional.of(new RecordedLease(token, 100, from, from + 99)));
        add(new RecordedCall(client, Action.RELEASE, lock, RecordedMode.EXCLUSIVE, token), until, Optional.empty());
    }

    private void add(RecordedCall call, long nanos, Optional<RecordedLease> lease) {
        operations.add(new Operation(operations.size() + 1, call, nanos, nanos + 1, Answer.YES, lease, List.of(), ""));
    }
}
