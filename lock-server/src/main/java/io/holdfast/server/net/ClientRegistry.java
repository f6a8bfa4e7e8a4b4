package io.holdfast.server.net;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** The open connections of all ports of this node, and the traffic of each port. Thread safe. */
public final class ClientRegistry {
    private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A short command of a port lists its connections, which can take milliseconds on the port's thread. */
    public static final int MAX_LISTS_PER_SECOND = 20;

    private final Map<ClientLimits.Port, Traffic> ports = new ConcurrentHashMap<>();
    private final Set<Channel> listening = ConcurrentHashMap.newKeySet();
    private final AtomicLong lastId = new AtomicLong();

    /** Only for the thread that calls {@link #poll}. */
    private long sampledNanos = System.nanoTime();

    /** The connections and requests of one port. */
    public static final class Traffic {
        final String protocol;
        final LongAdder requests = new LongAdder();
        final LongAdder errors = new LongAdder();
        final UnsupportedRequests unsupported = new UnsupportedRequests();
        volatile LongConsumer latency = nanos -> {};
        private final Map<ClientEntry, Channel> open = new ConcurrentHashMap<>();

        // This object's lock guards the two.
        private long secondOfLists;
        private int lists;

        private Traffic(ClientLimits.Port port) {
            protocol = port.protocol();
        }

        /** {@return the open connections, without those of other nodes} */
        public Stream<ClientEntry> clients() {
            return open.keySet().stream().filter(it -> !it.isNode());
        }

        /** Counts a list of the connections, and returns whether it is within the limit (invariant I8). */
        public synchronized boolean admitList(long nowNanos) {
            long second = TimeUnit.NANOSECONDS.toSeconds(nowNanos);
            lists = second == secondOfLists ? Math.min(lists, MAX_LISTS_PER_SECOND) + 1 : 1;
            secondOfLists = second;
            return lists <= MAX_LISTS_PER_SECOND;
        }

        public long requests() {
            return requests.sum();
        }

        public long errors() {
            return errors.sum();
        }

        /** Sets what receives the duration of each request, in ns. */
        public void recordLatencyIn(LongConsumer histogram) {
            latency = histogram;
        }
    }

    public Traffic of(ClientLimits.Port port) {
        return ports.computeIfAbsent(port, Traffic::new);
    }

    /** Lists a connection until it is closed. {@link ClientEntry#of(Channel)} then finds its entry. */
    void register(ClientLimits.Port port, Channel connection, InetSocketAddress address) {
        Traffic traffic = of(port);
        ClientEntry entry = new ClientEntry(traffic, lastId.incrementAndGet(), address);
        connection.attr(ClientEntry.OF_CHANNEL).set(entry);
        traffic.open.put(entry, connection);
        var unused = connection.closeFuture().addListener(closed -> traffic.open.remove(entry));
    }

    /** Remembers the socket of a port for {@link #stopListening}. */
    void registerListening(Channel socket) {
        listening.add(socket);
        var unused = socket.closeFuture().addListener(closed -> listening.remove(socket));
    }

    /** Makes all ports refuse new connections. The open ones stay. */
    void stopListening() {
        listening.forEach(socket -> socket.close().awaitUninterruptibly(1, TimeUnit.SECONDS));
    }

    /** Sends a client to another node, if its connection is still open. */
    void disconnect(ClientEntry client) {
        ports.values().stream()
                .map(port -> port.open.get(client))
                .filter(Objects::nonNull)
                .forEach(client::leave);
    }

    /** {@return the open connections of all ports, without those of other nodes} */
    public Stream<ClientEntry> clients() {
        return ports.values().stream().flatMap(Traffic::clients);
    }

    /** {@return the kinds of unsupported requests at all ports since the start of this node} */
    public Stream<UnsupportedRequests.Seen> unsupported() {
        return ports.values().stream().flatMap(port -> port.unsupported.all().stream());
    }

    /** Keeps the rates of requests up to date. Must be called regularly, by one thread at a time. */
    public void poll() {
        long now = System.nanoTime();
        if (now - sampledNanos >= SAMPLE_NANOS) {
            sampledNanos = now;
            clients().forEach(it -> it.sample(now));
        }
    }
}
