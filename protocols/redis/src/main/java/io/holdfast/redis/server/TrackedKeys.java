package io.holdfast.redis.server;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keys that the tracking clients of this node have read. Reads and changes arrive in log order, so no change after
 * a read is missed, also at a node that is behind. Safe for use by many threads.
 */
final class TrackedKeys {
    /**
     * The most keys of one client. Above that, or without memory for a further one, the oldest one is invalidated, as
     * in Redis when its table is full.
     */
    static final int MAX_KEYS = 10_000;

    /** All connections by their ids, to which invalidations can be redirected. */
    private final Map<Long, ClientConnection> connections = new ConcurrentHashMap<>();

    private final Map<String, Reader> readers = new ConcurrentHashMap<>();
    private final Set<Reader> broadcasts = new LinkedHashSet<>();
    private final Map<String, Set<Reader>> byName = new HashMap<>();

    /** A tracking client, and the stored names of the keys that it has read since their last change. */
    private static final class Reader {
        final ClientTracking client;
        final Set<String> names = new LinkedHashSet<>();

        Reader(ClientTracking client) {
            this.client = client;
        }
    }

    void addConnection(long id, ClientConnection connection) {
        connections.put(id, connection);
    }

    void removeConnection(long id) {
        connections.remove(id);
    }

    Optional<ClientConnection> connection(long id) {
        return Optional.ofNullable(connections.get(id));
    }

    boolean hasClients() {
        return !readers.isEmpty();
    }

    synchronized void add(String name, ClientTracking client, boolean isBroadcast) {
        Reader reader = readers.computeIfAbsent(name, ignored -> new Reader(client));
        if (isBroadcast) {
            broadcasts.add(reader);
        }
    }

    synchronized void remove(String name) {
        Reader reader = readers.remove(name);
        if (reader != null) {
            broadcasts.remove(reader);
            List.copyOf(reader.names).forEach(key -> forget(reader, key));
        }
    }

    synchronized void keyRead(String name, String client) {
        Reader reader = readers.get(client);
        if (reader == null || reader.names.contains(name)) {
            return;
        }
        boolean isFull = reader.names.size() >= MAX_KEYS || !reader.client.hasRoomFor(bytes(name));
        reader.names.add(name);
        byName.computeIfAbsent(name, ignored -> new LinkedHashSet<>()).add(reader);
        reader.client.account(bytes(name));
        if (isFull) {
            String oldest = reader.names.iterator().next();
            forget(reader, oldest);
            reader.client.keyChanged(oldest, false);
        }
    }

    synchronized void keyChanged(String name, String origin) {
        Reader own = readers.get(origin);
        for (Reader reader : List.copyOf(byName.getOrDefault(name, Set.of()))) {
            forget(reader, name);
            reader.client.keyChanged(name, reader.equals(own));
        }
        for (Reader reader : broadcasts) {
            reader.client.keyChanged(name, reader.equals(own));
        }
    }

    private void forget(Reader reader, String name) {
        reader.names.remove(name);
        reader.client.account(-bytes(name));
        byName.computeIfPresent(name, (ignored, others) -> others.remove(reader) && others.isEmpty() ? null : others);
    }

    private static long bytes(String name) {
        return (long) ClientConnection.NAME_BYTES + name.length();
    }

    /** Closes the connections of all tracking clients, which then drop what they have cached. */
    void messagesLost() {
        readers.values().forEach(reader -> reader.client.messagesLost());
    }
}
