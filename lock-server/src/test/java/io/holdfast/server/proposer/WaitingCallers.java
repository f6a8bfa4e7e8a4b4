package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Does for queued acquires what the leader does on the thread that applies entries. For tests in other packages. */
public final class WaitingCallers {
    private final WaitingAcquires waiting = new WaitingAcquires((delay, action) -> () -> {});

    /** Adds the acquires that an entry has queued, and answers those that it has decided. */
    public void onApplied(List<Command> commands, Applied applied, LockTable table) {

        for (int i = 0; i < commands.size(); i++) {
            if (applied.outcomes().get(i) instanceof Outcome.Queued queued) {
                waiting.add(
                        new PendingOperation.Write(
                                commands.get(i),
                                100,
                                Duration.ofSeconds(1),
                                Classification.NODE,
                                new CompletableFuture<>()),
                        new Answer<>(queued, table.appliedIndex(), table.clockNanos()));
            }
        }
        waiting.settle(applied, table, new Deliveries());
    }
}
