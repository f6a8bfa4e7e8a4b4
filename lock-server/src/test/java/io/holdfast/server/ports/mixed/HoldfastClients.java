package io.holdfast.server.ports.mixed;

import static io.holdfast.support.port.KeyspaceTable.SECOND;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.HoldView;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Clients of Holdfast's own API, with shared holds, lock-delays, sets, conversions and hand-offs, and an operator. */
record HoldfastClients(SharedTable table, List<String> locks) implements ProtocolClients {
    private static final long TTL = SharedTable.TTL * SECOND;

    @Override
    public void act(String lock, Random random) {
        LockName name = new LockName(lock);
        LeaseOwner.OneShot owner = anyOwner(random);
        HoldMode mode = random.nextInt(3) == 0 ? HoldMode.SHARED : HoldMode.EXCLUSIVE;
        HoldTerms terms = new HoldTerms(mode, "", random.nextInt(3) == 0 ? 3 * SECOND : 0);
        long waitNanos = random.nextInt(4) * 4L * SECOND;
        List<HoldView> holders = table.holders(lock);
        Optional<HoldView> hold =
                holders.isEmpty() ? Optional.empty() : Optional.of(holders.get(random.nextInt(holders.size())));
        LeaseOwner holder = hold.filter(this::owns).map(HoldView::owner).orElse(owner);
        table.run(
                switch (random.nextInt(12)) {
                    case 0, 1, 2 -> new Command.Release(holder, name, table.request(), Optional.empty());
                    case 3 -> new Command.GiveUp(owner, name, table.request());
                    case 4 -> new Command.Convert(holder, name, table.request(), Optional.empty(), mode);
                    case 5 -> new Command.HandOff(holder, name, table.request(), Optional.empty(), owner, TTL, "");
                    case 6 ->
                        hold.<Command>map(it -> new Command.Revoke(
                                        name, it.token(), table.request(), random.nextInt(2) * SECOND, "test", "ops"))
                                .orElseGet(() -> new Command.RenewHold(owner, name, Optional.empty(), 0));
                    case 7 ->
                        new Command.AcquireAll(
                                owner,
                                locks.stream()
                                        .map(it -> new RequestedLock(new LockName(it), terms))
                                        .toList(),
                                table.request(),
                                TTL,
                                waitNanos,
                                "",
                                true,
                                "");
                    default -> new Command.Acquire(owner, name, table.request(), TTL, waitNanos, "", terms, true, "");
                });
    }

    private static LeaseOwner.OneShot anyOwner(Random random) {
        return new LeaseOwner.OneShot("java-" + random.nextInt(4));
    }

    @Override
    public List<Claim> claims(String lock) {
        return table.holders(lock).stream()
                .filter(this::owns)
                .map(it -> new Claim(it.owner().toString(), it.token().value()))
                .toList();
    }

    @Override
    public boolean owns(HoldView hold) {
        return hold.owner().toString().startsWith("java-");
    }
}
