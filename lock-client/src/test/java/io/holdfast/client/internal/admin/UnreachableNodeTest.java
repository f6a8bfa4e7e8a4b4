package io.holdfast.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.holdfast.client.NodeTrouble;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.junit.jupiter.api.Test;

/** Why a node does not answer, in words. */
class UnreachableNodeTest {
    @Test
    void a_refused_connection_and_a_slow_node_have_different_reasons() {
        assertThat(trouble(new ConnectException("Connection refused")))
                .isEqualTo(new NodeTrouble("CONNECTION_REFUSED", "connection refused: no node listens on db1:7401"));
        assertThat(UnreachableNode.trouble(
                        "db1:7401", Status.DEADLINE_EXCEEDED.asRuntimeException(), Duration.ofMillis(3_012)))
                .isEqualTo(
                        new NodeTrouble("NO_ANSWER", "no answer within 3 s: the node is busy, frozen or unreachable"));
    }

    @Test
    void an_unknown_host_and_a_missing_route_are_reported() {
        assertThat(trouble(new RuntimeException(new UnknownHostException("db1")))
                        .message())
                .isEqualTo("the host name db1 cannot be resolved");
        assertThat(trouble(new NoRouteToHostException("No route to host")).message())
                .isEqualTo("there is no route to db1");
    }

    @Test
    void a_certificate_that_is_not_trusted_says_why() {
        SSLHandshakeException expired = new SSLHandshakeException("failed");
        expired.initCause(new CertificateException("NotAfter: Sun Mar 01 2026"));
        assertThat(trouble(expired))
                .isEqualTo(
                        new NodeTrouble(
                                "CERTIFICATE_NOT_TRUSTED",
                                "its certificate is not trusted: NotAfter: Sun Mar 01 2026; check --tls-ca"
                                        + " (Java: ClientTls.trusting), the host name, and that the certificate has not expired"));
        assertThat(trouble(new SSLPeerUnverifiedException("Cannot verify hostname: db1"))
                        .message())
                .startsWith("its certificate is not for db1");
        assertThat(trouble(new SSLException("Unsupported or unrecognized SSL message"))
                        .kind())
                .isEqualTo("NOT_ENCRYPTED");
        assertThat(trouble(new SSLException("Received fatal alert: certificate_required"))
                        .kind())
                .isEqualTo("CERTIFICATE_REQUIRED");
    }

    @Test
    void a_refused_access_token_is_reported_as_such() {
        assertThat(UnreachableNode.trouble(
                                "db1:7401",
                                Status.UNAUTHENTICATED
                                        .withDescription("no token")
                                        .asRuntimeException(),
                                Duration.ZERO)
                        .kind())
                .isEqualTo("ACCESS_DENIED");
        assertThat(trouble(new IOException("End of stream")).kind()).isEqualTo("UNREACHABLE");
    }

    private static NodeTrouble trouble(Exception cause) {
        return UnreachableNode.trouble(
                "db1:7401", Status.UNAVAILABLE.withCause(cause).asRuntimeException(), Duration.ZERO);
    }
}
