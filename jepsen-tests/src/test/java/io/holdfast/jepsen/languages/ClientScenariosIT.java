package io.holdfast.jepsen.languages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.languages.Driver.Kind;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.resource.TestDatabase;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The clients for Python, with threads and with asyncio, and for Node.js run the same scenarios on three real nodes.
 *
 * <p>A {@link Driver} has these commands, whose first argument is a lock name: {@code lock}, {@code try},
 * {@code release}, {@code elect}, {@code leader}, {@code check}, {@code held}, {@code await-loss}; {@code queue} starts
 * a wait, and {@code granted} or {@code cancel} ends it; {@code count} increments a file under the lock; {@code fail}
 * throws under it; {@code work} reports progress for some seconds, and {@code block} blocks its thread; {@code write}
 * is a fenced update; {@code many} takes many locks, and {@code all-held} counts them; {@code fork}.
 *
 * <p>{@code -Dclients.long=true} holds 1,000 locks for 2 minutes.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClientScenariosIT {
    private static final String TOKEN = "\\d+";
    private static final Map<NodeProcess, String> HTTP = new HashMap<>();

    private static RealCluster cluster;
    private static TestDatabase database;

    @TempDir
    Path folder;

    private final List<Driver> started = new ArrayList<>();
    private final WireClient wire = new WireClient(() -> cluster.leader().wire());

    @BeforeAll
    static void start() throws Exception {
        run(Driver.INTEGRATIONS.resolve("node"), "npm run --silent build");
        Path nodes = Path.of("target", "clusters", "languages-" + System.currentTimeMillis());
        cluster = RealCluster.prepare(nodes.toAbsolutePath(), 3, ClassArchive.quickJava());
        for (NodeProcess node : cluster.nodes()) {
            HTTP.put(node, "127.0.0.1:" + Ports.free());
            String config = Files.readString(node.config());
            Files.writeString(node.config(), config.replace("bind:\n", "bind:\n  http: " + HTTP.get(node) + "\n"));
        }
        database = new TestDatabase();
        execute("CREATE TABLE orders (id int PRIMARY KEY, state text, last_fencing_token bigint DEFAULT 0)");
        execute("INSERT INTO orders (id) VALUES (0), (1), (2), (42)");
    }

    @BeforeEach
    void heal() {
        cluster.heal();
    }

    @AfterEach
    void stopDrivers() {
        started.forEach(Driver::close);
    }

    @AfterAll
    static void stop() {
        try (RealCluster nodes = cluster;
                TestDatabase server = database) {
            assertThat(nodes.complaints()).isEmpty();
        }
    }

    private static void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(database.address());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static String databaseUrl() {
        return database.address().replace("jdbc:", "").replace("localhost", "127.0.0.1");
    }

    /** {@return the addresses of all nodes, with the one that a client uses first at the beginning} */
    private static String endpoints(NodeProcess first) {
        return Stream.concat(Stream.of(first), cluster.nodes().stream())
                .distinct()
                .map(HTTP::get)
                .collect(Collectors.joining(","));
    }

    private Driver driver(Kind kind, String endpoints, int timeoutSeconds) {
        started.add(new Driver(kind, Map.of("HOLDFAST_HTTP_ENDPOINTS", endpoints, "TIMEOUT", "" + timeoutSeconds)));
        return started.getLast();
    }

    private List<Driver> drivers(NodeProcess first, int timeoutSeconds) {
        return Stream.of(Kind.values())
                .map(kind -> driver(kind, endpoints(first), timeoutSeconds))
                .toList();
    }

    private List<Driver> drivers() {
        return drivers(cluster.followers().getFirst(), 60);
    }

    /** Sends a command to all drivers at the same time, and checks their answers with a regular expression. */
    private static List<String> all(List<Driver> drivers, String command, String expected) {
        drivers.forEach(it -> it.send(command));
        return answers(drivers, command, expected);
    }

    private static List<String> answers(List<Driver> drivers, String command, String expected) {
        List<String> answers = drivers.stream().map(Driver::answer).toList();
        assertThat(answers).as("%s in %s", command, drivers).allMatch(it -> it.matches(expected), expected);
        return answers;
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(20))
                .until(condition);
    }

    private int waiters(String name) {
        return wire.look(name).map(it -> it.getWaiterCount()).orElse(0);
    }

    private static String run(Path directory, String script) throws Exception {
        Process shell = new ProcessBuilder("bash", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        assertThat(shell.waitFor()).as("%s%n%s", script, output).isZero();
        return output;
    }

    @Test
    void all_kinds_of_locks_work_and_errors_name_their_cause() {
        List<Driver> all = drivers();

        all(all, "lock readers shared=true", TOKEN);
        all(all, "try readers", "none");
        all(all, "lock readers wait=0.2", "NotAcquired false: readers was not granted in time");
        assertThat(all(all, "try gpus capacity=5 permits=2", TOKEN + "|none")).containsOnlyOnce("none");
        all(all, "lock gpus", "HoldfastError false: gpus is in use as a semaphore with capacity 5");
        all(all, "lock x ttl=0.01", "InvalidArgument false: ttl(Ms)? is .*; it must be a number of .* from .*");
        all(all, "lock " + "x".repeat(513), "InvalidArgument false: .*name.*512.*");
        for (Driver driver : all) {
            String name = "a&b=c+d/%20#?é" + driver.kind;
            assertThat(driver.call("leader " + name)).isEqualTo("none");
            String token = driver.call("elect " + name + " host:80");
            assertThat(driver.call("leader " + name)).isEqualTo("host:80 " + token);
            assertThat(driver.call("check " + name + " " + token)).isEqualTo("true");
            assertThat(driver.call("release " + name)).isEqualTo("ok");
            assertThat(driver.call("check " + name + " " + token)).isEqualTo("false");
        }
    }

    @Test
    void a_holder_keeps_its_lock_and_a_waiter_its_place_while_their_node_is_frozen() {
        NodeProcess own = cluster.followers().getFirst();
        List<Driver> holders = drivers(own, 60);
        List<Driver> waiters = drivers(own, 60);
        all(holders, "lock frozen-node* ttl=8", TOKEN);
        all(waiters, "queue frozen-node* ttl=8", "ok");
        await(() -> waiters.stream().allMatch(it -> waiters(it.own("frozen-node")) == 1));
        long queuedAt =
                wire.look("frozen-node-NODE").orElseThrow().getWaiters(0).getLogIndex();

        own.pause();

        all(holders, "work frozen-node* 9", "true");
        assertThat(wire.look("frozen-node-NODE").orElseThrow().getWaiters(0).getLogIndex())
                .isEqualTo(queuedAt);
        all(holders, "release frozen-node*", "ok");
        all(waiters, "granted frozen-node*", TOKEN);
    }

    @Test
    void the_database_refuses_the_late_write_of_a_frozen_holder() throws Exception {
        List<Driver> holders = drivers();
        List<Driver> next = drivers();
        all(holders, "lock frozen* ttl=3", TOKEN);
        for (Driver holder : holders) {
            holder.signal("STOP");
        }
        all(next, "lock frozen*", TOKEN);

        for (int i = 0; i < holders.size(); i++) {
            String write = "write frozen* " + databaseUrl() + " " + i;
            assertThat(next.get(i).call(write)).as("changed rows").isEqualTo("1");
            holders.get(i).send("held frozen*");
            holders.get(i).signal("CONT");
            assertThat(holders.get(i).answer()).isEqualTo("false");
            assertThat(holders.get(i).call(write)).as("changed rows").isEqualTo("0");
        }

        all(holders, "release frozen*", "LockLost false: .* was not renewed in time");
        all(next, "release frozen*", "ok");
    }

    @Test
    void a_request_whose_reply_was_lost_has_one_effect() throws IOException {
        for (Kind kind : Kind.values()) {
            try (ReplyDropper proxy = new ReplyDropper(
                    URI.create("//" + HTTP.get(cluster.leader())).getPort())) {
                Driver driver = driver(kind, proxy.address(), 60);

                assertThat(driver.call("try lost-reply ttl=600")).matches(TOKEN);
                assertThat(driver.call("release lost-reply")).isEqualTo("ok");

                assertThat(proxy.hasDroppedBoth()).isTrue();
                assertThat(wire.look("lost-reply")).isEmpty();
            }
        }
    }

    @Test
    void a_cancelled_wait_and_ctrl_c_leave_the_queue() throws Exception {
        List<Driver> all = drivers();
        assertThat(driver(Kind.NODE, endpoints(cluster.leader()), 60).call("lock busy ttl=600"))
                .matches(TOKEN);
        all(all, "queue busy ttl=600", "ok");
        await(() -> waiters("busy") == all.size());

        all(all, "cancel busy", "ok");
        assertThat(waiters("busy")).isZero();

        all(all, "lock interrupted* ttl=600", TOKEN);
        all.forEach(it -> it.send("lock busy ttl=600"));
        await(() -> waiters("busy") == all.size());
        for (Driver driver : all) {
            driver.signal("INT");
            assertThat(driver.awaitExit()).isEqualTo(130);
            assertThat(wire.look(driver.own("interrupted"))).isEmpty();
        }
        assertThat(waiters("busy")).isZero();
    }

    @Test
    void an_error_and_the_end_of_the_program_release_the_lock() throws Exception {
        List<Driver> all = drivers();

        all(all, "fail failed", "failed: .*");
        assertThat(wire.look("failed")).isEmpty();

        all(all, "lock forgotten* ttl=600", TOKEN);
        for (Driver driver : all) {
            driver.endInput();
            assertThat(driver.awaitExit()).isZero();
            assertThat(wire.look(driver.own("forgotten"))).isEmpty();
        }
    }

    @Test
    void the_child_of_a_fork_neither_holds_nor_releases_the_lock_of_its_parent() {
        Driver parent = driver(Kind.THREADS, endpoints(cluster.leader()), 60);
        String token = parent.call("lock forked ttl=600");

        assertThat(parent.call("fork forked")).as("exit code of the child").isEqualTo("7");

        assertThat(wire.look("forked/child")).isEmpty();
        assertThat(parent.call("check forked " + token)).isEqualTo("true");
        assertThat(parent.call("release forked")).isEqualTo("ok");
    }

    @Test
    void a_hung_worker_a_blocked_event_loop_and_a_revoked_holder_lose_their_locks() throws Exception {
        List<Driver> all = drivers();
        List<String> tokens = all(all, "lock revoked* ttl=15", TOKEN);
        try (HttpClient http = HttpClient.newHttpClient()) {
            for (int i = 0; i < all.size(); i++) {
                String body = "{'name': '%s', 'ifToken': '%s', 'grace': '9s', 'reason': 'test'}"
                        .formatted(all.get(i).own("revoked"), tokens.get(i));
                HttpRequest revoke = HttpRequest.newBuilder(
                                URI.create("http://" + HTTP.get(cluster.leader()) + "/v1/lock/revoke"))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                        .build();
                assertThat(http.send(revoke, HttpResponse.BodyHandlers.ofString())
                                .body())
                        .contains("notice");
            }
        }
        all(all, "lock hung* ttl=4 progress_within=2", TOKEN);
        all(all, "work hung* 5", "true");
        all(all, "lock blocked* ttl=4", TOKEN);

        // Python renews in a thread. Node.js cannot, and knows it before any timer has run.
        assertThat(all(all, "block blocked* 5", ".*")).containsExactly("true", "true", "false");

        all(all, "await-loss hung*", "ok");
        all(all, "release hung*", "LockLost false: .* no progress");
        all(all, "await-loss revoked*", "ok");
        all(all, "release revoked*", "LockLost false: .* (was revoked|has ended it)");
    }

    @Test
    void many_locks_need_few_threads_and_connections() throws IOException {
        boolean isLong = Boolean.getBoolean("clients.long");
        int locks = isLong ? 1_000 : 60;
        List<Driver> all = drivers(cluster.leader(), 60);

        all(all, "many many* " + locks + " ttl=10", "ok");
        all(all, "work many*/0 " + (isLong ? 120 : 4), "true");

        all(all, "all-held many", "" + locks);
        for (Driver driver : all) {
            System.out.println(driver + ": " + driver.count("task") + " threads, " + driver.count("fd") + " files");
            assertThat(driver.count("task")).isLessThan(20);
            assertThat(driver.count("fd")).isLessThan(40);
            assertThat(wire.look(driver.own("many") + "/0")).isPresent();
        }
    }

    @Test
    void the_examples_of_the_manual_run_with_the_installed_packages() throws Exception {
        String variables = "export HOLDFAST_HTTP_ENDPOINTS=" + endpoints(cluster.leader()) + " DATABASE_URL='"
                + databaseUrl() + "' from=" + Driver.INTEGRATIONS + " python=" + Driver.PYTHON + "\n";
        String examples = """
                PYTHONPATH=site $python -B $from/python/examples/fenced_update.py
                node fenced-update.mjs
                """;

        assertThat(run(folder, variables + """
                cp -r $from/python source
                $python -m build --wheel --no-isolation --outdir . source >build.log 2>&1 || { cat build.log; exit 1; }
                $python -m pip install -q --no-index --disable-pip-version-check --target site ./*.whl 2>pip.log
                test -f site/holdfast/py.typed
                export npm_config_update_notifier=false
                echo {} >package.json
                npm install --silent --offline --no-audit "./$(npm pack --silent $from/node)"
                test -f node_modules/holdfast/target/src/index.d.ts
                ln -s $from/node/node_modules/pg node_modules/
                cp $from/node/target/tests/examples/fenced-update.js fenced-update.mjs
                """ + examples)).isEqualTo("paid\npaid\n");

        assertThat(run(folder, variables + "PYTHONPATH=site $python -B $from/python/examples/election.py"))
                .contains("worker-7:8080", "starting report");

        execute("UPDATE orders SET last_fencing_token = " + Long.MAX_VALUE + " WHERE id = 42");
        assertThat(run(folder, variables + examples)).isEqualTo("refused: the lock has a newer holder\n".repeat(2));
    }

    /** The last one, so that no node has to start again. */
    @Test
    @Order(Order.DEFAULT + 1)
    void clients_survive_the_death_of_the_leader_and_lose_their_locks_without_a_majority() throws IOException {
        NodeProcess leader = cluster.leader();
        List<Driver> all = drivers(leader, 60);
        Path counter = Files.writeString(folder.resolve("counter"), "0");
        all(all, "lock kept* ttl=12", TOKEN);
        all.forEach(it -> it.send("count counter " + counter + " 50"));
        await(() -> Files.readString(counter).length() > 1);

        leader.kill();

        answers(all, "count", "ok");
        assertThat(counter).hasContent("150");
        all(all, "held kept*", "true");
        List<Driver> impatient = drivers(cluster.leader(), 1);

        cluster.followers().getFirst().kill();

        all(impatient, "try no-majority*", "Unavailable (true|false): no node answers \\(http.*");
        all(all, "await-loss kept*", "ok");
        all(all, "held kept*", "false");
    }
}
