package io.holdfast.acceptance.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.process.BadDisk;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Curator and the ZooKeeper client at three real nodes. */
@Timeout(300)
@Tag("extended") // CI has ZooKeeper clients in FaultRunIT and PortContractIT
class ZooKeeperClientsIT {
    private static final int IDLE_SESSIONS = Integer.getInteger("zookeeper.idle-sessions", 150);
    private static final Duration MAX_WAIT = Duration.ofMinutes(2);

    private static RealCluster cluster;

    private final List<AutoCloseable> opened = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path folder) {
        cluster = RealCluster.start(folder.resolve("cluster"), 3, BadDisk.in(ClassArchive.quickJava(), folder));
    }

    @AfterAll
    static void stop() {
        List<String> complaints = cluster.complaints();
        cluster.close();
        assertThat(complaints).isEmpty();
    }

    @AfterEach
    void closeClients() throws Exception {
        for (AutoCloseable each : opened.reversed()) {
            each.close();
        }
    }

    private static String address(NodeProcess node) {
        return node.address().portAddress("zookeeper");
    }

    private CuratorFramework curator(String servers) throws InterruptedException {
        CuratorFramework client = CuratorFrameworkFactory.newClient(servers, new RetryForever(50));
        opened.add(client);
        client.start();
        client.blockUntilConnected();
        return client;
    }

    private HoldfastClient javaClient() {
        HoldfastClient client = HoldfastClient.connect(cluster.endpoints().split(",", -1));
        opened.add(client);
        return client;
    }

    private Socket connect(NodeProcess node) throws IOException {
        String[] address = address(node).split(":", 2);
        Socket socket = new Socket(address[0], Integer.parseInt(address[1]));
        opened.add(socket);
        socket.setSoTimeout((int) MAX_WAIT.toMillis());
        return socket;
    }

    private String ask(NodeProcess node, String word) throws IOException {
        Socket socket = connect(node);
        socket.getOutputStream().write(word.getBytes(UTF_8));
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }

    @Test
    void the_recipes_of_curator_and_the_java_client_exclude_each_other() throws Exception {
        CuratorFramework curator = curator(address(cluster.followers().getFirst()));
        HoldfastClient java = javaClient();
        InterProcessReadWriteLock readWrite = new InterProcessReadWriteLock(curator, "/recipes/job");
        for (InterProcessLock recipe : List.of(
                new InterProcessMutex(curator, "/recipes/job"),
                readWrite.readLock(),
                readWrite.writeLock(),
                new InterProcessSemaphoreMutex(curator, "/recipes/job"))) {
            try (HeldLock held = java.tryLock("recipes/job", MAX_WAIT)) {
                assertThat(held).isNotNull();
                assertThat(recipe.acquire(300, TimeUnit.MILLISECONDS))
                        .as("%s", recipe)
                        .isFalse();
            }
            assertThat(recipe.acquire(MAX_WAIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            assertThat(java.tryLock("recipes/job", Duration.ZERO))
                    .as("%s", recipe)
                    .isNull();
            recipe.release();
        }
    }

    @Test
    void a_free_lock_costs_two_entries_and_a_read_at_any_node_shows_it() throws Exception {
        List<CuratorFramework> clients = new ArrayList<>();
        for (NodeProcess node : cluster.nodes()) {
            clients.add(curator(address(node)));
        }
        clients.getFirst().create().forPath("/counted");
        int locks = 90;
        long start = System.nanoTime();
        long before = cluster.leader().status().orElseThrow().getAppliedIndex();

        for (int i = 0; i < locks; i++) {
            InterProcessMutex lock = new InterProcessMutex(clients.get(i % 3), "/counted");
            CuratorFramework other = clients.get((i + 1) % 3);
            lock.acquire();
            assertThat(other.getChildren().forPath("/counted")).hasSize(1);
            lock.release();
            assertThat(other.getChildren().forPath("/counted")).isEmpty();
        }

        // Each node renews sessions at most four times a second, and the leader adds ticks.
        long others = 13 * Duration.ofNanos(System.nanoTime() - start).toSeconds() + locks / 2;
        assertThat(cluster.leader().status().orElseThrow().getAppliedIndex() - before)
                .isBetween(2L * locks, 2L * locks + others);
    }

    @Test
    void a_holder_keeps_its_lock_when_its_node_or_the_leader_is_killed() throws Exception {
        // Its node is a follower at first. Afterwards it can only be at the leader.
        NodeProcess follower = cluster.followers().getFirst();
        NodeProcess leader = cluster.leader();
        CuratorFramework curator = curator(address(follower));
        List<ConnectionState> states = new CopyOnWriteArrayList<>();
        curator.getConnectionStateListenable().addListener((client, state) -> states.add(state));
        InterProcessMutex lock = new InterProcessMutex(curator, "/kept");
        lock.acquire();
        String own = lock.getParticipantNodes().iterator().next();
        long token = curator.checkExists().forPath(own).getMzxid();
        HoldfastClient java = javaClient();

        for (NodeProcess killed : List.of(leader, follower)) {
            if (killed == follower) {
                curator.getZookeeperClient()
                        .getZooKeeper()
                        .updateServerList(String.join(",", cluster.portAddresses("zookeeper")));
            }
            killed.kill();
            assertThat(curator.checkExists().forPath(own).getMzxid()).isEqualTo(token);
            assertThat(java.tryLock("kept", Duration.ZERO)).isNull();
            cluster.heal();
        }

        assertThat(states).contains(ConnectionState.RECONNECTED).doesNotContain(ConnectionState.LOST);
        lock.release();
        try (HeldLock next = java.tryLock("kept", MAX_WAIT)) {
            assertThat(next.token()).isGreaterThan(token);
        }
    }

    @Test
    void at_a_follower_a_notification_comes_between_the_reply_with_the_old_and_with_the_new_data() throws Exception {
        CuratorFramework writer = curator(address(cluster.leader()));
        ZooKeeper reader = curator(address(cluster.followers().getFirst()))
                .getZookeeperClient()
                .getZooKeeper();
        writer.create().withMode(CreateMode.EPHEMERAL).forPath("/watched");
        // The client calls back on one thread, in the order of the frames.
        BlockingQueue<String> frames = new LinkedBlockingQueue<>();
        for (int version = 0; version < 30; version++) {
            String old = "version " + version;
            reader.exists("/watched", event -> frames.add("changed"));
            writer.setData().inBackground().forPath("/watched");
            String next;
            do {
                reader.exists(
                        "/watched",
                        false,
                        (code, path, context, stat) -> frames.add("version " + stat.getVersion()),
                        null);
                next = frames.take();
            } while (next.equals(old));

            assertThat(next).isEqualTo("changed");
            assertThat(frames.take()).isEqualTo("version " + (version + 1));
        }
    }

    @Test
    void a_follower_that_applies_no_entries_does_not_keep_its_clients() throws Exception {
        NodeProcess follower = cluster.followers().getFirst();
        CuratorFramework curator =
                CuratorFrameworkFactory.newClient(address(follower), 6_000, 6_000, new RetryForever(50));
        opened.add(curator);
        curator.start();
        curator.checkExists().forPath("/");
        List<ConnectionState> states = new CopyOnWriteArrayList<>();
        curator.getConnectionStateListenable().addListener((client, state) -> states.add(state));

        // A waiter at this node would not learn of its grant, and its pings would keep the lock.
        BadDisk.stall(follower.folder());
        try {
            await().atMost(MAX_WAIT).untilAsserted(() -> assertThat(states).contains(ConnectionState.SUSPENDED));
        } finally {
            var unused = BadDisk.repair(follower.folder());
        }
        assertThat(cluster.catchUp(MAX_WAIT)).isEmpty();
    }

    @Test
    void idle_sessions_cause_at_most_20_log_entries_a_second() throws Exception {
        List<Socket> sessions = new ArrayList<>();
        while (sessions.size() < IDLE_SESSIONS) {
            sessions.addAll(openSessions(Math.min(150, IDLE_SESSIONS - sessions.size())));
        }
        byte[] ping = ByteBuffer.allocate(12).putInt(8).putInt(-2).putInt(11).array();
        long startNanos = System.nanoTime();
        long before = appliedIndex();

        // Each session pings once in 3.3 s, like a client with a timeout of 10 s.
        for (int i = 0; i < IDLE_SESSIONS; i++) {
            LockSupport.parkNanos(startNanos + i * 3_333_000_000L / IDLE_SESSIONS - System.nanoTime());
            sessions.get(i).getOutputStream().write(ping);
        }
        int answered = 0;
        for (Socket session : sessions) {
            answered += session.getInputStream().readNBytes(20).length / 20;
        }

        double rate = (appliedIndex() - before) * 1e9 / (System.nanoTime() - startNanos);
        System.out.println(
                answered + " of " + IDLE_SESSIONS + " pings answered, with " + rate + " log entries a second");
        assertThat(answered)
                .as("answered pings; an election can close some connections")
                .isPositive();
        assertThat(rate).isBetween(0.01, 20.0);
    }

    /** {@return the connections that got a session} A busy cluster can close the others. */
    private List<Socket> openSessions(int count) throws IOException {
        byte[] handshake = ByteBuffer.allocate(48)
                .putInt(44)
                .putInt(16, 40_000)
                .putInt(28, 16)
                .array();
        List<Socket> asked = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            asked.add(connect(cluster.nodes().get(i % 3)));
            asked.getLast().getOutputStream().write(handshake);
        }
        List<Socket> sessions = new ArrayList<>();
        for (Socket socket : asked) {
            if (socket.getInputStream().readNBytes(40).length == 40) {
                sessions.add(socket);
            }
        }
        return sessions;
    }

    private static long appliedIndex() {
        return cluster.leader().status().orElseThrow().getAppliedIndex();
    }

    @Test
    void the_monitoring_commands_answer() throws IOException {
        assertThat(ask(cluster.leader(), "ruok")).isEqualTo("imok");
        assertThat(ask(cluster.leader(), "cons")).containsPattern(" /127.0.0.1:\\d+\\[1]\\(recved=");
        assertThat(ask(cluster.leader(), "envi")).contains("zookeeper.version=3.9.");
        await().atMost(MAX_WAIT).untilAsserted(() -> {
            assertThat(ask(cluster.leader(), "srvr")).contains("\nMode: leader\n");
            assertThat(ask(cluster.followers().getFirst(), "mntr")).contains("\nzk_server_state\tfollower\n");
        });
    }
}
