package io.holdfast.bench.system;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/**
 * One Redis server that syncs each write. It has no replication and no fencing tokens; it shows the cost of a simpler
 * service.
 */
final class Redis extends RedisLocks {
    private static final String PORT = "16390";

    private final Servers servers;

    Redis(Path folder) {
        this.servers = new Servers(folder);
    }

    @Override
    public Optional<String> missing() {
        return Servers.find("redis-server").isPresent()
                ? Optional.empty()
                : Optional.of("redis-server (Debian: redis-server)");
    }

    @Override
    public void start() throws IOException, InterruptedException, ExecutionException {
        servers.deleteData();
        servers.start(
                "n1",
                List.of(
                        "redis-server",
                        "--port",
                        PORT,
                        "--bind",
                        "127.0.0.1",
                        "--appendonly",
                        "yes",
                        "--appendfsync",
                        "always",
                        "--save",
                        ""));
        connect("127.0.0.1:" + PORT);
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.running();
    }

    @Override
    public void stop() throws InterruptedException {
        disconnect();
        servers.stop();
    }
}
