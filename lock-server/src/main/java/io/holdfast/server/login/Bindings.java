package io.holdfast.server.login;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Says which tokens stand for which principal. Immutable. */
public final class Bindings {
    /**
     * The tokens of an issuer with an audience and a subject stand for a principal.
     *
     * @param issuer signs the tokens
     * @param audience a value of their claim {@code aud}
     * @param subject their claim {@code sub}
     * @param principal its name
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
