package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.holdfast.core.command.Command;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The cost of a command does not grow with the size of the store. */
@Tag("slow")
class GrowthTest {
    private static final long SECOND = 1_000_000_000;
    private static final int LEASES = 100_000;

    @Test
    void renewing_opening_and_expiring_move_few_deadlines_among_many() {
        State state = new State(Limits.DEFAULT, StoreImage.NEW);
        LeaseTable leases = new LeaseTable(state, new GrantOperations(state, new RequestHistory(state)));
        for (int i = 0; i < LEASES; i++) {
            // Deadlines in random order, so that the heap must sort them.
            leases.open(new Command.OpenSession(new SessionId(0, i), 0, SECOND + i * 7_919L % LEASES, ""));
        }
        int most = 2 * (32 - Integer.numberOfLeadingZeros(LEASES));
        int[] before = places(state);
        state.advanceTo(new Position(1, 1));
        leases.renew(state.sessions.sorted().firstEntry().getValue());
        before = assertMoved(state, before, most);
        leases.open(new Command.OpenSession(new SessionId(1, 0), 0, SECOND / 2, ""));
        before = assertMoved(state, before, most);
        state.advanceTo(new Position(2, SECOND / 2 + 1));
        leases.expireDue(); // only the last one is due
        assertThat(state.sessions.sorted()).hasSize(LEASES);
        assertMoved(state, before, most);
    }

    /** If the cost grew with the store, this would take hours. */
    @Test
    void etcd_12105_a_store_handles_and_expires_many_leases_quickly() {
        LockTable table = new LockTable(Limits.DEFAULT);
        assertTimeout(Duration.ofSeconds(60), () -> {
            for (int i = 0; i < LEASES; i++) {
                table.apply(new Position(i + 1, i), List.of(acquire(i, "holder"), acquire(i, "waiter")));
            }
            for (int i = 0; i < LEASES; i++) {
                LeaseOwner.OneShot owner = new LeaseOwner.OneShot("holder");
                table.apply(
                        new Position(LEASES + i + 1, SECOND),
                        List.of(new Command.RenewHold(owner, new LockName("k" + i), Optional.empty(), 0)));
            }
            assertThat(table.leaseCount()).isEqualTo(2 * LEASES);
            long index = 2 * LEASES;
            for (; table.nextDeadlineNanos().isPresent(); index++) {
                table.apply(new Position(index + 1, 100 * SECOND), List.of());
            }
            assertThat(index - 2 * LEASES).isEqualTo(-Math.floorDiv(-2 * LEASES, Limits.DEFAULT.expiryBatch()));
        });
        assertThat(table.locks("", "", 1, 0)).isEmpty();
    }

    private static Command acquire(int i, String owner) {
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner),
                new LockName("k" + i),
                new RequestIdentity.Identified(new RequestId(owner.length() * 100L + owner.charAt(0), i), i),
                10 * SECOND,
                Bounds.WAIT_FOREVER,
                "");
    }

    private static int[] places(State state) {
        return state.sessions.sorted().values().stream()
                .mapToInt(it -> it.heapIndex)
                .toArray();
    }

    private static int[] assertMoved(State state, int[] before, int most) {
        int[] after = places(state);
        int moved = 0;
        for (int i = 0; i < LEASES; i++) {
            moved += after[i] == before[i] ? 0 : 1;
        }
        assertThat(moved).isLessThanOrEqualTo(most);
        return after;
    }
}
