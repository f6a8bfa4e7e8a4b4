package io.holdfast.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.holdfast.core.LockTable;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.login.TokenVerifier;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.tls.KnownHosts;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.server.tls.ShownCertificate;
import io.holdfast.v1.ErrorReason;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Finds out who sends a request: by an access token, a client certificate, or the proof of a member. Thread safe.
 *
 * <p>With {@code tls.raft: required}, that proof is the certificate of a present member. Otherwise it is a secret in
 * the replicated state, which removed hosts and backups contain too.
 */
public final class AccessControl {
    /** Marks a request that another node forwards. */
    public static final Metadata.Key<String> FORWARDED_BY = key("holdfast-forwarded");

    private static final Metadata.Key<String> AUTHORIZATION = key("authorization");
    static final Metadata.Key<String> NODE_SECRET = key("holdfast-node-secret");
    static final Metadata.Key<String> PRINCIPAL = key("holdfast-principal");
    static final Metadata.Key<String> REVISION = key("holdfast-access-revision");

    private static final String SCHEME = "Bearer ";

    private final Optional<AccessTokens> tokens;
    private final Optional<NodeCertificates> certificates;
    private final boolean identifiesMembers;
    private final boolean areMembersAdministrators;
    private final TokenUses uses = new TokenUses();
    private final TokenVerifier logins = new TokenVerifier(System::nanoTime);
    private final AuditLog audit;
    private final OpenStreams streams = new OpenStreams(this);
    private final ForwardingCredentials forwarding = new ForwardingCredentials(this);

    /** As it is stored, with the tokens that have expired. Credentials are checked with {@link #policy()}. */
    private volatile AccessPolicy policy = AccessPolicy.NONE;

    private volatile LongSupplier wallClock = System::currentTimeMillis;
    private volatile BooleanSupplier isKnown = () -> true;
    private volatile Duration maxWait = Duration.ZERO;

    /**
     * Creates it for a cluster without principals, until {@link #update} reports some.
     *
     * @param tokens the content of the file {@code access.tokens}; a node with that file refuses clients without
     *     credentials
     * @param audit records refusals and administration
     */
    public AccessControl(Optional<AccessTokens> tokens, AuditLog audit) {
        this(tokens, Optional.empty(), false, audit);
    }

