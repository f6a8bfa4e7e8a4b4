package io.holdfast.bench.system;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** Holdfast with the same client as {@link Redis}, connected to the Redis port of the leader. */
final class HoldfastForRedis extends RedisLocks implements LockSystem.Replicated, LockSystem.Crowded {
    private final Holdfast cluster;

    HoldfastForRedis(Holdfast cluster) {
        this.cluster = cluster;
    }

    @Override
    public void start() throws IOException, InterruptedException, ExecutionException {
        cluster.start();
        InetSocketAddress port = cluster.leader(Holdfast.Port.REDIS);
        connect(port.getHostString() + ":" + port.getPort());
    }

    @Override
    public List<ProcessHandle> servers() {
        return cluster.servers();
    }

    @Override
    public long entries() {
        return cluster.entries();
    }

    @Override
    public List<CrowdedPort> ports() {
        return List.of(LargeRequests.redis(cluster.leader(Holdfast.Port.REDIS)));
    }

    @Override
    public void stop() throws IOException, InterruptedException {
        disconnect();
        cluster.stop();
    }
}
