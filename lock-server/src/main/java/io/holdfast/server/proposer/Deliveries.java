package io.holdfast.server.proposer;

import io.holdfast.server.overload.FairExecutor;
import java.util.ArrayList;
import java.util.List;

/** The answers of one log entry or barrier, which are collected while it is applied and delivered afterwards. */
final class Deliveries {
    private record Queued(String client, Object kind, Runnable delivery) {}

    private final List<Runnable> immediate = new ArrayList<>();
    private final List<Queued> queued = new ArrayList<>();

    /** Adds an answer that takes little time to deliver, and keeps the order of the log. */
    void addImmediate(Runnable delivery) {
        immediate.add(delivery);
    }

    /**
     * Adds an answer that can take milliseconds to encode, and therefore waits in the fair queue with others of its
     * kind.
     */
    void addQueued(String client, Object kind, Runnable delivery) {
        queued.add(new Queued(client, kind, delivery));
    }

    int size() {
        return immediate.size() + queued.size();
    }

    /** Must be called on the thread for answers. */
    void deliver(FairExecutor fairQueue) {
        immediate.forEach(Runnable::run);
        queued.forEach(it -> fairQueue.execute(it.client, it.kind, it.delivery));
    }
}
