package io.holdfast.support.server;

import io.holdfast.support.client.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A real Redis on 127.0.0.1. It keeps nothing on disk, unless an option says so. */
public final class RedisServer implements AutoCloseable {
    /** What must be installed. */
    public static final String NEEDS = "redis-server (Debian: redis-server)";

    private final Servers servers;
    private final int port = Servers.freePort();

    /** Starts the server with further options of its command line, and waits until it answers. */
    public RedisServer(Path folder, String... options) throws IOException {
        this(
                Servers.find("redis-server").orElseThrow(() -> new IllegalStateException(NEEDS + " is not installed")),
                folder,
                options);
    }

    /** Starts a program that has the command line of {@code redis-server}, such as another version or Valkey. */
    public RedisServer(Path program, Path folder, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                program.toAbsolutePath().toString(),
                "--port",
                Integer.toString(port),
                "--bind",
                "127.0.0.1",
                "--save",
                ""));
        command.addAll(List.of(options));
        servers = new Servers(folder);
        servers.start("redis", command);
        servers.await(
                "Redis answers",
                () -> RespClient.lastReply(address(), List.of(List.of("PING"))).equals("+PONG"));
    }

    /** {@return whether the program is in {@code PATH}} */
    public static boolean isInstalled() {
        return Servers.find("redis-server").isPresent();
    }

    /** {@return the port for clients} */
    public int port() {
        return port;
    }

    /** {@return host:port for clients} */
    public String address() {
        return "127.0.0.1:" + port;
    }

    /** {@return the processes that have not ended} */
    public List<ProcessHandle> processes() {
        return servers.running();
    }

    @Override
    public void close() {
        servers.stop();
    }
}
