package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;

/** Two states with the same digest behave alike from then on. */
@Tag("slow")
class DigestProperties {
    private static final long MILLI = 1_000_000;

    @Property(edgeCases = EdgeCasesMode.NONE)
    void states_that_behave_differently_have_different_digests(
            @ForAll("histories") List<HistoryStep> history,
            @ForAll("steps") HistoryStep last,
            @ForAll("choices") int which) {
        ModelComparison duel = new ModelComparison(which % 2 == 0 ? Limits.DEFAULT : LockTableProperties.TIGHT);
        duel.run(history);
        Optional<Command> command = duel.command(last);
        if (command.isEmpty()) {
            return;
        }
        Twin one = new Twin(duel, command);
        Twin other = new Twin(duel, CommandVariation.of(command.get(), which / 2));

        String digest = one.table.digest();
        String otherDigest = other.table.digest();
        List<Command> all = new ArrayList<>(duel.sent());
        all.add(command.get());
        CommandVariation.of(command.get(), which / 2).ifPresent(all::add);
        if (!one.future(all).equals(other.future(all))) {
            assertThat(digest)
                    .as("after %s, or %s", command.get(), CommandVariation.of(command.get(), which / 2))
                    .isNotEqualTo(otherDigest);
        }
    }

    /** A table with a random history and one more command. */
    private static final class Twin {
        private final LockTable table;
        private long nanos;

        Twin(ModelComparison duel, Optional<Command> last) {
            table = new LockTable(duel.limits());
            duel.log().forEach(entry -> table.apply(entry.position(), entry.commands()));
            nanos = table.clockNanos();
            apply(last.stream().toList());
        }

        /** The behaviour from here on: all requests arrive again, now and later, and time passes. */
        List<Object> future(List<Command> all) {
            List<Object> seen = new ArrayList<>();
            seen.add(table.locks("", "", 99, 99));
            for (int i = 0; i < 4; i++) {
                seen.add(apply(all));
                seen.add(table.locks("", "", 99, 99));
                nanos = i == 2
                        ? nanos + 61_000 * MILLI
                        : Math.max(nanos, table.nextDeadlineNanos().orElse(nanos + 40 * MILLI));
                seen.add(apply(List.of()));
                seen.add(table.nextDeadlineNanos());
            }
            return seen;
        }

        private Applied apply(List<Command> commands) {
            return table.apply(new Position(table.appliedIndex() + 1, nanos), commands);
        }
    }

    @Provide
    Arbitrary<List<HistoryStep>> histories() {
        return HistoryGenerator.of(15);
    }

    @Provide
    Arbitrary<HistoryStep> steps() {
        return HistoryGenerator.steps();
    }

    @Provide
    Arbitrary<Integer> choices() {
        return Arbitraries.integers().between(0, 167);
    }
}
