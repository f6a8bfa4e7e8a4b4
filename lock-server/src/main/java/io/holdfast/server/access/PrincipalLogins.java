package io.holdfast.server.access;

import io.holdfast.server.error.ApiException;
import io.holdfast.server.login.Bindings;
import io.holdfast.server.login.Issuer;
import io.holdfast.server.login.LoginRefusedException;
import io.holdfast.server.login.TokenVerifier;
import io.holdfast.v1.ChangeAccessRequest.LoginChange;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.Principal;
import io.holdfast.v1.PrincipalLogin;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Changes the logins of principals in the replicated state, and uses them to find the principal for the token of an
 * OpenID provider.
 */
final class PrincipalLogins {
    static final int MAX_PER_PRINCIPAL = 100;

    /**
     * The most issuers in one cluster. The number is limited because each node fetches and keeps the keys of each
     * issuer.
     */
    static final int MAX_ISSUERS = 32;

    /** The metadata key of an error that refuses a token as outdated, so that a newer token could be accepted. */
    private static final String OUTDATED = "token_outdated";

    private PrincipalLogins() {}

    static Bindings of(Collection<Principal> principals) {
        return new Bindings(principals.stream()
                .flatMap(principal -> principal.getLoginsList().stream()
                        .map(it -> new Bindings.Binding(
                                issuer(it), it.getAudience(), it.getSubject(), principal.getName())))
                .toList());
    }

    private static Issuer issuer(PrincipalLogin login) {
        return new Issuer(login.getIssuer(), login.getKeysUrl(), login.getAuthorities());
    }

    /**
     * Adds or removes a login. A pure function, like the keyspace that calls it.
     *
     * @param store stores the changed principal, and returns its refusal
     * @return the refusal; empty if the change was made
     */
    static String change(
            LoginChange change, boolean adds, Map<String, Principal> principals, Function<Principal, String> store) {
        Principal principal = principals.get(change.getName());
        if (principal == null) {
            return "NO_SUCH_PRINCIPAL there is no principal '" + change.getName() + "'";
        }
        PrincipalLogin login = change.getLogin();
        List<PrincipalLogin> kept = principal.getLoginsList().stream()
                .filter(it -> !hasSameClaims(it, login))
                .toList();
        Principal.Builder changed = principal.toBuilder().clearLogins().addAllLogins(kept);
        if (!adds) {
            return store.apply(changed.build());
        }
        if (kept.size() >= MAX_PER_PRINCIPAL) {
            return "LIMIT_REACHED limit reached: a principal can have at most " + MAX_PER_PRINCIPAL + " logins";
        }
        for (Principal other : principals.values()) {
            if (!other.getName().equals(principal.getName())
                    && other.getLoginsList().stream().anyMatch(it -> hasSameClaims(it, login))) {
                return "INVALID_FIELD this issuer, audience and subject stand for the principal '" + other.getName()
                        + "'; remove that login first";
            }
        }
        Stream<PrincipalLogin> others = principals.values().stream()
                .flatMap(it -> it.getLoginsList().stream())
                .filter(it -> !hasSameClaims(it, login));
        if (Stream.concat(others, Stream.of(login))
                        .map(PrincipalLogins::issuer)
                        .distinct()
                        .count()
                > MAX_ISSUERS) {
            return "LIMIT_REACHED limit reached: the logins of a cluster can have at most " + MAX_ISSUERS + " issuers";
        }
        return store.apply(changed.addLogins(login).build());
    }

    private static boolean hasSameClaims(PrincipalLogin one, PrincipalLogin other) {
        return one.getSubject().equals(other.getSubject())
                && one.getAudience().equals(other.getAudience())
                && one.getIssuer().equals(other.getIssuer());
    }

    /**
     * {@return the principal for the token of an OpenID provider}
     *
     * @throws ApiException if the token is refused, or with {@link ErrorReason#NO_LEADER} if the client should try
     *     again
     */
    static Caller identify(TokenVerifier verifier, String token, AccessPolicy policy, long wallTimeMillis) {
        try {
            String name = verifier.principalOf(token, policy.logins(), Instant.ofEpochMilli(wallTimeMillis));
            return policy.byName(name)
                    .orElseThrow(() -> ApiException.because(
                            ErrorReason.ACCESS_DENIED,
                            "the access token of the request stands for the principal '" + name
                                    + "', which is suspended until an operator runs 'holdfast auth resume'"));
        } catch (LoginRefusedException e) {
            String message = String.valueOf(e.getMessage());
            throw switch (e.kind()) {
                case INVALID -> ApiException.because(ErrorReason.ACCESS_DENIED, message);
                case OUTDATED -> ApiException.because(ErrorReason.ACCESS_DENIED, message, Map.of(OUTDATED, "true"));
                case UNDECIDED -> ApiException.because(ErrorReason.NO_LEADER, message);
            };
        }
    }

    /**
     * {@return the error to send if a token is refused during a call} A stream can stay open longer than its token is
     * valid, and the client must then repeat the call with its new token. Clients do not retry
     * {@link ErrorReason#ACCESS_DENIED}, so an outdated token is reported as {@link ErrorReason#NO_LEADER}, which they
     * do retry. Other errors are returned unchanged.
     */
    static RuntimeException duringCall(RuntimeException refusal) {
        return refusal instanceof ApiException it && it.metadata().containsKey(OUTDATED)
                ? ApiException.because(
                        ErrorReason.NO_LEADER,
                        "the access token has ended during this call; repeat it with the new token")
                : refusal;
    }
}
