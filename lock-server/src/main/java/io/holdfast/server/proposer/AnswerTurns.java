package io.holdfast.server.proposer;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Keeps large answers from delaying others (invariant I8). A small request can have an answer that takes milliseconds
 * to encode, and an entry can have thousands of them. So the answers that do not fit into a slice of time wait here,
 * and the kinds of requests take turns. Only the tasks of the executor for answers use it, except for {@link #isFull}.
 */
final class AnswerTurns {
    static final long SLICE_NANOS = Duration.ofMillis(20).toNanos();

    /** While this many answers of a kind wait, further requests of that kind are refused. */
    static final int MAX_WAITING = 4_096;

    private final Executor answers;
    private final LongSupplier nanoTime;
    private final SequencedMap<Class<?>, Queue<Runnable>> waiting = new LinkedHashMap<>();
    private final Set<Class<?>> full = ConcurrentHashMap.newKeySet();
    private long sliceStartNanos;
    private boolean isPlanned;

    AnswerTurns(Executor answers, LongSupplier nanoTime) {
        this.answers = answers;
        this.nanoTime = nanoTime;
    }

    /** Must be called at the start of each task that calls {@link #deliver}. */
    void startSlice() {
        sliceStartNanos = nanoTime.getAsLong();
    }

    private boolean hasTime() {
        return nanoTime.getAsLong() - sliceStartNanos < SLICE_NANOS;
    }

    /** Delivers an answer now or in its turn. */
    void deliver(Class<?> kind, Runnable delivery) {
        if (!waiting.containsKey(kind) && hasTime()) {
            delivery.run();
            return;
        }
        Queue<Runnable> ofKind = waiting.computeIfAbsent(kind, it -> new ArrayDeque<>());
        ofKind.add(delivery);
        if (ofKind.size() >= MAX_WAITING) {
            full.add(kind);
        }
        plan();
    }

    /** {@return whether too many answers of this kind wait} */
    boolean isFull(Class<?> kind) {
        return !full.isEmpty() && full.contains(kind);
    }

    private void plan() {
        if (!isPlanned && !waiting.isEmpty()) {
            isPlanned = true;
            answers.execute(this::runSlice);
        }
    }

    private void runSlice() {
        startSlice();
        try {
            do {
                takeNext().run();
            } while (!waiting.isEmpty() && hasTime());
        } finally {
            isPlanned = false;
            plan();
        }
    }

    private Runnable takeNext() {
        Map.Entry<Class<?>, Queue<Runnable>> first = waiting.pollFirstEntry();
        Runnable next = first.getValue().remove();
        if (first.getValue().size() < MAX_WAITING) {
            full.remove(first.getKey());
        }
        if (!first.getValue().isEmpty()) {
            waiting.putLast(first.getKey(), first.getValue());
        }
        return next;
    }
}
