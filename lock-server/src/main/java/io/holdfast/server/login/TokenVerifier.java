package io.holdfast.server.login;

import static io.holdfast.server.login.LoginRefusedException.Kind.INVALID;
import static io.holdfast.server.login.LoginRefusedException.Kind.OUTDATED;
import static io.holdfast.server.login.LoginRefusedException.Kind.UNDECIDED;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.holdfast.server.login.Bindings.Binding;
import java.security.Key;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Finds the principal for the token of an OpenID provider. Thread safe, and never waits for an issuer.
 *
 * <p>The signature of a token is checked once, and again after each change of the bindings or the keys.
 */
public final class TokenVerifier {
    private static final int MAX_TOKEN_CHARS = 4_096;
    private static final int MAX_VERIFIED = 10_000;
    private static final int MAX_SHOWN_CHARS = 200;

    /**
     * A token is accepted up to this long before its start time (claim {@code nbf}), because the issuer's clock can be
     * ahead and clients use a new token at once. There is no such tolerance after the expiry.
     */
    private static final Duration EARLY_USE = Duration.ofMinutes(1);

    private final LongSupplier nanoTime;
    private final Map<Issuer, IssuerKeys> keys = new ConcurrentHashMap<>();
    private final Map<HashCode, Verified> verified = new ConcurrentHashMap<>();

    /**
     * The cached result of verifying a token. It is valid only as long as the bindings and the issuer's keys stay the
     * same.
     */
    private record Verified(
            String principal, Instant begin, Instant end, Bindings bindings, IssuerKeys source, JWKSet keys) {
        @SuppressWarnings("ReferenceEquality") // each change makes a new object
        boolean isFor(Bindings present) {
            return bindings == present && keys == source.known();
        }
    }

