package io.holdfast.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AuditLog;
import io.holdfast.server.access.PermissionCases;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.health.Health;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.LockServiceGrpc;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Permissions at the HTTP port: the same table as at the client port. */
class HttpPermissionsTest {
    private final AccessControl access = new AccessControl(Optional.empty(), AuditLog.NONE);
    private final PortSecurity security = PortSecurity.plain(access);
    private final TestPort grpc = TestPort.leading(security);
    private final HttpClient client = HttpClient.newHttpClient();
    private HttpPort port;

    @BeforeEach
    void open() throws IOException {
        port = HttpPort.start(
                new HttpPort.Options(new HostPort("127.0.0.1", 0), 100, 1 << 16, Duration.ofSeconds(10)),
                grpc.services.local(),
                new StatusPages(
                        new NodeMetrics(), () -> new Health("n1", true, Optional.of("n1"), List.of()), () -> ""),
                security);
        PermissionCases.create(grpc, access);
    }

    @AfterEach
    void close() {
        client.shutdownNow();
        port.close();
        grpc.close();
    }

    @Test
    void each_path_needs_valid_credentials_and_the_permission_of_its_method() throws Exception {
        Map<String, PermissionCases.Row> manual = PermissionCases.manual();
        for (HttpRoute route : HttpRoute.ALL) {
            PermissionCases.Row row =
                    Objects.requireNonNull(manual.get(route.rpc().getBareMethodName()));
            assertThat(status(route, Optional.empty()))
                    .as("%s without a token", route.path())
                    .isEqualTo(401);
            assertThat(status(route, Optional.of("wrong-0123456789012")))
                    .as("%s with a wrong token", route.path())
                    .isEqualTo(401);
            if (row.otherToken().isPresent()) {
                assertThat(status(route, row.otherToken()))
                        .as("%s for other locks", route.path())
                        .isEqualTo(403);
            }
            assertThat(status(route, Optional.of(row.token())))
                    .as("%s with the permission", route.path())
                    .isNotIn(401, 403);
        }
    }

    @Test
    void both_ports_count_the_locks_of_a_principal_together() throws Exception {
        String orders = new PermissionCases.Row(Permission.ACQUIRE, false).token();
        String all = new PermissionCases.Row(Permission.ACQUIRE, true).token();
        var unused = grpc.store.submit(new Command.SetLimit(
                Limit.LOCKS_PER_PRINCIPAL, 1, new RequestIdentity.Identified(new RequestId(0, 1), 0)));

        assertThat(acquireByGrpc("orders/1", orders)).isEqualTo("granted");
        assertThat(acquireByHttp("orders/2", orders)).contains("LIMIT_REACHED", "at most 1 locks of one principal");
        assertThat(acquireByHttp("orders/3", all)).as("another principal").contains("granted");
        assertThat(acquireByGrpc("orders/4", all)).contains("at most 1 locks of one principal");
    }

    private String acquireByGrpc(String name, String token) {
        try {
            var unused = LockServiceGrpc.newBlockingStub(grpc.channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(AccessControl.headers(token)))
                    .acquire(Requests.acquire(name, "A").build());
            return "granted";
        } catch (StatusRuntimeException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private String acquireByHttp(String name, String token) throws Exception {
        HttpRequest request = get("/v1/lock/acquire")
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(
                        "{\"name\": \"" + name + "\", \"owner\": {\"id\": \"B\"}, \"ttlMs\": 30000}"))
                .build();
        return client.send(request, BodyHandlers.ofString()).body();
    }

    @Test
    void metrics_need_credentials_and_health_needs_none() throws Exception {
        assertThat(status(get("/metrics"), Optional.empty())).isEqualTo(401);
        assertThat(status(get("/metrics"), Optional.of(new PermissionCases.Row(Permission.READ, false).token())))
                .isEqualTo(200);
        assertThat(status(get("/healthz"), Optional.empty())).isEqualTo(200);
    }

    @Test
    void the_connection_that_reads_the_metrics_is_listed_with_its_principal() throws Exception {
        String token = new PermissionCases.Row(Permission.READ, false).token();
        HttpRequest request =
                get("/metrics").header("Authorization", "Bearer " + token).build();
        // Other tests share this list of connections.
        var before = security.limits().registry().clients().toList();
        // The connection stays open only if the whole body is read.
        assertThat(client.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(200);

        assertThat(security.limits()
                        .registry()
                        .clients()
                        .filter(it -> !before.contains(it))
                        .map(it -> it.listed().origin()))
                .anyMatch(it -> it.protocol().equals("http") && !it.principal().isEmpty());
    }

    private HttpRequest.Builder get(String path) {
        return HttpRequest.newBuilder(URI.create("http://localhost:" + port.port() + path));
    }

    private int status(HttpRoute route, Optional<String> token) throws Exception {
        Message request = PermissionCases.request(route.request());
        if (route.method().equals(HttpMethod.POST)) {
            return status(
                    get(route.path())
                            .header("Content-Type", "application/json")
                            .POST(BodyPublishers.ofString(JsonFormat.printer().print(request))),
                    token);
        }
        StringBuilder query = new StringBuilder("?");
        request.getAllFields()
                .forEach((field, value) -> query.append(field.getJsonName())
                        .append('=')
                        .append(value)
                        .append('&'));
        return status(get(route.path() + query), token);
    }

    /** Reads only the head of the response, because a stream of events has no end. */
    private int status(HttpRequest.Builder request, Optional<String> token) throws Exception {
        token.ifPresent(it -> request.header("Authorization", "Bearer " + it));
        HttpResponse<InputStream> response = client.send(request.build(), BodyHandlers.ofInputStream());
        response.body().close();
        return response.statusCode();
    }
}
