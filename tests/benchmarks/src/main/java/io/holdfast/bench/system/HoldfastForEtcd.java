package io.holdfast.bench.system;

import java.io.IOException;
import java.util.List;

/** Holdfast with the same client as {@link Etcd}, connected to the etcd ports of all nodes. */
final class HoldfastForEtcd extends EtcdLocks implements LockSystem.Replicated {
    private final Holdfast cluster;

    HoldfastForEtcd(Holdfast cluster) {
        this.cluster = cluster;
    }

    @Override
    public void start() throws IOException, InterruptedException {
        cluster.start();
        connect(cluster.all(Holdfast.Port.ETCD).stream()
                .map(it -> "http://" + it.getHostString() + ":" + it.getPort())
                .toList());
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
