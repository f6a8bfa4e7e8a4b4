package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.server.proposer.NoAnswerException.Why;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The acquires that wait in the queue of a lock. They are answered when they get the lock, leave the queue, or have
 * waited long enough. The queue itself is replicated, so no client loses its place if this node stops. Thread safe.
 */
final class WaitingAcquires {
    /** Comparable, because clients can choose names with equal hash codes, and the map then needs a tree. */
    private record Key(LeaseOwner owner, LockName name) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            int byOwner = owner.compareTo(other.owner);
            return byOwner != 0 ? byOwner : name.compareTo(other.name);
        }
    }

    private final RequestTimer timer;

    // Guarded by itself. The oldest come first.
    private final Map<Key, List<Waiting>> acquires = new LinkedHashMap<>();

    WaitingAcquires(RequestTimer timer) {
        this.timer = timer;
    }

    /** A waiting request. */
    private record Waiting(
            Command.Once acquire, String client, CompletableFuture<Answer<Outcome>> answer, Runnable cancelTimeout) {}

    /** Adds an acquire that was just queued. If its caller leaves, it is answered early, which frees its memory. */
    void add(PendingOperation.Write write, Answer<Outcome> queued) {
        Command.Once acquire = (Command.Once) write.command().plain();
        // An acquire of several locks gets and loses all of them together, so the events of the first lock are enough.
        Key key = new Key(acquire.owner(), acquire.name());
        Runnable endWait = () -> timeOut(key, write.answer(), queued);
        synchronized (acquires) {
            acquires.computeIfAbsent(key, k -> new ArrayList<>(1))
                    .add(new Waiting(
                            acquire,
                            write.classification().client(),
                            write.answer(),
                            timer.after(write.block(), endWait)));
        }
        // On the timer's thread, because the port reports this with a lock held, and this thread applies an entry.
        write.classification().memory().whenAbandoned(() -> {
            var unused = timer.after(Duration.ZERO, endWait);
        });
    }

    /**
     * Finds the acquires that an entry has decided. An event only says which ones to check. The state says what
     * happened to them, so the order of the events does not matter.
     *
     * @param deliveries receives a task for each answer, which another thread runs
     */
    void settle(Applied applied, LockTable table, Deliveries deliveries) {
        for (Event event : applied.events()) {
            switch (event) {
                case Event.Acquired it -> settle(new Key(it.owner(), it.name()), table, deliveries);
                case Event.LeftQueue it -> settle(new Key(it.owner(), it.name()), table, deliveries);
                case Event.HandedOff it -> settle(new Key(it.to(), it.name()), table, deliveries);
                case Event.Converted it -> {}
                case Event.Revoking it -> {}
                case Event.PermitsReleased it -> {}
                case Event.ValueChanged it -> {}
                case Event.HoldEnded it -> {}
                case Event.Queued it -> {}
                case Event.SessionOpened it -> {}
                case Event.SessionEnded it -> {}
            }
        }
    }

    /** Ends all requests without an answer. They keep their places in the queue. */
    void fail(String message) {
        NoAnswerException failure = new NoAnswerException(Why.OUTCOME_UNKNOWN, message);
        takeAll().forEach(answer -> answer.completeExceptionally(failure));
    }

    private List<CompletableFuture<Answer<Outcome>>> takeAll() {
        synchronized (acquires) {
            List<CompletableFuture<Answer<Outcome>>> all = new ArrayList<>();
            acquires.values()
                    .forEach(list -> list.forEach(it -> {
                        it.cancelTimeout.run();
                        all.add(it.answer);
                    }));
            acquires.clear();
            return all;
        }
    }

    private void settle(Key key, LockTable table, Deliveries deliveries) {
        synchronized (acquires) {
            List<Waiting> here = acquires.get(key);
            if (here == null) {
                return;
            }
            here.removeIf(it -> {
                Outcome standing = standing(it.acquire, table);
                if (standing instanceof Outcome.Queued) {
                    return false;
                }
                it.cancelTimeout.run();
                Answer<Outcome> answer = new Answer<>(standing, table.appliedIndex(), table.clockNanos());
                deliveries.addQueued(it.client, standing.getClass(), () -> it.answer.complete(answer));
                return true;
            });
            if (here.isEmpty()) {
                acquires.remove(key);
            }
        }
    }

    private static Outcome standing(Command.Once command, LockTable table) {
        return switch (command) {
            case Command.Acquire acquire -> table.currentOutcome(acquire);
            case Command.AcquireAll all -> table.currentOutcome(all);
            default -> throw new IllegalStateException("not an acquire: " + command);
        };
    }

    private void timeOut(Key key, CompletableFuture<Answer<Outcome>> answer, Answer<Outcome> queued) {
        synchronized (acquires) {
            List<Waiting> here = acquires.get(key);
            Waiting due = here == null
                    ? null
                    : here.stream()
                            .filter(it -> it.answer == answer)
                            .findFirst()
                            .orElse(null);
            if (here == null || due == null) {
                return;
            }
            here.remove(due);
            due.cancelTimeout.run();
            if (here.isEmpty()) {
                acquires.remove(key);
            }
        }
        answer.complete(queued);
    }
}
