package io.holdfast.jepsen.sim.check;

import io.holdfast.core.command.Command;
import java.util.ArrayList;
import java.util.List;

/** Checks invariant I11 for one proposer: a renewal enters the first log entry that is created after it has arrived. */
public final class RenewalCheck {
    private final Violations violations;
    private final int places;
    private final List<Arrival> waiting = new ArrayList<>();

    /** One copy of a renewal. It has no equality, because equal renewals can wait together. */
    private static final class Arrival {
        final Command command;

        Arrival(Command command) {
            this.command = command;
        }
    }

    RenewalCheck(Violations violations, int maxEntryCommands) {
        this.violations = violations;
        this.places = Math.max(1, maxEntryCommands / 2);
    }

    /** {@return what must run when the proposer has answered or refused the renewal} */
    public Runnable arrives(Command renewal) {
        Arrival arrival = new Arrival(renewal);
        waiting.add(arrival);
        return () -> waiting.remove(arrival);
    }

    /** The proposer creates an entry. */
    public void creates(List<Command> commands) {
        int expected = Math.min(places, waiting.size());
        for (int i = 0; i < commands.size() || i < expected; i++) {
            if (!(i < commands.size() && takes(commands.get(i))) && i < expected) {
                violations.add(
                        "renewals first", "place " + (i + 1) + " of an entry has no renewal, although one waits");
            }
        }
    }

    private boolean takes(Command command) {
        return waiting.stream()
                .filter(it -> it.command.equals(command))
                .findFirst()
                .map(waiting::remove)
                .orElse(false);
    }
}
