package io.holdfast.server.net;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the state of TCP connections from Linux. Its documentation describes the format in {@code proc_net_tcp}. */
final class TcpTable {
    private static final Logger LOG = LoggerFactory.getLogger(TcpTable.class);

    private static final String ADDRESS = "(\\p{XDigit}{8}|\\p{XDigit}{32}):(\\p{XDigit}{4})";

    /** Number, both addresses, state, queues, timer, retransmissions, user, unanswered probes. */
    private static final Pattern LINE = Pattern.compile(
            " *\\d+: " + ADDRESS + " " + ADDRESS + " \\S+ \\S+ \\S+ (\\p{XDigit}{8}) +\\d+ +(\\d{1,9}) ");

    /** A link that only loses some packets rarely loses so many in a row. Each confirmation resets the count. */
    private static final int MIN_UNANSWERED = 3;

    private TcpTable() {}

    /** The two addresses of a connection. */
    record Ends(SocketAddress local, SocketAddress remote) {}

    /** {@return the connections whose other end has not confirmed the last packets; none on other systems} */
    static List<Ends> unanswered() {
        List<Ends> all = new ArrayList<>();
        for (String table : List.of("/proc/self/net/tcp", "/proc/self/net/tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of(table))) {
                lines.forEach(line -> unanswered(line).ifPresent(all::add));
            } catch (IOException | UncheckedIOException e) {
                LOG.debug("{} cannot be read", table, e);
            }
        }
        return all;
    }

    /** {@return the connection in a line of the table, if its last packets were not confirmed} */
    static Optional<Ends> unanswered(String line) {
        Matcher fields = LINE.matcher(line);
        return fields.lookingAt()
                        && Math.max(Long.parseLong(fields.group(5), 16), Long.parseLong(fields.group(6)))
                                >= MIN_UNANSWERED
                ? Optional.of(
                        new Ends(address(fields.group(1), fields.group(2)), address(fields.group(3), fields.group(4))))
                : Optional.empty();
    }

    /** Linux prints each four bytes of an address as a number, in the byte order of the processor. */
    private static SocketAddress address(String host, String port) {
        ByteBuffer bytes = ByteBuffer.allocate(host.length() / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < host.length(); at += 8) {
            bytes.putInt(Integer.parseUnsignedInt(host, at, at + 8, 16));
        }
        try {
            return new InetSocketAddress(InetAddress.getByAddress(bytes.array()), Integer.parseInt(port, 16));
        } catch (UnknownHostException e) {
            throw new IllegalStateException("an address has 4 or 16 bytes", e);
        }
    }
}
