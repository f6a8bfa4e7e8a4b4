package io.holdfast.jepsen.network;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Finds out from which host a connection to this JVM comes: the host of the process that has the other end.
 *
 * <p>All hosts share one IP address, and all members know each node by one address, so the addresses of a connection do
 * not tell who opened it. Linux knows it, in /proc. Thread safe.
 *
 * <p>Reading /proc takes long on a machine with many sockets. On a virtual thread, it would stop the proxies, whose
 * nodes would then open ever more connections. So one platform thread reads it, once for all connections that wait.
 */
public final class ConnectionOrigins {
    private static final Pattern SPACES = Pattern.compile(" +");
    private static final String TIME_WAIT = " 06 ";
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int INODE = 9;

    private final Map<Long, String> hosts = new ConcurrentHashMap<>();
    private final ExecutorService reader = new ThreadPoolExecutor(
            0,
            1,
            5,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name("connection origins").daemon().factory());

    // Used by the reader alone.
    private Map<Ends, String> origins = Map.of();
    private long readNanos = System.nanoTime();

    private record Ends(int localPort, int remotePort) {}

    /** Knows no process yet. */
    public ConnectionOrigins() {}

    /** Records the host of a process. */
    public void add(String host, long pid) {
        hosts.put(pid, host);
    }

    /** {@return the host, or empty if its process has ended or is unknown} */
    public Optional<String> of(Socket accepted) throws InterruptedException {
        long askedNanos = System.nanoTime();
        Ends ends = new Ends(accepted.getPort(), accepted.getLocalPort());
        try {
            return reader.submit(() -> find(ends, askedNanos)).get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot read the sockets in /proc", e);
        }
    }

    private Optional<String> find(Ends ends, long askedNanos) throws IOException {
        if (readNanos - askedNanos <= 0) {
            readNanos = System.nanoTime();
            origins = readOrigins();
        }
        return Optional.ofNullable(origins.get(ends));
    }

    private Map<Ends, String> readOrigins() throws IOException {
        Map<String, String> hostOfFile = new HashMap<>();
        hosts.forEach((pid, host) -> addOpenFiles(pid, host, hostOfFile));
        Map<Ends, String> found = new HashMap<>();
        for (String table : List.of("/proc/net/tcp6", "/proc/net/tcp")) {
            try (var lines = Files.lines(Path.of(table))) {
                lines.skip(1).filter(line -> !line.contains(TIME_WAIT)).forEach(line -> {
                    String[] fields = SPACES.split(line.strip(), -1);
                    String host = hostOfFile.get("socket:[" + fields[INODE] + "]");
                    if (host != null) {
                        found.put(new Ends(port(fields[LOCAL]), port(fields[REMOTE])), host);
                    }
                });
            }
        }
        return found;
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1), 16);
    }

    private static void addOpenFiles(long pid, String host, Map<String, String> hostOfFile) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            files.forEach(file -> target(file).ifPresent(name -> hostOfFile.put(name, host)));
        } catch (IOException | DirectoryIteratorException e) {
            // The process has ended.
        }
    }

    private static Optional<String> target(Path file) {
        try {
            return Optional.of(Files.readSymbolicLink(file).toString());
        } catch (IOException e) {
            return Optional.empty(); // closed in the meantime
        }
    }
}
