package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.client.Clients;
import io.holdfast.client.ClusterAdmin;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.MemberInfo;
import io.holdfast.jepsen.network.OpenNetwork;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All clients learn the members and the leader from one address, with the token of a limited principal. */
@Tag("slow")
class ClientMembersIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path folder;

    private final List<Driver> drivers = new ArrayList<>();
    private final List<Runnable> stops = new ArrayList<>();
    private String token = "";

    @BeforeAll
    static void build() throws Exception {
        Driver.build();
    }

    @AfterEach
    void stopDrivers() {
        drivers.forEach(Driver::close);
        stops.forEach(Runnable::run);
    }

    private void startDrivers(
            ProtectedCluster cluster, NodeProcess only, int timeoutSeconds, String suffix, List<String> wrapper) {
        Map<String, String> variables = new HashMap<>(Map.of(
                "HOLDFAST_ENDPOINTS", only.address().endpoint(),
                "HOLDFAST_HTTP_ENDPOINTS", only.httpAddress(),
                "HOLDFAST_ACCESS_TOKEN", token,
                "TIMEOUT", Integer.toString(timeoutSeconds)));
        cluster.nodes().authority().ifPresent(it -> variables.put("HOLDFAST_TLS_CA", it.toString()));
        for (Kind kind : Kind.values()) {
            drivers.add(new Driver(kind, kind + suffix, wrapper, variables));
        }
    }

    private void all(String command, String expected) {
        drivers.forEach(it -> it.send(command));
        drivers.forEach(
                it -> assertThat(it.answer()).as("%s in %s", command, it).matches(expected));
    }

    /** Lets each client take locks until it has sent several requests to this leader. */
    private void workUntilAllUse(ProtectedCluster cluster, NodeProcess node) {
        Clients.Filter ofShop = new Clients.Filter("", "shop", "", "", node.id());
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> {
                    // On a busy machine, another node can have won an election.
                    if (!cluster.nodes().leader().id().equals(node.id())) {
                        untilAccepted(() -> cluster.operator().admin().transferLeadership(Optional.of(node.id())));
                    }
                    all("try shop/order* ttl=60", "\\d+");
                    all("release shop/order*", "ok");
                    List<String> names =
                            cluster.operator().inspect().clients(ofShop, Clients.Order.NODE, 100).connections().stream()
                                    .filter(it -> it.requests() >= 4)
                                    .map(it -> it.origin().name() + " ")
                                    .toList();
                    assertThat(drivers)
                            .as(
                                    "the clients of %s, while %s leads",
                                    node.id(), cluster.nodes().leader().id())
                            .allMatch(it -> names.stream().anyMatch(name -> name.contains(" " + it.pid() + " ")));
                });
    }

    /** The cluster refuses a change while a node that it needs is behind. */
    private static void untilAccepted(Callable<?> change) {
        await().atMost(PATIENCE)
                .ignoreException(HoldfastException.OperationRefused.class)
                .until(() -> {
                    Object unused = change.call();
                    return true;
                });
    }

    /** Each client runs twice: with a name server that answers after 5 s, and with one that is switched off. */
    private void startDriversWithBadNameServers(ProtectedCluster cluster, NodeProcess only) throws IOException {
        NameServer slow = new NameServer(folder.resolve("slow"), Duration.ofSeconds(5));
        NameServer failing = new NameServer(folder.resolve("failing"), Duration.ZERO);
        stops.addAll(List.of(slow::close, failing::close));
        startDrivers(cluster, only, 60, "-slow", slow.wrapper());
        startDrivers(cluster, only, 60, "-none", failing.wrapper());
        all("lock shop/held* ttl=60", "\\d+");
        assertThat(List.of(slow, failing)).allMatch(it -> it.questions() >= Kind.values().length);
        failing.silence();
    }

    @Test
    void all_clients_keep_a_lock_and_take_others_while_each_member_is_replaced() throws Exception {
        try (ProtectedCluster cluster =
                ProtectedCluster.start(folder, 3, RealCluster.WITH_TLS, new OpenNetwork("localhost"))) {
            token = cluster.createPrincipal("shop", "acquire=shop/");
            RealCluster nodes = cluster.nodes();
            ClusterAdmin admin = cluster.operator().admin();
            if (NameServer.isPossible()) {
                startDriversWithBadNameServers(cluster, nodes.followers().getFirst());
            } else {
                startDrivers(cluster, nodes.followers().getFirst(), 60, "", List.of());
                all("lock shop/held* ttl=60", "\\d+");
            }
            workUntilAllUse(cluster, nodes.leader());

            for (NodeProcess old : nodes.nodes()) {
                NodeProcess added = nodes.startNew();
                await().atMost(PATIENCE)
                        .until(() -> added.status()
                                .filter(it -> it.getWaiting().contains("it waits to be added"))
                                .isPresent());
                MemberInfo member = new MemberInfo(
                        added.id(), added.address().endpoint(), added.address().raftAddress());
                untilAccepted(() -> admin.addMember(member, PATIENCE));
                untilAccepted(() -> admin.transferLeadership(Optional.of(added.id())));
                workUntilAllUse(cluster, added);
                untilAccepted(() -> admin.removeMember(old.id()));
                nodes.forget(old);
            }

            nodes.leader().kill();
            all("try shop/last* ttl=60", "\\d+");
            for (Driver driver : drivers) {
                long[] least = {Long.MAX_VALUE};
                await("a renewal by " + driver).atMost(PATIENCE).until(() -> {
                    long left = Long.parseLong(driver.call("remaining shop/held*"));
                    least[0] = Math.min(least[0], left);
                    return left > least[0];
                });
            }
            all("held shop/held*", "true");
        }
    }

    @Test
    void no_client_takes_its_token_to_another_server_at_the_address_of_a_member() throws Exception {
        Queue<String> requests = new ConcurrentLinkedQueue<>();
        try (ProtectedCluster cluster = ProtectedCluster.start(folder, 3, "")) {
            token = cluster.createPrincipal("shop", "acquire=shop/");
            NodeProcess leader = cluster.nodes().leader();
            NodeProcess gone = cluster.nodes().followers().getFirst();
            int port = URI.create("http://" + gone.httpAddress()).getPort();
            await().atMost(PATIENCE)
                    .until(() -> leader.status().orElseThrow().getMembersList().stream()
                            .anyMatch(it -> it.getHttpPort() == port));
            NodeProcess goneLater = cluster.nodes().followers().getLast();
            gone.kill();
            startStranger(gone, requests);
            startDrivers(cluster, leader, 5, "", List.of());
            workUntilAllUse(cluster, leader);
            await().atMost(PATIENCE)
                    .until(() -> requests.stream()
                                    .filter(it -> it.startsWith("/livez"))
                                    .count()
                            >= drivers.size() - 1);

            cluster.nodes().nodes().forEach(NodeProcess::close);
            startStranger(goneLater, requests); // at an address that has been proved
            all("try shop/last*", "Unavailable .*");
        }
        assertThat(requests)
                .contains("grpc.health.v1.Health/Check with the token null")
                .allMatch(it -> it.endsWith(" with the token null"));
    }

    private void startStranger(NodeProcess gone, Queue<String> requests) throws IOException {
        int httpPort = URI.create("http://" + gone.httpAddress()).getPort();
        HttpServer http = HttpServer.create(new InetSocketAddress(gone.address().host(), httpPort), 0);
        http.createContext("/", exchange -> answerAsAnotherCluster(exchange, gone.id(), requests));
        http.start();
        stops.add(() -> http.stop(0));
        Server grpc = NettyServerBuilder.forAddress(new InetSocketAddress(
                        gone.address().host(), gone.address().clientPort()))
                .addStreamTracerFactory(new ServerStreamTracer.Factory() {
                    @Override
                    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                        requests.add(method + " with the token "
                                + headers.get(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER)));
                        return new ServerStreamTracer() {};
                    }
                })
                .build()
                .start();
        stops.add(grpc::shutdownNow);
    }

    private static void answerAsAnotherCluster(HttpExchange exchange, String id, Queue<String> requests)
            throws IOException {
        try (exchange) {
            requests.add(exchange.getRequestURI() + " with the token "
                    + exchange.getRequestHeaders().getFirst("Authorization"));
            byte[] page = ("{\"node\": \"" + id + "\", \"clusterId\": \"other\"}").getBytes(UTF_8);
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
        }
    }
}
