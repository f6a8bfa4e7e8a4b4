package io.holdfast.statemachine.ratis;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.apache.ratis.thirdparty.com.google.common.net.HostAndPort;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects the end of another node's process by a connection to its Raft port. For one thread, which is blocked while
 * the process runs.
 */
final class PeerProcessCheck {
    private static final Logger LOG = LoggerFactory.getLogger(PeerProcessCheck.class);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    /** Shorter than the time after which a node closes a silent connection and counts it in its metrics. */
    private static final Duration CONNECTION_TIME = Duration.ofSeconds(8);

    private final HostAndPort address;

    /**
     * Creates a check without a connection.
     *
     * @param address {@code HOST:PORT}
     */
    PeerProcessCheck(String address) {
        this.address = HostAndPort.fromString(address);
    }

    /**
     * Connects to the process and waits until the connection ends, but only for some seconds.
     *
     * @return true if the process has ended: it refuses connections, or closes one before it has sent the greeting.
     *     False if it only closed this connection, keeps it open, or cannot be reached
     */
    boolean hasEnded() {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(address.getHost(), address.getPort()), (int) CONNECT_TIMEOUT.toMillis());
            socket.setSoTimeout((int) CONNECTION_TIME.toMillis());
            return !readToEnd(socket);
        } catch (ConnectException e) {
            return true;
        } catch (IOException e) {
            LOG.debug("{}:{} cannot be reached, or keeps the connection open", address.getHost(), address.getPort(), e);
            return false;
        }
    }

    /**
     * {@return whether the process has sent anything. A node sends a greeting and then waits for a request, which never
     * comes}
     */
    private static boolean readToEnd(Socket socket) throws SocketTimeoutException {
        boolean hasData = false;
        try {
            while (socket.getInputStream().read() >= 0) {
                hasData = true;
            }
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException e) {
            LOG.debug("A connection has ended", e);
        }
        return hasData;
    }
}
