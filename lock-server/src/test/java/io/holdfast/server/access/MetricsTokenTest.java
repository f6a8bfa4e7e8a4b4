package io.holdfast.server.access;

import static io.holdfast.v1.AccessRule.Permission.READ;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.grpc.TestPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which names of jobs a token with a line {@code metrics} in the file {@code access.tokens} may read. */
final class MetricsTokenTest {
    private static final String PLAIN = "only-metrics-0123456789";
    private static final String OF_PRINCIPAL = PermissionCases.tokenOf(READ, "orders/");

    @Test
    void it_has_only_the_permissions_of_its_principal_and_only_while_the_node_knows_them(@TempDir Path folder)
            throws Exception {
        Path file = Files.write(
                folder.resolve("tokens"),
                List.of(
                        "administrator-0123456789",
                        "metrics " + AccessTokens.hash(PLAIN),
                        "metrics " + AccessTokens.hash(OF_PRINCIPAL)));
        AccessControl access = new AccessControl(Optional.of(AccessTokens.in(file)), AuditLog.NONE);
        try (TestPort port = TestPort.leading(PortSecurity.plain(access))) {
            PermissionCases.create(port, access);

            assertThat(mayRead(access, OF_PRINCIPAL, "orders/export")).hasValue(true);
            assertThat(mayRead(access, OF_PRINCIPAL, "stock/export")).hasValue(false);
            assertThat(mayRead(access, PLAIN, "orders/export")).hasValue(false);
            assertThat(mayRead(access, PermissionCases.tokenOf(READ, ""), "orders/export"))
                    .as("a token without that line")
                    .isEmpty();

            access.closeUntil(() -> false, Duration.ZERO);

            assertThat(mayRead(access, OF_PRINCIPAL, "orders/export")).hasValue(false);
        }
    }

    private static Optional<Boolean> mayRead(AccessControl access, String token, String job) {
        return access.byMetricsToken(AccessControl.headers(token)).map(it -> it.can(READ, job));
    }
}
