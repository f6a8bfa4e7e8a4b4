package io.holdfast.server.routing;

import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.Calls;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The connections to one other node for each route, and the requests that are under way on them. Thread safe. */
final class ForwardPeer {
    private final Map<ForwardRoute, ForwardConnections> connections = new EnumMap<>(ForwardRoute.class);
    private final Set<ClientCall<?, ?>> calls = ConcurrentHashMap.newKeySet();
    private final AtomicInteger cancellations = new AtomicInteger();

    // This object's lock guards the two.
    private final Map<ForwardRoute, OpenStream> streams = new EnumMap<>(ForwardRoute.class);
    private boolean isShutDown;

    private record OpenStream(ForwardStream stream, Object headers, long openedNanos) {}

    ForwardPeer(Function<ForwardRoute, ForwardConnections> open) {
        for (ForwardRoute route : ForwardRoute.values()) {
            connections.put(route, open.apply(route));
        }
    }

    ForwardConnections connections(ForwardRoute route) {
        return Objects.requireNonNull(connections.get(route));
    }

    /** {@return the stream of a route with these headers; null if there is none now. A new one is then being opened} */
    @Nullable
    ForwardStream streamFor(
            ForwardRoute route, Object headers, Function<Channel, ClientCall<Calls, CallAnswers>> newCall, String id) {
        OpenStream replaced;
        synchronized (this) {
            replaced = streams.get(route);
            if (replaced != null && replaced.headers.equals(headers) && !replaced.stream.isRetired()) {
                return replaced.stream;
            }
            long now = System.nanoTime();
            if (isShutDown || (replaced != null && now - replaced.openedNanos < ForwardConnections.RECONNECT_NANOS)) {
                return null;
            }
            // A call would end with the context in which it is created.
            Context before = Context.ROOT.attach();
            try {
                ForwardConnections ofRoute = connections(route);
                ForwardStream opened = new ForwardStream(newCall.apply(ofRoute.first()), ofRoute.thread(), id);
                opened.open();
                streams.put(route, new OpenStream(opened, headers, now));
            } finally {
                Context.ROOT.detach(before);
            }
        }
        if (replaced != null) {
            replaced.stream.retire();
        }
        return null;
    }

    synchronized List<ManagedChannel> shutDown() {
        isShutDown = true;
        return connections.values().stream()
                .flatMap(it -> it.shutDown().stream())
                .toList();
    }

    /** Starts a call, which {@link #cancelCalls} ends until {@link #ended} is called. */
    void start(ClientCall<?, ?> call, Runnable start) {
        int before = cancellations.get();
        start.run();
        calls.add(call);
        if (cancellations.get() != before) {
            call.cancel("the leader changed", null); // cancelCalls may have missed it
        }
    }

    void ended(ClientCall<?, ?> call) {
        calls.remove(call);
    }

    void cancelCalls(String reason) {
        cancellations.incrementAndGet();
        calls.forEach(call -> call.cancel(reason, null));
        List<OpenStream> open;
        synchronized (this) {
            open = List.copyOf(streams.values());
        }
        open.forEach(it -> it.stream.cancel(reason));
    }
}
