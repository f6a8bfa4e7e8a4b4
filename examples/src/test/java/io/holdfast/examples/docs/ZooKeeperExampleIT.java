package io.holdfast.examples.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.examples.mixed.FiveClients;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.statemachine.port.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Java example of docs/developers/zookeeper.md, and the example with five protocols, on a real node. */
@Timeout(300)
class ZooKeeperExampleIT {
    private static final FiveClients.Addresses ADDRESSES =
            new FiveClients.Addresses(free(), free(), free(), free(), free());

    private static Node node;

    private static String free() {
        return "127.0.0.1:" + Ports.free();
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(
                folder.resolve("node.yaml"),
                String.format(
                        Locale.ROOT,
                        """
                cluster: test
                node: n1
                data: data
                members: [{ id: n1, client: '%s', raft: '%s' }]
                bind: { redis: '%s', etcd: '%s', zookeeper: '%s', http: '%s' }
                """,
                        ADDRESSES.java(),
                        free(),
                        ADDRESSES.redis(),
                        ADDRESSES.etcd(),
                        ADDRESSES.zooKeeper(),
                        ADDRESSES.http()));
        node = Node.start(ConfigFile.load(file), reason -> {});
        try (CuratorFramework curator = connect()) {
            curator.start();
            curator.blockUntilConnected(); // the cluster has its feature level then
        }
    }

    private static CuratorFramework connect() {
        return CuratorFrameworkFactory.newClient(ADDRESSES.zooKeeper(), new RetryForever(50));
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
    }

    @Test
    void clients_of_five_protocols_take_one_lock_in_turn_with_growing_tokens() throws Exception {
        List<String> lines = new CopyOnWriteArrayList<>();

        FiveClients.run(ADDRESSES, lines::add);

        assertThat(lines)
                .map(line -> line.split(" ", 2)[0])
                .containsExactlyInAnyOrder("Redis", "etcd", "ZooKeeper", "HTTP", "Java");
        assertThat(lines)
                .map(line -> Long.valueOf(line.substring(line.lastIndexOf(' ') + 1)))
                .isSorted();
    }

    @Test
    void a_curator_program_writes_with_its_fencing_token() throws Exception {
        try (CuratorFramework curator = connect();
                Connection database = DriverManager.getConnection("jdbc:h2:mem:")) {
            curator.start();
            database.createStatement().execute("""
                    CREATE TABLE orders (id int, status varchar, last_fencing_token bigint);
                    INSERT INTO orders VALUES (42, 'new', null)""");

            ship(curator, database);
            long first = storedToken(database);
            ship(curator, database);

            assertThat(first).isPositive().isLessThan(storedToken(database));
        }
    }

    private static long storedToken(Connection database) throws Exception {
        try (ResultSet row = database.createStatement().executeQuery("SELECT last_fencing_token FROM orders")) {
            row.next();
            return row.getLong(1);
        }
    }

    private static void ship(CuratorFramework curator, Connection database) throws Exception {
        // docs:begin token
        var lock = new InterProcessMutex(curator, "/orders/42") {
            long token() throws Exception {
                // Throws NoNodeException if the lock is lost already.
                Stat stat = new Stat();
                curator.getData().storingStatIn(stat).forPath(getLockPath());
                return stat.getMzxid();
            }
        };
        lock.acquire();
        try {
            FencedUpdate.of("orders").set("status = 'shipped'").where("id = ?").overwrite(database, lock.token(), 42);
        } finally {
            lock.release();
        }
        // docs:end
    }
}
