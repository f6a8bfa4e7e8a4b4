package io.holdfast.jepsen.process;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** Finds out whether a process that the harness has started listens. */
final class ListeningPort {
    private static final int TIMEOUT_MILLIS = 1_000;

    private ListeningPort() {}

    static boolean accepts(String host, int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
