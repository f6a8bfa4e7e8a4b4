package io.holdfast.jepsen.sim.client;

import io.holdfast.client.ClientObserver;
import io.holdfast.client.Loss;
import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.lease.LeaseRenewal;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.internal.lease.RenewalSender;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.sim.node.ClientRequest;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A lease with the locks that it covers. The client library decides when it is renewed, and how long the client relies
 * on it.
 */
final class SimulatedLease implements RenewalSender.Subject, LeaseRenewal.Callback {
    /** The locks that are held now. */
    final List<Hold> holds = new ArrayList<>();

    private final SimulatedClient client;
    private final String name;
    private final LocalLease lease;
    private final Command renewal;
    private final Runnable lost;
    private boolean isOver;

    /** A lock that is held; before the grant, the token is 0. */
    record Hold(String lock, RecordedMode mode, long token) {}

    /**
     * Starts to renew.
     *
     * @param holds the locks that it covers now
     * @param lost called once if the lease is lost
     */
    SimulatedLease(SimulatedClient client, LocalLease lease, Command renewal, List<Hold> holds, Runnable lost) {
        this.client = client;
        this.name = client.name();
        this.lease = lease;
        this.renewal = renewal;
        this.lost = lost;
        this.holds.addAll(holds);
        Watchdog watchdog = new Watchdog(
                client.host,
                client.host,
                new CallbackExecutor(Runnable::run, Runnable::run),
                this::renew,
                ClientObserver.NONE,
                new HoldRegistry(client.host, () -> ""));
        new LeaseRenewal(watchdog, this, lease, this).checkSoon();
    }

    /**
     * {@return whether the client may rely on it} If not, the client gives it up, as a program does. Otherwise a late
     * answer could make the lease valid again, and nobody would end its renewals.
     */
    boolean keepIfValid() {
        if (!isOver && !lease.isValid()) {
            lost(Loss.NOT_RENEWED, "its deadline has passed");
        }
        return !isOver;
    }

    /** Stops renewals, because the locks will be released. */
    void stop() {
        isOver = true;
    }

    /** The client no longer relies on the lease, and releases nothing. */
    void abandon(String why) {
        isOver = true;
        holds.forEach(it -> client.recorder.forget(name, it.lock(), it.mode(), it.token(), why));
        holds.clear();
    }

    @Override
    public boolean isEnded() {
        return isOver;
    }

    @Override
    public void lost(Loss reason, String why) {
        abandon(why);
        lost.run();
    }

    private void renew(RenewalSender.Due due) {
        List<Hold> renewed = List.copyOf(holds);
        List<Long> calls =
                renewed.stream().map(it -> client.invoke(Action.RENEW, it)).toList();
        client.router.sendOnce(new RenewalRequest(renewal), due.limitNanos(), end -> {
            switch (end) {
                case SimulatedRouter.End.Answered<Outcome> it
                when isRenewed(it.answer()) -> {
                    lease.extend(it.sent());
                    for (int i = 0; i < calls.size(); i++) {
                        long token = it.answer() instanceof Outcome.Renewed one
                                ? one.hold().token().value()
                                : renewed.get(i).token();
                        client.recordGrant(calls.get(i), token, lease);
                    }
                    due.result().renewed();
                }
                case SimulatedRouter.End.Answered<Outcome> it -> {
                    calls.forEach(call -> client.recorder.ended(call, Answer.NO, "NOT_HELD"));
                    due.result().refused(Loss.NOT_HELD, "the store no longer has it");
                }
                case SimulatedRouter.End.NoAnswer<Outcome> it -> {
                    calls.forEach(call -> client.recorder.ended(call, Answer.UNKNOWN, it.why()));
                    due.result().failed(it.why());
                }
            }
        });
    }

    private static boolean isRenewed(Outcome outcome) {
        return outcome instanceof Outcome.Renewed
                || (outcome instanceof Outcome.SessionsRenewed all && all.gone().isEmpty());
    }

    private record RenewalRequest(Command command) implements ClientRequest<Outcome> {
        @Override
        public CompletionStage<ReplicatedStore.Answer<Outcome>> at(
                ReplicatedStore store, Classification classification) {
            return store.submit(command, classification);
        }

        @Override
        public Optional<Command> renewal() {
            return Optional.of(command);
        }
    }
}
