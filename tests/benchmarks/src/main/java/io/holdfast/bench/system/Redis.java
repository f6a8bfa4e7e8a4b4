package io.holdfast.bench.system;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.support.server.RedisServer;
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
    private final Path folder;
    private volatile Optional<RedisServer> server = Optional.empty();

    Redis(Path folder) {
        this.folder = folder;
    }

    @Override
    public Optional<String> missing() {
        return RedisServer.isInstalled() ? Optional.empty() : Optional.of(RedisServer.NEEDS);
    }

    @Override
    public void start() throws IOException, InterruptedException, ExecutionException {
        Folders.delete(folder);
        RedisServer started = new RedisServer(folder, "--appendonly", "yes", "--appendfsync", "always");
        server = Optional.of(started);
        connect(started.address());
    }

    @Override
    public List<ProcessHandle> servers() {
        return server.map(RedisServer::processes).orElse(List.of());
    }

    @Override
    public void stop() throws InterruptedException {
        disconnect();
        server.ifPresent(RedisServer::close);
    }
}
