package io.holdfast.jepsen.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.wire.ClientTlsLayer;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.jepsen.wire.WireCredentials;
import io.holdfast.server.backup.Sha256;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/** Creates and deletes the principals of a test cluster. Retries each change, because faults can be present. */
public final class TestPrincipals {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    private TestPrincipals() {}

    /** Makes the clients of the harness administrators, and refuses requests without credentials from then on. */
    public static void requireCredentials(RealCluster cluster) {
        // From its first principal on, the cluster refuses tokens that it does not know.
        try (WireConnection anonymous = cluster.leader().connect(Optional.empty())) {
            create(() -> anonymous, "harness", HarnessToken.VALUE, "", Permission.ADMIN);
        }
        change(leaderOf(cluster), ChangeAccessRequest.newBuilder().setIsRequired(true));
        cluster.heal();
    }

    /** Creates a principal with all permissions. */
    public static void createAdministrator(RealCluster cluster, String name, String token) {
        create(leaderOf(cluster), name, token, "", Permission.ADMIN);
    }

    /**
     * {@return the credentials for a client that only acquires and watches the locks whose names begin with its name}
     * In a cluster with TLS, the client gets its own principal, which all nodes know when this method returns.
     */
    public static WireCredentials forApplication(RealCluster cluster, String name) {
        if (cluster.authority().isEmpty()) {
            return WireCredentials.PLAIN;
        }
        String token = "access-token-of-" + name;
        create(leaderOf(cluster), name, token, name, Permission.ACQUIRE, Permission.WATCH);
        cluster.heal();
        return new WireCredentials(name, token, cluster.authority().map(ClientTlsLayer::new));
    }

    /** Deletes a principal with its tokens, and returns a log index that is not after that of the deletion. */
    public static long delete(RealCluster cluster, String name) {
        long before = cluster.leader()
                .status()
                .map(GetNodeStatusResponse::getAppliedIndex)
                .orElse(0L);
        change(leaderOf(cluster), ChangeAccessRequest.newBuilder().setDeletePrincipal(name));
        return before + 1;
    }

    private static Supplier<WireConnection> leaderOf(RealCluster cluster) {
        return () -> cluster.leader().wire();
    }

    private static void create(
            Supplier<WireConnection> node, String name, String token, String prefix, Permission... permissions) {
        var rules = ChangeAccessRequest.SetPermissions.newBuilder().setName(name);
        for (Permission permission : permissions) {
            rules.addPermissions(
                    AccessRule.newBuilder().setPermission(permission).setPrefix(prefix));
        }
        change(node, ChangeAccessRequest.newBuilder().setSetPermissions(rules));
        change(
                node,
                ChangeAccessRequest.newBuilder()
                        .setAddToken(ChangeAccessRequest.TokenChange.newBuilder()
                                .setName(name)
                                .setSha256(ByteString.copyFrom(Sha256.start().digest(token.getBytes(UTF_8))))));
    }

    private static void change(Supplier<WireConnection> node, ChangeAccessRequest.Builder change) {
        Awaitility.await("a change of permissions")
                .pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(() -> AccessServiceGrpc.newBlockingStub(node.get().channel())
                        .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .changeAccess(change.build())
                        .hasHeader());
    }
}
