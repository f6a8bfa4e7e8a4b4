package io.holdfast.statemachine.port;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** Checks and finds ports on which a node can listen. */
public final class Ports {
    private static final int FIRST = 12_000;
    private static final int LAST = 24_000; // holdfast demo takes blocks of ports above this one
    private static final int MAX_TRIES = 1_000;

    // Two nodes of a cluster that has not started yet must not get the same port.
    private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();

    private Ports() {}

    /** {@return why a server cannot listen on this address; empty if it can} */
    public static Optional<IOException> tryToBind(String host, int port) {
        // It does not listen: a process that starts at this moment inherits the socket, and would block the port.
        try (Socket socket = new Socket()) {
            socket.setReuseAddress(true); // connections of an earlier node may still be closing
            socket.bind(new InetSocketAddress(host, port));
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(e);
        }
    }

    /** {@return whether a server accepts a connection at this address in time} */
    public static boolean accepts(String host, int port, int timeoutMillis) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), timeoutMillis);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * {@return a free port of 127.0.0.1 that this process has not got before}. It is below the range that systems use
     * for outgoing connections, so it stays free while its node is down, unless another server takes it.
     */
    public static int free() {
        return ThreadLocalRandom.current()
                .ints(MAX_TRIES, FIRST, LAST)
                .filter(port -> GIVEN.add(port) && tryToBind("127.0.0.1", port).isEmpty())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no free port between " + FIRST + " and " + LAST));
    }
}
