package io.holdfast.client;

import io.holdfast.client.internal.connect.Router;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ListPrincipalsRequest;
import io.holdfast.v1.PrincipalLogin;
import java.util.List;

/**
 * Manages logins, with which a client authenticates as a principal by a token of Kubernetes or another OpenID provider.
 * Thread safe; calls block.
 */
public final class Logins {
    private final Router router;

    Logins(Router router) {
        this.router = router;
    }

    /**
     * A rule that a token with this issuer, audience and subject authenticates a principal.
     *
     * @param principal its name
     * @param issuer the claim {@code iss}
     * @param audience a value of the claim {@code aud}
     * @param subject the claim {@code sub}
     * @param keysUrl the URL of the issuer's keys; empty for the one that its discovery document names
     * @param authorities the authorities of these URLs in PEM format; empty for those that the nodes' Java trusts
     */
    public record Login(
            String principal, String issuer, String audience, String subject, String keysUrl, String authorities) {}

    /**
     * Adds a login, or replaces the one of its principal that has the same claims.
     *
     * @param login its principal must exist
     * @throws HoldfastException if no leader answers in time, or the login is invalid or belongs to another principal
     * @throws InterruptedException if the thread is interrupted; the login may be added nevertheless
     */
    public void add(Login login) throws InterruptedException {
        change(ChangeAccessRequest.newBuilder().setAddLogin(message(login)));
    }

    /**
     * Removes a login, whose tokens stop working at once.
     *
     * @param login only its principal and its claims count; nothing happens if the principal does not have it
     * @throws HoldfastException if no leader answers in time, or there is no such principal
     * @throws InterruptedException if the thread is interrupted; the login may be removed nevertheless
     */
    public void remove(Login login) throws InterruptedException {
        change(ChangeAccessRequest.newBuilder().setRemoveLogin(message(login)));
    }

    /**
     * Lists all logins.
     *
     * @return the logins, sorted by principal
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<Login> list() throws InterruptedException {
        return router
                .call(AccessServiceGrpc.getListPrincipalsMethod(), ListPrincipalsRequest.getDefaultInstance())
                .getPrincipalsList()
                .stream()
                .flatMap(principal -> principal.getLoginsList().stream()
                        .map(it -> new Login(
                                principal.getName(),
                                it.getIssuer(),
                                it.getAudience(),
                                it.getSubject(),
                                it.getKeysUrl(),
                                it.getAuthorities())))
                .toList();
    }

    private void change(ChangeAccessRequest.Builder change) throws InterruptedException {
        var unused = router.call(AccessServiceGrpc.getChangeAccessMethod(), change.build());
    }

    private static ChangeAccessRequest.LoginChange message(Login login) {
        return ChangeAccessRequest.LoginChange.newBuilder()
                .setName(login.principal)
                .setLogin(PrincipalLogin.newBuilder()
                        .setIssuer(login.issuer)
                        .setAudience(login.audience)
                        .setSubject(login.subject)
                        .setKeysUrl(login.keysUrl)
                        .setAuthorities(login.authorities))
                .build();
    }
}