    AccessControl(
            Optional<AccessTokens> tokens,
            Optional<NodeCertificates> certificates,
            boolean areMembersAdministrators,
            AuditLog audit) {
        this.areMembersAdministrators = areMembersAdministrators;
        this.tokens = tokens;
        this.certificates = certificates;
        this.identifiesMembers =
                certificates.filter(NodeCertificates::identifiesMembers).isPresent();
        this.audit = audit;
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    /** {@return headers that contain a token} */
    public static Metadata headers(String token) {
        Metadata headers = new Metadata();
        headers.put(AUTHORIZATION, SCHEME + token);
        return headers;
    }

    /** Takes over the permissions in the replicated state. */
    public void update(LockTable table) {
        policy = AccessKeyspace.of(table).policy();
    }

    /**
     * Refuses requests while the permissions in the state of this node can be outdated (invariant I9).
     *
     * @param condition tells quickly whether the node knows the permissions
     * @param wait how long a gRPC or HTTP request waits for that
     */
    public void closeUntil(BooleanSupplier condition, Duration wait) {
        isKnown = condition;
        maxWait = wait;
    }

    /** {@return whether this node can decide who may do what} */
    public boolean knowsPermissions() {
        return isKnown.getAsBoolean();
    }

    /** {@return whether this node knows credentials, which can have been withdrawn while it had no contact} */
    public boolean hasHadCredentials() {
        return policy.revision() > 0 || tokens.isPresent();
    }

    /** {@return the permissions in the state of this node, with the tokens that have expired} */
    public AccessPolicy stored() {
        return policy;
    }

    /** {@return the content of the file {@code access.tokens}; empty if this node has none} */
    public Optional<AccessTokens.Content> tokenFile() {
        return tokens.map(AccessTokens::content);
    }

    /** {@return the tokens that this node has accepted} */
    public TokenUses uses() {
        return uses;
    }

    KnownHosts knownHosts() {
        return certificates.map(NodeCertificates::knownHosts).orElse(KnownHosts.NONE);
    }

    Duration maxWait() {
        return maxWait;
    }

    /** {@return the permissions at this moment} */
    AccessPolicy policy() {
        return policy.at(wallClock);
    }

    /** Replaces the clock by which access tokens expire; for tests. */
    void useClock(LongSupplier millisSince1970) {
        wallClock = millisSince1970;
    }

    /** {@return the ends of the access tokens that expire soon, the earliest first} */
    public List<Instant> nearTokenEnds() {
        return policy.nearEnds(wallClock.getAsLong());
    }

    /** {@return whether {@link #identify} can decide now} */
    public boolean canIdentify(Metadata headers, @Nullable SSLSession tls) {
        if (knowsPermissions()) {
            return true;
        }
        // A node with the file access.tokens refuses clients without credentials, whatever its log says.
        return tokens.isPresent()
                && Stream.of(AUTHORIZATION, NODE_SECRET, FORWARDED_BY).noneMatch(headers::containsKey)
                && principalIn(tls).isEmpty()
                && ShownCertificate.of(tls).isEmpty();
    }

    private boolean isFromMember(Metadata headers, @Nullable SSLSession tls, AccessPolicy now) {
        if (identifiesMembers) {
            return headers.containsKey(FORWARDED_BY)
                    && ShownCertificate.of(tls)
                            .filter(it -> it.isOfMember(knownHosts()))
                            .isPresent();
        }
        String secret = headers.get(NODE_SECRET);
        return secret != null && !now.nodeSecret().isEmpty() && isEqual(secret, now.nodeSecret());
    }

    /** Without {@code tls.client-ca}, a port asks for certificates only to recognize members, and accepts each. */
    private Optional<String> principalIn(@Nullable SSLSession tls) {
        return tls == null
                        || certificates
                                .filter(it -> !it.requiresClientCertificates())
                                .isPresent()
                ? Optional.empty()
                : commonName(tls);
    }

    /**
     * Identifies a caller by a certificate that {@code tls.ca} has signed. The caller can be the holder of the
     * authority's own key, the host of a member, or the host of an invited node. Returns empty for any other
     * certificate.
     */
    private Optional<Caller> byHostCertificate(ShownCertificate shown, AccessPolicy now) {
        if (shown.isAuthority()) {
            return Optional.of(Caller.AUTHORITY);
        }
        if (!identifiesMembers || now.cluster().withdrawn().contains(shown.key())) {
            return Optional.empty();
        }
        if (shown.isOfMember(knownHosts())) {
            return Optional.of(areMembersAdministrators ? Caller.MEMBER : Caller.HOST);
        }
        return Optional.of(Caller.HOST)
                .filter(_ -> now.cluster().members().values().stream()
                        .anyMatch(it -> it.getKeysList().contains(shown.key())));
    }

    /**
     * Refuses a backup that would give its caller more permissions.
     *
     * @throws ApiException if the secret in the backup proves membership, and the caller is no administrator
     */
    void requireSafeBackup(Caller caller) {
        if (!identifiesMembers
                && !caller.isAdministrator()
                && withoutCredentials().isEmpty()) {
            throw ApiException.because(
                    ErrorReason.ACCESS_DENIED,
                    "the permission backup needs tls.raft: required on the nodes. Without it, they recognize each"
                            + " other by a secret that a backup contains; set that key, or use the permission admin",
                    Map.of("permission", "admin", "principal", caller.name()));
        }
    }

    static boolean hasToken(Metadata headers) {
        return headers.containsKey(AUTHORIZATION);
    }

    static boolean hasProviderToken(Metadata headers) {
        String authorization = headers.get(AUTHORIZATION);
        return authorization != null
                && bearer(authorization).filter(TokenVerifier::isJwt).isPresent();
    }

    static ApiException notKnown() {
        return ApiException.because(
                ErrorReason.NO_LEADER,
                "this node has not caught up with a leader, so it does not know the permissions; try again, or ask"
                        + " another node");
    }

    /** {@return why a token is refused, as the end of an error message, such as "is not valid"} */
    private String whyRefused(String token, AccessPolicy now) {
        ByteString hash = hash(token);
        Optional<Instant> end = now.expiredOn(hash);
        if (end.isPresent()) {
            return "expired on " + end.get() + "; 'holdfast auth token' makes a new one";
        }
        if (now.ownerOf(hash).isPresent()) {
            return "is suspended since the cluster was restored, until an operator runs 'holdfast auth resume'";
        }
        return tokenFile()
                        .filter(it -> it.principals().containsKey(AccessTokens.hash(token)))
                        .isPresent()
                ? "is not valid: it was revoked, or came into access.tokens after the cluster had imported that file;"
                        + " 'holdfast auth token' or 'holdfast auth recover' makes a new one"
                : "is not valid";
    }

    /** {@return the record of refusals and administration} */
    public AuditLog audit() {
        return audit;
    }

    /**
     * Finds out who sends a request.
     *
     * @param headers the headers of the request
     * @param tls the encrypted connection; null if it is not encrypted
     * @throws ApiException if the credentials are not valid, if there are none but requests need some, or with
     *     {@link ErrorReason#NO_LEADER} if this node or the forwarding one does not know the permissions
     */
    public Caller identify(Metadata headers, @Nullable SSLSession tls) {
        if (!canIdentify(headers, tls)) {
            throw notKnown();
        }
        AccessPolicy now = policy();
        String revision = headers.get(REVISION);
        if (revision != null && !revision.equals(Long.toString(now.revision()))) {
            throw ApiException.because(
                    ErrorReason.NO_LEADER, "the permissions have just changed, and not all nodes know them; try again");
        }
        if (isFromMember(headers, tls, now)) {
            String name = headers.get(PRINCIPAL);
            return name == null
                    ? Caller.NODE
                    : now.byName(name)
                            .orElseThrow(() -> denied("the principal '" + name + "' was deleted"))
                            .forwarded();
        }
        if (identifiesMembers && headers.containsKey(FORWARDED_BY)) {
            // Its clients must try another node.
            throw ApiException.because(
                    ErrorReason.NO_LEADER, "the request was forwarded without the certificate of a present member");
        }
        if (isOpen()) {
            return Caller.ANYBODY;
        }
        String authorization = headers.get(AUTHORIZATION);
        if (authorization != null) {
            // A node that forwards a request sends its own token, which is no use by a client.
            return bearer(authorization)
                    .flatMap(token -> byToken(token, now, !headers.containsKey(FORWARDED_BY)))
                    .or(() -> bearer(authorization)
                            .filter(TokenVerifier::isJwt)
                            .map(token -> PrincipalLogins.identify(logins, token, now, wallClock.getAsLong())))
                    .orElseThrow(() -> denied("the access token of the request "
                            + bearer(authorization)
                                    .map(it -> whyRefused(it, now))
                                    .orElse("is not valid")));
        }
        Optional<Caller> certified = principalIn(tls).flatMap(now::byName);
        if (certified.isEmpty() && (tokens.isPresent() || now.isRequired())) {
            return ShownCertificate.of(tls)
                    .flatMap(it -> byHostCertificate(it, now))
                    .orElseThrow(AccessControl::noCredentials);
        }
        return certified.orElse(Caller.ANYBODY);
    }

    /**
     * {@return whether another node has received the request from its client}. Without principals, nodes have no secret
     * that proves it.
     */
    boolean isForwarded(Metadata headers, Caller caller) {
        return policy.nodeSecret().isEmpty()
                ? headers.containsKey(FORWARDED_BY)
                : caller.isForwarded() || caller.equals(Caller.NODE);
    }

    /** {@return whether only its principal and administrators can end a hold} */
    public boolean areIdsBound() {
        return policy.areIdsBound();
    }

    /** {@return whether another node has received the request, before the caller is identified} */
    public boolean isForwarded(Metadata headers) {
        String expected = policy.nodeSecret();
        String secret = headers.get(NODE_SECRET);
        return expected.isEmpty() ? headers.containsKey(FORWARDED_BY) : secret != null && isEqual(secret, expected);
    }

    private static Optional<String> bearer(String header) {
        return header.regionMatches(true, 0, SCHEME, 0, SCHEME.length())
                ? Optional.of(header.substring(SCHEME.length()).strip())
                : Optional.empty();
    }

    private static ByteString hash(String token) {
        return ByteString.copyFrom(AccessTokens.digest(token));
    }

    private Optional<Caller> byToken(String token, AccessPolicy now, boolean isUse) {
        ByteString hash = hash(token);
        Optional<Caller> caller = now.cluster().isImported() ? now.byTokenHash(hash) : beforeImport(hash, now);
        if (isUse && caller.isPresent()) {
            uses.add(hash, System.currentTimeMillis());
        }
        return caller;
    }

    private Optional<Caller> beforeImport(ByteString hash, AccessPolicy now) {
        return now.byTokenHash(hash).or(() -> {
            String digits = HexFormat.of().formatHex(hash.toByteArray());
            return tokenFile()
                    .map(it -> it.principals().get(digits))
                    .filter(_ -> !now.cluster().withdrawn().contains(digits))
                    .map(it -> new Caller(Caller.OPERATOR.name(), it.getPermissionsList(), false));
        });
    }

    /**
     * {@return the token that this node sends to other nodes; empty once the cluster has imported the token file} After
     * the import, the nodes use the secret in the replicated state.
     */
    Optional<String> ownToken() {
        return tokens.filter(_ -> !policy.cluster().isImported()).flatMap(AccessTokens::own);
    }

    /** {@return for how many identity providers the last fetch of the keys has failed} */
    public int unreachableIssuers() {
        return logins.unreachableIssuers();
    }

    /** {@return how many imported tokens are still valid, although they were deleted from this node's token file} */
    public int tokensLeftInState() {
        ClusterRecords records = policy.cluster();
        return (int) tokenFile().filter(_ -> records.isImported()).stream()
                .flatMap(file -> records.fileTokens().stream()
                        .filter(it -> !file.principals().containsKey(it)))
                .count();
    }

    /**
     * Finds out who has an access token.
     *
     * @return the caller; empty if the token is not valid
     */
    public Optional<Caller> byToken(String token) {
        return byToken(token, policy(), true);
    }

    /** {@return the principal whose name is the {@linkplain #commonName common name} of a client certificate} */
    public Optional<Caller> byCertificate(String commonName) {
        return policy.byName(commonName);
    }

    /** {@return whether the cluster has a principal with this name} */
    public boolean isPrincipal(String name) {
        return policy.byName(name).isPresent() || policy.suspended().contains(name);
    }

    /** {@return whether no request needs credentials, and nobody has any} */
    public boolean isOpen() {
        return tokens.isEmpty() && policy.isEmpty();
    }

    /** {@return the caller of a connection without credentials; empty if requests need some} */
    public Optional<Caller> withoutCredentials() {
        return tokens.isPresent() || policy.isRequired() ? Optional.empty() : Optional.of(Caller.ANYBODY);
    }

    private static boolean isEqual(String one, String other) {
        return MessageDigest.isEqual(one.getBytes(UTF_8), other.getBytes(UTF_8));
    }

    static ApiException noCredentials() {
        return denied("this cluster requires an access token, and the request has none");
    }

    private static ApiException denied(String reason) {
        return ApiException.because(ErrorReason.ACCESS_DENIED, reason);
    }

    /** {@return the common name in the certificate of a client; empty if it showed none} */
    public static Optional<String> commonName(SSLSession tls) {
        if (NodeCertificates.isOfMember(tls)) {
            return Optional.empty();
        }
        try {
            for (Rdn part : new LdapName(tls.getPeerPrincipal().getName()).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN")) {
                    return Optional.of(part.getValue().toString());
                }
            }
        } catch (SSLPeerUnverifiedException | InvalidNameException e) {
            return Optional.empty();
        }
        return Optional.empty();
    }

    /** Checks the permissions for each request of a service, and counts it for the limit of its client. */
    public ServerServiceDefinition secure(ServerServiceDefinition service, ClientLimits limits) {
        return ServerInterceptors.intercept(service, new PermissionCheck(this, limits));
    }

    /** {@return the credentials for calls to other nodes} */
    public ForwardingCredentials forwarding() {
        return forwarding;
    }

    OpenStreams streams() {
        return streams;
    }

    /** Ends the streams whose callers have lost their permission. Must be called regularly, by one thread at a time. */
    public void recheckStreams() {
        logins.refresh(policy().logins());
        streams.recheck();
    }
}
