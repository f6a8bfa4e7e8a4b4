package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.identity.FormerMembers;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.apache.ratis.thirdparty.com.google.common.net.HostAndPort;
import org.apache.ratis.thirdparty.io.netty.util.NetUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS between nodes. Both sides show a certificate, and each checks that it belongs to a member. Thread safe.
 *
 * <p>A certificate belongs to a member if the authority of the nodes has signed it, and one of its subject alternative
 * names is the host of a member's {@code raft} or {@code client} address. The second condition keeps applications out,
 * whose certificates can be from the same authority.
 */
public final class PeerTls {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);

    // Types of subject alternative names, RFC 5280.
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private final Optional<SSLContext> context;
    private final boolean isRequired;
    private final Set<String> memberHosts = ConcurrentHashMap.newKeySet();

    /** The addresses at which the last attempt failed. Each failure is logged once. */
    private final Set<String> failedAddresses = ConcurrentHashMap.newKeySet();

    private final AtomicInteger changes = new AtomicInteger();
    private volatile FormerMembers former = FormerMembers.NONE;
    private volatile Set<String> reportedHosts = Set.of();

    private PeerTls(Optional<SSLContext> context, boolean isRequired) {
        this.context = context;
        this.isRequired = isRequired;
    }

    /** {@return no TLS, so that everybody who reaches the Raft port can use it} */
    public static PeerTls none() {
        return new PeerTls(Optional.empty(), false);
    }

    /**
     * Returns TLS with the certificate of this node.
     *
     * @param context has the certificate, and trusts the authority of the nodes. It does not check host names
     * @param isRequired whether all connections must have TLS. Otherwise this node uses it with the nodes that support
     *     it
     */
    public static PeerTls of(SSLContext context, boolean isRequired) {
        return new PeerTls(Optional.of(context), isRequired);
    }

    /**
     * Accepts the certificates of further members.
     *
     * @param addresses their addresses, {@code HOST:PORT}
     */
    public void addMembers(Collection<String> addresses) {
        addresses.forEach(address -> memberHosts.add(host(address)));
    }

    /**
     * Accepts the members that a better informed member names, also on hosts that this node knows as removed. It can
     * have missed their return, and one of them can be the leader.
     *
     * @param addresses their addresses, {@code HOST:PORT}
     */
    public void expectLeaderAmong(Collection<String> addresses) {
        reportedHosts = addresses.stream().map(PeerTls::host).collect(Collectors.toUnmodifiableSet());
        changes.incrementAndGet();
    }

    /** Refuses the certificates of removed members from now on, also on open connections. */
    public void refuse(FormerMembers removed) {
        if (!removed.equals(former)) {
            former = removed;
            reportedHosts = Set.of();
            changes.incrementAndGet();
        }
    }

    /** {@return a number that changes when {@link #isMember} can have become false for a connection} */
    int version() {
        return changes.get();
    }

    boolean isEnabled() {
        return context.isPresent();
    }

    boolean isRequired() {
        return isRequired;
    }

    /**
     * Starts TLS on a connection that this node has opened.
     *
     * @param socket the connection
     * @param in its input, after the greeting
     * @param address the {@code HOST:PORT} to which it leads
     * @return the encrypted connection
     * @throws IOException if the other node does not support TLS, or its certificate is not that of a member
     */
    SSLSocket connect(Socket socket, InputStream in, String address) throws IOException {
        SSLSocket encrypted = layer(socket, in);
        encrypted.setUseClientMode(true);
        encrypted.startHandshake();
        // A node that is about to be added is not a member yet.
        if (hasRemovedKey(encrypted) || (!isMember(encrypted) && !isFor(certificate(encrypted), address))) {
            throw new SSLPeerUnverifiedException(describe(encrypted));
        }
        return encrypted;
    }

    /**
     * Performs a TLS handshake as the client, and returns the key of the other side. Returns empty if its certificate
     * is not for the address. Unlike {@link #connect}, this method also accepts the key of a removed member.
     */
    Optional<String> keyFor(Socket socket, InputStream in, String address) throws IOException {
        SSLSocket encrypted = layer(socket, in);
        encrypted.setUseClientMode(true);
        encrypted.startHandshake();
        X509Certificate shown = certificate(encrypted);
        return isFor(shown, address) ? Optional.of(FormerMembers.keyOf(shown)) : Optional.empty();
    }

    /**
     * Starts TLS on a connection that another process has opened, and requires a certificate from the authority of the
     * nodes. {@link #isMember} tells whether it is that of a member.
     *
     * @param socket the connection
     * @param in its input, which begins with the first bytes of the other side
     * @return the encrypted connection
     * @throws IOException if the other side has no such certificate
     */
    SSLSocket accept(Socket socket, InputStream in) throws IOException {
        SSLSocket encrypted = layer(socket, in);
        encrypted.setUseClientMode(false);
        encrypted.setNeedClientAuth(true);
        encrypted.startHandshake();
        return encrypted;
    }

    /**
     * Only this method of the factory accepts an input stream. With a buffered one, each record needs a single system
     * call.
     */
    private SSLSocket layer(Socket socket, InputStream in) throws IOException {
        return (SSLSocket) context.orElseThrow().getSocketFactory().createSocket(socket, in, true);
    }

    /** {@return whether the other side has the certificate of a member} */
    boolean isMember(SSLSocket encrypted) throws IOException {
        Set<String> removed = former.hosts();
        Set<String> reported = reportedHosts;
        List<String> hosts = memberHosts.stream()
                .filter(it -> !removed.contains(it) || reported.contains(it))
                .toList();
        return !hasRemovedKey(encrypted) && isFor(certificate(encrypted), hosts);
    }

    private boolean hasRemovedKey(SSLSocket encrypted) throws IOException {
        return former.keys().contains(FormerMembers.keyOf(certificate(encrypted)));
    }

    /** {@return why the certificate of the other side is not accepted} */
    String describe(SSLSocket encrypted) throws IOException {
        X509Certificate certificate = certificate(encrypted);
        if (hasRemovedKey(encrypted)) {
            return "the certificate of " + certificate.getSubjectX500Principal() + " has the key of a removed member";
        }
        return "the certificate of " + certificate.getSubjectX500Principal() + " is for the hosts " + hosts(certificate)
                + ", and no member has one of these in its addresses";
    }

    private static X509Certificate certificate(SSLSocket encrypted) throws IOException {
        return (X509Certificate) encrypted.getSession().getPeerCertificates()[0];
    }

    /**
     * Returns whether a certificate names the host of an address as other nodes require it.
     *
     * @param certificate the certificate
     * @param address {@code HOST:PORT}
     * @throws IOException if the names in the certificate cannot be read
     */
    public static boolean isFor(X509Certificate certificate, String address) throws IOException {
        return isFor(certificate, List.of(host(address)));
    }

    private static boolean isFor(X509Certificate certificate, Collection<String> hosts) throws IOException {
        return isFor(hosts(certificate), hosts);
    }

    /** {@return whether one of the {@linkplain #hosts names in a certificate} stands for one of the hosts} */
    public static boolean isFor(Set<String> names, Collection<String> hosts) {
        for (String name : names) {
            // A wildcard stands for the first label.
            if (hosts.contains(name)
                    || (name.startsWith("*.")
                            && hosts.stream()
                                    .anyMatch(host -> host.indexOf('.') > 0
                                            && host.substring(host.indexOf('.')).equals(name.substring(1))))) {
                return true;
            }
        }
        return false;
    }

    /** {@return the host names and IP addresses in a certificate} */
    public static Set<String> hosts(X509Certificate certificate) throws IOException {
        Set<String> hosts = new TreeSet<>();
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            for (List<?> name : names == null ? List.<List<?>>of() : names) {
                if (name.get(0).equals(DNS_NAME) || name.get(0).equals(IP_ADDRESS)) {
                    hosts.add(canonical((String) name.get(1)));
                }
            }
        } catch (CertificateParsingException e) {
            throw new IOException("the names in a certificate cannot be read", e);
        }
        return hosts;
    }

    /** {@return the host of {@code HOST:PORT}, in one spelling} */
    public static String host(String address) {
        return canonical(HostAndPort.fromString(address).getHost());
    }

    /** {@return the host in lower case. An IPv6 address has many spellings; this returns the one that Java uses} */
    private static String canonical(String host) {
        byte[] ip = NetUtil.createByteArrayFromIpAddressString(host);
        try {
            return ip == null
                    ? host.toLowerCase(Locale.ROOT)
                    : InetAddress.getByAddress(ip).getHostAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("not an IP address: " + host, e);
        }
    }

    /** Logs that TLS to an address does not work, unless that is known. */
    void failed(String address, IOException reason) {
        if (failedAddresses.add(address)) {
            LOG.warn("TLS with the Raft port of {} failed: {}", address, reason.getMessage());
        }
    }

    /** Logs that TLS to an address works again. */
    void succeeded(String address) {
        if (failedAddresses.remove(address)) {
            LOG.info("The connection to the Raft port of {} is encrypted now", address);
        }
    }
}
