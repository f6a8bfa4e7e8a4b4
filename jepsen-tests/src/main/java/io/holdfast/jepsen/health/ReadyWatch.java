package io.holdfast.jepsen.health;

import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.health.HealthRecord.NodeAttempt;
import io.holdfast.jepsen.health.HealthRecord.ReadySpan;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RepeatedAction;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * Asks one node all the time whether it is ready, and for a lock. Each acquire uses a new connection, as a client does
 * that a load balancer has just sent there. No network fault disturbs these connections.
 */
public final class ReadyWatch {
    private static final Duration PAUSE = Duration.ofMillis(500);

    /** A node that was not asked for longer, because this process was stalled, can have been unready meanwhile. */
    private static final Duration MAX_GAP = Duration.ofSeconds(3);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(7);
    private static final int TTL_MILLIS = 1_000;

    private final NodeProcess node;
    private final String name;
    private final long originNanos;
    private final Deque<ReadySpan> spans = new ConcurrentLinkedDeque<>();
    private final Queue<NodeAttempt> attempts = new ConcurrentLinkedQueue<>();
    private final List<RepeatedAction> loops;

    // Only the thread that reads the page uses it.
    private boolean wasReady;

    /**
     * Starts to ask.
     *
     * @param name the name of the node in the record
     * @param originNanos when the history began, in terms of {@link System#nanoTime()}
     */
    ReadyWatch(NodeProcess node, String name, long originNanos) {
        this.node = node;
        this.name = name;
        this.originNanos = originNanos;
        this.loops = List.of(new RepeatedAction(this::readPage), new RepeatedAction(this::attempt));
    }

    private void readPage() {
        long asked = now();
        boolean isReady = ReadyPage.of(node).isReady();
        if (isReady && wasReady && asked - spans.getLast().untilNanos() < MAX_GAP.toNanos()) {
            spans.add(new ReadySpan(name, spans.removeLast().fromNanos(), asked));
        } else if (isReady) {
            long answered = now();
            spans.add(new ReadySpan(name, answered, answered));
        }
        wasReady = isReady;
        LockSupport.parkNanos(PAUSE.toNanos());
    }

    private void attempt() {
        if (node.isRunning()) {
            long asked = now();
            String failure = acquire(node).orElse("");
            attempts.add(new NodeAttempt(name, asked, now(), failure));
        }
        LockSupport.parkNanos(PAUSE.toNanos());
    }

    /** Acquires a free lock at a node, and returns why that has failed; empty if the lock was granted. */
    public static Optional<String> acquire(NodeProcess node) {
        try (WireConnection wire = node.connect()) {
            Optional<RequestTag> tag =
                    wire.statusWithin(CALL_TIMEOUT).map(it -> WireConnection.newTag(it.getLeaseTime()));
            if (tag.isEmpty()) {
                return Optional.of("a new client cannot connect, or gets no status");
            }
            String id = UUID.randomUUID().toString();
            AcquireResponse answer = wire.locks(CALL_TIMEOUT)
                    .acquire(AcquireRequest.newBuilder()
                            .setName("ready/" + id)
                            .setOwner(Owner.newBuilder().setId(id))
                            .setTag(tag.get())
                            .setTtlMs(TTL_MILLIS)
                            .build());
            return answer.hasGranted()
                    ? Optional.empty()
                    : Optional.of(answer.getResultCase().name());
        } catch (StatusRuntimeException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private long now() {
        return System.nanoTime() - originNanos;
    }

    /** Interrupts the present requests, and waits for their end. */
    void stop() {
        loops.forEach(RepeatedAction::stop);
    }

    /** {@return when the node was ready; call it after {@link #stop}} */
    List<ReadySpan> spans() {
        return List.copyOf(spans);
    }

    List<NodeAttempt> attempts() {
        return List.copyOf(attempts);
    }
}
