package io.holdfast.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.tls.CertificateAuthority;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client certificate has exactly the permissions of its principal at real nodes that restart (invariant I9). */
class RestartWithCertificatesIT {
    private static final String TOKEN = "token-of-the-operator-0123456789";

    @TempDir
    Path root;

    private final List<MemberConfig> members = Stream.of("n1", "n2", "n3")
            .map(id -> new MemberConfig(id, TestNode.free(), TestNode.free()))
            .toList();
    private final Map<Integer, Node> running = new HashMap<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        running.values().parallelStream().forEach(Node::close);
    }

    @Test
    void a_request_that_waits_at_a_node_which_missed_the_principal_is_judged_by_its_certificate() throws Exception {
        CertificateAuthority authority = CertificateAuthority.create(root.resolve("ca.pem"), root.resolve("ca.key"));
        authority.issue("node", List.of("127.0.0.1"), root.resolve("node.pem"), root.resolve("node.key"));
        authority.issue("shop", List.of(), root.resolve("shop.pem"), root.resolve("shop.key"));
        for (int node = 0; node < 3; node++) {
            start(node);
        }
        assertThat(acquire(connect(2), "orders/0").get().hasGranted()).isTrue();
        ManagedChannel first = connect(0);
        // Changes of permissions need the feature level, which rises only while all nodes run.
        await().atMost(Duration.ofSeconds(60)).until(() -> hasNewestLevel(first));
        stop(2);
        createPrincipals(first);
        stop(0);
        stop(1);

        start(2);
        ManagedChannel behind = connect(2);
        ListLocksRequest stale = ListLocksRequest.newBuilder().setStale(true).build();
        // Returns when the node has found no principal in its log.
        LockServiceGrpc.newBlockingStub(behind).listLocks(stale);
        Future<AcquireResponse> allowed = acquire(behind, "orders/1");
        Future<AcquireResponse> forbidden = acquire(behind, "stock/1");
        start(0);
        Future<AcquireResponse> atRestarted = acquire(connect(0), "stock/2");

        assertThat(allowed.get().hasGranted()).isTrue();
        assertThatThrownBy(forbidden::get).hasMessageContaining("principal 'shop' does not have the permission");
        assertThatThrownBy(atRestarted::get).hasMessageContaining("principal 'shop' does not have the permission");
    }

    private static boolean hasNewestLevel(ManagedChannel node) {
        var status = ClusterServiceGrpc.newBlockingStub(node).getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
        return status.getFeatureLevel() == status.getFeatureLevelKnown();
    }

    private static void createPrincipals(ManagedChannel node) throws Exception {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(TOKEN.getBytes(UTF_8));
        var anonymous = AccessServiceGrpc.newBlockingStub(node);
        var operator =
                anonymous.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(AccessControl.headers(TOKEN)));
        anonymous.changeAccess(principal("ops", Permission.ADMIN, ""));
        anonymous.changeAccess(ChangeAccessRequest.newBuilder()
                .setAddToken(ChangeAccessRequest.TokenChange.newBuilder()
                        .setName("ops")
                        .setSha256(ByteString.copyFrom(hash)))
                .build());
        // A follower can take a moment to learn the token.
        await().ignoreExceptions()
                .until(() -> operator.changeAccess(principal("shop", Permission.ACQUIRE, "orders/"))
                        .hasHeader());
        operator.changeAccess(
                ChangeAccessRequest.newBuilder().setIsRequired(true).build());
    }

    private static ChangeAccessRequest principal(String name, Permission permission, String prefix) {
        return ChangeAccessRequest.newBuilder()
                .setSetPermissions(ChangeAccessRequest.SetPermissions.newBuilder()
                        .setName(name)
                        .addPermissions(AccessRule.newBuilder()
                                .setPermission(permission)
                                .setPrefix(prefix)))
                .build();
    }

    private static Future<AcquireResponse> acquire(ManagedChannel node, String name) {
        return LockServiceGrpc.newFutureStub(node)
                .acquire(Requests.acquire(name, "A").build());
    }

    private ManagedChannel connect(int node) throws IOException {
        ManagedChannel channel = Grpc.newChannelBuilder(
                        members.get(node).client().toString(),
                        TlsChannelCredentials.newBuilder()
                                .trustManager(root.resolve("ca.pem").toFile())
                                .keyManager(
                                        root.resolve("shop.pem").toFile(),
                                        root.resolve("shop.key").toFile())
                                .build())
                .build();
        channels.add(channel);
        return channel;
    }

    private void start(int node) throws Exception {
        String id = members.get(node).id();
        Path file = Files.writeString(
                root.resolve(id + ".yaml"),
                ConfigText.of("test", id, root.resolve(id), members) + "requests: { leader-wait: 30s }\n"
                        + "tls: { certificate: node.pem, key: node.key, ca: ca.pem, client-ca: ca.pem }\n");
        running.put(node, Node.start(ConfigFile.load(file), reason -> {}));
    }

    private void stop(int node) {
        Objects.requireNonNull(running.remove(node)).close();
    }
}
