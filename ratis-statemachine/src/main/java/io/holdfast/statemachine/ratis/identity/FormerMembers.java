package io.holdfast.statemachine.ratis.identity;

import java.security.cert.Certificate;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.common.hash.Hashing;

/**
 * Identifies the certificates of removed members, which the authority of the nodes has signed like those of members.
 *
 * @param hosts the hosts that no member has any more, as {@code PeerTls.host} writes them
 * @param keys the {@linkplain #keyOf keys} that stay refused, also if their host becomes a member again
 */
public record FormerMembers(Set<String> hosts, Set<String> keys) {
    /** No member was removed. */
    public static final FormerMembers NONE = new FormerMembers(Set.of(), Set.of());

    /** Copies the sets. */
    public FormerMembers {
        hosts = Set.copyOf(hosts);
        keys = Set.copyOf(keys);
    }

    /** {@return the SHA-256 hash of the public key in a certificate, in hexadecimal digits} A renewal keeps it. */
    public static String keyOf(Certificate certificate) {
        return Hashing.sha256()
                .hashBytes(certificate.getPublicKey().getEncoded())
                .toString();
    }
}
