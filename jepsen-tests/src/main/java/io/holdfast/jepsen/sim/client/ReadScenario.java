package io.holdfast.jepsen.sim.client;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedMode;
import java.util.List;
import java.util.Optional;

/** Reads who holds a lock. Sometimes it revokes the lock, as an operator does. */
final class ReadScenario {
    private static final int ONE_REVOCATION_IN = 6;

    private final SimulatedClient client;
    private final WantedLock wanted;
    private final LockName name;

    ReadScenario(SimulatedClient client) {
        this.client = client;
        this.wanted = client.random.anyOf(client.behavior.locks());
        this.name = new LockName(wanted.lock());
    }

    void start() {
        long call = client.invoke(Action.READ, new SimulatedLease.Hold(wanted.lock(), wanted.mode(), 0));
        client.router.<Optional<LockView>>send(
                (store, as) -> store.read(table -> table.lock(name, 0), as), 0, end -> take(call, end));
    }

    private void take(long call, SimulatedRouter.End<Optional<LockView>> end) {
        switch (end) {
            case SimulatedRouter.End.Answered<Optional<LockView>> it -> {
                List<HoldView> holders = it.answer().map(LockView::holders).orElse(List.of());
                client.recorder.saw(
                        call, holders.stream().map(hold -> hold.token().value()).toList(), "");
                holders.stream()
                        .filter(hold -> hasOwnLease(hold) && client.random.oneIn(ONE_REVOCATION_IN))
                        .findFirst()
                        .ifPresentOrElse(this::revoke, client::next);
            }
            case SimulatedRouter.End.NoAnswer<Optional<LockView>> it -> {
                client.recorder.ended(call, Answer.FAILED, it.why());
                client.next();
            }
        }
    }

    /** If a lease covers several locks, its client continues to renew the others. */
    private static boolean hasOwnLease(HoldView hold) {
        return hold.owner() instanceof LeaseOwner.OneShot && !hold.label().startsWith(LockScenario.SET_LABEL);
    }

    /** The history shows a release by the holder that may take effect at any time from now on. */
    private void revoke(HoldView hold) {
        RecordedMode mode = WantedLock.recorded(hold.terms().mode());
        long call = client.recorder.invoke(new RecordedCall(
                hold.label(), Action.RELEASE, wanted.lock(), mode, hold.token().value()));
        long grace = client.random.between(0, hold.ttlNanos());
        client.submit(tag -> new Command.Revoke(name, hold.token(), tag, grace, "wanted", client.name()), end -> {
            client.recorder.ended(call, Answer.UNKNOWN, "revoked by " + client.name());
            client.next();
        });
    }
}
