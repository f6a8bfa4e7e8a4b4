package io.holdfast.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.StaleReads;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import io.holdfast.server.node.StartException;
import io.holdfast.server.tls.CertificateAuthority;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three real nodes that require certificates and access tokens, and still forward requests to each other. */
@Tag("faults") // three nodes, and certificates made for them
class SecurityIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String TOKEN = "a-token-of-the-nodes-0123456789";

    @TempDir
    static Path folder;

    private static HostPort http;
    private static HostPort redis;
    private static final List<Node> NODES = new ArrayList<>();
    private static final List<String> ENDPOINTS = new ArrayList<>();
    private static Path authority;
    private static Path certificate;
    private static Path key;
    private static Path workerCertificate;
    private static Path workerKey;
    private static Path tokens;

    @BeforeAll
    static void start() throws Exception {
        authority = folder.resolve("ca.pem");
        certificate = folder.resolve("node.pem");
        key = folder.resolve("node.key");
        workerCertificate = folder.resolve("worker.pem");
        workerKey = folder.resolve("worker.key");
        CertificateAuthority ca = CertificateAuthority.create(authority, folder.resolve("ca.key"));
        ca.issue("node", List.of("127.0.0.1"), certificate, key);
        ca.issue("worker", List.of(), workerCertificate, workerKey);
        tokens = Files.writeString(folder.resolve("tokens"), "# of all nodes\n" + TOKEN + "\n");
        http = RealHoldfast.freePort();
        redis = RealHoldfast.freePort();
        List<MemberConfig> members = new ArrayList<>();
        for (String id : List.of("n1", "n2", "n3")) {
            members.add(new MemberConfig(id, RealHoldfast.freePort(), RealHoldfast.freePort()));
        }
        for (MemberConfig member : members) {
            ENDPOINTS.add(member.client().toString());
            NODES.add(start(member, members, """
                    tls:
                      certificate: %s
                      key: %s
                      ca: %s
                      client-ca: %s
                      raft: required
                    access:
                      tokens: %s
                    bind:
                      http: %s
                      redis: %s
                    """.formatted(
                            certificate,
                            key,
                            authority,
                            authority,
                            tokens,
                            member.id().equals("n1") ? http : "nowhere",
                            member.id().equals("n1") ? redis : "nowhere")));
        }
    }

    private static Node start(MemberConfig member, List<MemberConfig> members, String more) throws Exception {
        Path file = folder.resolve(member.id() + ".yaml");
        Files.writeString(
                file, ConfigText.of("secure", member.id(), folder.resolve("data-" + member.id()), members) + more);
        return Node.start(ConfigFile.load(file), reason -> {});
    }

    @AfterAll
    static void stop() {
        NODES.forEach(Node::close);
    }

    @Test
    void a_client_with_certificate_and_token_gets_locks_at_any_node_including_followers() throws Exception {
        for (String endpoint : ENDPOINTS) {
            try (HoldfastClient client = HoldfastClient.builder()
                    .endpoints(List.of(endpoint))
                    .tls(ClientTls.trusting(authority).withCertificate(workerCertificate, workerKey))
                    .accessToken(TOKEN)
                    .build()) {
                try (HeldLock held = client.locks().hold(LockRequest.of("at " + endpoint))) {
                    assertThat(held.isHeld()).isTrue();
                }
            }
        }
        assertThat(passedOn()).isEqualTo(2);
    }

    @Test
    void the_http_port_requires_the_same_certificates_and_tokens() throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("https://" + http + "/v1/locks"));
        SslContextBuilder trusting = SslContextBuilder.forClient().trustManager(authority.toFile());
        HttpClient stranger = httpClient(trusting);
        HttpClient known = httpClient(trusting.keyManager(workerCertificate.toFile(), workerKey.toFile()));

        assertThat(known.send(request.build(), BodyHandlers.ofString()).statusCode())
                .isEqualTo(401);
        HttpRequest withToken =
                request.header("Authorization", "Bearer " + TOKEN).build();
        assertThat(known.send(withToken, BodyHandlers.ofString()).body()).contains("\"locks\":[");
        assertThat(stranger.send(withToken, BodyHandlers.ofString()).body()).contains("CERTIFICATE_REQUIRED");
        HttpRequest probe =
                HttpRequest.newBuilder(URI.create("https://" + http + "/livez")).build();
        assertThat(stranger.send(probe, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    }

    @Test
    void redis_clients_use_the_same_certificates() throws Exception {
        JdkSslContext tls = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(authority.toFile())
                .keyManager(workerCertificate.toFile(), workerKey.toFile())
                .build();
        // The node replies with LOADING until it has caught up.
        await().atMost(PATIENCE).untilAsserted(() -> {
            try (Socket socket = tls.context().getSocketFactory().createSocket(redis.host(), redis.port())) {
                socket.setSoTimeout((int) PATIENCE.toMillis());
                socket.getOutputStream().write(("AUTH " + TOKEN + "\r\n").getBytes(UTF_8));

                assertThat(socket.getInputStream().readNBytes(5)).isEqualTo("+OK\r\n".getBytes(UTF_8));
            }
        });
    }

    private static HttpClient httpClient(SslContextBuilder tls) throws IOException {
        JdkSslContext context = (JdkSslContext) tls.sslProvider(SslProvider.JDK).build();
        return HttpClient.newBuilder().sslContext(context.context()).build();
    }

    /** Counts the nodes that forward an acquire: all except the leader. */
    private static int passedOn() throws Exception {
        int passedOn = 0;
        ChannelCredentials credentials = TlsChannelCredentials.newBuilder()
                .trustManager(authority.toFile())
                .keyManager(workerCertificate.toFile(), workerKey.toFile())
                .build();
        for (String endpoint : ENDPOINTS) {
            ManagedChannel channel =
                    Grpc.newChannelBuilder(endpoint, credentials).build();
            try {
                passedOn += ByHand.isPassedOn(channel, TOKEN) ? 1 : 0;
            } finally {
                channel.shutdownNow();
            }
        }
        return passedOn;
    }

    @Test
    void each_call_except_health_is_denied_without_a_valid_token() throws Exception {
        ClientTls tls = ClientTls.trusting(authority).withCertificate(workerCertificate, workerKey);
        try (HoldfastClient none =
                        HoldfastClient.builder().endpoints(ENDPOINTS).tls(tls).build();
                HoldfastClient wrong = HoldfastClient.builder()
                        .endpoints(ENDPOINTS)
                        .tls(tls)
                        .accessToken(TOKEN + "x")
                        .build()) {
            StaleReads stale = none.stale();
            assertThatThrownBy(() -> none.lock("a").tryLock()).isInstanceOf(HoldfastException.Denied.class);
            assertThatThrownBy(() -> stale.list("")).isInstanceOf(HoldfastException.Denied.class);
            assertThatThrownBy(() -> wrong.list("", false)).isInstanceOf(HoldfastException.Denied.class);
        }
        ManagedChannel channel = Grpc.newChannelBuilder(
                        ENDPOINTS.get(0),
                        TlsChannelCredentials.newBuilder()
                                .trustManager(authority.toFile())
                                .keyManager(workerCertificate.toFile(), workerKey.toFile())
                                .build())
                .build();
        try {
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> HealthGrpc.newBlockingStub(channel)
                                    .check(HealthCheckRequest.getDefaultInstance())
                                    .getStatus()
                            == ServingStatus.SERVING);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void a_client_without_a_certificate_or_without_encryption_is_refused() {
        Duration brief = Duration.ofMillis(1_500);
        try (HoldfastClient plain = HoldfastClient.builder()
                        .endpoints(ENDPOINTS)
                        .accessToken(TOKEN)
                        .timeout(brief)
                        .build();
                HoldfastClient nobody = HoldfastClient.builder()
                        .endpoints(ENDPOINTS)
                        .accessToken(TOKEN)
                        .tls(ClientTls.trusting(authority))
                        .timeout(brief)
                        .build()) {
            assertThatThrownBy(() -> plain.lock("a").tryLock()).isInstanceOf(HoldfastException.Unavailable.class);
            assertThatThrownBy(() -> nobody.lock("a").tryLock()).isInstanceOf(HoldfastException.Unavailable.class);
        }
    }

    @Test
    void an_unusable_file_is_named_with_its_key_at_the_start() throws IOException {
        Path rubbish = Files.writeString(folder.resolve("rubbish"), "short\n");
        assertThatThrownBy(() -> startAlone("tls: {certificate: %s, key: %s}".formatted(rubbish, key)))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("tls.certificate: " + rubbish + " contains no certificates");
        assertThatThrownBy(() -> startAlone("tls: {certificate: %s, key: %s}".formatted(certificate, rubbish)))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("tls.key: " + rubbish);
        assertThatThrownBy(() -> startAlone("access: {tokens: %s}".formatted(rubbish)))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("access.tokens: " + rubbish + ":1");
    }

    private static void startAlone(String more) throws Exception {
        MemberConfig alone = new MemberConfig("alone", RealHoldfast.freePort(), RealHoldfast.freePort());
        start(alone, List.of(alone), more + "\n").close();
    }

    @Test
    void the_token_in_the_file_becomes_a_principal_and_a_later_one_is_refused() throws IOException {
        ClientTls tls = ClientTls.trusting(authority).withCertificate(workerCertificate, workerKey);
        String added = "another-token-0123456789";
        try (HoldfastClient first = HoldfastClient.builder()
                        .endpoints(ENDPOINTS)
                        .tls(tls)
                        .accessToken(TOKEN)
                        .build();
                HoldfastClient later = HoldfastClient.builder()
                        .endpoints(ENDPOINTS)
                        .tls(tls)
                        .accessToken(added)
                        .build()) {
            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(HoldfastException.Unavailable.class)
                    .untilAsserted(() -> assertThat(first.admin().access().principals())
                            .singleElement()
                            .satisfies(it -> assertThat(it.name()).startsWith("admin-")));

            Files.writeString(tokens, TOKEN + "\n" + added + "\n");

            // The message shows that the node has read the file again.
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> later.get("nobody holds it", false))
                            .isInstanceOf(HoldfastException.Denied.class)
                            .hasMessageContaining("after the cluster had imported that file"));
        }
    }

    /** All nodes get certificates of another authority at the same moment, while clients open new connections. */
    @Test
    void certificates_are_replaced_under_load_without_a_failed_request() throws Exception {
        Path newAuthority = folder.resolve("new-ca.pem");
        Path newCertificate = folder.resolve("new-node.pem");
        Path newKey = folder.resolve("new-node.key");
        Path newWorkerCertificate = folder.resolve("new-worker.pem");
        Path newWorkerKey = folder.resolve("new-worker.key");
        CertificateAuthority ca = CertificateAuthority.create(newAuthority, folder.resolve("new-ca.key"));
        ca.issue("node", List.of("127.0.0.1"), newCertificate, newKey);
        ca.issue("worker", List.of(), newWorkerCertificate, newWorkerKey);
        Path both = Files.writeString(
                folder.resolve("both-ca.pem"), Files.readString(authority) + Files.readString(newAuthority));
        ClientTls old = ClientTls.trusting(both).withCertificate(workerCertificate, workerKey);
        AtomicBoolean isDone = new AtomicBoolean();
        AtomicInteger rounds = new AtomicInteger();
        List<CompletableFuture<Void>> callers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            String name = "rotation " + i;
            String endpoint = ENDPOINTS.get(i);
            callers.add(CompletableFuture.runAsync(
                    () -> {
                        while (!isDone.get()) {
                            lock(name, endpoint, old);
                            rounds.incrementAndGet();
                        }
                    },
                    task -> Thread.ofPlatform().start(task)));
        }

        // First all nodes trust both authorities, then they show the new certificates.
        Files.copy(both, authority, StandardCopyOption.REPLACE_EXISTING);
        awaitLocks(ClientTls.trusting(both).withCertificate(newWorkerCertificate, newWorkerKey));
        Files.copy(newCertificate, certificate, StandardCopyOption.REPLACE_EXISTING);
        Files.copy(newKey, key, StandardCopyOption.REPLACE_EXISTING);
        awaitLocks(ClientTls.trusting(newAuthority).withCertificate(newWorkerCertificate, newWorkerKey));
        int before = rounds.get();
        await().atMost(PATIENCE).until(() -> rounds.get() > before + 5);
        isDone.set(true);

        for (CompletableFuture<Void> caller : callers) {
            caller.get(PATIENCE.toSeconds(), TimeUnit.SECONDS); // throws the exception of a failed request
        }
    }

    /** Opens a connection and uses it several times. */
    private static void lock(String name, String endpoint, ClientTls tls) {
        try (HoldfastClient client = HoldfastClient.builder()
                .endpoints(List.of(endpoint))
                .tls(tls)
                .accessToken(TOKEN)
                .build()) {
            for (int i = 0; i < 5; i++) {
                client.locks().hold(LockRequest.of(name)).close();
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Waits until each node accepts these certificates. */
    private static void awaitLocks(ClientTls tls) {
        for (String endpoint : ENDPOINTS) {
            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(HoldfastException.class)
                    .untilAsserted(() -> lock("with new certificates", endpoint, tls));
        }
    }
}
