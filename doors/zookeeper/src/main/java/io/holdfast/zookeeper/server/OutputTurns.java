package io.holdfast.zookeeper.server;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Lets the connections of one thread that have much to send take turns. Only that thread uses it.
 *
 * <p>They share one place in the queue of the thread. So the reply to a ping waits for one of them, not for all
 * (invariant I8).
 */
final class OutputTurns {
    private final Executor thread;

    /** The first turn is running or in the queue of the thread. */
    private final Queue<Runnable> turns = new ArrayDeque<>();

    OutputTurns(Executor thread) {
        this.thread = thread;
    }

    void add(Runnable turn) {
        turns.add(turn);
        if (turns.size() == 1) {
            planNext();
        }
    }

    private void planNext() {
        try {
            thread.execute(this::runFirst);
        } catch (RejectedExecutionException e) {
            // The port is closed, and so are its connections.
        }
    }

    private void runFirst() {
        try {
            turns.element().run();
        } finally {
            turns.remove();
            if (!turns.isEmpty()) {
                planNext();
            }
        }
    }
}
