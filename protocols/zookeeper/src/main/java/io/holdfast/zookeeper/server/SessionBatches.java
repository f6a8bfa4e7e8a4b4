package io.holdfast.zookeeper.server;

import io.holdfast.core.model.Bytes;
import io.holdfast.port.PortContext;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import io.holdfast.zookeeper.tree.TreeReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the pings of a node's clients, and handshakes without credentials, share a few commands a second. Thread safe.
 *
 * <p>A ping is answered only when this node has applied its renewal. A node that applies nothing sends no
 * notifications, so its clients must leave it: a waiter would otherwise keep a lock of which it never learns.
 */
final class SessionBatches {
    /** The shortest time between two batches. */
    static final Duration INTERVAL = Duration.ofMillis(250);

    private final PortContext node;
    private final LongSupplier nanoTime;

    // This object's lock guards the two.
    private List<Waiting> waiting = new ArrayList<>();
    private long sentNanos;

    private record Waiting(IntFunction<SessionStep> step, long sinceNanos, Consumer<SessionStep.Result> receiver) {}

    SessionBatches(PortContext node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
        this.sentNanos = nanoTime.getAsLong() - INTERVAL.toNanos();
    }

    /**
     * Adds a step to the next batch.
     *
     * @param step gets the time that it has waited, in ms
     * @param receiver is called on any thread
     */
    synchronized void add(IntFunction<SessionStep> step, Consumer<SessionStep.Result> receiver) {
        long now = nanoTime.getAsLong();
        if (waiting.isEmpty()) {
            var unused = node.timer().schedule(this::send, sentNanos + INTERVAL.toNanos() - now, TimeUnit.NANOSECONDS);
        }
        waiting.add(new Waiting(step, now, receiver));
    }

    private synchronized List<Waiting> take() {
        List<Waiting> taken = waiting;
        waiting = new ArrayList<>();
        sentNanos = nanoTime.getAsLong();
        return taken;
    }

    private void send() {
        List<Waiting> all = take();
        long now = nanoTime.getAsLong();
        int most = node.maxCommandBytes() / SessionStep.MAX_BYTES;
        for (int from = 0; from < all.size(); from += most) {
            List<Waiting> part = all.subList(from, Math.min(all.size(), from + most));
            List<SessionStep> steps = part.stream()
                    .map(it -> it.step.apply((int) Math.min(INTERVAL.toMillis(), ageMillis(now - it.sinceNanos))))
                    .toList();
            var unused = node.submit(new TreeCommand.Steps(steps).encode()).whenComplete((reply, unknown) -> {
                List<SessionStep.Result> results = results(reply);
                for (int i = 0; i < part.size(); i++) {
                    part.get(i).receiver.accept(results.isEmpty() ? SessionStep.Result.REFUSED : results.get(i));
                }
            });
        }
    }

    /** {@return an age in ms, shortened by the bound for the drift of clocks, and more (invariant I3)} */
    static int ageMillis(long nanos) {
        return Math.clamp(nanos / 1_020_000, 0, Integer.MAX_VALUE / 2);
    }

    /** {@return the results in a reply; none if the command was refused, or its outcome is unknown} */
    static List<SessionStep.Result> results(@Nullable Bytes encoded) {
        TreeReply reply = encoded == null ? TreeReply.REFUSED : TreeReply.decode(encoded);
        return reply.status() == TreeReply.Status.EXECUTED ? reply.results() : List.of();
    }
}
