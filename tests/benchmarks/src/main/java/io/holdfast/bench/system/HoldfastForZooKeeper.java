package io.holdfast.bench.system;

import java.io.IOException;
import java.util.List;

/** Holdfast with the same client as {@link ZooKeeper}, connected to the ZooKeeper ports of all nodes. */
final class HoldfastForZooKeeper implements LockSystem, LockSystem.Listing, LockSystem.Replicated {
    private final Holdfast cluster;
    private final CuratorLocks locks = new CuratorLocks();

    HoldfastForZooKeeper(Holdfast cluster) {
        this.cluster = cluster;
    }

    @Override
    public void start() throws IOException, InterruptedException {
        cluster.start();
        locks.connect(cluster.all(Holdfast.Port.ZOOKEEPER).stream().map(it -> it.getHostString() + ":" + it.getPort()));
    }

    @Override
    public BenchCaller caller(int number) {
        return locks.caller(number);
    }

    @Override
    public void store(String prefix, int count) throws Exception {
        locks.store(prefix, count);
    }

    @Override
    public int list(String prefix) throws Exception {
        return locks.list(prefix);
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
        locks.disconnect();
        cluster.stop();
    }
}
