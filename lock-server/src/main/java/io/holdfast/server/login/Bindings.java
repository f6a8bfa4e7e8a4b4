package io.holdfast.server.login;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Maps the issuer, audience and subject of an OpenID token to a principal. Immutable. */
public final class Bindings {
    /**
     * One rule: a token with this issuer, audience and subject authenticates as this principal.
     *
     * @param issuer the provider that signs the token
     * @param audience a value of the token's claim {@code aud}
     * @param subject the token's claim {@code sub}
     * @param principal the name of the principal
     */
    public record Binding(Issuer issuer, String audience, String subject, String principal) {}

    private final Map<List<String>, Binding> byClaims = new HashMap<>();
    private final Set<Issuer> issuers;

    /** Indexes bindings, of which no two have the same claims. */
    public Bindings(Collection<Binding> all) {
        all.forEach(it -> byClaims.put(List.of(it.issuer.url(), it.audience, it.subject), it));
        issuers = all.stream().map(Binding::issuer).collect(Collectors.toUnmodifiableSet());
    }

    /** {@return the bindings that match the claims of a token} */
    List<Binding> matching(String issuer, List<String> audiences, String subject) {
        return audiences.stream()
                .map(audience -> byClaims.get(List.of(issuer, audience, subject)))
                .filter(Objects::nonNull)
                .toList();
    }

    Set<Issuer> issuers() {
        return issuers;
    }
}
