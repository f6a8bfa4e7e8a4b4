package io.holdfast.core;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.EntryBudget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The work of the keyspaces in one log entry: their expiry, their commands, and the changes that they are told. */
final class KeyspaceEntry {
    private static final FinishedRequest EXECUTED = FinishedRequest.of(FinishedRequest.Answer.EXECUTED);

    private final State state;
    private final EntryBudget budget = new EntryBudget();
    private final List<Applied.Message> messages = new ArrayList<>();

    KeyspaceEntry(State state) {
        this.state = state;
    }

    /** Lets each keyspace expire what is due. Called after the lock table has done so. */
    void expireDue() {
        state.lockChanges.deliver(state.keyspaces, state.clockNanos());
        if (state.featureLevel() >= FeatureLevel.STRICT_KEYS) {
            for (HostedKeyspace keyspace : state.keyspaces.values()) {
                keyspace.expireDue(state.clockNanos());
                state.lockChanges.deliver(state.keyspaces, state.clockNanos());
            }
        }
        endCommand(-1);
    }

    /** Executes a command, unless its request id shows that it is a duplicate or out of order (invariant I6). */
    Outcome execute(HostedKeyspace keyspace, Command.OnKeyspace on) {
        RequestIdentity.Identified request = on.request().orElse(null);
        // If the budget is used up, the previous command can have been deferred. This one is then deferred too.
        if (request != null && !budget.isUsedUp()) {
            if (state.finished.find(request.id()).isPresent()) {
                return new Outcome.AlreadyAnswered();
            }
            boolean isInOrder = !on.followsPrevious()
                    || state.finished
                            .find(new RequestId(request.high(), request.low() - 1))
                            .isPresent();
            if (!isInOrder || !state.finished.covers(request.issuedAtNanos(), state.clockNanos())) {
                return new Outcome.TooLate();
            }
        }
        Outcome outcome = budget.execute(keyspace, state.featureLevel(), state.clockNanos(), on.command());
        if (request != null && outcome instanceof Outcome.KeyspaceReply) {
            state.finished.remember(request.id(), EXECUTED, state.clockNanos());
        }
        return outcome;
    }

    /** Tells the keyspaces what a command of any kind has changed, and collects their messages. */
    void endCommand(int index) {
        state.lockChanges.deliver(state.keyspaces, state.clockNanos());
        for (Map.Entry<String, HostedKeyspace> keyspace : state.keyspaces.entrySet()) {
            for (Bytes message : keyspace.getValue().takeMessages()) {
                messages.add(new Applied.Message(index, keyspace.getKey(), message));
                // Only commands count, so that the first command of a keyspace in an entry is not always deferred.
                if (index >= 0) {
                    budget.countMessage(message);
                }
            }
        }
    }

    List<Applied.Message> messages() {
        return messages;
    }
}
