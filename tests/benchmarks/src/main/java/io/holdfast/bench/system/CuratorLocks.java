package io.holdfast.bench.system;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.StaticHostProvider;

/** Callers that use the InterProcessMutex of Curator, at ZooKeeper or at the ZooKeeper ports of Holdfast. */
abstract class CuratorLocks implements LockSystem, LockSystem.Listing {

    private static final int CALLER_TTL_MILLIS = 30_000;
    private static final int CONNECT_MILLIS = 15_000;
    private static final int RETRY_MILLIS = 20;

    private final List<CuratorFramework> connections = new ArrayList<>();

    /**
     * Opens one connection to each server. With the client's random choice, a result would depend on how many
     * connections happen to reach the leader.
     */
    void connect(Stream<String> servers) throws InterruptedException {
        List<String> order = new ArrayList<>(servers.toList());
        for (int i = 0; i < order.size(); i++) {
            Collections.rotate(order, 1);
            CuratorFramework connection = CuratorFrameworkFactory.builder()
                    .connectString(String.join(",", order))
                    .ensembleTracker(false)
                    .zookeeperFactory(CuratorLocks::withFixedSeed)
                    .sessionTimeoutMs(CALLER_TTL_MILLIS)
                    .connectionTimeoutMs(CONNECT_MILLIS)
                    .retryPolicy(new RetryForever(RETRY_MILLIS))
                    .build();
            connection.start();
            connection.blockUntilConnected();
            connections.add(connection);
        }
    }

    /** {@return a client that shuffles its servers in the same way as all others} */
    private static org.apache.zookeeper.ZooKeeper withFixedSeed(
            String servers, int timeoutMillis, Watcher watcher, boolean canBeReadOnly) throws IOException {
        var hosts = new StaticHostProvider(new ConnectStringParser(servers).getServerAddresses(), 1);
        return new org.apache.zookeeper.ZooKeeper(servers, timeoutMillis, watcher, canBeReadOnly, hosts);
    }

    CuratorFramework connection() {
        return connections.getFirst();
    }

    @Override
    public BenchCaller caller(int number) {
        return new Caller(List.copyOf(connections), number);
    }

    /** Creates the children of one node. */
    @Override
    public void store(String parent, int count) throws Exception {
        var unused = connection().create().forPath("/" + parent);
        CallerThreads.each(count, i -> connection().create().forPath("/" + parent + "/" + i));
    }

    @Override
    public int list(String parent) throws Exception {
        return connection().getChildren().forPath("/" + parent).size();
    }

    void disconnect() {
        connections.forEach(CuratorFramework::close);
        connections.clear();
    }

    /** A caller with a mutex for each name, as Curator needs it. Its names use the connections in turn. */
    private static final class Caller implements BenchCaller {
        private final List<CuratorFramework> connections;
        private final int number;
        private final Map<String, InterProcessMutex> locks = new HashMap<>();

        Caller(List<CuratorFramework> connections, int number) {
            this.connections = connections;
            this.number = number;
        }

        @Override
        public Object acquire(String name) throws Exception {
            CuratorFramework connection = connections.get((number + locks.size()) % connections.size());
            InterProcessMutex lock =
                    locks.computeIfAbsent(name, key -> new InterProcessMutex(connection, "/locks/" + key));
            lock.acquire();
            return lock;
        }

        @Override
        public void release(String name, Object hold) throws Exception {
            ((InterProcessMutex) hold).release();
        }
    }
}
