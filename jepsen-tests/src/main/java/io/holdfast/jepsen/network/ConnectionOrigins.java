package io.holdfast.jepsen.network;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds out from which host a connection to this JVM comes: the host of the process that has the other end.
 *
 * <p>All hosts share one IP address, and all members know each node by one address, so the addresses of a connection do
 * not tell who opened it. Linux knows it, in /proc. Thread safe.
 */
final class ConnectionOrigins {
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int INODE = 9;

    private final Map<Long, String> hosts = new ConcurrentHashMap<>();

    void add(String host, long pid) {
        hosts.put(pid, host);
    }

    /** {@return the host, or empty if its process has ended or is unknown} */
    Optional<String> of(Socket accepted) {
        return inode(accepted.getPort(), accepted.getLocalPort()).flatMap(this::owner);
    }

    private static Optional<String> inode(int local, int remote) {
        for (String table : List.of("/proc/net/tcp6", "/proc/net/tcp")) {
            try (var lines = Files.lines(Path.of(table))) {
                Optional<String> found = lines.skip(1)
                        .map(line -> line.strip().split(" +", -1))
                        .filter(fields -> port(fields[LOCAL]) == local && port(fields[REMOTE]) == remote)
                        .map(fields -> fields[INODE])
                        .findFirst();
                if (found.isPresent()) {
                    return found;
                }
            } catch (IOException e) {
                throw new IllegalStateException("cannot read " + table, e);
            }
        }
        return Optional.empty();
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1), 16);
    }

    private Optional<String> owner(String inode) {
        String socket = "socket:[" + inode + "]";
        return hosts.entrySet().stream()
                .filter(process -> hasOpen(process.getKey(), socket))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    private static boolean hasOpen(long pid, String socket) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            for (Path file : files) {
                if (isLinkTo(file, socket)) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            return false; // the process has ended
        }
    }

    private static boolean isLinkTo(Path file, String target) {
        try {
            return Files.readSymbolicLink(file).toString().equals(target);
        } catch (IOException e) {
            return false; // closed in the meantime
        }
    }
}
