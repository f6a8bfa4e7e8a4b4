package io.holdfast.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.tls.CertificateAuthority;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.GetCallerRequest;
import io.holdfast.v1.LockServiceGrpc;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real node is ready exactly if the requests of its clients reach the leader. */
class ReadinessIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path root;

    private final List<Member> members = new ArrayList<>();
    private final List<Node> running = new ArrayList<>();
    private final HttpClient http = HttpClient.newHttpClient();

    private record Member(MemberConfig config, HostPort metrics, HostPort redis, HostPort etcd) {}

    @AfterEach
    void close() {
        running.parallelStream().forEach(Node::close);
        http.close();
    }

    @Test
    void a_follower_that_cannot_reach_the_client_port_of_the_leader_says_so_at_each_port() throws Exception {
        start(2, it -> "");
        awaitReady();
        running.parallelStream().forEach(Node::close);
        running.clear();

        // Each node listens on another port than the one that the others know.
        startMembers(it -> "  client: " + TestNode.free() + "\n  redis: " + it.redis + "\n  etcd: " + it.etcd + "\n");

        Member follower = await().atMost(PATIENCE)
                .until(
                        () -> members.stream()
                                .filter(it -> get(it.metrics, "/health").contains("REQUESTS_FAIL"))
                                .findFirst(),
                        it -> it.isPresent())
                .orElseThrow();
        Member leader = members.get(1 - members.indexOf(follower));

        assertThat(get(follower.metrics, "/health"))
                .startsWith("503")
                .contains(leader.config.client() + " cannot be reached (Connection refused)");
        assertThat(get(follower.metrics, "/metrics"))
                .contains("holdfast_ready 0.0", "holdfast_trouble{kind=\"REQUESTS_FAIL\"} 1.0");
        await().atMost(PATIENCE).until(() -> ping(follower).startsWith("-MASTERDOWN"));
        assertThat(get(follower.etcd, "/readyz")).startsWith("503");
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(get(leader.metrics, "/health"))
                        .contains("MEMBER_UNREACHABLE", follower.config.client() + " cannot be reached"));
        assertThat(Map.of(
                        "health", get(leader.metrics, "/health").substring(0, 3),
                        "etcd", get(leader.etcd, "/readyz").substring(0, 3),
                        "redis", ping(leader)))
                .isEqualTo(Map.of("health", "200", "etcd", "200", "redis", "+PONG"));
    }

    @Test
    void members_forward_although_clients_have_their_own_authority_which_other_certificates_still_need()
            throws Exception {
        CertificateAuthority nodes = CertificateAuthority.create(root.resolve("ca.pem"), root.resolve("ca.key"));
        CertificateAuthority clients =
                CertificateAuthority.create(root.resolve("clients.pem"), root.resolve("clients.key"));
        nodes.issue("node", List.of("127.0.0.1"), root.resolve("node.pem"), root.resolve("node.key"));
        nodes.issue("web", List.of("web.example"), root.resolve("web.pem"), root.resolve("web.key"));
        clients.issue("shop", List.of(), root.resolve("shop.pem"), root.resolve("shop.key"));
        start(2, it -> "tls: {certificate: node.pem, key: node.key, ca: ca.pem, client-ca: clients.pem}\n");

        awaitReady();

        for (Member member : members) {
            assertThat(acquire(member, "shop")).isTrue();
            assertThat(acquire(member, "node")).isTrue();
            assertThatThrownBy(() -> acquire(member, "web")).isInstanceOf(StatusRuntimeException.class);
        }

        // Only the authority for clients names principals.
        await().atMost(PATIENCE).until(() -> metric("holdfast_feature_level") > 1);
        Member first = members.getFirst();
        for (String name : List.of("node", "shop")) {
            ChangeAccessRequest create = ChangeAccessRequest.newBuilder()
                    .setSetPermissions(ChangeAccessRequest.SetPermissions.newBuilder()
                            .setName(name)
                            .addPermissions(AccessRule.newBuilder().setPermission(Permission.ADMIN)))
                    .build();
            call(first, "shop", it -> AccessServiceGrpc.newBlockingStub(it).changeAccess(create));
        }
        await().atMost(PATIENCE).until(() -> principal(first, "shop").equals("shop"));
        assertThat(principal(first, "node")).isEmpty();
    }

    /** In a cluster of five, a follower knows less about the age of its state, and more so with long timeouts. */
    @Test
    void five_idle_nodes_with_long_election_timeouts_stay_ready_and_write_nothing() throws Exception {
        start(5, it -> "raft: {election-timeout-min: 2s, election-timeout-max: 3s}\n");
        awaitReady();
        await().atMost(PATIENCE).until(() -> metric("holdfast_feature_level") > 1);
        double entries = metric("holdfast_entries_total");
        double probes = probes();

        // Each follower sends a request a second, so this is longer than a node stays ready without one.
        await().atMost(PATIENCE).until(() -> probes() > probes + 4 * HealthRule.MAX_AGE.toSeconds());

        awaitReady();
        assertThat(metric("holdfast_entries_total")).isEqualTo(entries);
    }

    @Test
    void no_port_is_ready_while_a_stopping_node_sends_its_holders_away() throws Exception {
        start(1, it -> "  etcd: " + it.etcd + "\n");
        awaitReady();
        Member only = members.getFirst();
        await().atMost(PATIENCE).until(() -> get(only.etcd, "/readyz").startsWith("200"));

        running.getFirst().sendHoldersAway();

        assertThat(get(only.metrics, "/readyz")).startsWith("503").contains("STOPPING");
        assertThat(get(only.etcd, "/readyz")).startsWith("503");
    }

    private double probes() {
        return members.stream()
                .flatMap(it -> get(it.metrics, "/metrics").lines())
                .filter(line -> line.startsWith("grpc_server_requests_received") && line.contains("ListMembers"))
                .mapToDouble(ReadinessIT::valueOf)
                .sum();
    }

    private double metric(String name) {
        return get(members.getFirst().metrics, "/metrics")
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(ReadinessIT::valueOf)
                .findFirst()
                .orElseThrow();
    }

    private static double valueOf(String line) {
        return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }

    /** The settings of a member continue the section {@code bind}. */
    private void start(int count, Function<Member, String> settings) throws Exception {
        IntStream.rangeClosed(1, count)
                .forEach(n -> members.add(new Member(
                        new MemberConfig("n" + n, TestNode.free(), TestNode.free()),
                        TestNode.free(),
                        TestNode.free(),
                        TestNode.free())));
        startMembers(settings);
    }

    private void startMembers(Function<Member, String> settings) throws Exception {
        List<MemberConfig> all = members.stream().map(Member::config).toList();
        for (Member member : members) {
            String id = member.config.id();
            Path file = Files.writeString(
                    root.resolve(id + ".yaml"),
                    ConfigText.of("test", id, root.resolve(id), all) + "bind:\n  metrics: " + member.metrics + "\n"
                            + settings.apply(member));
            running.add(Node.start(ConfigFile.load(file), reason -> {}));
        }
    }

    private void awaitReady() {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(members)
                        .allSatisfy(it -> assertThat(get(it.metrics, "/health")).startsWith("200")));
    }

    private boolean acquire(Member member, String certificate) throws Exception {
        var request =
                Requests.acquire(certificate + "/" + member.config.id(), "A").build();
        return call(
                        member,
                        certificate,
                        it -> LockServiceGrpc.newBlockingStub(it).acquire(request))
                .hasGranted();
    }

    private String principal(Member member, String certificate) throws Exception {
        return call(
                        member,
                        certificate,
                        it -> AccessServiceGrpc.newBlockingStub(it).getCaller(GetCallerRequest.getDefaultInstance()))
                .getName();
    }

    private <A> A call(Member member, String certificate, Function<ManagedChannel, A> call) throws Exception {
        // Unlike the default, this one shows its certificate also if the port names another authority.
        AdvancedTlsX509KeyManager key = new AdvancedTlsX509KeyManager();
        key.updateIdentityCredentials(
                root.resolve(certificate + ".pem").toFile(),
                root.resolve(certificate + ".key").toFile());
        ManagedChannel channel = Grpc.newChannelBuilder(
                        member.config.client().toString(),
                        TlsChannelCredentials.newBuilder()
                                .trustManager(root.resolve("ca.pem").toFile())
                                .keyManager(key)
                                .build())
                .build();
        try {
            return call.apply(channel);
        } finally {
            channel.shutdownNow();
        }
    }

    private String get(HostPort port, String path) {
        HttpResponse<String> response = http.sendAsync(
                        HttpRequest.newBuilder(URI.create("http://" + port + path))
                                .version(HttpClient.Version.HTTP_1_1)
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
        return response.statusCode() + " " + response.body();
    }

    private static String ping(Member member) throws IOException {
        try (Socket socket = new Socket(member.redis.host(), member.redis.port())) {
            socket.getOutputStream().write("PING\r\n".getBytes(UTF_8));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
        }
    }
}
