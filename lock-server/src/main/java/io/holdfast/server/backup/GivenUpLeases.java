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
 * Collects the locks that are held in the newer states that a restore discards, and blocks them in the restored state.
 * Their holders can still be working, so each lock stays blocked until its lease could have expired (invariant I1).
 */
public final class GivenUpLeases {
    private static final String LABEL = "a holder from before the restore";
    private static final int PAGE = 1_000;

    /** For each lock, how long it must stay blocked: the longest lease plus lock-delay in any discarded state. */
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

    /**
     * Returns how long a hold can keep other clients from its lock: its lease plus its lock-delay. A hold without a TTL
     * counts as having the maximum TTL.
     */
    private static long nanosOf(HoldView hold) {
        long lease = hold.ttlNanos() > 0 ? Math.max(hold.ttlNanos(), hold.remainingNanos()) : Bounds.MAX_TTL_NANOS;
        return Math.min(lease, Bounds.MAX_TTL_NANOS) + hold.terms().lockDelayNanos();
    }

    /**
     * Blocks the collected locks in the older state that is being restored.
     *
     * <p>Usually a lock is blocked with a new hold, which an operator can revoke. If the lock has a waiter or a
     * lock-delay in the older state, that hold would not be granted. Such a lock is blocked with a lock-delay instead,
     * which is set directly in the table.
     *
     * @return the commands that revoke the older holds and acquire the blocking ones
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

    /**
     * Returns whether a hold of the older state already blocks its lock for long enough. That is the case if the hold
     * is exclusive, is the lock's only hold in the newer states, and has no longer lease there.
     */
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
