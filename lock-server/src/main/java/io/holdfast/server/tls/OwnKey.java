package io.holdfast.server.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The private key of a node and its certificate, which can be replaced while connections are being established. Thread
 * safe.
 *
 * <p>TLS asks for key and certificate separately. Each pair has its own alias, so that a handshake never gets the key
 * of one pair and the certificate of another.
 */
final class OwnKey extends X509ExtendedKeyManager {
    private volatile @Nullable Pair current;
    private volatile @Nullable Pair previous;

    /** A private key, and its certificate followed by those of the authorities. */
    record Pair(String alias, PrivateKey key, List<X509Certificate> chain) {}

    /** Uses another key for new connections. Only one thread may call it. */
    void replace(PrivateKey key, X509Certificate[] chain) {
        Pair before = current;
        previous = before;
        current = new Pair(before != null && before.alias().equals("a") ? "b" : "a", key, List.of(chain));
    }

    Pair current() {
        return Objects.requireNonNull(current);
    }

    private Pair pair(String alias) {
        Pair before = previous;
        return before != null && before.alias().equals(alias) ? before : current();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return pair(alias).key();
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return pair(alias).chain().toArray(X509Certificate[]::new);
    }

    @Override
    public String chooseEngineServerAlias(String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
        return current().alias();
    }

    @Override
    public String chooseEngineClientAlias(String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
        return current().alias();
    }

    @Override
    public String chooseServerAlias(String keyType, Principal @Nullable [] issuers, Socket socket) {
        return current().alias();
    }

    @Override
    public String chooseClientAlias(String[] keyTypes, Principal @Nullable [] issuers, Socket socket) {
        return current().alias();
    }

    @Override
    public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[] {current().alias()};
    }

    @Override
    public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[] {current().alias()};
    }
}
