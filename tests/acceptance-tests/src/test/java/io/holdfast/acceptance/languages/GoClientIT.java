package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.resource.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The client for Go works as in production: with three nodes, TLS and a principal for one prefix.
 *
 * <p>The command {@code cause} of its {@link Driver} answers why the context of a lock has ended.
 */
@Tag("extended") // CI has ClientScenariosIT, and Ipv6IT with TLS
class GoClientIT {
    private static final int KILLS = 3;
    private static final int INCREMENTS = 40;

    private static ProtectedCluster cluster;
    private static String token;

    @TempDir
    Path folder;

    private final List<Driver> started = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path nodes) throws Exception {
        Driver.build();
        cluster = ProtectedCluster.start(nodes, 3, RealCluster.WITH_TLS);
        token = cluster.createPrincipal("shop", "acquire=go/", "watch=go/watched/");
    }

    @AfterEach
    void stopDrivers() {
        started.forEach(Driver::close);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Map<String, String> settings() {
        RealCluster nodes = cluster.nodes();
        String followersFirst = Stream.concat(nodes.followers().stream(), nodes.nodes().stream())
                .distinct()
                .map(NodeProcess::httpAddress)
                .collect(Collectors.joining(","));
        return Map.of(
                "HOLDFAST_ENDPOINTS",
                nodes.endpoints(),
                "HOLDFAST_HTTP_ENDPOINTS",
                followersFirst,
                "HOLDFAST_TLS_CA",
                nodes.authority().orElseThrow().toString(),
                "HOLDFAST_ACCESS_TOKEN",
                token,
                "TIMEOUT",
                "60");
    }

    private Driver driver(Kind kind, Map<String, String> settings) {
        started.add(new Driver(kind, settings));
        return started.getLast();
    }

    @Test
    void the_usual_forms_work_with_real_nodes_and_with_the_double() throws Exception {
        Map<String, String> atFollower = new HashMap<>(settings());
        atFollower.put(
                "HOLDFAST_HTTP_ENDPOINTS",
                cluster.nodes().followers().getFirst().httpAddress());
        String variables = atFollower.entrySet().stream()
                .map(it -> it.getKey() + "='" + it.getValue() + "' ")
                .collect(Collectors.joining());

        assertThat(Driver.shell(folder, variables + "'" + Driver.GO_PROGRAMS + "/tests.test' -test.run=^TestLocks"))
                .isEqualTo("PASS\n");
    }

    @Test
    void a_worker_that_was_frozen_for_15_s_finds_its_context_cancelled_and_its_write_refused() throws Exception {
        try (TestDatabase database = new TestDatabase();
                Connection connection = DriverManager.getConnection(database.address());
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE orders (id int PRIMARY KEY, state text, last_fencing_token bigint)");
            sql.execute("INSERT INTO orders (id) VALUES (42)");
            String url = database.address().replace("jdbc:", "").replace("localhost", "127.0.0.1");
            String write = "write go/frozen " + url + " 42";
            Driver worker = driver(Kind.GO, settings());
            Driver next = driver(Kind.JAVA, settings());
            assertThat(worker.call("begin go/frozen ttl=10")).isEqualTo("ok");
            assertThat(worker.call(write)).isEqualTo("ok");

            worker.signal("STOP");
            long frozen = System.nanoTime();
            String newerToken = next.call("lock go/frozen ttl=600");
            assertThat(next.call(write)).isEqualTo("ok");
            worker.send("cause go/frozen");
            Thread.sleep(Duration.ofSeconds(15).minusNanos(System.nanoTime() - frozen));
            worker.signal("CONT");

            assertThat(worker.answer()).isEqualTo("holdfast: go/frozen was lost: its lease was not renewed in time");
            assertThat(worker.call(write)).startsWith("StaleToken").endsWith("the newest one is " + newerToken);
            assertThat(worker.call("end go/frozen")).startsWith("LockLost");
            ResultSet row = sql.executeQuery("SELECT state FROM orders");
            assertThat(row.next() ? row.getString(1) : "no row").isEqualTo("java");
        }
    }

    @Test
    void holders_of_all_languages_never_overlap_through_kills_of_the_leader() throws Exception {
        List<Driver> all = Stream.concat(Stream.of(Kind.values()), Stream.of(Kind.GO))
                .map(kind -> driver(kind, settings()))
                .toList();
        Path counter = folder.resolve("counter");
        int increments = INCREMENTS * all.size();
        for (int kill = 0; kill < KILLS; kill++) {
            NodeProcess leader = cluster.nodes().leader();
            Files.writeString(counter, "0");
            all.forEach(it -> it.send("count go/counter " + counter + " " + INCREMENTS));
            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> Files.readString(counter).length() > 1);

            leader.kill();

            assertThat(Files.readString(counter)).as("the count at the kill").isNotEqualTo("" + increments);
            all.forEach(it -> assertThat(it.answer()).as("%s", it).isEqualTo("ok"));
            assertThat(counter).hasContent("" + increments);
            cluster.nodes().heal();
        }
        System.out.printf("%d increments by %s through %d kills%n", KILLS * increments, all, KILLS);
    }
}
