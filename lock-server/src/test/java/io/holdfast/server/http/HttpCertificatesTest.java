package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.server.tls.CertificateAuthority;
import io.holdfast.server.tls.NodeCertificates;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The HTTP port of a node with {@code tls.client-ca}. */
@SuppressWarnings("NullAway.Init") // each test calls open
class HttpCertificatesTest {
    private static final String TOKEN = "operator-0123456789012345";
    private static final Trouble TROUBLE =
            new Trouble(Trouble.Kind.DISK_NEARLY_FULL, "the disk of /data is nearly full");

    @TempDir
    static Path folder;

    /** For each call, whether it had the TLS session of its client. */
    private final List<Boolean> hadSession = new CopyOnWriteArrayList<>();

    private PortSecurity security;
    private TestPort grpc;
    private HttpPort port;

    @BeforeAll
    static void makeCertificates() throws Exception {
        CertificateAuthority authority =
                CertificateAuthority.create(folder.resolve("ca.pem"), folder.resolve("ca.key"));
        authority.issue("node", List.of("localhost"), folder.resolve("node.pem"), folder.resolve("node.key"));
        authority.issue("app", List.of("app"), folder.resolve("app.pem"), folder.resolve("app.key"));
        CertificateAuthority other =
                CertificateAuthority.create(folder.resolve("other-ca.pem"), folder.resolve("other-ca.key"));
        other.issue("app", List.of("app"), folder.resolve("other.pem"), folder.resolve("other.key"));
        Files.writeString(folder.resolve("tokens"), TOKEN + "\n");
    }

    private void open(String more) throws Exception {
        Path file = Files.writeString(folder.resolve("node.yaml"), """
            cluster: test
            node: n1
            data: data
            members:
              - { id: n1, client: "localhost:7401", raft: "localhost:7411" }
            tls: { certificate: node.pem, key: node.key, ca: ca.pem, client-ca: ca.pem }
            """ + more);
        security = PortSecurity.of(ConfigFile.load(file));
        grpc = TestPort.leading(PortSecurity.plain(security.access(), security.limits()));
        port = HttpPort.start(
                new HttpPort.Options(new HostPort("127.0.0.1", 0), 100, 1 << 20, Duration.ofSeconds(10)),
                grpc.services.local().stream()
                        .map(service -> ServerInterceptors.intercept(service, new SessionRecorder()))
                        .toList(),
                new StatusPages(
                        new NodeMetrics(), () -> new Health("n1", true, Optional.of("n1"), List.of(TROUBLE)), () -> ""),
                security);
    }

