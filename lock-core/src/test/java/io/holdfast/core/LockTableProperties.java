package io.holdfast.core;

import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;

/**
 * In random histories, the lock table behaves like a simple model, and the invariants hold after each entry.
 *
 * <p>The quick tests check 100 histories of 80 steps. The slow tests check 2,000 more, or twice the number in
 * {@code -Djqwik.tries.default}.
 */
class LockTableProperties {
    /** Limits that are low enough to be reached. */
    static final Limits TIGHT = TestLimits.of(6, 2, 2, 3, 5, 1_000_000_000L, 2, 9, 1_600);

    /** Few sessions and names. */
    private static final Limits FEW = LockTableProperties.TIGHT
            .with(Limit.SESSIONS, 1)
            .with(Limit.SESSIONS_PER_NAMESPACE, 1)
            .with(Limit.LOCKS, 2)
            .with(Limit.LOCKS_PER_NAMESPACE, 1)
            .with(Limit.LOCKS_PER_SET, 2);

    /** Few sessions and locks of each principal. */
    private static final Limits FEW_PER_PRINCIPAL =
            Limits.DEFAULT.with(Limit.SESSIONS_PER_PRINCIPAL, 1).with(Limit.LOCKS_PER_PRINCIPAL, 3);

    @Property(edgeCases = EdgeCasesMode.NONE, tries = 25)
    void random_histories_with_default_limits_match_the_model(@ForAll("histories") List<HistoryStep> history) {
        new ModelComparison(Limits.DEFAULT).run(history);
    }

    @Property(edgeCases = EdgeCasesMode.NONE, tries = 25)
    void random_histories_with_tight_limits_match_the_model(@ForAll("histories") List<HistoryStep> history) {
        new ModelComparison(TIGHT).run(history);
    }

    @Property(edgeCases = EdgeCasesMode.NONE, tries = 25)
    void random_histories_with_few_sessions_and_locks_match_the_model(@ForAll("histories") List<HistoryStep> history) {
        new ModelComparison(FEW).run(history);
    }

    @Property(edgeCases = EdgeCasesMode.NONE, tries = 25)
    void random_histories_with_tight_limits_per_principal_match_the_model(
            @ForAll("histories") List<HistoryStep> history) {
        new ModelComparison(FEW_PER_PRINCIPAL).run(history);
    }

    @Property(edgeCases = EdgeCasesMode.NONE)
    @Tag("slow")
    @Tag("extended") // CI has the same with fewer histories
    void many_histories_with_default_limits_match_the_model(@ForAll("histories") List<HistoryStep> history) {
        new ModelComparison(Limits.DEFAULT).run(history);
    }

    @Property(edgeCases = EdgeCasesMode.NONE)
    @Tag("slow")
    @Tag("extended") // CI has the same with fewer histories
    void many_histories_with_low_limits_match_the_model(
            @ForAll("lowLimits") Limits limits, @ForAll("histories") List<HistoryStep> history) {
        new ModelComparison(limits).run(history);
    }

    @Provide
    Arbitrary<Limits> lowLimits() {
        return Arbitraries.of(TIGHT, TIGHT, TIGHT, FEW, FEW_PER_PRINCIPAL);
    }

    @Provide
    Arbitrary<List<HistoryStep>> histories() {
        return HistoryGenerator.of(80);
    }
}
