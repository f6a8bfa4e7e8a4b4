package io.holdfast.redis.server;

import io.holdfast.door.ConnectionBuffers.Counted;
import io.holdfast.door.OutputTurns;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;

/** Passes the messages for one connection to its thread, in turns with the other connections (invariant I8). */
final class PushQueue {
    private static final int MESSAGES_PER_TURN = 64;

    private final OutputTurns turns;
    private final Runnable flush;

    /** Each element sends one message. */
    private final Queue<Counted<Runnable>> waiting = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean hasTurn = new AtomicBoolean();

    /** Creates it with the task that writes the messages of a turn to the socket. */
    PushQueue(OutputTurns turns, Runnable flush) {
        this.flush = flush;
        this.turns = turns;
    }

    /** Adds a message, unless the limit of memory has dropped it. Any thread can call this. */
    void add(Counted<Runnable> message, ScheduledExecutorService thread) {
        if (message.get().isPresent() && waiting.add(message) && !hasTurn.getAndSet(true)) {
            turns.add(thread, this::takeTurn);
        }
    }

    private boolean takeTurn() {
        hasTurn.set(false);
        sendSome();
        flush.run();
        return !waiting.isEmpty() && !hasTurn.getAndSet(true);
    }

    /** Sends the first messages. Only the thread of the connection can call this. */
    void sendSome() {
        for (int i = 0; i < MESSAGES_PER_TURN && !waiting.isEmpty(); i++) {
            waiting.remove().take().ifPresent(Runnable::run);
        }
    }
}
