package io.holdfast.acceptance.production;

import static io.holdfast.acceptance.production.ProductionSetup.ADMIN;
import static io.holdfast.acceptance.production.ProductionSetup.ETCD;
import static io.holdfast.acceptance.production.ProductionSetup.HTTP;
import static io.holdfast.acceptance.production.ProductionSetup.REDIS;
import static io.holdfast.acceptance.production.ProductionSetup.SHOP;
import static io.holdfast.acceptance.production.ProductionSetup.TIMEOUT;
import static io.holdfast.acceptance.production.ProductionSetup.UP;
import static io.holdfast.acceptance.production.ProductionSetup.ZOOKEEPER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.acceptance.production.ProductionSetup.Result;
import io.holdfast.acceptance.production.ProductionSetup.Running;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The person on call knows only the name of a lock. Programs at all five ports renew their locks but do no work, in a
 * cluster with TLS and permissions.
 */
@Tag("nightly")
@Timeout(900)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class NightCallIT {
    private static final Path CHECKOUT = Checkout.ROOT;

    private static final String KAZOO = """
            import os, sys, time
            from kazoo.client import KazooClient
            env = os.environ
            client = KazooClient(
                sys.argv[1], timeout=40, randomize_hosts=False, use_ssl=True, ca=env["HOLDFAST_TLS_CA"],
                certfile=env["HOLDFAST_TLS_CERTIFICATE"], keyfile=env["HOLDFAST_TLS_KEY"],
                auth_data=[("digest", "shop:" + open(env["HOLDFAST_ACCESS_TOKEN_FILE"]).read().strip())])
            client.start(120)
            client.Lock("/orders/zookeeper", "billing-7").acquire()
            while not os.path.exists("cross"): time.sleep(0.1)
            client.Lock("/orders/http").acquire()
            """;

    private static final String PYTHON = """
            import os, time, holdfast
            locks = holdfast.connect()
            with locks.lock("orders/http", ttl=60, label="<b>import</b>"):
                while not os.path.exists("cross"): time.sleep(0.1)
                with locks.lock("orders/zookeeper", ttl=60): pass
            """;

    /** By their protocols. Each holds the lock {@code orders/PROTOCOL}. */
    private static final Map<String, Running> HOLDERS = new LinkedHashMap<>();

    @TempDir
    static Path folder;

    private static ProductionSetup setup;

    @BeforeAll
    static void start() throws Exception {
        setup = new ProductionSetup(CHECKOUT, folder);
        Process tools = new ProcessBuilder("bash", "-c", "command -v ss && /usr/bin/python3 -c 'import kazoo'").start();
        assumeTrue(tools.waitFor() == 0, "ss or kazoo is not installed");
        setup.start();
        Files.writeString(folder.resolve("keeper.py"), KAZOO);
        Files.writeString(folder.resolve("worker.py"), PYTHON);
        hold("grpc", "holdfast run orders/grpc --ttl 1m -- sleep 1h");
        hold("http", "PYTHONPATH=" + CHECKOUT + "/integrations/python/src /usr/bin/python3 -B worker.py");
        hold(
                "redis",
                "{ echo CLIENT SETNAME cart-3; echo SET orders/redis secret-value PX 3600000; sleep 1h; } | "
                        + redis(3));
        hold("etcd", "etcdctl --endpoints " + setup.address(ETCD + 2) + " lock --ttl 60 orders/etcd -- sleep 1h");
        hold(
                "zookeeper",
                "/usr/bin/python3 keeper.py " + setup.address(ZOOKEEPER + 1) + "," + setup.address(ZOOKEEPER + 2));
    }

    private static String redis(int node) {
        return "redis-cli -p " + setup.port(REDIS + node);
    }

    private static void hold(String protocol, String command) {
        Running holder = setup.begin(SHOP, command);
        HOLDERS.put(protocol, holder);
        eventually(() -> assertThat(curl(SHOP, "/v1/lock?name=orders/" + protocol))
                .as(holder.output())
                .contains("\"token\""));
    }

    private static String curl(String user, String path) {
        return setup.run(user, "curl -sS 'https://" + setup.address(HTTP + 3) + path + "'");
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .pollInSameThread()
                .untilAsserted(assertion);
    }

    @AfterAll
    static void stop() throws IOException {
        HOLDERS.values().forEach(Running::close);
        setup.close();
    }

    /** Follows the first two steps of "A stuck lock" as the limited principal, and returns the output of the first. */
    private static String assertLeadsToProcess(String protocol) throws IOException {
        SearchedText steps = SearchedText.read(CHECKOUT.resolve("docs/operators/troubleshooting.md"))
                .section("A stuck lock");
        String why = setup.run(SHOP, steps.inline("holdfast why").getFirst().replace("NAME", "orders/" + protocol));
        assertThat(why).containsPattern("from 127.0.0.1:\\d+ over " + protocol + ", principal shop");
        assertThat(why).containsPattern("(?m)^n\\d +" + protocol + " +\\S+ +shop +.* 1 +0 ");
        String address =
                new SearchedText(why).all("(?m)^n\\d +" + protocol + " +(\\S+)").getFirst();

        String sockets = setup.run(SHOP, steps.inline("ss ").getFirst().replace("ADDRESS", address));

        Process shell = Objects.requireNonNull(HOLDERS.get(protocol)).process();
        List<String> own = Stream.concat(Stream.of(shell.toHandle()), shell.descendants())
                .map(it -> Long.toString(it.pid()))
                .toList();
        assertThat(new SearchedText(sockets).all("pid=(\\d+)"))
                .as(why + sockets)
                .isNotEmpty()
                .isSubsetOf(own);
        return why;
    }

    @Test
    @Order(1)
    void the_name_of_a_lock_leads_to_its_process_at_each_port() throws IOException {
        assertThat(assertLeadsToProcess("grpc")).contains("Java process ");
        assertThat(assertLeadsToProcess("http")).contains("[<b>import</b>]", "named \"Python process ");
        assertThat(assertLeadsToProcess("redis")).contains("named \"cart-3\"").doesNotContain("secret-value");
        assertThat(assertLeadsToProcess("etcd")).contains("named \"grpc-go/").doesNotContain("etcd:");
        assertThat(assertLeadsToProcess("zookeeper"))
                .contains("value \"billing-7\"")
                .doesNotContain("zookeeper:0x");
        assertThat(setup.run(SHOP, "holdfast history orders/etcd\nholdfast history orders/redis --at 0s"))
                .contains("over etcd, principal shop", "over redis, principal shop");
    }

    @Test
    @Order(2)
    void the_list_and_the_metrics_have_each_port() {
        String all = setup.run(ADMIN, "holdfast clients");

        HOLDERS.keySet().forEach(it -> assertThat(all).containsPattern("(?m)^n\\d +" + it + " +\\S+ +shop +.* 1 +0 "));
        assertThat(all).as("the connections between nodes").doesNotContain("grpc-java-netty");
        assertThat(setup.run(ADMIN, "holdfast clients --protocol zookeeper --all -o json"))
                .contains("\"totals\":[{\"protocol\":\"zookeeper\",\"connections\":1,");
        assertThat(setup.attempt(SHOP, "holdfast clients").exitCode()).isEqualTo(5);
        assertThat(setup.run(SHOP, """
                        printf cons | openssl s_client -quiet -CAfile $HOLDFAST_TLS_CA -cert $HOLDFAST_TLS_CERTIFICATE \\
                          -key $HOLDFAST_TLS_KEY -connect ADDRESS || true
                        """.replace("ADDRESS", setup.address(ZOOKEEPER + 1))))
                .contains("cons needs the permission read for all locks");
        setup.attempt(SHOP, redis(3) + " GET payroll/1");
        assertThat(curl(SHOP, "/metrics"))
                .contains("holdfast_port_connections{port=\"redis\"} 1.0")
                .contains("holdfast_port_errors_total{port=\"redis\"} 1.0")
                .containsPattern("holdfast_port_requests_total\\{port=\"redis\"} [1-9]")
                .containsPattern("holdfast_port_latency_seconds_count\\{port=\"redis\"} [1-9]")
                .containsPattern("holdfast_port_latency_seconds_count\\{port=\"http\"} [1-9]");
    }

    @Test
    @Order(3)
    void a_waiting_redis_client_is_shown() {
        try (Running waiter = setup.begin(SHOP, redis(2) + " HOLDFAST.LOCK orders/grpc me PX 1000 WAIT 600000")) {
            eventually(() -> assertThat(setup.run(SHOP, "holdfast why orders/grpc"))
                    .containsPattern("(?m)^n2 +redis +\\S+ +shop +.* 0 +1 "));
        }
    }

    @Test
    @Order(4)
    void a_client_is_found_after_its_node_has_died_and_the_origin_survives_a_snapshot() throws IOException {
        String origin = "from (127.0.0.1:\\d+) over zookeeper";
        String before =
                new SearchedText(assertLeadsToProcess("zookeeper")).all(origin).getFirst();
        eventually(() ->
                assertThat(setup.run(ADMIN, "holdfast snapshot --node n1")).contains("n1"));

        setup.run(ADMIN, "kill -9 $(cat cluster/n1/node.pid)");

        eventually(() -> assertThat(assertLeadsToProcess("zookeeper"))
                .contains("from " + before)
                .containsPattern("(?m)^n2 +zookeeper "));
        Result partial = setup.attempt(ADMIN, "holdfast clients");
        assertThat(partial.output()).contains("cart-3", "the list is partial: node n1 did not answer");
        assertThat(partial.exitCode()).isEqualTo(1);

        setup.run(ADMIN, UP);
        eventually(() -> assertThat(setup.run(
                        SHOP,
                        "curl -sS 'https://" + setup.address(HTTP + 1) + "/v1/lock?stale=true&name=orders/zookeeper'"))
                .contains(before));
    }

    @Test
    @Order(5)
    void a_deadlock_between_a_zookeeper_client_and_a_python_client_is_named() throws IOException {
        Files.createFile(folder.resolve("cross"));

        for (String command : List.of("doctor", "why orders/http", "top --once")) {
            eventually(() -> assertThat(
                            setup.attempt(ADMIN, "holdfast " + command).output().replaceAll("\\s+", " "))
                    .contains(
                            "probable deadlock",
                            "waits for orders/http, held by",
                            "waits for orders/zookeeper, held by")
                    .contains("[ZooKeeper client]; the first is at 127.0.0.1:", "[Python process "));
        }
        assertThat(setup.attempt(ADMIN, "holdfast doctor").output()).containsPattern("note +locks +probable deadlock");
    }
}
