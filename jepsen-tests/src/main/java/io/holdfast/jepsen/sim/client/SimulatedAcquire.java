package io.holdfast.jepsen.sim.client;

import io.holdfast.client.internal.acquire.LockAcquirer;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.view.HoldView;
import io.holdfast.jepsen.history.Answer;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Acquires a lock, or several as a set, as the client library does. It repeats one request with one tag. Each
 * repetition keeps the place in the queue and renews the lease of the waiting client.
 *
 * @param calls one for each lock; their ends are recorded
 * @param giveUp leaves the queue again
 * @param granted receives the token and the lease
 * @param notGranted called instead if the client does not know of a grant
 */
record SimulatedAcquire(
        SimulatedClient client,
        List<Long> calls,
        Command.Once acquire,
        Command.Once giveUp,
        BiConsumer<Long, LocalLease> granted,
        Runnable notGranted) {
    /**
     * Sends the request.
     *
     * @param ttlNanos of the lease
     * @param leftNanos how long to stay in the queue; 0 to try once
     */
    void send(long ttlNanos, long leftNanos) {
        long endNanos = client.host.nanoTime() + leftNanos;
        Duration block =
                Duration.ofMillis(leftNanos == 0 ? 0 : LockAcquirer.blockMillis(ttlNanos / 1_000_000, leftNanos));
        client.router.<Outcome>send((store, as) -> store.acquire(acquire, block, as), block.toNanos(), end -> {
            switch (end) {
                case SimulatedRouter.End.Answered<Outcome> it
                when it.answer() instanceof Outcome.Queued -> {
                    long left = endNanos - client.host.nanoTime();
                    if (left > 0) {
                        send(ttlNanos, left);
                    } else {
                        giveUp(it.sent());
                    }
                }
                case SimulatedRouter.End.Answered<Outcome> it -> end(it.answer(), it.sent());
                case SimulatedRouter.End.NoAnswer<Outcome> it ->
                    end(it.mayHaveHappened() ? Answer.UNKNOWN : Answer.FAILED, it.why());
            }
        });
    }

    /** If the lock was granted meanwhile, its lease counts from the last request that was answered. */
    private void giveUp(ClientClock.Reading lastSent) {
        client.router.<Outcome>send((store, as) -> store.submit(giveUp, as), 0, end -> {
            switch (end) {
                case SimulatedRouter.End.Answered<Outcome> it -> end(it.answer(), lastSent);
                case SimulatedRouter.End.NoAnswer<Outcome> it -> end(Answer.UNKNOWN, it.why());
            }
        });
    }

    private void end(Outcome outcome, ClientClock.Reading sent) {
        switch (outcome) {
            case Outcome.Granted it -> end(it.hold(), sent);
            case Outcome.GrantedAll it -> end(it.holds().getFirst(), sent);
            // The refusal of a set does not tell which of its locks is held.
            case Outcome.Held it when calls.size() > 1 -> end(Answer.NO, "one of them is held");
            // A lock can be reserved for a set, or for a while after it expired, although nobody holds it.
            case Outcome.Held it -> end(Answer.NO, it.holder().isPresent() ? "HELD" : "RESERVED");
            case Outcome.Ended it -> end(Answer.NO, it.how().name());
            // In all these cases a copy of the request may have been granted, or may still be.
            case Outcome.TooLate it -> end(Answer.UNKNOWN, "too late");
            case Outcome.AlreadyAnswered it -> end(Answer.UNKNOWN, "already answered");
            case Outcome.LimitReached it -> end(Answer.UNKNOWN, "limit reached");
            case Outcome.Deferred it -> end(Answer.UNKNOWN, "deferred");
            case Outcome.FeatureLevelTooLow it -> end(Answer.UNKNOWN, "feature level too low");
            case Outcome.NoSuchSession it -> end(Answer.UNKNOWN, "the session is over");
            case Outcome other -> end(Answer.NO, other.getClass().getSimpleName());
        }
    }

    private void end(HoldView hold, ClientClock.Reading sent) {
        LocalLease lease = client.lease(hold.ttlNanos(), sent);
        long token = hold.token().value();
        calls.forEach(call -> client.recordGrant(call, token, lease));
        granted.accept(token, lease);
    }

    private void end(Answer answer, String why) {
        calls.forEach(call -> client.recorder.ended(call, answer, why));
        notGranted.run();
    }
}
