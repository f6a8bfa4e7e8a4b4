package io.holdfast.client.internal.connect;

import com.google.common.net.HostAndPort;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Optional;

/**
 * Recognizes the Raft port and the HTTP port of a node, which are often configured instead of the client port.
 *
 * <p>A node sends {@code HFR1} to each connection at its Raft port. If it then receives the start of an HTTP/2
 * connection, it answers with the address for clients: {@code HOLDFAST-CLIENT host:port} and a line end.
 */
final class WrongPortProbe {
    private static final int TIMEOUT_MILLIS = 500;
    private static final byte[] GREETING = "HFR1".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] HTTP2 = "PRI ".getBytes(StandardCharsets.US_ASCII);
    private static final int HTTP_TIMEOUT_MILLIS = 2_000;
    private static final byte[] HTTP1 = "HTTP/1.".getBytes(StandardCharsets.US_ASCII);
    private static final String ANSWER = "HOLDFAST-CLIENT ";
    private static final int MAX_ANSWER_BYTES = 512;

    private WrongPortProbe() {}

    /** {@return what is wrong and which address to use, if the endpoint is one of these ports} */
    static Optional<String> diagnose(String endpoint, ChannelCredentials credentials) {
        return asRaftPort(endpoint).or(() -> asHttpPort(endpoint, credentials));
    }

    /** Checks whether an endpoint is an HTTP port. The probe sends no access token and no client certificate. */
    private static Optional<String> asHttpPort(String endpoint, ChannelCredentials credentials) {
        HostAndPort to = HostAndPort.fromString(endpoint);
        try (Socket socket =
                credentials instanceof TlsChannelCredentials tls ? TlsProbe.newSocket(tls) : new Socket()) {
            socket.setSoTimeout(HTTP_TIMEOUT_MILLIS);
            socket.connect(new InetSocketAddress(to.getHost(), to.getPort()), TIMEOUT_MILLIS);
            String request = "GET /livez HTTP/1.1\r\nHost: " + endpoint + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return Arrays.equals(socket.getInputStream().readNBytes(HTTP1.length), HTTP1)
                    ? Optional.of(endpoint + " is an HTTP port; the command and the Java client need the client port"
                            + " of the node, which is 7401 by default, and the address under \"client:\" in its"
                            + " configuration")
                    : Optional.empty();
        } catch (IOException | GeneralSecurityException e) {
            return Optional.empty();
        }
    }

    private static Optional<String> asRaftPort(String endpoint) {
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
