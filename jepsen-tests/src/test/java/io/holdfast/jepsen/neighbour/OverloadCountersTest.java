package io.holdfast.jepsen.neighbour;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

/** Tests that a round notices what a node reports about its overload protection. */
class OverloadCountersTest {
    private static final String GUARD = "WARN  MemoryGuard: The memory of this node is 81 % full: it closes\n";

    private static OverloadCounters counters(String renewals, String log) {
        return OverloadCounters.parse(
                "n1", "# TYPE holdfast_renewals_total counter\nholdfast_renewals_total " + renewals + "\n", log);
    }

    @Test
    void only_what_happens_during_the_round_breaks_it() {
        OverloadCounters before = counters("10.0", GUARD);

        assertThat(counters("1.2E3", GUARD).violationsSince(before)).isEmpty();
        assertThat(counters("1.2E3", GUARD).renewalsSince(before)).isEqualTo(1_190);
        assertThat(counters("20.0", GUARD + GUARD).violationsSince(before))
                .containsExactly("n1 closed connections because its memory was nearly full");
    }

    @Test
    void a_node_without_the_metrics_has_counted_no_renewal() {
        OverloadCounters released = OverloadCounters.parse("n1", "holdfast_entries_total 7.0\n", "");

        assertThat(released.violationsSince(released)).isEmpty();
        assertThat(released.renewalsSince(released)).isZero();
    }

    /** Another test checks that this page has each warning of a node. */
    @Test
    void the_node_still_has_the_log_line_of_its_memory_guard() throws IOException {
        assertThat(Files.readString(Checkout.file("docs/operators/errors.md")))
                .contains(OverloadCounters.MEMORY_GUARD_LINE);
    }
}
