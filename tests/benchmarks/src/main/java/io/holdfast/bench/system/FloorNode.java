package io.holdfast.bench.system;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * A process of {@link Floor}. It sends the records that have arrived to its followers, syncs them to its disk, and
 * answers each with one byte when the first follower has done the same.
 */
final class FloorNode {
    static final int RECORD_BYTES = 200;

    private static final int MAX_RECORDS = 1_024;
    private static final int FILE_BYTES = 32 << 20;

    private FloorNode() {}

    /**
     * Serves one connection.
     *
     * @param ports the port of this node, and then those of its followers
     */
    public static void main(String[] ports) throws IOException {
        try (FileChannel log = FileChannel.open(Path.of("log"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            // A sync of a file that does not grow writes no metadata.
            ByteBuffer zeros = ByteBuffer.allocate(4_096);
            while (log.position() < FILE_BYTES) {
                log.write(zeros.clear());
            }
            log.force(true);
            List<Socket> followers = Stream.of(ports)
                    .skip(1)
                    .map(port -> connect(Integer.parseInt(port)))
                    .toList();
            try (ServerSocket server =
                            new ServerSocket(Integer.parseInt(ports[0]), 1, InetAddress.getLoopbackAddress());
                    Socket sender = server.accept()) {
                sender.setTcpNoDelay(true);
                serve(sender, log, followers);
            }
        }
    }

    private static void serve(Socket sender, FileChannel log, List<Socket> followers) throws IOException {
        InputStream input = sender.getInputStream();
        byte[] records = new byte[MAX_RECORDS * RECORD_BYTES];
        byte[] answers = new byte[MAX_RECORDS];
        for (int read = input.read(records); read > 0; read = input.read(records)) {
            int count = Math.ceilDiv(read, RECORD_BYTES);
            int bytes = count * RECORD_BYTES;
            input.readNBytes(records, read, bytes - read);
            for (Socket follower : followers) {
                follower.getOutputStream().write(records, 0, bytes);
            }
            if (log.position() + bytes > FILE_BYTES) {
                log.position(0);
            }
            log.write(ByteBuffer.wrap(records, 0, bytes));
            log.force(false);
            if (!followers.isEmpty()) {
                followers.getFirst().getInputStream().readNBytes(answers, 0, count);
            }
            sender.getOutputStream().write(answers, 0, count);
            if (!followers.isEmpty()) {
                followers.getLast().getInputStream().readNBytes(answers, 0, count); // it must not fall behind
            }
        }
    }

    /** {@return a connection to a node on this machine, as soon as it listens} */
    static Socket connect(int port) {
        return Awaitility.await("a node listens on port " + port)
                .atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .until(
                        () -> {
                            Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
                            socket.setTcpNoDelay(true);
                            return socket;
                        },
                        Objects::nonNull);
    }
}
