package io.holdfast.server.api.convert;

import io.holdfast.core.model.Bounds;
import io.holdfast.server.config.Names;
import io.holdfast.server.login.Issuer;
import io.holdfast.v1.ChangeAccessRequest.LoginChange;
import io.holdfast.v1.PrincipalLogin;

/** Checks the fields of a request that adds or removes a login. */
public final class LoginChecks {
    private static final int MAX_AUTHORITIES_BYTES = 16_384;

    private LoginChecks() {}

    /** Checks a request, and records each invalid field in {@code fields}. */
    public static void check(RequestValidator fields, LoginChange change) {
        PrincipalLogin login = change.getLogin();
        fields.require(Names.isName(change.getName()), "name", "'" + change.getName() + "'", Names.LIMIT);
        url(fields, "issuer", login.getIssuer());
        fields.bound("audience", Bounds.name(login.getAudience()));
        fields.bound("subject", Bounds.name(login.getSubject()));
        if (!login.getKeysUrl().isEmpty()) {
            url(fields, "keys_url", login.getKeysUrl());
        }
        String pem = login.getAuthorities();
        int bytes = login.getAuthoritiesBytes().size();
        fields.require(
                pem.isEmpty()
                        || (bytes <= MAX_AUTHORITIES_BYTES
                                && !pem.contains("PRIVATE KEY")
                                && !Issuer.certificatesIn(pem).isEmpty()),
                "authorities",
                "a text of " + bytes + " bytes",
                "only certificates in PEM format, with at most " + MAX_AUTHORITIES_BYTES + " bytes");
    }

    private static void url(RequestValidator fields, String field, String url) {
        if (Bounds.name(url).isPresent()) {
            fields.bound(field, Bounds.name(url));
        } else {
            fields.require(
                    Issuer.isSafeUrl(url),
                    field,
                    url.contains("@") ? "a URL with a user" : "'" + url + "'",
                    "a URL that begins with https://; only a loopback address can have http://");
        }
    }
}
