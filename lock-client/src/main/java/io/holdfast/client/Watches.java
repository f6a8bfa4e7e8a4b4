package io.holdfast.client;

import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.spi.ClientClock;
import java.util.function.Consumer;

/**
 * Reports events of locks and sessions when they happen. If a node fails, the watch continues at another node, without
 * gaps and duplicates. Thread safe.
 */
public final class Watches {
    private final Router router;
    private final ClientClock clock;

    Watches(Router router, ClientClock clock) {
        this.router = router;
        this.clock = clock;
    }

    /**
     * Reports events to a listener, in a thread of its own.
     *
     * @param request what to watch, and from which log index
     * @param listener receives the events
     * @return the watch, to be closed. It starts at once; if it cannot, it calls {@link WatchListener#ended}
     */
    public Watch watch(WatchRequest request, WatchListener listener) {
        EventStream events = events(request, listener::interrupted);
        Watch.Source<LockEvent> source = new Watch.Source<>() {
            @Override
            public LockEvent next() throws InterruptedException {
                while (true) {
                    try {
                        return events.next();
                    } catch (HoldfastException.TooOld gap) {
                        if (!Watch.ask(() -> listener.continuesAfter(gap))) {
                            throw gap;
                        }
                    }
                }
            }

            @Override
            public void close() {
                events.close();
            }
        };
        return Watch.start(request.target(), source, listener::happened, listener::ended);
    }

    /**
     * Returns events as a stream.
     *
     * @param request what to watch, and from which log index
     * @return the events, to be closed
     */
    public EventStream events(WatchRequest request) {
        return events(request, reason -> {});
    }

    /**
     * Returns events as a stream, and reports the loss of a node.
     *
     * @param request what to watch, and from which log index
     * @param interrupted is told why the stream moves to another node, in words
     * @return the events, to be closed
     */
    public EventStream events(WatchRequest request, Consumer<String> interrupted) {
        return new EventStream(router, clock, request, interrupted);
    }

    /**
     * Reports the leader of an election to a listener, in a thread of its own.
     *
     * @param name the election, which is also the name of its lock
     * @param listener receives the present leader and each change
     * @return the watch, to be closed
     */
    public Watch observe(String name, ElectionListener listener) {
        return Watch.start(
                name,
                leaders(name, listener::interrupted),
                leader -> leader.ifPresentOrElse(listener::leads, listener::vacant),
                listener::ended);
    }

    /**
     * Returns the leaders of an election as a stream, which starts with the present one.
     *
     * @param name the election, which is also the name of its lock
     * @param interrupted is told why the stream moves to another node, in words
     * @return the leaders, to be closed
     */
    public LeaderStream leaders(String name, Consumer<String> interrupted) {
        return new LeaderStream(router, clock, name, interrupted);
    }
}
