package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.PipelinedConnection.Traffic;
import io.holdfast.jepsen.wire.WireCredentials;
import io.holdfast.jepsen.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/** The names, amounts and connections of one client. Thread safe. */
final class DriverContext implements AutoCloseable {
    /** So many requests of a preparation are sent at a time. */
    private static final int WINDOW = 500;

    private final WireCredentials credentials;
    private final String prefix;
    private final ToIntFunction<Factor> amounts;
    private final Duration timeout;
    private final Traffic traffic = new Traffic();
    private final Set<PipelinedConnection> connections = ConcurrentHashMap.newKeySet();
    private volatile String address;

    /**
     * Does not connect yet.
     *
     * @param prefix starts all names of the client; letters, digits and hyphens that no other client uses
     * @param timeout for each answer
     */
    DriverContext(
            String address,
            WireCredentials credentials,
            String prefix,
            ToIntFunction<Factor> amounts,
            Duration timeout) {
        this.address = address;
        this.credentials = credentials;
        this.prefix = prefix;
        this.amounts = amounts;
        this.timeout = timeout;
    }

    /** Closes all connections. New ones go to another node. */
    void moveTo(String newAddress) {
        close();
        address = newAddress;
    }

    WireCredentials credentials() {
        return credentials;
    }

    int amount(Factor factor) {
        return amounts.applyAsInt(factor);
    }

    Duration timeout() {
        return timeout;
    }

    Traffic traffic() {
        return traffic;
    }

    String prefix() {
        return prefix;
    }

    String name(String rest) {
        return prefix + "/" + rest;
    }

    /** {@return a name of {@link Factor#NAME_SIZE} bytes in a folder} */
    String longName(String folder, String unique) {
        String start = name(folder + "/");
        return start + "n".repeat(Math.max(0, amount(Factor.NAME_SIZE) - start.length() - unique.length())) + unique;
    }

    /** Opens a connection, which {@link #close} closes. */
    PipelinedConnection connect(PipelinedConnection connection) throws IOException {
        connections.add(connection);
        connection.connect(address, credentials, timeout);
        return connection;
    }

    /** Sends requests in groups, and waits for the answers of each group. */
    void run(PipelinedConnection connection, int count, IntFunction<WireRequest> request) throws IOException {
        for (int first = 0; first < count; first += WINDOW) {
            connection.send(list(first, Math.min(WINDOW, count - first), request));
            connection.awaitAnswers(timeout);
        }
    }

    void run(PipelinedConnection connection, WireRequest request) throws IOException {
        run(connection, 1, i -> request);
    }

    static <T> List<T> list(int first, int count, IntFunction<T> element) {
        return IntStream.range(first, first + count).mapToObj(element).toList();
    }

    /** Closes all connections. New ones can be opened afterwards. */
    @Override
    public void close() {
        for (PipelinedConnection connection : List.copyOf(connections)) {
            connection.close();
            connections.remove(connection);
        }
    }
}