    private final class SessionRecorder implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            hadSession.add(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null);
            return next.startCall(call, headers);
        }
    }

    @AfterEach
    void close() {
        port.close();
        grpc.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "access: { tokens: tokens }"})
    void without_a_certificate_only_the_health_and_the_static_files_are_served(String access) throws Exception {
        open(access);
        SSLContext anonymous = client(Optional.empty());

        for (HttpRoute route : HttpRoute.ALL) {
            assertThat(send(anonymous, route.method() + " " + route.path(), ""))
                    .as(route.path())
                    .startsWith("HTTP/1.1 403 ")
                    .contains("CERTIFICATE_REQUIRED", "HOLDFAST_TLS_CERTIFICATE");
        }
        for (String target : List.of(
                "GET /metrics", "HEAD /metrics", "GET /metrics?/readyz", "GET https://localhost/v1/locks", "GET /x")) {
            assertThat(send(anonymous, target, "")).as(target).startsWith("HTTP/1.1 403 ");
        }
        for (String path : List.of("/readyz", "/livez", "/healthz", "/health", "/", "/main.js", "/openapi.json")) {
            assertThat(send(anonymous, "GET " + path, "")).as(path).startsWith("HTTP/1.1 200 ");
        }
        assertThat(send(anonymous, "GET /livez", ""))
                .contains("DISK_NEARLY_FULL")
                .doesNotContain("/data");
        SSLContext certified = client(Optional.of("app"));
        assertThat(send(certified, "GET /livez", "")).contains(TROUBLE.message());
        assertThat(send(certified, "GET /v1/locks", "")).startsWith("HTTP/1.1 200 ");
        assertThat(send(certified, "GET /metrics", "")).startsWith("HTTP/1.1 200 ");
    }

    @Test
    void a_certificate_of_another_authority_is_refused() throws Exception {
        open("");

        assertThatThrownBy(() -> send(client(Optional.of("other")), "GET /v1/locks", ""))
                .isInstanceOf(IOException.class);
    }

    @Test
    void the_node_does_not_collect_a_large_body_of_a_client_without_a_certificate() throws Exception {
        open("");

        // The rest of the body never arrives. A node that waited for it would answer REQUEST_TOO_SLOW.
        assertThat(send(
                        client(Optional.empty()),
                        "POST /v1/lock/acquire",
                        "Content-Length: 1000000\r\n\r\n" + " ".repeat(40_000)))
                .contains("CERTIFICATE_REQUIRED");
    }

    /** The check of the client's certificate runs on another thread, which the end of the input must not overtake. */
    @Test
    void a_client_that_closes_its_sending_side_right_after_its_handshake_gets_its_answer() throws Exception {
        open("");

        for (int i = 0; i < 20; i++) {
            SSLContext withoutEarlierSession = client(Optional.of("app"));
            try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), port.port());
                    Socket socket = withoutEarlierSession
                            .getSocketFactory()
                            .createSocket(plain, "localhost", port.port(), true)) {
                plain.setSoTimeout(30_000);
                plain.setTcpNoDelay(true);
                socket.getOutputStream().write("GET /v1/locks HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
                plain.shutdownOutput();

                assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8))
                        .isEqualTo("HTTP/1.1 200");
            }
        }
    }

    @Test
    void a_large_request_keeps_its_certificate_if_its_client_leaves_while_it_is_parsed() throws Exception {
        open("");
        SSLContext tls = client(Optional.of("app"));
        String body = " ".repeat(900_000) + "{\"owner\": {\"id\": \"A\"}, \"name\": \"a\"}";
        String rest = "Content-Length: " + body.length() + "\r\n\r\n" + body;

        for (int millis = 0; millis < 30; millis++) {
            try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
                plain.setSoLinger(true, 0); // the end is a reset
                Socket socket = tls.getSocketFactory().createSocket(plain, "localhost", port.port(), false);
                socket.getOutputStream()
                        .write(
                                ("POST /v1/lock/release HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                                                + rest)
                                        .getBytes(UTF_8));
                Thread.sleep(millis); // varies the moment of the reset
            }
        }

        assertThat(send(tls, "POST /v1/lock/release", rest)).startsWith("HTTP/1.1 409 ");
        assertThat(hadSession).containsOnly(true);
    }

    @Test
    void the_other_ports_require_the_certificate_in_the_handshake() throws Exception {
        open("");
        NodeCertificates certificates = security.certificates().orElseThrow();

        assertThat(List.of(certificates.serverContext(), certificates.grpcServerContext()))
                .allMatch(it -> it.newEngine(ByteBufAllocator.DEFAULT).getNeedClientAuth());
    }

    private static SSLContext client(Optional<String> name) throws Exception {
        SslContextBuilder tls = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(folder.resolve("ca.pem").toFile());
        if (name.isPresent()) {
            // Unlike the key manager of the JDK, it also sends a certificate that the node has not asked for.
            AdvancedTlsX509KeyManager key = new AdvancedTlsX509KeyManager();
            key.updateIdentityCredentials(
                    folder.resolve(name.get() + ".pem").toFile(),
                    folder.resolve(name.get() + ".key").toFile());
            tls.keyManager(key);
        }
        return ((JdkSslContext) tls.build()).context();
    }

    /** Sends a request with a valid token on a new connection, which resumes the client's earlier TLS session. */
    private String send(SSLContext tls, String target, String more) throws IOException {
        try (Socket socket = tls.getSocketFactory().createSocket("127.0.0.1", port.port())) {
            socket.setSoTimeout(30_000);
            socket.setTcpNoDelay(true);
            socket.getOutputStream()
                    .write((target + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nAuthorization: Bearer "
                                    + TOKEN + "\r\nContent-Type: application/json\r\n" + more + "\r\n")
                            .getBytes(UTF_8));
            String answer = new String(socket.getInputStream().readAllBytes(), UTF_8);
            if (answer.isEmpty()) {
                throw new IOException("the node closed the connection");
            }
            return answer;
        }
    }
}
