package io.holdfast.jepsen.process;

import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.statemachine.port.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;

/** A Redis server for comparison (Debian package {@code redis-server}). It keeps nothing on disk. */
public final class RedisServer extends ManagedProcess {
    private static final List<Path> PROGRAMS =
            List.of(Path.of("/usr/bin/redis-server"), Path.of("/usr/local/bin/redis-server"));

    private final int port = Ports.free();

    /**
     * Starts the server and waits until it accepts connections.
     *
     * @param folder an existing folder, for its log
     */
    public RedisServer(Path folder) {
        super(NetworkHost.plain("redis"));
        Path program = program().orElseThrow(() -> new IllegalStateException("redis-server is not installed"));
        start(
                List.of(program.toString(), "--port", Integer.toString(port), "--bind", "127.0.0.1", "--save", ""),
                folder,
                folder.resolve("redis.log"));
        Awaitility.await("Redis").atMost(Duration.ofSeconds(20)).until(() -> ListeningPort.accepts("127.0.0.1", port));
    }

    /** {@return the program, if it is installed} */
    public static Optional<Path> program() {
        return PROGRAMS.stream().filter(Files::isExecutable).findFirst();
    }

    /** {@return the address for clients} */
    public String address() {
        return "127.0.0.1:" + port;
    }
}
