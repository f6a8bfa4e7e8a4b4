package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.WaitForEdge;
import io.holdfast.core.view.WaiterView;
import java.util.List;

/** Checks the cycles in deadlock refusals. */
final class CycleCheck {
    private CycleCheck() {}

    /** The same claims with other edges. */
    static Applied without(Applied applied) {
        return new Applied(
                applied.position(),
                applied.outcomes().stream().map(CycleCheck::without).toList(),
                applied.events());
    }

    static Outcome without(Outcome outcome) {
        return outcome instanceof Outcome.Deadlock ? new Outcome.Deadlock(List.of()) : outcome;
    }

    /**
     * Each reported path is a cycle. If nothing has changed since, all its edges exist, except the first, which the
     * refusal prevented.
     */
    static void check(Applied applied, LockTable table) {
        for (Outcome outcome : applied.outcomes()) {
            if (outcome instanceof Outcome.Deadlock deadlock
                    && !deadlock.cycle().isEmpty()) {
                check(deadlock.cycle(), table, applied.outcomes().size() == 1);
            }
        }
    }

    private static void check(List<WaitForEdge> cycle, LockTable table, boolean isUnchanged) {
        for (int i = 0; i < cycle.size(); i++) {
            WaitForEdge edge = cycle.get(i);
            assertThat(cycle.get((i + 1) % cycle.size()).waiter()).isEqualTo(edge.blocker());
            if (isUnchanged) {
                LockView lock = table.lock(edge.name(), Integer.MAX_VALUE).orElseThrow();
                List<LeaseOwner> holders =
                        lock.holders().stream().map(HoldView::owner).toList();
                List<LeaseOwner> queue =
                        lock.waiters().stream().map(WaiterView::owner).toList();
                int place = i == 0 ? queue.size() : queue.indexOf(edge.waiter());
                assertThat(place).isNotNegative();
                assertThat(edge.isHolder() ? holders : queue.subList(0, place)).contains(edge.blocker());
            }
        }
    }
}
