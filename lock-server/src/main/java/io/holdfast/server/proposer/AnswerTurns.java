package io.holdfast.server.proposer;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Keeps large answers from delaying others (invariant I8). A small request can have an answer that takes milliseconds
 * to encode, and an entry can have thousands of them. So the answers that do not fit into a slice of time wait here,
 * and the kinds of requests take turns. Only the tasks of the executor for answers use it, except for {@link #add} and
 * {@link #isFull}.
 */
final class AnswerTurns {
    static final long SLICE_NANOS = Duration.ofMillis(20).toNanos();

    /** While this many answers of a kind wait, further requests of that kind are refused. */
    static final int MAX_WAITING = 4_096;

    private final Executor answers;
    private final LongSupplier nanoTime;
    private final SequencedMap<Class<?>, Queue<Runnable>> waiting = new LinkedHashMap<>();
    private final Map<Class<?>, AtomicInteger> undelivered = new ConcurrentHashMap<>();
    private long sliceStartNanos;
    private boolean isPlanned;

    AnswerTurns(Executor answers, LongSupplier nanoTime) {
        this.answers = answers;
        this.nanoTime = nanoTime;
    }

    /** Must be called at the start of each task that runs results of {@link #add}. */
    void startSlice() {
        sliceStartNanos = nanoTime.getAsLong();
    }

    private boolean hasTime() {
        return nanoTime.getAsLong() - sliceStartNanos < SLICE_NANOS;
    }

    /**
     * Counts an answer from now on. Any thread can call this.
     *
     * @return what the executor for answers must run: it delivers the answer at once or in its turn
     */
    Runnable add(Class<?> kind, Runnable delivery) {
        AtomicInteger count = undelivered.computeIfAbsent(kind, it -> new AtomicInteger());
        count.incrementAndGet();
        return () -> deliver(kind, () -> {
            count.decrementAndGet();
            delivery.run();
        });
    }

    private void deliver(Class<?> kind, Runnable delivery) {
        if (!waiting.containsKey(kind) && hasTime()) {
            delivery.run();
            return;
        }
        waiting.computeIfAbsent(kind, it -> new ArrayDeque<>()).add(delivery);
        plan();
    }

    /** {@return whether too many answers of this kind wait} Any thread can call this. */
    boolean isFull(Class<?> kind) {
        AtomicInteger count = undelivered.get(kind);
        return count != null && count.get() >= MAX_WAITING;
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
        if (!first.getValue().isEmpty()) {
            waiting.putLast(first.getKey(), first.getValue());
        }
        return next;
    }
}
