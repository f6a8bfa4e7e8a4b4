package io.holdfast.bench.system;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.Status;
import io.holdfast.bench.system.LockSystem.CrowdedPort;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Requests to the ports of a Holdfast node that are as large as the node accepts, or that never end. */
final class LargeRequests {
    /** The limit of a node for requests of its API is 1 MiB. */
    private static final int API_BYTES = (1 << 20) - (1 << 10);

    /** The limit for commands of Redis clients is 64 KiB. */
    private static final int REDIS_BYTES = 65_000;

    /** With TLS between the nodes, a process without the certificate of a member can send this much. */
    private static final int RAFT_BYTES = 4 << 10;

    private static final int TIMEOUT_SECONDS = 20;

    private LargeRequests() {}

    static CrowdedPort grpc(InetSocketAddress port) {
        EncodedGrpcCall call = new EncodedGrpcCall(
                LockServiceGrpc.getListLocksMethod(),
                ListLocksRequest.newBuilder().setPrefix("x".repeat(API_BYTES)).build());
        return new CrowdedPort("client", port, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", () -> {
            try (Socket socket = connect(port)) {
                Status.Code status = call.send(socket);
                if (status != Status.Code.INVALID_ARGUMENT) { // no lock has such a name
                    throw new IOException("the node answered " + status);
                }
            }
        });
    }

    /** The message is no request of Raft, but the node knows that only after it has read it. */
    static CrowdedPort raft(InetSocketAddress port) {
        byte[] message = ByteBuffer.allocate(Integer.BYTES + RAFT_BYTES)
                .putInt(RAFT_BYTES)
                .array();
        return new CrowdedPort("raft", port, "\0\1\0\0\0", () -> send(port, message));
    }

    static CrowdedPort redis(InetSocketAddress port) {
        String value = "x".repeat(REDIS_BYTES);
        return new CrowdedPort("redis", port, "*2\r\n$" + REDIS_BYTES + "\r\nx", () -> {
            String key = "crowd/" + ThreadLocalRandom.current().nextInt(1_000, 10_000);
            String command = "*5\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$" + REDIS_BYTES + "\r\n"
                    + value + "\r\n$2\r\nPX\r\n$4\r\n1000\r\n";
            send(port, command.getBytes(US_ASCII));
        });
    }

    static CrowdedPort http(InetSocketAddress port) {
        String start = "POST /v1/lock/acquire HTTP/1.1\r\nHost: localhost\r\n";
        String body = "{\"name\": \"" + "x".repeat(API_BYTES) + "\"}";
        byte[] request = (start + "Content-Type: application/json\r\nContent-Length: " + body.length() + "\r\n\r\n"
                        + body)
                .getBytes(US_ASCII);
        return new CrowdedPort("http", port, start + "X-Slow: x", () -> send(port, request));
    }

    /** Sends a request on a new connection, and waits for the first byte of the answer. */
    private static void send(InetSocketAddress port, byte[] request) throws IOException {
        try (Socket socket = connect(port)) {
            OutputStream out = socket.getOutputStream();
            out.write(request);
            if (socket.getInputStream().read() < 0) {
                throw new EOFException("closed without an answer");
            }
        }
    }

    private static Socket connect(InetSocketAddress port) throws IOException {
        Socket socket = new Socket(port.getAddress(), port.getPort());
        socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
        return socket;
    }
}
