package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.client.Logins.Login;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.support.Checkout;
import io.holdfast.support.server.TestIssuer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Services with the real SDKs of OpenTelemetry, at three nodes with TLS and client certificates.
 *
 * <p>A service traces if it has the variable {@code TRACED}. Its command {@code time N} takes and releases a lock N
 * times, and answers the median in microseconds and the number of its spans. The one in Python also has {@code lock
 * NAME} and {@code release NAME}, and the one in Node.js has {@code pay NAME}, which does both.
 */
@Tag("nightly") // CI has ClientToolsIT and TracedApplicationIT
@Timeout(900)
class TelemetryIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int WARM_UP_LOCKS = 1_500;
    private static final int LOCKS = 25;
    private static final int ROUNDS = 21;

    @TempDir
    private static Path folder;

    private static ProtectedCluster cluster;
    private static Path token;

    private final List<Driver> services = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        ClientBuilds.node(Driver.INTEGRATIONS);
        Driver.shell(Driver.INTEGRATIONS, "go/tests/traced/build");
        cluster = ProtectedCluster.start(folder.resolve("nodes"), 3, RealCluster.WITH_CLIENT_CERTIFICATES);
        cluster.allow(RealCluster.CLIENT_NAME, "acquire=shop/");
        token = Files.writeString(folder.resolve("token"), cluster.createPrincipal("shop", "acquire=shop/"));
    }

    @AfterEach
    void stopServices() {
        services.forEach(Driver::close);
        services.clear();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private Driver service(Kind kind, NodeProcess node, Map<String, String> more) {
        String client =
                cluster.nodes().folder().resolve(RealCluster.CLIENT_NAME).toString();
        Map<String, String> variables = new HashMap<>(more);
        variables.putAll(Map.of(
                "HOLDFAST_ENDPOINTS", node.address().endpoint(),
                "HOLDFAST_HTTP_ENDPOINTS", node.httpAddress(),
                "HOLDFAST_TLS_CA", cluster.nodes().authority().orElseThrow().toString(),
                "HOLDFAST_TLS_CERTIFICATE", client + ".pem",
                "HOLDFAST_TLS_KEY", client + ".key"));
        List<String> command = switch (kind) {
            case JAVA -> Driver.javaWithTestClasses().running(TracedService.class.getName());
            case THREADS, ASYNCIO ->
                List.of(
                        Checkout.file("target/python-libraries/bin/python").toString(),
                        "-B",
                        Driver.INTEGRATIONS + "/python/tests/traced.py");
            case NODE -> List.of("node", Driver.INTEGRATIONS + "/node/target/tests/test/traced.js");
            case GO -> List.of(Driver.GO_PROGRAMS + "/traced");
        };
        services.add(new Driver(kind, kind.toString(), Driver.process(command, variables)));
        return services.getLast();
    }

    @Test
    void the_module_for_go_passes_its_tests(@TempDir Path own) throws Exception {
        assertThat(ClientToolsIT.withProgram(own, Driver.GO_PROGRAMS + "/otelholdfast.test"))
                .endsWith("PASS\n");
    }

    @Test
    void a_collector_has_the_link_from_a_waiter_in_node_js_to_a_holder_in_python() throws Exception {
        Map<String, String> at = new HashMap<>();
        List<String> command = new ArrayList<>(
                List.of(Checkout.file("target/jaeger/bin/jaeger-all-in-one").toString()));
        for (String port : List.of(
                "admin.http.",
                "collector.grpc-server.",
                "collector.http-server.",
                "collector.zipkin.",
                "http-server.",
                "query.grpc-server.",
                "query.http-server.",
                "processor.jaeger-binary.server-",
                "processor.jaeger-compact.server-",
                "processor.zipkin-compact.server-")) {
            at.put(port, "127.0.0.1:" + Ports.free());
            command.add("--" + port + "host-port=" + at.get(port));
        }
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("jaeger.log").toFile());
        builder.environment().put("JAEGER_DISABLED", "true"); // it would trace its own queries
        Process jaeger = builder.start();
        try {
            String api = "http://" + at.get("query.http-server.") + "/api/";
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> json(api + "services").has("data"));
            NodeProcess follower = cluster.nodes().followers().getFirst();
            Driver holder = service(Kind.THREADS, follower, traced(at.getOrDefault("collector.zipkin.", "")));
            Driver waiter = service(Kind.NODE, follower, traced(at.getOrDefault("collector.http-server.", "")));

            holder.call("lock shop/orders/42");
            waiter.send("pay shop/orders/42");
            await().atMost(PATIENCE)
                    .until(() -> cluster.operator()
                                    .get("shop/orders/42", false)
                                    .orElseThrow()
                                    .waiterCount()
                            == 1);
            holder.call("release shop/orders/42");
            waiter.answer();

            await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
                JsonNode held = acquireSpan(api, "billing-python");
                assertThat(acquireSpan(api, "checkout-node").get("references"))
                        .filteredOn(it -> it.get("refType").asText().equals("FOLLOWS_FROM"))
                        .map(it -> List.of(it.get("traceID"), it.get("spanID")))
                        .containsExactly(List.of(held.get("traceID"), held.get("spanID")));
            });
        } finally {
            jaeger.destroyForcibly().waitFor();
        }
    }

    private static Map<String, String> traced(String collector) {
        return Map.of("TRACED", "true", "COLLECTOR", collector, "HOLDFAST_ACCESS_TOKEN_FILE", token.toString());
    }

    private static JsonNode acquireSpan(String api, String service) throws IOException {
        return json(api + "traces?service=" + service)
                .at("/data/0/spans")
                .valueStream()
                .filter(it -> it.get("operationName").asText().equals("holdfast acquire"))
                .findFirst()
                .orElseThrow();
    }

    private static JsonNode json(String address) throws IOException {
        try (InputStream in = URI.create(address).toURL().openStream()) {
            return new ObjectMapper().readTree(in);
        }
    }

    /** Prints the time of a lock. The variants take turns, so that noise hits all alike. */
    @Test
    void each_client_is_timed_with_each_login_and_has_two_spans_for_a_lock() throws Exception {
        try (TestIssuer issuer = new TestIssuer()) {
            cluster.access().logins().add(new Login("shop", issuer.url(), TestIssuer.AUDIENCE, "web", "", ""));
            cluster.nodes().heal();
            // The claims of a pod make its token about this long.
            String claims = issuer.claims("web", Instant.now().plusSeconds(3_600))
                    .replace("}", ",\"pod\":\"" + "p".repeat(450) + "\"}");
            Path ofIssuer = Files.writeString(
                    folder.resolve("jwt"), issuer.sign("first", "{\"alg\":\"RS256\",\"kid\":\"first\"}", claims));
            Map<String, Map<String, String>> variants = new LinkedHashMap<>();
            variants.put("token", Map.of("HOLDFAST_ACCESS_TOKEN_FILE", token.toString()));
            variants.put("certificate", Map.of());
            variants.put("provider", Map.of("HOLDFAST_ACCESS_TOKEN_FILE", ofIssuer.toString()));
            variants.put("traced", Map.of("HOLDFAST_ACCESS_TOKEN_FILE", token.toString(), "TRACED", "true"));
            for (Kind kind : List.of(Kind.JAVA, Kind.THREADS, Kind.NODE, Kind.GO)) {
                time(kind, variants);
                stopServices();
            }
        }
    }

    private void time(Kind kind, Map<String, Map<String, String>> variants) {
        Map<String, Driver> drivers = new LinkedHashMap<>();
        Map<String, List<Long>> times = new HashMap<>();
        variants.forEach((name, variables) ->
                drivers.put(name, service(kind, cluster.nodes().leader(), variables)));
        drivers.values()
                .forEach(it -> it.call("time " + (kind == Kind.JAVA || kind == Kind.NODE ? WARM_UP_LOCKS : LOCKS)));
        for (int round = 0; round < ROUNDS; round++) {
            drivers.forEach((name, driver) -> {
                String[] answer = driver.call("time " + LOCKS).split(" ", -1);
                assertThat(Integer.parseInt(answer[1]))
                        .as("spans of %s, %s", kind, name)
                        .isEqualTo(name.equals("traced") ? 2 * LOCKS : 0);
                times.computeIfAbsent(name, _ -> new ArrayList<>()).add(Long.parseLong(answer[0]));
            });
        }
        StringBuilder row = new StringBuilder("lock and release, " + kind + ":");
        for (String name : variants.keySet()) {
            List<Long> medians =
                    times.getOrDefault(name, List.of()).stream().sorted().toList();
            row.append(String.format(Locale.ROOT, " %s %d us", name, medians.get(ROUNDS / 2)));
        }
        System.out.println(row);
    }
}
