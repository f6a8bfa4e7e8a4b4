package io.holdfast.redis.server;

import io.holdfast.door.NodeMemory.Counted;
import io.holdfast.door.TimeSlices;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;

/** Passes the messages for one connection to its thread, in time slices (invariant I8). */
final class PushQueue {
    private static final int MESSAGES_PER_SLICE = 64;

    private final TimeSlices slices;
    private final Runnable flush;

    /** Each element sends one message. */
    private final Queue<Counted<Runnable>> waiting = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean hasSlice = new AtomicBoolean();

    /** Creates it with the task that writes the messages of a time slice to the socket. */
    PushQueue(TimeSlices slices, Runnable flush) {
        this.flush = flush;
        this.slices = slices;
    }

    /** Adds a message, unless the limit of memory has dropped it. Any thread can call this. */
    void add(Counted<Runnable> message, ScheduledExecutorService thread) {
        if (message.get().isPresent() && waiting.add(message) && !hasSlice.getAndSet(true)) {
            slices.add(thread, this::runSlice);
        }
    }

    private boolean runSlice() {
        hasSlice.set(false);
        sendSome();
        flush.run();
        return !waiting.isEmpty() && !hasSlice.getAndSet(true);
    }

    /** Sends the first messages. Only the thread of the connection can call this. */
    void sendSome() {
        for (int i = 0; i < MESSAGES_PER_SLICE && !waiting.isEmpty(); i++) {
            waiting.remove().take().ifPresent(Runnable::run);
        }
    }
}
