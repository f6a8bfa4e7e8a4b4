package io.holdfast.bench.system;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

/** Callers that use the InterProcessMutex of Curator, at ZooKeeper or at the ZooKeeper ports of Holdfast. */
final class CuratorLocks {
    private static final int CONNECTIONS = 4;
    private static final int CALLER_TTL_MILLIS = 30_000;
    private static final int CONNECT_MILLIS = 15_000;
    private static final int RETRY_MILLIS = 20;

    private final List<CuratorFramework> connections = new ArrayList<>();

    /** Opens the connections. Each chooses one of the servers at random. */
    void connect(Stream<String> servers) throws InterruptedException {
        String endpoints = servers.collect(Collectors.joining(","));
        for (int i = 0; i < CONNECTIONS; i++) {
            CuratorFramework connection = CuratorFrameworkFactory.builder()
                    .connectString(endpoints)
                    .sessionTimeoutMs(CALLER_TTL_MILLIS)
                    .connectionTimeoutMs(CONNECT_MILLIS)
                    .retryPolicy(new RetryForever(RETRY_MILLIS))
                    .build();
            connection.start();
            connection.blockUntilConnected();
            connections.add(connection);
        }
    }

    CuratorFramework connection() {
        return connections.getFirst();
    }

    BenchCaller caller(int number) {
        return new Caller(connections.get(number % CONNECTIONS));
    }

    void disconnect() {
        connections.forEach(CuratorFramework::close);
        connections.clear();
    }

    /** A caller with a mutex for each name, as Curator needs it. */
    private static final class Caller implements BenchCaller {
        private final CuratorFramework connection;
        private final Map<String, InterProcessMutex> locks = new HashMap<>();

        Caller(CuratorFramework connection) {
            this.connection = connection;
        }

        @Override
        public Object acquire(String name) throws Exception {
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
