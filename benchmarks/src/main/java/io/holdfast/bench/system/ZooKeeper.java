package io.holdfast.bench.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.common.X509Exception.SSLContextException;
import org.awaitility.Awaitility;

/** Three ZooKeeper servers, and the InterProcessMutex of Curator. */
final class ZooKeeper implements LockSystem, LockSystem.Leases, LockSystem.Reads, LockSystem.Leader {
    private static final int NODES = 3;
    private static final int FIRST_PORT = 12_181;
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    private final Servers servers;
    private final CuratorLocks locks = new CuratorLocks();
    private final List<ZooKeeperSession> sessions = new ArrayList<>();

    ZooKeeper(Path folder) {
        this.servers = new Servers(folder);
    }

    @Override
    public Optional<String> missing() {
        return Optional.empty(); // the server is a library of this program
    }

    @Override
    public void start() throws Exception {
        servers.deleteData();
        for (int node = 1; node <= NODES; node++) {
            Path home = servers.folder("n" + node);
            Files.writeString(Files.createDirectories(home.resolve("data")).resolve("myid"), node + "\n");
            Files.writeString(home.resolve("zoo.cfg"), configuration(node));
        }
        revive();
        locks.connect(IntStream.rangeClosed(1, NODES).mapToObj(ZooKeeper::endpoint));
        locks.connection().createContainers("/kept");
    }

    /**
     * {@return the default configuration, except for the shortest TTL and the number of connections from one machine}
     */
    private static String configuration(int node) {
        StringBuilder text = new StringBuilder("""
                tickTime=2000
                initLimit=10
                syncLimit=5
                minSessionTimeout=1000
                maxClientCnxns=0
                dataDir=data
                clientPortAddress=127.0.0.1
                4lw.commands.whitelist=srvr
                """);
        text.append("clientPort=").append(FIRST_PORT + node - 1).append('\n');
        for (int other = 1; other <= NODES; other++) {
            int port = FIRST_PORT + 100 + other;
            text.append("server." + other + "=127.0.0.1:" + port + ":" + (port + 100) + "\n");
        }
        return text.toString();
    }

    private static String endpoint(int node) {
        return "127.0.0.1:" + (FIRST_PORT + node - 1);
    }

    @Override
    public void revive() throws IOException {
        for (int node = 1; node <= NODES; node++) {
            if (!servers.isRunning("n" + node)) {
                servers.start(
                        "n" + node,
                        Servers.javaCommand(
                                "-Xmx1000m",
                                "-Dzookeeper.admin.enableServer=false",
                                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                                "zoo.cfg"));
            }
        }
        Awaitility.await("ZooKeeper serves")
                .atMost(TIMEOUT)
                .until(() -> IntStream.rangeClosed(1, NODES)
                                .allMatch(node -> !mode(node).isEmpty())
                        && leader() > 0);
    }

    private static int leader() {
        return IntStream.rangeClosed(1, NODES)
                .filter(node -> mode(node).equals("leader"))
                .findFirst()
                .orElse(0);
    }

    /** {@return leader or follower; empty if the server does not answer} */
    private static String mode(int node) {
        try {
            String answer = FourLetterWordMain.send4LetterWord("127.0.0.1", FIRST_PORT + node - 1, "srvr");
            return answer.lines()
                    .filter(line -> line.startsWith("Mode: "))
                    .map(line -> line.substring("Mode: ".length()))
                    .findFirst()
                    .orElse("");
        } catch (IOException | SSLContextException e) {
            return ""; // the server does not run yet
        }
    }

    @Override
    public void killLeader() throws InterruptedException {
        servers.kill("n" + leader());
    }

    @Override
    public BenchCaller caller(int number) {
        return locks.caller(number);
    }

    /**
     * In ZooKeeper, a lease is a session. The usual client starts two threads for each session, so this uses a simpler
     * one.
     */
    @Override
    public Lost keep(int count, int ttlSeconds) throws Exception {
        AtomicLong lost = new AtomicLong();
        CallerThreads.each(count, i -> {
            ZooKeeperSession session = session(ttlSeconds);
            session.createEphemeral("/kept/" + i);
            session.keepAlive(lost::incrementAndGet);
        });
        return lost::get;
    }

    /**
     * The node of the abandoned lock comes before those of all waiting clients, because Curator sorts by the text after
     * "lock-".
     */
    @Override
    public long abandon(String name, int ttlSeconds) throws Exception {
        locks.connection().createContainers("/locks/" + name);
        ZooKeeperSession session = session(ttlSeconds);
        session.createEphemeral("/locks/" + name + "/_c_silent-lock--000000000");
        return session.ttlMillis();
    }

    private ZooKeeperSession session(int ttlSeconds) throws IOException {
        ZooKeeperSession session = new ZooKeeperSession(FIRST_PORT, ttlSeconds * 1_000);
        synchronized (sessions) {
            sessions.add(session);
        }
        return session;
    }

    @Override
    public void read(String name) throws Exception {
        CuratorFramework connection = locks.connection();
        connection.sync().forPath("/locks/" + name);
        readStale(name);
    }

    @Override
    public void readStale(String name) throws Exception {
        var unused = locks.connection().getChildren().forPath("/locks/" + name);
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.running();
    }

    @Override
    public void stop() throws Exception {
        locks.disconnect();
        synchronized (sessions) {
            for (ZooKeeperSession session : sessions) {
                session.close();
            }
            sessions.clear();
        }
        servers.stop();
    }
}
