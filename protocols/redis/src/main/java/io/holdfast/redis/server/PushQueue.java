package io.holdfast.redis.server;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory.Counted;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** Passes the messages for one connection to its thread, in time slices (invariant I8). */
final class PushQueue {
    private static final int MESSAGES_PER_SLICE = 64;

    private final ConnectionLimits limits;
    private final Runnable flush;

    /** Each element sends one message. */
    private final Queue<Counted<Runnable>> waiting = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean hasSlice = new AtomicBoolean();

    /** Creates it with the task that writes the messages of a time slice to the socket. */
    PushQueue(ConnectionLimits limits, Runnable flush) {
        this.flush = flush;
        this.limits = limits;
    }

    /** Adds a message, unless the limit of memory has dropped it. Any thread can call this. */
    void add(Counted<Runnable> message, Executor thread) {
        if (message.get().isPresent()) {
            waiting.add(message);
            planSlice(thread);
        }
    }

    private void planSlice(Executor thread) {
        if (!waiting.isEmpty() && !hasSlice.getAndSet(true)) {
            limits.inTimeSlice(thread, () -> {
                hasSlice.set(false);
                sendSome();
                flush.run();
                planSlice(thread);
            });
        }
    }

    /** Sends the first messages. Only the thread of the connection can call this. */
    void sendSome() {
        for (int i = 0; i < MESSAGES_PER_SLICE && !waiting.isEmpty(); i++) {
            waiting.remove().take().ifPresent(Runnable::run);
        }
    }
}
