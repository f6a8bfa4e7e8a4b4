package io.holdfast.core.keyspace;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.ExpiringIdMap;
import io.holdfast.core.history.FinishedRequests;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/** The work of the keyspaces in one log entry: their expiry, their commands, and the changes that they are told. */
public final class KeyspaceEntry {
    private static final FinishedRequest EXECUTED = FinishedRequest.of(FinishedRequest.Answer.EXECUTED);

    private final NavigableMap<String, HostedKeyspace> keyspaces;
    private final PendingLockChanges changes;
    private final FinishedRequests finished;
    private final long clockNanos;
    private final EntryBudget budget = new EntryBudget();
    private final List<Applied.Message> messages = new ArrayList<>();

    /** Starts an entry with these parts of the state, at its lease time. */
    public KeyspaceEntry(
            NavigableMap<String, HostedKeyspace> keyspaces,
            PendingLockChanges changes,
            FinishedRequests finished,
            long clockNanos) {
        this.keyspaces = keyspaces;
        this.changes = changes;
        this.finished = finished;
        this.clockNanos = clockNanos;
    }

    /** Lets each keyspace expire what is due. Called after the lock table has done so. */
    public void expireDue(int featureLevel) {
        changes.deliver(keyspaces, clockNanos);
        if (featureLevel >= ReplayLevels.STRICT_KEYS) {
            for (HostedKeyspace keyspace : keyspaces.values()) {
                keyspace.expireDue(clockNanos);
                changes.deliver(keyspaces, clockNanos);
            }
        }
        endCommand(-1);
    }

    /** Executes a command, unless its request id shows that it is a duplicate or out of order (invariant I6). */
    public Outcome execute(HostedKeyspace keyspace, Command.OnKeyspace on, int featureLevel) {
        RequestIdentity.Identified request = on.request().orElse(null);
        ExpiringIdMap<RequestId, FinishedRequest> memory = finished.ofKeyspaces(featureLevel);
        // If the budget is used up, the previous command can have been deferred. This one is then deferred too.
        if (request != null && !budget.isUsedUp()) {
            if (finished.find(request.id()).isPresent()) {
                return new Outcome.AlreadyAnswered();
            }
            boolean isInOrder = !on.followsPrevious()
                    || finished.find(new RequestId(request.high(), request.low() - 1))
                            .isPresent();
            if (!isInOrder || !memory.covers(request.issuedAtNanos(), clockNanos)) {
                return new Outcome.TooLate();
            }
        }
        Outcome outcome = budget.execute(keyspace, featureLevel, clockNanos, on.command());
        if (request != null && outcome instanceof Outcome.KeyspaceReply) {
            memory.remember(request.id(), EXECUTED, clockNanos);
        }
        return outcome;
    }

    /** Tells the keyspaces what a command of any kind has changed, and collects their messages. */
    public void endCommand(int index) {
        changes.deliver(keyspaces, clockNanos);
        for (Map.Entry<String, HostedKeyspace> keyspace : keyspaces.entrySet()) {
            for (Bytes message : keyspace.getValue().takeMessages()) {
                messages.add(new Applied.Message(index, keyspace.getKey(), message));
                // Only commands count, so that the first command of a keyspace in an entry is not always deferred.
                if (index >= 0) {
                    budget.countMessage(message);
                }
            }
        }
    }

    /** {@return the units of work and the bytes of output that the commands have used so far} */
    public long work() {
        return budget.workAndOutput();
    }

    public List<Applied.Message> messages() {
        return messages;
    }
}
