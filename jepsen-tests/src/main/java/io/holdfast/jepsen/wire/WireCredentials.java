package io.holdfast.jepsen.wire;

import java.util.Optional;

/**
 * How a client of the harness connects and authenticates.
 *
 * @param principal its user name at the ZooKeeper port
 * @param token its access token
 * @param tls empty if the cluster has no TLS
 */
public record WireCredentials(String principal, String token, Optional<ClientTlsLayer> tls) {
    /** For a cluster without TLS. */
    public static final WireCredentials PLAIN = new WireCredentials("default", HarnessToken.VALUE, Optional.empty());
}
