package io.holdfast.jepsen.network;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds free ports.
 *
 * <p>They are below the range that systems use for outgoing connections, so that the port of a node stays free while
 * the node is down.
 */
public final class FreePorts {
    private static final int FIRST = 12_000;
    private static final int LAST = 32_000;
    private static final int MAX_TRIES = 1_000;

    // Two nodes of a cluster that has not started yet must not get the same port.
    private static final Set<Integer> GIVEN = ConcurrentHashMap.newKeySet();

    private FreePorts() {}

    /**
     * {@return free ports that this process has not got before; another process can still take one before it is used}
     */
    public static List<Integer> free(int count) {
        List<ServerSocket> claimed = new ArrayList<>();
        try {
            for (int tries = 0; claimed.size() < count; tries++) {
                if (tries == MAX_TRIES) {
                    throw new IllegalStateException("no " + count + " free ports between " + FIRST + " and " + LAST);
                }
                int port = ThreadLocalRandom.current().nextInt(FIRST, LAST);
                if (GIVEN.add(port)) {
                    claim(port, claimed);
                }
            }
            return claimed.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            claimed.forEach(FreePorts::close);
        }
    }

    private static void claim(int port, List<ServerSocket> claimed) {
        try {
            claimed.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
        } catch (IOException e) {
            return; // in use
        }
    }

    private static void close(ServerSocket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new IllegalStateException("cannot close port " + socket.getLocalPort(), e);
        }
    }
}
