package io.holdfast.bench.system;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.support.client.KeeperSession;
import io.holdfast.support.server.Servers;
import io.holdfast.support.server.ZooKeeperServers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;

/** Three ZooKeeper servers, and the InterProcessMutex of Curator. */
final class ZooKeeper extends CuratorLocks implements LockSystem.Leases, LockSystem.Reads, LockSystem.Leader {
    private final Path folder;
    private final ZooKeeperServers servers;
    private final Queue<KeeperSession> sessions = new ConcurrentLinkedQueue<>();
    private final Queue<CuratorFramework> ownSessions = new ConcurrentLinkedQueue<>();
    private final Queue<Thread> renewers = new ConcurrentLinkedQueue<>();

    ZooKeeper(Path folder) {
        this.folder = folder;
        // The default configuration, except for the shortest TTL and the number of connections from one machine.
        this.servers = new ZooKeeperServers(
                folder,
                (main, config) -> Servers.javaCommand("-Xmx1000m", main, config),
                Ports::free,
                "minSessionTimeout=1000",
                "maxClientCnxns=0");
    }

    @Override
    public Optional<String> missing() {
        return Optional.empty(); // the server is a library of this program
    }

    @Override
    public void start() throws Exception {
        Folders.delete(folder);
        revive();
        connect(servers.addresses().stream());
        connection().createContainers("/kept");
    }

    @Override
    public void revive() throws IOException {
        servers.start();
    }

    @Override
    public Leadership leadership() {
        String leader = servers.leader();
        return new Leadership(
                servers.process(leader),
                () -> servers.addresses().stream().anyMatch(it -> !it.equals(leader) && ZooKeeperServers.leads(it)));
    }

    /** Each request renews a session, but only a write shows that the leader has learned of it. */
    @Override
    public Callable<Boolean> newLease(Duration ttl) throws Exception {
        CuratorFramework session = CuratorFrameworkFactory.builder()
                .connectString(String.join(",", servers.addresses()))
                .ensembleTracker(false)
                .sessionTimeoutMs((int) ttl.toMillis())
                .connectionTimeoutMs((int) ttl.toMillis())
                .retryPolicy(new RetryNTimes(0, 0))
                .build();
        ownSessions.add(session);
        session.start();
        String path = session.create().withMode(CreateMode.EPHEMERAL_SEQUENTIAL).forPath("/kept/lease-");
        long id = session.getZookeeperClient().getZooKeeper().getSessionId();
        return () -> {
            try {
                var _ = session.setData().forPath(path);
                return session.getZookeeperClient().getZooKeeper().getSessionId() == id;
            } catch (KeeperException.NoNodeException _) {
                return false;
            }
        };
    }

    /**
     * In ZooKeeper, a lease is a session. The usual client starts two threads for each session, so this uses a simpler
     * one.
     */
    @Override
    public Lost keep(int count, int ttlSeconds) throws Exception {
        AtomicLong lost = new AtomicLong();
        CallerThreads.each(count, i -> {
            KeeperSession session = holderOf("/kept/" + i, ttlSeconds);
            Thread renewer = CallerThreads.threads().newThread(() -> renew(session, lost));
            renewers.add(renewer);
            renewer.start();
        });
        return lost::get;
    }

    /**
     * The node of the abandoned lock comes before those of all waiting clients, because Curator sorts by the text after
     * "lock-".
     */
    @Override
    public long abandon(String name, int ttlSeconds) throws Exception {
        connection().createContainers("/locks/" + name);
        return holderOf("/locks/" + name + "/_c_silent-lock--000000000", ttlSeconds)
                .grantedTimeout()
                .toMillis();
    }

    /** {@return a new session with one ephemeral node} */
    private KeeperSession holderOf(String path, int ttlSeconds) throws IOException, KeeperException {
        KeeperSession session = new KeeperSession(
                servers.addresses().subList(0, 1),
                0,
                Duration.ofSeconds(ttlSeconds),
                Duration.ofMinutes(1),
                Optional.empty());
        session.open();
        sessions.add(session);
        var unused = session.create(path, CreateMode.EPHEMERAL);
        return session;
    }

    /** Renews a session after each third of its TTL, until it is lost or the thread is interrupted. */
    private static void renew(KeeperSession session, AtomicLong lost) {
        try {
            while (true) {
                Thread.sleep(session.grantedTimeout().dividedBy(3));
                session.ping();
            }
        } catch (IOException | KeeperException e) {
            lost.incrementAndGet();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void read(String name) throws Exception {
        CuratorFramework connection = connection();
        connection.sync().forPath("/locks/" + name);
        readStale(name);
    }

    @Override
    public void readStale(String name) throws Exception {
        var unused = connection().getChildren().forPath("/locks/" + name);
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.processes();
    }

    @Override
    public void stop() throws Exception {
        disconnect();
        ownSessions.forEach(CuratorFramework::close);
        ownSessions.clear();
        renewers.forEach(Thread::interrupt);
        renewers.clear();
        for (KeeperSession session : sessions) {
            session.disconnect();
        }
        sessions.clear();
        servers.close();
    }
}
