package io.holdfast.jepsen.sim.check;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.view.HoldView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * No lease ends before its TTL has passed in true time since the leader received the request that granted or renewed
 * it, whether the client got the answer or not.
 */
final class LeaseTimeCheck {
    /** Clocks have whole nanoseconds. */
    private static final long ROUNDING_NANOS = 100;

    private final Violations violations;

    /** The earliest end of each lease in true time. In the simulation, an owner has one lease. */
    private final Map<LeaseOwner, Long> earliestEnd = new HashMap<>();

    private final Map<LeaseOwner, Long> sessionTtls = new HashMap<>();

    LeaseTimeCheck(Violations violations) {
        this.violations = violations;
    }

    /**
     * An entry was applied.
     *
     * @param createdNanos when its leader created it, in true time
     */
    void check(long createdNanos, List<Command> commands, Applied applied) {
        for (Event event : applied.events()) {
            switch (event) {
                case Event.HoldEnded it when it.how() == EndReason.EXPIRED -> requireOver(createdNanos, it.owner(), it);
                case Event.LeftQueue it -> {
                    if (it.how() == EndReason.EXPIRED) {
                        requireOver(createdNanos, it.owner(), it);
                    }
                    if (it.owner() instanceof LeaseOwner.OneShot) {
                        earliestEnd.remove(it.owner()); // its lease has ended
                    }
                }
                case Event.SessionEnded it
                when it.how() == EndReason.EXPIRED ->
                    requireOver(createdNanos, new LeaseOwner.OfSession(it.session()), it);
                default -> {}
            }
        }
        for (int i = 0; i < commands.size(); i++) {
            renew(createdNanos, commands.get(i), applied.outcomes().get(i));
        }
    }

    private void requireOver(long createdNanos, LeaseOwner owner, Event event) {
        long missing = earliestEnd.getOrDefault(owner, 0L) - createdNanos;
        if (missing > ROUNDING_NANOS) {
            violations.add("no early expiry", event + " came " + missing / 1_000 + " us early");
        }
    }

    private void renew(long createdNanos, Command command, Outcome outcome) {
        if (command instanceof Command.GiveUp || command instanceof Command.GiveUpAll) {
            return; // can return a hold, but renews nothing
        }
        switch (outcome) {
            case Outcome.Granted it -> renew(createdNanos, it.hold());
            case Outcome.GrantedAll it -> renew(createdNanos, it.holds().get(0));
            case Outcome.Renewed it -> renew(createdNanos, it.hold());
            case Outcome.Queued it -> {
                if (command instanceof Command.Acquire ask) {
                    renew(createdNanos, ask.owner(), ask.ttlNanos());
                } else if (command instanceof Command.AcquireAll ask) {
                    renew(createdNanos, ask.owner(), ask.ttlNanos());
                }
            }
            case Outcome.SessionOpened it -> {
                LeaseOwner owner = new LeaseOwner.OfSession(it.session().session());
                sessionTtls.put(owner, it.session().ttlNanos());
                renew(createdNanos, owner, 0);
            }
            case Outcome.SessionsRenewed it ->
                ((Command.RenewSessions) command)
                        .sessions().stream()
                                .filter(session -> !it.gone().contains(session))
                                .forEach(session -> renew(createdNanos, new LeaseOwner.OfSession(session), 0));
            default -> {}
        }
    }

    private void renew(long createdNanos, HoldView hold) {
        renew(createdNanos, hold.owner(), hold.ttlNanos());
    }

    private void renew(long createdNanos, LeaseOwner owner, long ttlNanos) {
        earliestEnd.merge(owner, createdNanos + sessionTtls.getOrDefault(owner, ttlNanos), Math::max);
    }
}
