package io.holdfast.statemachine.ratis.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WrongPeersTest {
    private long nowNanos;
    private final WrongPeers refusals = new WrongPeers(() -> nowNanos);

    @Test
    void a_reason_is_reported_until_it_has_not_occurred_for_some_time() {
        refusals.report("a");
        refusals.report("b");
        nowNanos += WrongPeers.REMEMBERED.toNanos();
        refusals.report("b");
        nowNanos++;

        assertThat(refusals.recent()).containsExactly("b");
    }

    @Test
    void the_number_and_length_of_the_reasons_are_limited() {
        for (int i = 0; i < 100; i++) {
            refusals.report(i + "\n".repeat(10_000));
        }

        assertThat(refusals.recent())
                .hasSize(WrongPeers.MAX_REASONS)
                .allMatch(reason -> reason.length() < 1_000 && !reason.contains("\n"));
    }
}
