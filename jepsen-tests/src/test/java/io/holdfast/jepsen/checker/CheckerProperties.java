package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.checker.SimulatedStore.Fault;
import io.holdfast.jepsen.history.RunHistory;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.statistics.Statistics;

/** The checkers detect every visible error of a faulty store, and never report an error for a correct store. */
class CheckerProperties {
    private static final int STEPS = 60;

    @Property
    void a_correct_store_has_no_violation(@ForAll long seed) {
        RunHistory history = new SimulatedStore(seed, Fault.NONE).run(STEPS);
        assertThat(Rules.OF_HISTORIES)
                .allSatisfy(c -> assertThat(c.check(history).problems()).isEmpty());
    }

    @Property
    void early_expiry_is_found_whenever_it_can_be_seen(@ForAll long seed) {
        assertFound(new NoEarlyExpiry(), new SimulatedStore(seed, Fault.EARLY_EXPIRY));
    }

    @Property
    void a_token_given_twice_is_found(@ForAll long seed) {
        assertFound(new FencingOrder(), new SimulatedStore(seed, Fault.SAME_TOKEN));
    }

    @Property
    void a_decreasing_token_is_found(@ForAll long seed) {
        assertFound(new FencingOrder(), new SimulatedStore(seed, Fault.LOWER_TOKEN));
    }

    @Property
    void the_history_of_a_faulty_store_is_not_linearizable(@ForAll long seed) {
        assertFound(new Linearizability(), new SimulatedStore(seed, Fault.LOWER_TOKEN));
    }

    private static void assertFound(Checker checker, SimulatedStore store) {
        RunHistory history = store.run(STEPS);
        boolean wrong = store.wrongs() > 0;
        assertThat(checker.check(history).valid()).isEqualTo(!wrong);
        // Else the property would hold for a checker that finds nothing.
        Statistics.collect(wrong);
        Statistics.coverage(seen -> seen.check(true).percentage(percent -> percent > 50));
    }
}
