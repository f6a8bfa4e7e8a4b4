package io.holdfast.jepsen.sim.client;

import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.Recorder;
import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * One client in virtual time. It runs one scenario after the other, each under a new name, as if each was run by a new
 * process.
 */
public final class SimulatedClient {
    /** The default of the client library. */
    private static final double DRIFT = 0.01;

    /** One scenario in so many starts without knowledge about the cluster. */
    private static final int NEW_PROCESSES = 3;

    final SimulatedHost host;
    final SimulatedRouter router;
    final Recorder recorder;
    final ClientBehavior behavior;
    final SeededRandom random;
    private final int number;
    private int scenarios;

    /** Does nothing yet. */
    public SimulatedClient(
            int number,
            SimulatedHost host,
            SimulatedRouter router,
            Recorder recorder,
            ClientBehavior behavior,
            SeededRandom random) {
        this.number = number;
        this.host = host;
        this.router = router;
        this.recorder = recorder;
        this.behavior = behavior;
        this.random = random;
    }

    /** Starts the next scenario after a pause. */
    public void next() {
        host.after(random.between(0, behavior.maxPauseNanos()), this::start);
    }

    private void start() {
        if (host.trueNow() >= behavior.endNanos()) {
            return;
        }
        scenarios++;
        if (random.oneIn(NEW_PROCESSES)) {
            router.forgetCluster();
        }
        int choice = (int) random.between(1, 20);
        if (choice <= 9) {
            LockScenario.single(this).start();
        } else if (choice <= 13) {
            new ReadScenario(this).start();
        } else if (choice <= 16) {
            LockScenario.set(this).start();
        } else {
            new SessionScenario(this).start();
        }
    }

    /** {@return the name in the present scenario} */
    String name() {
        return "c" + number + "/" + scenarios;
    }

    /** {@return the owner of one-shot leases in the present scenario} */
    LeaseOwner.OneShot owner() {
        return new LeaseOwner.OneShot(name());
    }

    RequestIdentity.Identified newTag(long issuedAt) {
        RequestId id = new RequestId(random.any(), random.any());
        boolean isUndated = behavior.omitsIssueTimes() && id.low() % 2 == 0;
        return new RequestIdentity.Identified(id, isUndated ? RequestIdentity.Identified.UNDATED : issuedAt);
    }

    /** Records the start of a call. */
    long invoke(Action action, SimulatedLease.Hold hold) {
        return recorder.invoke(new RecordedCall(name(), action, hold.lock(), hold.mode(), hold.token()));
    }

    /** {@return the lease that a request has obtained} */
    LocalLease lease(long ttlNanos, ClientClock.Reading sent) {
        return new LocalLease(host, DRIFT, sent, Duration.ofNanos(ttlNanos));
    }

    /** Records that a call has obtained or renewed a lease. */
    void recordGrant(long call, long token, LocalLease lease) {
        long sent = host.trueNanos(lease.sentNanos());
        long deadline = host.trueNanos(lease.deadlineNanos());
        recorder.granted(call, new RecordedLease(token, lease.ttl().toNanos(), sent, deadline), "");
    }

    /** Sends a command with a new tag until it is answered. */
    void submit(Function<RequestIdentity.Identified, Command> command, Consumer<SimulatedRouter.End<Outcome>> then) {
        router.leaseTime(
                issuedAt -> {
                    Command tagged = command.apply(newTag(issuedAt));
                    router.send((store, as) -> store.submit(tagged, as), 0, then);
                },
                () -> then.accept(new SimulatedRouter.End.NoAnswer<>(false, "no node answers")));
    }

    /** Records how a request that was meant to end a hold has ended. */
    void recordRelease(long call, SimulatedRouter.End<Outcome> end) {
        switch (end) {
            case SimulatedRouter.End.Answered<Outcome> it -> {
                Answer answer = switch (it.answer()) {
                    case Outcome.Released done -> Answer.YES;
                    case Outcome.HandedOff done -> Answer.YES;
                    case Outcome.Granted converted -> Answer.YES;
                    case Outcome.SessionClosed done -> Answer.YES;
                    case Outcome.NotHeld refused -> Answer.NO;
                    case Outcome.NotAlone refused -> Answer.FAILED;
                    case Outcome other -> Answer.UNKNOWN; // a copy may have arrived before
                };
                recorder.ended(call, answer, it.answer().getClass().getSimpleName());
            }
            case SimulatedRouter.End.NoAnswer<Outcome> it ->
                recorder.ended(call, it.mayHaveHappened() ? Answer.UNKNOWN : Answer.FAILED, it.why());
        }
    }
}
