package io.holdfast.bench.system;

import java.io.IOException;
import java.util.List;

/** Holdfast with the same client as {@link ZooKeeper}, connected to the ZooKeeper ports of all nodes. */
final class HoldfastForZooKeeper extends CuratorLocks implements LockSystem.Replicated {
    private final Holdfast cluster;

    HoldfastForZooKeeper(Holdfast cluster) {
        this.cluster = cluster;
    }

    @Override
    public void start() throws IOException, InterruptedException {
        cluster.start();
        connect(cluster.all(Holdfast.Port.ZOOKEEPER).stream().map(it -> it.getHostString() + ":" + it.getPort()));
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
    public void stop() throws IOException, InterruptedException {
        disconnect();
        cluster.stop();
    }
}
