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
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/**
 * The acquires that wait in the queue of a lock. They are answered when they get the lock, leave the queue, or have
 * waited long enough. The queue itself is replicated, so no client loses its place if this node stops. Thread safe.
 */
final class WaitingAcquires {
    /** The objects of a waiting request, and the copies of its command. Less than its call counts for. */
    private static final long REQUEST_BYTES = 1_024;

    private static final long REQUEST_FACTOR = 2;

    /** Comparable, because clients can choose names with equal hash codes, and the map then needs a tree. */
    private record Key(LeaseOwner owner, LockName name) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            int byOwner = owner.compareTo(other.owner);
            return byOwner != 0 ? byOwner : name.compareTo(other.name);
        }
    }

    private final RequestTimer timer;
    private final AnswerTurns turns;

    private final long maxBytes;

    // Guarded by itself, and guards the bytes. The oldest come first.
    private final SequencedMap<Key, List<Waiting>> acquires = new LinkedHashMap<>();
    private long bytes;

    /**
     * Creates an empty set.
     *
     * @param maxBytes above this size, the oldest requests are answered early. The limit for calls does not cover them,
     *     because they stay here after their callers have left
     */
    WaitingAcquires(RequestTimer timer, AnswerTurns turns, long maxBytes) {
        this.turns = turns;
        this.maxBytes = maxBytes;
        this.timer = timer;
    }

    /** A waiting request. */
    private record Waiting(
            Command.Once acquire,
            long bytes,
            CompletableFuture<Answer<Outcome>> answer,
            Answer<Outcome> queued,
            Runnable cancelTimeout) {}

    /**
     * Adds an acquire that was just queued.
     *
     * @param deliveries receives a task for each request that is answered early
     */
    void add(PendingOperation.Write write, Answer<Outcome> queued, List<Runnable> deliveries) {
        Command.Once acquire = (Command.Once) write.command().plain();
        // An acquire of several locks gets and loses all of them together, so the events of the first lock are enough.
        Key key = new Key(acquire.owner(), acquire.name());
        synchronized (acquires) {
            Runnable cancel = timer.after(write.block(), () -> timeOut(key, write.answer(), queued));
            Waiting added = new Waiting(
                    acquire, REQUEST_BYTES + REQUEST_FACTOR * write.bytes(), write.answer(), queued, cancel);
            acquires.computeIfAbsent(key, k -> new ArrayList<>(1)).add(added);
            bytes += added.bytes;
            while (bytes > maxBytes) {
                for (Waiting oldest : acquires.pollFirstEntry().getValue()) {
                    forget(oldest);
                    deliveries.add(() -> oldest.answer.complete(oldest.queued));
                }
            }
        }
    }

    /**
     * Finds the acquires that an entry has decided. An event only says which ones to check. The state says what
     * happened to them, so the order of the events does not matter.
     *
     * @param deliveries receives a task for each answer, which another thread runs
     */
    void settle(Applied applied, LockTable table, List<Runnable> deliveries) {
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
                        forget(it);
                        all.add(it.answer);
                    }));
            acquires.clear();
            return all;
        }
    }

    private void settle(Key key, LockTable table, List<Runnable> deliveries) {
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
                forget(it);
                Answer<Outcome> answer = new Answer<>(standing, table.appliedIndex(), table.clockNanos());
                Runnable delivery = () -> it.answer.complete(answer);
                // The answer for a set can be large, so it counts and takes turns like one that did not wait.
                deliveries.add(
                        standing instanceof Outcome.GrantedAll
                                ? turns.add(Command.AcquireAll.class, delivery)
                                : delivery);
                return true;
            });
            if (here.isEmpty()) {
                acquires.remove(key);
            }
        }
    }

    private void forget(Waiting request) {
        request.cancelTimeout.run();
        bytes -= request.bytes;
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
            bytes -= due.bytes;
            if (here.isEmpty()) {
                acquires.remove(key);
            }
        }
        answer.complete(queued);
    }
}
