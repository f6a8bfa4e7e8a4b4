package io.holdfast.server.routing;

import io.holdfast.port.UnlessStopped;
import io.holdfast.server.overload.FairWorkQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Limits the calls that a follower has under way to the leader. Further ones wait here in a fair queue, because a
 * connection to the leader would deliver them in their order. Thread safe.
 */
final class ForwardWindow {
    /** The most calls under way. With more, the thread that reads their answers would delay other calls for longer. */
    static final int MAX_CALLS = 256;

    /** The most memory that the calls under way have reserved, for their requests and their expected answers. */
    static final long MAX_BYTES = 4 << 20;

    private record Waiting(long bytes, Consumer<Runnable> start) {}

    private final Executor thread;

    // This object's lock guards the fields below.
    private final FairWorkQueue<Waiting> waiting = new FairWorkQueue<>();
    private int callsUnderWay;
    private long bytesUnderWay;
    private boolean isPlanned;

    /** Creates it with the thread that starts the calls that had to wait. */
    ForwardWindow(Executor thread) {
        this.thread = thread;
    }

    /**
     * Starts a call now, or when there is room for it.
     *
     * @param start starts the call. Its argument must be run once, when the call has ended
     */
    void add(String client, long bytes, Consumer<Runnable> start) {
        Waiting next;
        synchronized (this) {
            waiting.add(client, new FairWorkQueue.Item<>(new Waiting(bytes, start), bytes, null));
            if (waiting.size() > 1 || !hasRoom()) {
                return;
            }
            next = take();
        }
        start(next);
    }

    private boolean hasRoom() {
        return callsUnderWay < MAX_CALLS && bytesUnderWay < MAX_BYTES;
    }

    private Waiting take() {
        FairWorkQueue.Taken<Waiting> taken = waiting.take();
        waiting.charge(taken, 0);
        callsUnderWay++;
        bytesUnderWay += taken.request().bytes;
        return taken.request();
    }

    private void start(Waiting call) {
        long bytes = call.bytes;
        call.start.accept(() -> ended(bytes));
    }

    private void ended(long bytes) {
        synchronized (this) {
            callsUnderWay--;
            bytesUnderWay -= bytes;
            if (isPlanned || waiting.isEmpty()) {
                return;
            }
            isPlanned = true;
        }
        plan();
    }

    private void plan() {
        UnlessStopped.execute(thread, this::startNext);
    }

    /** Starts one call, because the thread also serves connections. */
    private void startNext() {
        Waiting next;
        synchronized (this) {
            isPlanned = !waiting.isEmpty() && hasRoom();
            if (!isPlanned) {
                return;
            }
            next = take();
        }
        plan();
        start(next);
    }
}
