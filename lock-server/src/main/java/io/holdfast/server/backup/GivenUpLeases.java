package io.holdfast.server.backup;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The locks that are held in the states which a restore gives up. Their holders can still work, so each lock stays
 * blocked until its lease could have expired (invariant I1). The block is a hold, which an operator can revoke.
 */
public final class GivenUpLeases {
    private static final String LABEL = "a holder from before the restore";
    private static final int PAGE = 1_000;

    private final Map<LockName, List<Lease>> leases = new TreeMap<>();

    private record Lease(FencingToken token, long ttlNanos) {}

    /** Adds the holds of a state. */
    public void addAllOf(LockTable table) {
        for (List<LockView> page = table.locks("", "", PAGE, 0);
                !page.isEmpty();
                page = table.locks("", page.getLast().name().value(), PAGE, 0)) {
            page.stream()
                    .flatMap(lock -> lock.holders().stream())
                    .forEach(it -> leases.computeIfAbsent(it.name(), _ -> new ArrayList<>(1))
                            .add(new Lease(it.token(), it.ttlNanos())));
        }
    }

    /** {@return the commands that block these locks in an older state, unless it has the same holds} */
    public List<Command> blockIn(LockTable older) {
        List<Command> commands = new ArrayList<>();
        leases.forEach((name, newer) -> {
            List<HoldView> holds = older.lock(name, 0).map(LockView::holders).orElse(List.of());
            if (holds.stream()
                    .map(HoldView::token)
                    .collect(Collectors.toSet())
                    .containsAll(newer.stream().map(Lease::token).toList())) {
                return;
            }
            holds.forEach(it -> commands.add(new Command.Revoke(
                    name, it.token(), request(older), 0, "the lock had another holder after the backup", "restore")));
            long ttl = Stream.concat(
                            newer.stream().map(Lease::ttlNanos), holds.stream().map(HoldView::ttlNanos))
                    .map(it -> it > 0 ? it : Bounds.MAX_TTL_NANOS)
                    .reduce(0L, Math::max);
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

    private static RequestIdentity.Identified request(LockTable table) {
        UUID id = UUID.randomUUID();
        return new RequestIdentity.Identified(
                id.getMostSignificantBits(), id.getLeastSignificantBits(), table.clockNanos());
    }
}
