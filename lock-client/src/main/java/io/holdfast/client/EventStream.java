package io.holdfast.client;

import io.grpc.StatusRuntimeException;
import io.holdfast.client.internal.connect.AddressList;
import io.holdfast.client.internal.connect.Backoff;
import io.holdfast.client.internal.connect.ResponseStream;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.WatchEvent;
import io.holdfast.v1.WatchResponse;
import io.holdfast.v1.WatchServiceGrpc;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Returns events in the order of the log, each once. If a node fails, the stream continues at another node. For one
 * thread at a time.
 */
public final class EventStream implements Watch.Source<LockEvent> {
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);

    /** If a node sends nothing for this time, it is frozen or unreachable. */
    private static final Duration MAX_SILENCE = PROGRESS_INTERVAL.multipliedBy(4);

    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(320).toNanos();

    /**
     * Versions without cluster ids skip twice as many log indexes at a restore. With their nodes, only this shows it.
     */
    private static final long RESTORE_GAP = 1L << 33;

    private final Router router;
    private final ClientClock clock;
    private final Backoff backoff;
    private final WatchRequest request;
    private final Consumer<String> interrupted;
    private final Queue<LockEvent> ready = new ArrayDeque<>();

    // The next event to receive; index 0 stands for the next one that happens.
    private long nextIndex;
    private int nextNumber;

    // The cluster to which that position belongs; empty if it is not known.
    private String clusterId;

    private @Nullable ResponseStream<io.holdfast.v1.WatchRequest, WatchResponse> responses;
    private String endpoint = "";
    private int nextNode = ThreadLocalRandom.current().nextInt(1_024);
    private boolean hasBegun;
    private boolean isInterrupted;
    private boolean isClosed;

    EventStream(Router router, ClientClock clock, WatchRequest request, Consumer<String> interrupted) {
        this.router = router;
        this.clock = clock;
        this.backoff = new Backoff(clock, MAX_PAUSE_NANOS);
        this.request = request;
        this.interrupted = interrupted;
        this.nextIndex = request.fromIndex();
        this.clusterId = router.cluster().clusterId();
    }

    /**
     * Waits for the next event, without a time limit.
     *
     * @return the event
     * @throws HoldfastException.TooOld if the next events are no longer available at any node, or the cluster was
     *     restored. The next call continues after the gap
     * @throws HoldfastException.Unavailable if no node answers at the start; later, the stream keeps trying
     * @throws HoldfastException if the request is invalid
     * @throws InterruptedException if the thread is interrupted; no event is lost
     */
    @Override
    public LockEvent next() throws InterruptedException {
        while (ready.isEmpty()) {
            receive();
        }
        return ready.remove();
    }

    /**
     * Tells whether a node has answered. All later events will be reported.
     *
     * @return false before the first call of {@link #next} or {@link #begin}
     */
    public boolean hasBegun() {
        return hasBegun;
    }

    /**
     * Waits until a node has answered, so that all later events will be reported.
     *
     * @throws HoldfastException as {@link #next}
     * @throws InterruptedException if the thread is interrupted
     */
    public void begin() throws InterruptedException {
        while (!hasBegun) {
            receive();
        }
    }

    /** Ends the stream. */
    @Override
    public void close() {
        isClosed = true;
        disconnect();
    }

    /** Waits for a response with events or progress. */
    private void receive() throws InterruptedException {
        if (isClosed) {
            throw new IllegalStateException("the event stream is closed");
        }
        long end = clock.nanoTime() + router.timeout().toNanos();
        while (true) {
            String reason;
            try {
                requireSameCluster();
                Optional<WatchResponse> response = connected().next(MAX_SILENCE);
                if (response.isPresent()) {
                    requireSameCluster();
                    requireNoRestore(response.get());
                    take(response.get());
                    return;
                }
                router.noAnswer(endpoint, MAX_SILENCE.toNanos());
                reason = "it sent nothing for " + MAX_SILENCE.toSeconds() + " s";
            } catch (StatusRuntimeException e) {
                CallFailure failure = CallFailure.of(e);
                router.search().learn(failure);
                if (!failure.isRetryable()) {
                    HoldfastException cause = failure.toException(false);
                    throw cause instanceof HoldfastException.TooOld gap ? skip(gap) : cause;
                }
                reason = failure.message();
            }
            moveOn(reason, end);
        }
    }

    private ResponseStream<io.holdfast.v1.WatchRequest, WatchResponse> connected() throws InterruptedException {
        ResponseStream<io.holdfast.v1.WatchRequest, WatchResponse> present = responses;
        if (present == null) {
            router.search().meet(router.timeout());
            List<String> all = router.cluster().addresses().all();
            endpoint = all.get(Math.floorMod(nextNode, all.size()));
            present = new ResponseStream<>(router.channel(endpoint), WatchServiceGrpc.getWatchMethod(), message());
            responses = present;
        }
        return present;
    }

    private io.holdfast.v1.WatchRequest message() {
        io.holdfast.v1.WatchRequest.Builder message = io.holdfast.v1.WatchRequest.newBuilder()
                .setFromIndex(nextIndex)
                .setFromNumber(nextNumber)
                .setProgressMs((int) PROGRESS_INTERVAL.toMillis());
        return request.isPrefix()
                ? message.setPrefix(RequestFields.text("prefix", request.target()))
                        .build()
                : message.setName(RequestFields.text("name", request.target())).build();
    }

    private void requireSameCluster() {
        String before = clusterId;
        clusterId = router.cluster().clusterId();
        if (!before.isEmpty() && !before.equals(clusterId) && nextIndex != 0) {
            throw skip(restored(router.cluster().replacedAtIndex() + 1));
        }
    }

    private void requireNoRestore(WatchResponse response) {
        int count = response.getEventsCount();
        long first = count > 0 ? response.getEvents(0).getLogIndex() : response.getCompleteTo() + 1;
        long last = Math.max(
                response.getCompleteTo(),
                count > 0 ? response.getEvents(count - 1).getLogIndex() : 0);
        if (clusterId.isEmpty() && hasBegun && last - nextIndex > RESTORE_GAP) {
            throw skip(restored(first - nextIndex > RESTORE_GAP ? first : last + 1));
        }
    }

    private static HoldfastException.TooOld restored(long firstIndex) {
        return new HoldfastException.TooOld(
                firstIndex,
                "the cluster was restored or replaced, so events before log index " + firstIndex
                        + " can be missing or undone; read the present state again",
                true);
    }

    /** Moves the position behind a gap. */
    private HoldfastException.TooOld skip(HoldfastException.TooOld gap) {
        disconnect();
        nextIndex = gap.firstIndex();
        nextNumber = 0;
        return gap;
    }

    private void take(WatchResponse response) {
        for (WatchEvent event : response.getEventsList()) {
            ready.add(ResponseReader.event(event));
            nextIndex = event.getLogIndex();
            nextNumber = event.getNumber() + 1;
        }
        if (response.getCompleteTo() >= nextIndex) {
            nextIndex = response.getCompleteTo() + 1;
            nextNumber = 0;
        }
        hasBegun = true;
        isInterrupted = false;
        router.search().refresh(endpoint);
        backoff.reset();
    }

    /** Continues at another node after a pause. */
    private void moveOn(String reason, long end) throws InterruptedException {
        disconnect();
        nextNode++;
        if (hasBegun && !isInterrupted) {
            isInterrupted = true;
            interrupted.accept(
                    "lost the connection to the node at " + AddressList.endpointOf(endpoint) + ": " + reason);
        }
        if (!hasBegun && clock.nanoTime() - end >= 0) {
            throw new HoldfastException.Unavailable(
                    false,
                    "no node could be watched within " + router.timeout().toMillis() + " ms (last: "
                            + AddressList.endpointOf(endpoint) + ": " + reason + ")" + Router.NEXT_STEP);
        }
        clock.sleep(backoff.next());
    }

    private void disconnect() {
        ResponseStream<io.holdfast.v1.WatchRequest, WatchResponse> present = responses;
        if (present != null) {
            present.close();
            responses = null;
        }
    }
}
