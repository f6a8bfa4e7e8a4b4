package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.PermissionInfo;
import io.holdfast.guard.PostgresFence;
import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.resource.TestDatabase;
import io.holdfast.support.Checkout;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.Lock;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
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
import java.util.Optional;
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
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/**
 * The clients for Java, for Python with threads and with asyncio, for Node.js and for Go run the same scenarios on
 * three real nodes. A test whose name begins with {@code all_clients} is a safety rule that each of the five must keep.
 *
 * <p>A {@link Driver} has these commands, whose first argument is a lock name: {@code lock}, {@code try},
 * {@code release}, {@code elect}, {@code leader}, {@code check}, {@code held}, {@code await-loss}; {@code queue} starts
 * a wait, and {@code granted} or {@code cancel} ends it; {@code count} increments a file under the lock; {@code fail}
 * throws under it; {@code work} reports progress for some seconds, and {@code block} blocks its thread; {@code write}
 * is a fenced update; {@code many} takes many locks, and {@code all-held} counts them; {@code lock-all} takes two as
 * one; {@code await-notice}, {@code remaining}; {@code crowd} starts many waits, and {@code burst} takes many free
 * locks at once; {@code begin} and {@code end} are the two ends of a block; {@code close}, {@code fork}.
 *
 * <p>{@code -Dclients.long=true} holds 1,000 locks for 2 minutes.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@OnSharedCluster
class ClientScenariosIT {
    private static final String TOKEN = "\\d+";
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private static RealCluster otherCluster;
    private static TestDatabase database;

    @TempDir
    Path folder;

    private RealCluster cluster;
    private final List<Driver> started = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        Driver.build();
        otherCluster = startOneNode();
        database = new TestDatabase();
        execute("CREATE TABLE orders (id int PRIMARY KEY, state text)");
        execute("INSERT INTO orders (id) VALUES (0), (1), (2), (3), (4), (42)");
        execute(Files.readAllLines(Checkout.file("docs/developers/guard-reference.md")).stream()
                .filter(line -> line.startsWith("ALTER TABLE tickets ADD COLUMN"))
                .findFirst()
                .orElseThrow()
                .replace("tickets", "orders"));
        execute(PostgresFence.ddl());
    }

    private static RealCluster startOneNode() {
        Path nodes = Path.of("target", "clusters", "languages-" + System.currentTimeMillis());
        return RealCluster.start(nodes.toAbsolutePath(), 1, ClassArchive.quickJava(), RealCluster.WITH_HTTP_PORT);
    }

    @BeforeEach
    void use(RealCluster shared) {
        cluster = shared;
    }

    @AfterEach
    void stopDrivers() {
        started.forEach(Driver::close);
    }

    @AfterAll
    static void stop() {
        otherCluster.close();
        database.close();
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

    /** {@return all nodes, with the one that a client uses first at the beginning} */
    private List<NodeProcess> from(NodeProcess first) {
        return Stream.concat(Stream.of(first), cluster.nodes().stream())
                .distinct()
                .toList();
    }

    private static Map<String, String> settings(List<NodeProcess> nodes, int timeoutSeconds) {
        return new HashMap<>(Map.of(
                "HOLDFAST_ENDPOINTS",
                nodes.stream()
                        .map(it -> it.address().host() + ":" + it.address().clientPort())
                        .collect(Collectors.joining(",")),
                "HOLDFAST_HTTP_ENDPOINTS",
                nodes.stream().map(NodeProcess::httpAddress).collect(Collectors.joining(",")),
                "TIMEOUT",
                Integer.toString(timeoutSeconds)));
    }

    private Map<String, String> settings() {
        return settings(from(cluster.followers().getFirst()), 60);
    }

    private static Map<String, String> settings(CountingProxy proxy) {
        return settings(proxy.address(), proxy.address());
    }

    private static Map<String, String> settings(String grpc, String http) {
        return Map.of("HOLDFAST_ENDPOINTS", grpc, "HOLDFAST_HTTP_ENDPOINTS", http, "TIMEOUT", "60");
    }

    private Driver driver(Kind kind, Map<String, String> settings) {
        started.add(new Driver(kind, settings));
        return started.getLast();
    }

    private List<Driver> allClients(Map<String, String> settings) {
        return Stream.of(Kind.values()).map(kind -> driver(kind, settings)).toList();
    }

    private List<Driver> httpClients() {
        return Stream.of(Kind.THREADS, Kind.ASYNCIO, Kind.NODE, Kind.GO)
                .map(kind -> driver(kind, settings()))
                .toList();
    }

    private static HoldfastClient connect(RealCluster to) {
        return HoldfastClient.builder()
                .endpoints(List.of(to.endpoints().split(",", -1)))
                .timeout(MINUTE)
                .build();
    }

    /** Waits until the time that is left of a lock has grown in each driver. */
    private void awaitRenewal(List<Driver> drivers, String name) {
        Map<Driver, Long> least = new HashMap<>();
        List<Driver> open = new ArrayList<>(drivers);
        await(() -> {
            open.removeIf(driver -> {
                long left = Long.parseLong(driver.call("remaining " + name));
                assertThat(left).as("ms left of %s in %s", name, driver).isPositive();
                return left > least.merge(driver, left, Math::min);
            });
            return open.isEmpty();
        });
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
        Awaitility.await().atMost(MINUTE).pollInterval(Duration.ofMillis(20)).until(condition);
    }

    private int waiters(String name) {
        return look(name).map(it -> it.getWaiterCount()).orElse(0);
    }

    /** {@return the lock as the leader has it, if it is in use} */
    private Optional<Lock> look(String name) {
        GetLockRequest request = GetLockRequest.newBuilder().setName(name).build();
        GetLockResponse answer = Awaitility.await("an answer of the leader")
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .ignoreException(StatusRuntimeException.class)
                .until(
                        () -> cluster.leader()
                                .wire()
                                .locks(Duration.ofSeconds(10))
                                .getLock(request),
                        any -> true);
        return answer.hasLock() ? Optional.of(answer.getLock()) : Optional.empty();
    }

    private String run(String script) throws Exception {
        String endpoints = settings().get("HOLDFAST_HTTP_ENDPOINTS");
        return Driver.shell(
                folder,
                "export HOLDFAST_HTTP_ENDPOINTS=" + endpoints + " DATABASE_URL='" + databaseUrl() + "'\n" + script);
    }

    @Test
    void all_kinds_of_locks_work_and_errors_name_their_cause() {
        List<Driver> all = httpClients();

        all(all, "lock readers shared=true", TOKEN);
        all(all, "try readers", "none");
        all(all, "lock readers wait=0.2", "NotAcquired false: readers was not granted in time(; it is locked by .*)?");
        assertThat(all(all, "try gpus capacity=7 permits=2", TOKEN + "|none")).containsOnlyOnce("none");
        all(all, "lock gpus", "HoldfastError false: gpus is in use as a semaphore with capacity 7");
        all(
                all,
                "lock x ttl=0.01",
                "InvalidArgument false: (ttl|ttlMs|TTL) is .*; it must be a (number of .*|duration) from .*");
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
    void all_clients_keep_a_lock_and_a_place_in_the_queue_while_their_node_is_frozen() {
        NodeProcess own = cluster.followers().getFirst();
        List<Driver> holders = allClients(settings(from(own), 60));
        List<Driver> waiters = allClients(settings(from(own), 60));
        all(holders, "lock frozen-node* ttl=8", TOKEN);
        all(waiters, "queue frozen-node* ttl=8", "ok");
        await(() -> waiters.stream().allMatch(it -> waiters(it.own("frozen-node")) == 1));
        long queuedAt = look("frozen-node-NODE").orElseThrow().getWaiters(0).getLogIndex();

        own.pause();

        all(holders, "work frozen-node* 9", "true");
        assertThat(look("frozen-node-NODE").orElseThrow().getWaiters(0).getLogIndex())
                .isEqualTo(queuedAt);
        all(holders, "release frozen-node*", "ok");
        all(waiters, "granted frozen-node*", TOKEN);
    }

    @Test
    void all_clients_see_their_loss_after_a_freeze_and_the_database_refuses_their_late_write() throws Exception {
        List<Driver> holders = allClients(settings());
        List<Driver> next = allClients(settings());
        for (Driver holder : holders) {
            assertThat(holder.call("lock frozen* ttl=3")).matches(TOKEN);
            holder.signal("STOP");
        }

        for (int i = 0; i < holders.size(); i++) {
            Driver holder = holders.get(i);
            Driver inOtherLanguage = next.get((i + 2) % next.size());
            String write = "write " + holder.own("frozen") + " " + databaseUrl() + " " + i;
            assertThat(inOtherLanguage.call("lock " + holder.own("frozen") + " ttl=600"))
                    .matches(TOKEN);
            assertThat(inOtherLanguage.call(write)).isEqualTo("ok");
            holder.send("held frozen*");
            holder.signal("CONT");
            assertThat(holder.answer()).isEqualTo("false");
            assertThat(holder.call(write)).startsWith("StaleToken false: ");
        }

        all(
                holders,
                "release frozen*",
                "LockLost false: .* (was not renewed in time|could not be renewed before its deadline)");
        for (int i = 0; i < holders.size(); i++) {
            assertThat(next.get((i + 2) % next.size())
                            .call("release " + holders.get(i).own("frozen")))
                    .isEqualTo("ok");
        }
    }

    @Test
    void all_clients_refuse_addresses_of_two_clusters() {
        List<NodeProcess> mixed = new ArrayList<>(otherCluster.nodes());
        mixed.addAll(cluster.nodes());

        all(allClients(settings(mixed, 60)), "try mixed*", ".*name the nodes of one cluster only.*");
    }

    @Test
    void a_node_refuses_an_http_request_for_another_cluster() throws Exception {
        assertThat(run("""
                curl -s ${HOLDFAST_HTTP_ENDPOINTS%%,*}/v1/lock/acquire -H 'Holdfast-Cluster-Id: other' \\
                  -H 'Content-Type: application/json' -d '{"name": "foreign", "owner": "me"}'
                """)).contains("OTHER_CLUSTER");
        assertThat(look("foreign")).isEmpty();
    }

    @Test
    void all_clients_get_the_notice_of_a_revocation_and_lose_a_set_with_one_of_its_locks() throws Exception {
        List<Driver> all = allClients(settings());
        List<String> tokens = all(all, "lock-all set* set*/b ttl=15", TOKEN);
        try (HoldfastClient operator = connect(cluster)) {
            for (Duration grace : List.of(Duration.ofMinutes(10), Duration.ZERO)) {
                for (int i = 0; i < all.size(); i++) {
                    String name = all.get(i).own("set") + "/b";
                    var unused = operator.holds().revoke(name, Long.parseLong(tokens.get(i)), grace, "repair", "ops");
                }
                all(all, "await-notice set*", "repair");
                if (grace.isPositive()) {
                    all(all, "held set*", "true");
                }
            }
        }

        all(all, "await-loss set*", "ok");
        all(all, "release set*", "LockLost false: .*");
        all.forEach(it -> assertThat(look(it.own("set"))).isEmpty());
    }

    @Test
    void all_clients_renew_a_lock_although_the_renewal_of_another_one_is_refused() throws Exception {
        // The first token makes a cluster refuse all clients without one.
        try (RealCluster withTokens = startOneNode();
                HoldfastClient operator = connect(withTokens)) {
            AccessAdmin access = operator.admin().access();
            PermissionInfo kept = PermissionInfo.parse("acquire=kept");
            access.setPermissions("shop", List.of(kept, PermissionInfo.parse("acquire=refused")));
            Map<String, String> settings = settings(withTokens.nodes(), 60);
            settings.put("HOLDFAST_ACCESS_TOKEN", access.addToken("shop"));
            List<Driver> all = allClients(settings);
            all(all, "lock refused* ttl=15", TOKEN);
            all(all, "lock kept* ttl=15", TOKEN);

            access.setPermissions("shop", List.of(kept));

            awaitRenewal(all, "kept*");
        }
    }

    @Test
    void all_clients_renew_their_locks_while_many_calls_wait() {
        assertThat(driver(Kind.NODE, settings()).call("many crowded 80 ttl=600"))
                .isEqualTo("ok");
        List<Driver> all = allClients(settings());
        all(all, "lock beside* ttl=15", TOKEN);

        all(all, "crowd crowded 80", "ok");

        await(() -> waiters("crowded/79") == all.size());
        awaitRenewal(all, "beside*");
        for (Driver driver : all) {
            // Each waiter has a connection, and with asyncio a thread.
            await(() -> driver.sockets() < 80 + 75 && (driver.kind != Kind.ASYNCIO || driver.count("task") < 80 + 60));
        }
    }

    @Test
    void all_clients_serve_many_new_callers_with_few_status_requests_and_connections() throws Exception {
        NodeProcess node = otherCluster.leader();
        for (Kind kind : Kind.values()) {
            try (CountingProxy proxy = CountingProxy.of(node, kind)) {
                long before = grpcStatusRequests(node);

                assertThat(driver(kind, settings(proxy)).call("burst burst* 500"))
                        .isEqualTo("500");

                long asked = kind == Kind.JAVA ? grpcStatusRequests(node) - before : proxy.httpStatusRequests();
                System.out.println(kind + ": " + asked + " status requests, " + proxy.connections() + " connections");
                assertThat(asked).as("status requests of %s", kind).isBetween(1L, 20L);
                // The limit is 64. On a slow machine, attempts time out, and their connections are replaced.
                assertThat(proxy.connections()).as("connections of %s", kind).isLessThan(250);
            }
        }
    }

    @Test
    void all_clients_replace_a_new_connection_that_stays_silent() throws Exception {
        List<CountingProxy> proxies = new ArrayList<>();
        try {
            List<Driver> all = new ArrayList<>();
            for (Kind kind : Kind.values()) {
                proxies.add(CountingProxy.of(otherCluster.leader(), kind));
                all.add(driver(kind, settings(proxies.getLast())));
            }
            all(all, "lock silent* ttl=24", TOKEN);
            for (CountingProxy proxy : proxies) {
                proxy.loseBackend();
            }
            awaitRenewal(all, "silent*");
        } finally {
            for (CountingProxy proxy : proxies) {
                proxy.close();
            }
        }
    }

    /** A node keeps a waiting request open for 3 s or more. That time must not count as a time without a leader. */
    @Test
    void all_clients_keep_waiting_through_an_outage_that_is_shorter_than_their_timeout() throws IOException {
        try (CountingProxy grpc = CountingProxy.of(cluster.leader(), Kind.JAVA);
                CountingProxy http = CountingProxy.of(cluster.leader(), Kind.NODE)) {
            Map<String, String> viaProxy = new HashMap<>(settings(grpc.address(), http.address()));
            viaProxy.put("TIMEOUT", "10");
            List<Driver> holders = allClients(settings());
            List<Driver> waiters = allClients(viaProxy);
            all(holders, "lock outage* ttl=60", TOKEN);
            all(waiters, "queue outage* ttl=60", "ok");
            await(() -> waiters.stream().allMatch(it -> waiters(it.own("outage")) == 1));

            all(holders, "work outage* 3", "true");
            grpc.goDown(Duration.ofSeconds(7));
            http.goDown(Duration.ofSeconds(7));

            all(holders, "work outage* 11", "true");
            all(holders, "release outage*", "ok");
            all(waiters, "granted outage*", TOKEN);
        }
    }

    /** Near a node, an attempt to renew gets at most a quarter of the TTL, which is less than this round trip. */
    @Test
    void all_clients_keep_a_short_lease_at_a_distant_node() {
        onBusyMachine(name -> {
            try (CountingProxy grpc = CountingProxy.of(otherCluster.leader(), Kind.JAVA);
                    CountingProxy http = CountingProxy.of(otherCluster.leader(), Kind.NODE)) {
                Stream.of(grpc, http).forEach(it -> it.setRoundTrip(Duration.ofMillis(1_300)));
                List<Driver> holders = allClients(settings(grpc.address(), http.address()));

                all(holders, "lock " + name + " ttl=5", TOKEN);

                awaitRenewal(holders, name);
            }
        });
    }

    /** Seven of the first round trips are longer than the rest of the lease at its first renewal. */
    @Test
    void all_clients_have_time_for_a_second_node_after_a_slow_start() {
        onBusyMachine(name -> {
            for (Kind kind : Kind.values()) {
                try (CountingProxy first = CountingProxy.of(otherCluster.leader(), kind);
                        CountingProxy second = CountingProxy.of(otherCluster.leader(), kind)) {
                    Stream.of(first, second).forEach(it -> it.setRoundTrip(Duration.ofMillis(400)));
                    String both = first.address() + "," + second.address();
                    List<Driver> holder = List.of(driver(kind, settings(both, both)));
                    all(holder, "lock " + name + " ttl=4", TOKEN);

                    first.setRoundTrip(Duration.ofHours(1));
                    second.setRoundTrip(Duration.ZERO);

                    awaitRenewal(holder, name);
                }
            }
        });
    }

    /**
     * Repeats a scenario with new lock names until it passes, because any pause of the machine can end a short lease.
     */
    private void onBusyMachine(ThrowingConsumer<String> scenario) {
        Awaitility.await()
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .atMost(MINUTE.multipliedBy(2))
                .untilAsserted(() -> {
                    stopDrivers();
                    started.clear();
                    scenario.accept("short-" + System.nanoTime() + "*");
                });
    }

    private static long grpcStatusRequests(NodeProcess node) throws IOException {
        try (InputStream metrics =
                URI.create("http://" + node.httpAddress() + "/metrics").toURL().openStream()) {
            return new String(metrics.readAllBytes(), UTF_8)
                    .lines()
                    .filter(it -> it.startsWith("grpc_server_processing_duration_seconds_count"))
                    .filter(it -> it.contains("GetNodeStatus"))
                    .mapToLong(it -> (long) Double.parseDouble(it.substring(it.lastIndexOf(' ') + 1)))
                    .sum();
        }
    }

    @Test
    void all_clients_leave_the_queue_when_cancelled_and_keep_the_lock_of_running_work_when_closed() {
        List<Driver> all = allClients(settings());
        all(all, "begin working*", "ok");
        all(all, "lock without-block* ttl=600", TOKEN);
        all(all, "queue working-NODE ttl=600", "ok");
        await(() -> waiters("working-NODE") == all.size());
        all(all, "cancel working-NODE", "ok");
        await(() -> waiters("working-NODE") == 0);

        all(all, "close", "ok");

        all(all, "held working*", "false");
        all.forEach(it -> assertThat(look(it.own("working"))).isPresent());
        all(all, "await-loss working*", "ok");
        all(all, "held without-block*", "false");
        // The Java client has no connection left, so its leases expire.
        List<Driver> releasing = all.subList(1, all.size());
        releasing.forEach(it -> assertThat(look(it.own("without-block"))).isEmpty());
        all(releasing, "end working*", "LockLost false: .*closed");
        releasing.forEach(it -> assertThat(look(it.own("working"))).isEmpty());
    }

    @Test
    void the_usual_forms_work_in_python_with_real_nodes_and_with_the_double() throws Exception {
        run("$python $from/python/tests/forms.py; cd $from/python/examples; $python -m unittest unit_test");
    }

    @Test
    void the_usual_forms_and_the_guards_work_in_node() throws Exception {
        run("cd $from/node; node target/tests/test/forms.js");
    }

    @Test
    void a_request_whose_reply_was_lost_has_one_effect() throws IOException {
        for (Kind kind : List.of(Kind.THREADS, Kind.ASYNCIO, Kind.NODE, Kind.GO)) {
            try (ReplyDropper proxy = new ReplyDropper(
                    URI.create("//" + cluster.leader().httpAddress()).getPort())) {
                Driver driver = driver(kind, Map.of("HOLDFAST_HTTP_ENDPOINTS", proxy.address()));

                assertThat(driver.call("try lost-reply ttl=600")).matches(TOKEN);
                assertThat(driver.call("release lost-reply")).isEqualTo("ok");

                assertThat(proxy.hasDroppedBoth()).isTrue();
                assertThat(look("lost-reply")).isEmpty();
            }
        }
    }

    @Test
    void a_cancelled_wait_and_ctrl_c_leave_the_queue() throws Exception {
        List<Driver> all = httpClients();
        assertThat(driver(Kind.NODE, settings()).call("lock busy ttl=600")).matches(TOKEN);
        all(all, "queue busy ttl=600", "ok");
        await(() -> waiters("busy") == all.size());

        all(all, "cancel busy", "ok");
        assertThat(waiters("busy")).isZero();

        all(all, "begin interrupted*", "ok");
        all.forEach(it -> it.send("lock busy ttl=600"));
        await(() -> waiters("busy") == all.size());
        for (Driver driver : all) {
            driver.signal("INT");
            assertThat(driver.awaitExit()).isEqualTo(130);
            assertThat(look(driver.own("interrupted"))).isPresent();
        }
        assertThat(waiters("busy")).isZero();
    }

    @Test
    void an_error_in_a_block_releases_its_lock_and_the_end_of_the_program_those_without_a_block() throws Exception {
        List<Driver> all = httpClients();

        all(all, "fail failed", "failed: .*");
        assertThat(look("failed")).isEmpty();

        all(all, "lock forgotten* ttl=600", TOKEN);
        all(all, "begin unfinished*", "ok");
        for (Driver driver : all) {
            driver.endInput();
            assertThat(driver.awaitExit()).isZero();
            assertThat(look(driver.own("forgotten"))).isEmpty();
            assertThat(look(driver.own("unfinished"))).isPresent();
        }
    }

    @Test
    void the_child_of_a_fork_neither_holds_nor_releases_the_lock_of_its_parent() {
        Driver parent = driver(Kind.THREADS, settings());
        String token = parent.call("lock forked ttl=600");

        assertThat(parent.call("fork forked")).as("exit code of the child").isEqualTo("7");

        assertThat(look("forked/child")).isEmpty();
        assertThat(parent.call("check forked " + token)).isEqualTo("true");
        assertThat(parent.call("release forked")).isEqualTo("ok");
    }

    @Test
    void all_clients_lose_the_lock_of_a_hung_worker_an_endless_one_and_a_revoked_one() throws Exception {
        List<Driver> all = allClients(settings());
        List<String> tokens = all(all, "lock revoked* ttl=15", TOKEN);
        try (HoldfastClient operator = connect(cluster)) {
            for (int i = 0; i < all.size(); i++) {
                long token = Long.parseLong(tokens.get(i));
                var unused =
                        operator.holds().revoke(all.get(i).own("revoked"), token, Duration.ofSeconds(9), "test", "");
            }
        }
        all(all, "lock hung* ttl=4 progress_within=2", TOKEN);
        all(all, "lock endless* ttl=600 max_hold=3", TOKEN);
        all(all, "work hung* 5", "true");
        List<Driver> withoutJava = all.subList(1, all.size());
        all(withoutJava, "lock blocked* ttl=4", TOKEN);

        // Python and Go renew in the background. Node.js cannot, and knows it before any timer has run.
        assertThat(all(withoutJava, "block blocked* 5", ".*")).containsExactly("true", "true", "false", "true");

        all(all, "await-loss hung*", "ok");
        all(all, "release hung*", "LockLost false: .* no progress.*");
        all(all, "await-loss endless*", "ok");
        all(all, "release endless*", "LockLost false: .* longer than .*");
        all(all, "await-loss revoked*", "ok");
        all(all, "release revoked*", "LockLost false: .* (was revoked|has ended it|no longer holds it).*");
    }

    @Test
    void many_locks_need_few_threads_and_connections() throws IOException {
        boolean isLong = Boolean.getBoolean("clients.long");
        int locks = isLong ? 1_000 : 60;
        List<Driver> all = httpClients();

        all(all, "many many* " + locks + " ttl=10", "ok");
        all(all, "work many*/0 " + (isLong ? 120 : 4), "true");

        all(all, "all-held many", "" + locks);
        for (Driver driver : all) {
            System.out.println(driver + ": " + driver.count("task") + " threads, " + driver.count("fd") + " files");
            assertThat(driver.count("task")).isLessThan(20);
            assertThat(driver.count("fd")).isLessThan(40);
            assertThat(look(driver.own("many") + "/0")).isPresent();
        }
    }

    @Test
    void the_examples_of_the_manual_run_with_the_installed_packages() throws Exception {
        String examples = """
                PYTHONPATH=site $python -B $from/python/examples/pay_order.py
                node pay-order.mjs
                """;

        assertThat(run("""
                cp -r $from/python source
                $python -m build --wheel --no-isolation --outdir . source >build.log 2>&1 || { cat build.log; exit 1; }
                $python -m pip install -q --no-index --disable-pip-version-check --target site ./*.whl 2>pip.log
                test -f site/holdfast/py.typed
                find site/holdfast_client-* -name LICENSE | grep -q .
                echo {} >package.json
                npm install --silent --offline --no-audit "./$(npm pack --silent $from/node)"
                test -f node_modules/holdfast/target/src/index.d.ts -a -f node_modules/holdfast/LICENSE
                ln -s $from/node/node_modules/pg node_modules/
                cp $from/node/target/tests/examples/pay-order.js pay-order.mjs
                cp $from/node/target/tests/examples/election.js election.mjs
                """ + examples)).isEqualTo("paid\npaid\n");

        assertThat(run("PYTHONPATH=site $python -B $from/python/examples/election.py"))
                .contains("worker-7:8080", "starting report");
        assertThat(run("node election.mjs")).isEqualTo("starting mail\nstarting report\n");
        assertThat(run("PYTHONPATH=site $python $from/python/examples/reports.py"))
                .startsWith("writing with token");

        String readme = Files.readString(Checkout.file("README.md"));
        Files.writeString(folder.resolve("readme.py"), withSetup("python/examples/pay_order.py", readme, "python"));
        Files.writeString(folder.resolve("readme.mjs"), withSetup("node/examples/pay-order.ts", readme, "js"));
        for (String program : List.of("PYTHONPATH=site $python readme.py", "node readme.mjs")) {
            execute("UPDATE orders SET state = 'open' WHERE id = 42");
            run(program);
            execute("SELECT 1 / count(*) FROM orders WHERE id = 42 AND state = 'paid'"); // fails unless it is stored
        }

        execute("UPDATE holdfast.fencing SET token = " + Long.MAX_VALUE + " WHERE resource = 'orders/42'");
        assertThat(run(examples)).isEqualTo("refused: the lock has a newer holder\n".repeat(2));
    }

    /** {@return the block of a page in a language, after the imports and connections of an example} */
    private static String withSetup(String example, String page, String language) throws IOException {
        String program = Files.readString(Driver.INTEGRATIONS.resolve(example));
        int start = page.indexOf("```" + language + "\n") + language.length() + 4;
        return program.substring(0, program.indexOf("\ntry")) + page.substring(start, page.indexOf("```", start));
    }

    /** The last one, so that no node has to start again. */
    @Test
    @Order(Order.DEFAULT + 1)
    void all_clients_survive_the_death_of_the_leader_and_lose_their_locks_without_a_majority() throws IOException {
        NodeProcess leader = cluster.leader();
        List<Driver> all = allClients(settings(from(leader), 60));
        Path counter = Files.writeString(folder.resolve("counter"), "0");
        all(all, "lock kept* ttl=12", TOKEN);
        all.forEach(it -> it.send("count counter " + counter + " 50"));
        await(() -> Files.readString(counter).length() > 1);

        leader.kill();

        answers(all, "count", "ok");
        assertThat(counter).hasContent(Integer.toString(50 * all.size()));
        all(all, "held kept*", "true");
        List<Driver> impatient = allClients(settings(from(cluster.leader()), 1));

        cluster.followers().getFirst().kill();

        List<String> errors = all(impatient, "try no-majority*", "Unavailable (true|false): .*");
        assertThat(errors.subList(1, errors.size())).allMatch(it -> it.contains(": no node answers (http"));
        all(all, "await-loss kept*", "ok");
        all(all, "held kept*", "false");
    }
}
