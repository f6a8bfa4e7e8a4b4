package io.holdfast.client.internal.connect;

import com.google.common.net.HostAndPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/**
 * Recognizes the Raft port of a node, which is often configured by mistake instead of the client port.
 *
 * <p>A node sends {@code HFR1} to each connection at its Raft port. If it then receives the start of an HTTP/2
 * connection, it answers with the address for clients: {@code HOLDFAST-CLIENT host:port} and a line end.
 */
final class RaftPortProbe {
    private static final int TIMEOUT_MILLIS = 500;
    private static final byte[] GREETING = "HFR1".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] HTTP2 = "PRI ".getBytes(StandardCharsets.US_ASCII);
    private static final String ANSWER = "HOLDFAST-CLIENT ";
    private static final int MAX_ANSWER_BYTES = 512;

    private RaftPortProbe() {}

    /** {@return what is wrong and which address to use, if the endpoint is a Raft port} */
    static Optional<String> diagnose(String endpoint) {
        HostAndPort to = HostAndPort.fromString(endpoint);
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.connect(new InetSocketAddress(to.getHost(), to.getPort()), TIMEOUT_MILLIS);
            InputStream in = socket.getInputStream();
            if (!Arrays.equals(in.readNBytes(GREETING.length), GREETING)) {
                return Optional.empty();
            }
            return Optional.of(endpoint + " is the Raft port of a node; clients use "
                    + clientAddress(socket, in).orElse("the address under \"client:\" in its configuration"));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static Optional<String> clientAddress(Socket socket, InputStream in) {
        try {
            socket.getOutputStream().write(HTTP2);
            String answer = new String(in.readNBytes(MAX_ANSWER_BYTES), StandardCharsets.UTF_8);
            return answer.startsWith(ANSWER) && answer.endsWith("\n")
                    ? Optional.of(answer.substring(ANSWER.length()).strip())
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