    /** Creates a verifier, which times its fetches with a monotonic clock. */
    public TokenVerifier(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** {@return whether an access token has the form of a JSON Web Token} */
    public static boolean isJwt(String token) {
        // A JWT begins with a JSON object in Base64, and the opening brace of that object is encoded as "e".
        return token.startsWith("e") && token.indexOf('.') < token.lastIndexOf('.');
    }

    /** Fetches missing and old keys in the background, and forgets unused issuers. Must be called regularly. */
    public void refresh(Bindings bindings) {
        keys.keySet().retainAll(bindings.issuers());
        // Drop outdated results, because each would keep its old bindings and keys in memory (invariant I8).
        verified.values().removeIf(it -> !it.isFor(bindings));
        bindings.issuers().forEach(issuer -> keysOf(issuer).fetchIfDue());
    }

    /** {@return for how many issuers the last fetch has failed} */
    public int unreachableIssuers() {
        return (int) keys.values().stream().filter(IssuerKeys::hasFailed).count();
    }

    private IssuerKeys keysOf(Issuer issuer) {
        return keys.computeIfAbsent(issuer, _ -> new IssuerKeys(issuer, nanoTime));
    }

    /** {@return the name of the principal for which a token stands at a time} */
    public String principalOf(String token, Bindings bindings, Instant now) throws LoginRefusedException {
        if (token.length() > MAX_TOKEN_CHARS) {
            throw refused(INVALID, "has " + token.length() + " characters; the limit is " + MAX_TOKEN_CHARS);
        }
        HashCode hash = Hashing.sha256().hashString(token, UTF_8);
        Verified known = verified.get(hash);
        if (known == null || !known.isFor(bindings)) {
            known = verify(token, hash, bindings);
            if (verified.size() >= MAX_VERIFIED) {
                verified.clear();
            }
            verified.put(hash, known);
        }
        if (!now.isBefore(known.end)) {
            throw refused(OUTDATED, "expired on " + known.end + "; give the client a file in which it is renewed");
        }
        if (now.plus(EARLY_USE).isBefore(known.begin)) {
            throw refused(INVALID, "is not valid before " + known.begin + ", and the time of this node is " + now);
        }
        return known.principal;
    }

    private Verified verify(String token, HashCode hash, Bindings bindings) throws LoginRefusedException {
        SignedJWT jwt;
        JWTClaimsSet claims;
        try {
            jwt = SignedJWT.parse(token);
            claims = jwt.getJWTClaimsSet();
        } catch (ParseException | RuntimeException e) {
            throw refused(INVALID, "is not a signed JSON Web Token");
        }
        JWSAlgorithm algorithm = jwt.getHeader().getAlgorithm();
        if (!Algorithms.ALLOWED.contains(algorithm)) {
            throw refused(
                    INVALID,
                    "has the algorithm " + shown(algorithm) + "; it must be RS, PS or ES with 256, 384 or 512");
        }
        if (claims.getExpirationTime() == null) {
            throw refused(INVALID, "has no expiry (claim exp)");
        }
        Binding binding = bindingOf(claims, bindings);
        IssuerKeys source = keysOf(binding.issuer());
        JWKSet known = source.known();
        if (!isSignedWith(known, jwt)) {
            throw signatureProblem(jwt.getHeader(), hash, binding.issuer(), source, known);
        }
        Instant begin = claims.getNotBeforeTime() == null
                ? Instant.MIN
                : claims.getNotBeforeTime().toInstant();
        return new Verified(
                binding.principal(), begin, claims.getExpirationTime().toInstant(), bindings, source, known);
    }

    private static Binding bindingOf(JWTClaimsSet claims, Bindings bindings) throws LoginRefusedException {
        String issuer = Objects.requireNonNullElse(claims.getIssuer(), "");
        String subject = Objects.requireNonNullElse(claims.getSubject(), "");
        List<String> audiences =
                claims.getAudience().stream().filter(Objects::nonNull).toList();
        List<Binding> found = bindings.matching(issuer, audiences, subject);
        if (found.isEmpty()) {
            throw refused(
                    INVALID,
                    "stands for no principal: its issuer is " + shown(issuer) + ", its audience "
                            + shown(String.join(", ", audiences)) + ", and its subject " + shown(subject)
                            + "; 'holdfast auth login add' binds them to one");
        }
        if (found.stream().map(Binding::principal).distinct().count() > 1) {
            throw refused(INVALID, "has audiences that stand for different principals; use a token with one audience");
        }
        return found.getFirst();
    }

    private static boolean isSignedWith(JWKSet known, SignedJWT jwt) {
        try {
            var selector =
                    new JWSVerificationKeySelector<SecurityContext>(Algorithms.ALLOWED, new ImmutableJWKSet<>(known));
            for (Key key : selector.selectJWSKeys(jwt.getHeader(), null)) {
                if (jwt.verify(new DefaultJWSVerifierFactory().createJWSVerifier(jwt.getHeader(), key))) {
                    return true;
                }
            }
            return false;
        } catch (JOSEException e) {
            return false; // the key does not fit the algorithm
        }
    }

    /**
     * Returns the error for a token whose signature no known key verifies. The client is told to try again until this
     * node has fetched the keys after first seeing the token or its new key id. This also applies if the key id is
     * known or missing, because an issuer can publish a new key with an old id, or without one.
     */
    private static LoginRefusedException signatureProblem(
            JWSHeader header, HashCode token, Issuer issuer, IssuerKeys source, JWKSet known) {
        String keyId = header.getKeyID();
        boolean isIdNew = keyId != null && known.getKeyByKeyId(keyId) == null;
        Optional<String> obstacle = source.lookFor(isIdNew ? shown(keyId) : token.toString(), known);
        if (obstacle.isPresent()) {
            return refused(
                    UNDECIDED,
                    "is signed with a key of " + issuer.url() + " that this node does not know yet (" + obstacle.get()
                            + "); try again");
        }
        return keyId == null || isIdNew
                ? refused(OUTDATED, "is signed with a key that its issuer " + issuer.url() + " does not have")
                : refused(INVALID, "has a wrong signature");
    }

    private static LoginRefusedException refused(LoginRefusedException.Kind kind, String problem) {
        return new LoginRefusedException(kind, "the access token of the request " + problem);
    }

    /** {@return a value of a token in a form that is safe for logs and terminals} */
    private static String shown(Object value) {
        String text = value.toString();
        return "'" + text.substring(0, Math.min(text.length(), MAX_SHOWN_CHARS)).replaceAll("[^ -~]", "?") + "'";
    }

    /**
     * Holds the allowed algorithms in a separate class, so that a node without logins does not load the JWT library.
     */
    private static final class Algorithms {
        /**
         * Only algorithms with public keys are allowed. With HMAC, anybody could forge a token by using the issuer's
         * public key as the secret.
         */
        static final Set<JWSAlgorithm> ALLOWED = Set.of(
                JWSAlgorithm.RS256,
                JWSAlgorithm.RS384,
                JWSAlgorithm.RS512,
                JWSAlgorithm.PS256,
                JWSAlgorithm.PS384,
                JWSAlgorithm.PS512,
                JWSAlgorithm.ES256,
                JWSAlgorithm.ES384,
                JWSAlgorithm.ES512);
    }
}
