package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.image.Changes;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is updated with the changes always contains exactly the current state, and a restored table continues
 * like the original.
 */
class SnapshotProperties {
    private static final int STEPS = 50;

    @Property(edgeCases = EdgeCasesMode.NONE)
    @Tag("slow")
    @Tag("extended") // CI has the same with fewer histories
    void a_restored_table_continues_like_the_original_in_many_histories(
            @ForAll boolean isTight,
            @ForAll("histories") List<HistoryStep> history,
            @ForAll("moments") List<Boolean> moments) {
        check(isTight ? LockTableProperties.TIGHT : Limits.DEFAULT, history, moments);
    }

    @Property(edgeCases = EdgeCasesMode.NONE, tries = 25)
    void a_restored_table_continues_like_the_original_with_tight_limits(
            @ForAll("histories") List<HistoryStep> history, @ForAll("moments") List<Boolean> moments) {
        check(LockTableProperties.TIGHT, history, moments);
    }

    /**
     * Takes a snapshot after some of the entries.
     *
     * @param moments one for each step, so at least one for each entry
     */
    private static void check(Limits limits, List<HistoryStep> history, List<Boolean> moments) {
        ModelComparison duel = new ModelComparison(limits);
        duel.run(history);
        Pair pair = new Pair(limits);
        for (int i = 0; i < duel.log().size(); i++) {
            pair.apply(duel.log().get(i).position(), duel.log().get(i).commands());
            if (moments.get(i)) {
                pair.save();
            }
        }
        pair.save();
        pair.removeFinished(duel.sent());
    }

    /** A table, the snapshot that its changes update, and the table that was last restored from it. */
    private static final class Pair {
        private final Limits limits;
        private final LockTable table;
        private final StoredSnapshot saved = new StoredSnapshot();
        private @Nullable LockTable restored;

        Pair(Limits limits) {
            this.limits = limits;
            table = new LockTable(limits);
        }

        void apply(Position position, List<Command> commands) {
            Applied applied = table.apply(position, commands);
            if (restored != null) {
                assertThat(restored.apply(position, commands)).isEqualTo(applied);
                assertThat(restored.digest()).isEqualTo(table.digest());
                assertThat(restored.changeCount()).isEqualTo(table.changeCount());
            }
        }

        void save() {
            String before = table.digest();
            int count = table.changeCount();
            Changes changes = table.takeChanges();
            assertThat(changes.present().size() + changes.gone().size()).isEqualTo(count);
            assertThat(table.changeCount()).isZero();
            assertThat(table.digest()).isEqualTo(before);
            if (restored != null) {
                // A restored table can continue to update the snapshot.
                assertThat(restored.takeChanges()).isEqualTo(changes);
            }
            saved.write(changes);
            assertThat(saved.records.values()).containsExactlyElementsOf(table.images());
            restored = saved.restore(limits);
            assertThat(restored.digest()).isEqualTo(before);
            assertThat(restored.changeCount()).isZero();
            assertThat(restored.appliedIndex()).isEqualTo(table.appliedIndex());
            assertThat(restored.leaseCount()).isEqualTo(table.leaseCount());
            assertThat(restored.nextDeadlineNanos()).isEqualTo(table.nextDeadlineNanos());
        }

        /** All requests arrive again, now and later, and time passes until nothing is left. */
        void removeFinished(List<Command> commands) {
            for (int i = 0; i < 4; i++) {
                step(table.clockNanos(), commands);
                step(Math.max(table.clockNanos(), table.nextDeadlineNanos().orElse(0)), List.of());
            }
            step(table.clockNanos() + limits.dedupeWindowNanos(), commands);
            save();
            step(table.clockNanos() + 1, List.of());
        }

        private void step(long nanos, List<Command> commands) {
            apply(new Position(table.appliedIndex() + 1, nanos), commands);
        }
    }

    @Provide
    Arbitrary<List<HistoryStep>> histories() {
        return HistoryGenerator.of(STEPS);
    }

    @Provide
    Arbitrary<List<Boolean>> moments() {
        return Arbitraries.of(true, false, false, false).list().ofSize(STEPS);
    }
}
