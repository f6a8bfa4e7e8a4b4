package io.holdfast.server.backup;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The locks that are held in the states which a restore gives up. Their holders can still work, so each lock stays
 * blocked until its lease could have expired (invariant I1).
 */
public final class GivenUpLeases {
    private static final String LABEL = "a holder from before the restore";
    private static final int PAGE = 1_000;

    /** The longest time for which a given-up state keeps others out of each lock. */
    private final Map<LockName, Long> blockNanos = new TreeMap<>();

    private final Map<LockName, List<HoldView>> newerHolds = new TreeMap<>();

    /** Adds the holds and the lock-delays of a state. */
    public void addAllOf(LockTable table) {
        for (List<LockView> page = table.locks("", "", PAGE, 0);
                !page.isEmpty();
                page = table.locks("", page.getLast().name().value(), PAGE, 0)) {
            for (LockView lock : page) {
                long nanos = lock.holders().stream()
                        .map(GivenUpLeases::nanosOf)
                        .reduce(lock.delayRemainingNanos(), Math::max);
                if (nanos > 0) {
                    blockNanos.merge(lock.name(), nanos, Math::max);
                    newerHolds
                            .computeIfAbsent(lock.name(), _ -> new ArrayList<>(1))
                            .addAll(lock.holders());
                }
            }
        }
    }

    /** A hold without a TTL counts as one with the longest. */
    private static long nanosOf(HoldView hold) {
        long lease = hold.ttlNanos() > 0 ? Math.max(hold.ttlNanos(), hold.remainingNanos()) : Bounds.MAX_TTL_NANOS;
        return Math.min(lease, Bounds.MAX_TTL_NANOS) + hold.terms().lockDelayNanos();
    }

    /**
     * Blocks these locks in an older state. The block is a hold, which an operator can revoke. If a waiter or a
     * lock-delay of the older state would keep that hold out, the block is a lock-delay.
     *
     * @return the commands that replace the older holds
     */
    public List<Command> blockIn(LockTable older) {
        List<Command> commands = new ArrayList<>();
        blockNanos.forEach((name, nanos) -> {
            Optional<LockView> lock = older.lock(name, 0);
            List<HoldView> holds = lock.map(LockView::holders).orElse(List.of());
            if (holds.stream().anyMatch(this::blocksAlready)) {
                return;
            }
            if (lock.filter(GivenUpLeases::keepsNextHolderOut).isPresent()) {
                older.delayGrants(name, nanos);
                return;
            }
            holds.forEach(it -> commands.add(new Command.Revoke(
                    name, it.token(), request(older), 0, "the lock had another lease after the backup", "restore")));
            long ttl = holds.stream().map(GivenUpLeases::nanosOf).reduce(nanos, Math::max);
            commands.add(new Command.Acquire(
                    new LeaseOwner.OneShot(UUID.randomUUID().toString()),
                    name,
                    request(older),
                    Math.clamp(ttl, Bounds.MIN_TTL_NANOS, Bounds.MAX_TTL_NANOS),
                    0,
                    LABEL));
        });
        return commands;
    }

    private static boolean keepsNextHolderOut(LockView lock) {
        return lock.waiterCount() > 0
                || lock.delayRemainingNanos() > 0
                || lock.holders().stream().anyMatch(it -> it.terms().lockDelayNanos() > 0);
    }

    /** Whether a hold of the older state is the only one in the newer states, and its lease has not grown there. */
    private boolean blocksAlready(HoldView older) {
        List<HoldView> newer = newerHolds.getOrDefault(older.name(), List.of());
        return !newer.isEmpty()
                && older.terms().mode().equals(HoldMode.EXCLUSIVE)
                && newer.stream()
                        .allMatch(it -> it.token().equals(older.token())
                                && nanosOf(it) <= nanosOf(older)
                                && it.remainingNanos() <= older.remainingNanos());
    }

    private static RequestIdentity.Identified request(LockTable table) {
        UUID id = UUID.randomUUID();
        return new RequestIdentity.Identified(
                id.getMostSignificantBits(), id.getLeastSignificantBits(), table.clockNanos());
    }
}
