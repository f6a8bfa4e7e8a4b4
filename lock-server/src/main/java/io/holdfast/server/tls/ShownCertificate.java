package io.holdfast.server.tls;

import io.holdfast.statemachine.ratis.identity.FormerMembers;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * What the handshake at a port for clients has found out about a certificate that {@code tls.ca} has signed.
 *
 * @param names its host names and IP addresses
 * @param key see {@link FormerMembers#keyOf}
 * @param isAuthority whether it has the key of that authority itself
 */
public record ShownCertificate(Set<String> names, String key, boolean isAuthority) {
    static final String SESSION_VALUE = "holdfast-certificate";

    /** {@return the certificate of a connection; empty if there is none that {@code tls.ca} has signed} */
    public static Optional<ShownCertificate> of(@Nullable SSLSession tls) {
        return tls != null && tls.getValue(SESSION_VALUE) instanceof ShownCertificate shown
                ? Optional.of(shown)
                : Optional.empty();
    }

    /** {@return whether it belongs to a present member} */
    public boolean isOfMember(KnownHosts known) {
        return PeerTls.isFor(names, known.hosts()) && !known.former().keys().contains(key);
    }

    /** {@return whether it belongs to a member that was removed} */
    public boolean isOfFormerMember(KnownHosts known) {
        return known.former().keys().contains(key)
                || (PeerTls.isFor(names, known.former().hosts()) && !isOfMember(known));
    }
}
