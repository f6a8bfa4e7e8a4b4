package io.holdfast.client;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ChangeAccessResponse;
import io.holdfast.v1.GetCallerRequest;
import io.holdfast.v1.GetCallerResponse;
import io.holdfast.v1.ListPrincipalsRequest;
import io.holdfast.v1.Principal;
import io.holdfast.v1.PrincipalToken;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Principals, their permissions and their access tokens. Thread safe; calls block. */
public final class AccessAdmin {
    private static final int TOKEN_BYTES = 32;
    private static final int ID_DIGITS = 12;

    private final Router router;
    private final SecureRandom random = new SecureRandom();

    AccessAdmin(Router router) {
        this.router = router;
    }

    /** {@return the administration of logins, with which tokens of OpenID providers authenticate principals} */
    public Logins logins() {
        return new Logins(router);
    }

    /**
     * The identity of a client, as the cluster sees it.
     *
     * @param name the principal; empty if the client has no credentials
     * @param permissions what it can do
     * @param isRequired whether requests without credentials are refused
     */
    public record Caller(String name, List<PermissionInfo> permissions, boolean isRequired) {
        /** Copies the list. */
        public Caller {
            permissions = List.copyOf(permissions);
        }
    }

    /**
     * Asks the cluster who this client is.
     *
     * @return the principal of this client
     * @throws HoldfastException if no node answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public Caller caller() throws InterruptedException {
        GetCallerResponse response =
                router.call(AccessServiceGrpc.getGetCallerMethod(), GetCallerRequest.getDefaultInstance());
        return new Caller(response.getName(), permissions(response.getPermissionsList()), response.getIsRequired());
    }

    /**
     * Lists all principals.
     *
     * @return the principals, sorted by name
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<PrincipalInfo> principals() throws InterruptedException {
        return read().stream()
                .map(it -> new PrincipalInfo(
                        it.getName(),
                        permissions(it.getPermissionsList()),
                        it.getTokensList().stream().map(AccessAdmin::token).toList()))
                .toList();
    }

    /**
     * The token of an administrator that came from the file {@code access.tokens}.
     *
     * @param token its id and its last use
     * @param isExposed whether a node has had it in clear text, so that the disk of that host can give access
     */
    public record FileToken(PrincipalInfo.Token token, boolean isExposed) {}

    /**
     * Lists the valid tokens that came from the file {@code access.tokens}.
     *
     * @return the tokens, sorted by id
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<FileToken> fileTokens() throws InterruptedException {
        return router
                .call(AccessServiceGrpc.getListPrincipalsMethod(), ListPrincipalsRequest.getDefaultInstance())
                .getFileTokensList()
                .stream()
                .map(it -> new FileToken(token(it.getToken()), it.getIsExposed()))
                .toList();
    }

    private static PrincipalInfo.Token token(PrincipalToken token) {
        return new PrincipalInfo.Token(
                id(token),
                Instant.ofEpochMilli(token.getAddedWallTimeMs()),
                timeIfSet(token.getExpiresWallTimeMs()),
                timeIfSet(token.getLastUsedWallTimeMs()));
    }

    private static Optional<Instant> timeIfSet(long millis) {
        return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }

    private List<Principal> read() throws InterruptedException {
        return router.call(AccessServiceGrpc.getListPrincipalsMethod(), ListPrincipalsRequest.getDefaultInstance())
                .getPrincipalsList();
    }

    private static List<PermissionInfo> permissions(List<AccessRule> rules) {
        return rules.stream()
                .map(it -> new PermissionInfo(it.getPermission().name().toLowerCase(Locale.ROOT), it.getPrefix()))
                .toList();
    }

    private static String id(PrincipalToken token) {
        return HexFormat.of().formatHex(token.getSha256().toByteArray()).substring(0, ID_DIGITS);
    }

    private void change(ChangeAccessRequest.Builder change) throws InterruptedException {
        var unused = router.call(AccessServiceGrpc.getChangeAccessMethod(), change.build());
    }

    /**
     * Creates a principal, or replaces the permissions of an existing one.
     *
     * @param principal its name
     * @param permissions what it can do from now on
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted; the permissions may be set nevertheless
     */
    public void setPermissions(String principal, List<PermissionInfo> permissions) throws InterruptedException {
        ChangeAccessRequest.SetPermissions.Builder rules =
                ChangeAccessRequest.SetPermissions.newBuilder().setName(principal);
        for (PermissionInfo permission : permissions) {
            rules.addPermissions(AccessRule.newBuilder()
                    .setPermission(AccessRule.Permission.valueOf(
                            permission.permission().toUpperCase(Locale.ROOT)))
                    .setPrefix(permission.prefix()));
        }
        change(ChangeAccessRequest.newBuilder().setSetPermissions(rules));
    }

    /**
     * The locks of a deleted principal, which stay until they expire or are revoked.
     *
     * @param names the first 1,000 names, sorted
     * @param count the number of all
     */
    public record HeldLocks(List<String> names, int count) {
        /** Copies the list. */
        public HeldLocks {
            names = List.copyOf(names);
        }
    }

    /**
     * Deletes a principal. Its access tokens stop working at once.
     *
     * @param principal its name; nothing happens if there is none with this name
     * @throws HoldfastException if no leader answers in time, or nobody else could change permissions afterwards
     * @throws InterruptedException if the thread is interrupted; the principal may be deleted nevertheless
     */
    public void delete(String principal) throws InterruptedException {
        var unused = deleteAndListLocks(principal);
    }

    /**
     * Deletes a principal like {@link #delete}.
     *
     * @param principal its name
     * @return the locks that it still holds
     * @throws HoldfastException if no leader answers in time, or nobody else could change permissions afterwards
     * @throws InterruptedException if the thread is interrupted; the principal may be deleted nevertheless
     */
    public HeldLocks deleteAndListLocks(String principal) throws InterruptedException {
        ChangeAccessResponse response = router.call(
                AccessServiceGrpc.getChangeAccessMethod(),
                ChangeAccessRequest.newBuilder().setDeletePrincipal(principal).build());
        return new HeldLocks(response.getHeldLocksList(), response.getHeldLockCount());
    }

    /**
     * Creates an access token. The cluster receives only its hash, so nobody can find it out later.
     *
     * @param principal the name of its principal, which can have several
     * @return the token
     * @throws HoldfastException if no leader answers in time, or there is no such principal
     * @throws InterruptedException if the thread is interrupted
     */
    public String addToken(String principal) throws InterruptedException {
        String token = newToken();
        change(ChangeAccessRequest.newBuilder()
                .setAddToken(ChangeAccessRequest.TokenChange.newBuilder()
                        .setName(principal)
                        .setSha256(ByteString.copyFrom(sha256(token)))));
        return token;
    }

    /**
     * Creates an access token with an end date. Each node refuses it from then on, by its own clock.
     *
     * @param principal the name of its principal, which can have several
     * @param expires a time in the future, before the year 10000
     * @return the token
     * @throws HoldfastException if no leader answers in time, there is no such principal, or the time is not allowed
     * @throws InterruptedException if the thread is interrupted
     */
    public String addToken(String principal, Instant expires) throws InterruptedException {
        String token = newToken();
        long millis = TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, expires)); // does not overflow
        change(ChangeAccessRequest.newBuilder()
                .setAddExpiringToken(ChangeAccessRequest.ExpiringToken.newBuilder()
                        .setName(principal)
                        .setSha256(ByteString.copyFrom(sha256(token)))
                        .setExpiresWallTimeMs(millis)));
        return token;
    }

    /**
     * Makes a principal an administrator with one new access token. This also removes the earlier tokens and
     * permissions of the principal, and ends its suspension.
     *
     * @param principal its name; it is created if necessary
     * @return the token
     * @throws HoldfastException if no leader answers in time, or the name is not valid
     * @throws InterruptedException if the thread is interrupted; the earlier tokens may have ended nevertheless
     */
    public String recoverAdministrator(String principal) throws InterruptedException {
        String token = newToken();
        change(ChangeAccessRequest.newBuilder()
                .setRecoverAdministrator(ChangeAccessRequest.TokenChange.newBuilder()
                        .setName(principal)
                        .setSha256(ByteString.copyFrom(sha256(token)))));
        return token;
    }

    /**
     * Lists the principals that a restore has suspended. A restore suspends them because the backup does not contain
     * revocations that were made after it.
     *
     * @return their names, sorted
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<String> suspended() throws InterruptedException {
        return read().stream()
                .filter(Principal::getIsSuspended)
                .map(Principal::getName)
                .toList();
    }

    /**
     * Accepts all {@linkplain #suspended suspended} principals again, with their access tokens.
     *
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted; they may be accepted nevertheless
     */
    public void resume() throws InterruptedException {
        change(ChangeAccessRequest.newBuilder().setResume(true));
    }

    private String newToken() {
        byte[] secret = new byte[TOKEN_BYTES];
        random.nextBytes(secret);
        return HexFormat.of().formatHex(secret);
    }

    private static byte[] sha256(String token) {
        return Hashing.sha256().hashString(token, StandardCharsets.UTF_8).asBytes();
    }

    /**
     * Removes an access token, which stops working at once.
     *
     * @param principal the name of its principal
     * @param tokenId the id of the token, or its beginning
     * @return whether there was such a token
     * @throws HoldfastException if no leader answers in time, or nobody else could change permissions afterwards
     * @throws InterruptedException if the thread is interrupted; the token may be removed nevertheless
     */
    public boolean removeToken(String principal, String tokenId) throws InterruptedException {
        Optional<PrincipalToken> found = read().stream()
                .filter(it -> it.getName().equals(principal))
                .flatMap(it -> it.getTokensList().stream())
                .filter(it -> !tokenId.isEmpty() && id(it).startsWith(tokenId.toLowerCase(Locale.ROOT)))
                .findFirst();
        if (found.isPresent()) {
            change(ChangeAccessRequest.newBuilder()
                    .setRemoveToken(ChangeAccessRequest.TokenChange.newBuilder()
                            .setName(principal)
                            .setSha256(found.get().getSha256())));
        }
        return found.isPresent();
    }

    /**
     * Determines whether the cluster refuses requests without credentials.
     *
     * @param isRequired true to refuse them. There must be a principal with the permission admin for all locks and an
     *     access token that does not expire
     * @throws HoldfastException if no leader answers in time, or there is no such principal
     * @throws InterruptedException if the thread is interrupted; the change may be made nevertheless
     */
    public void require(boolean isRequired) throws InterruptedException {
        change(ChangeAccessRequest.newBuilder().setIsRequired(isRequired));
    }

    /**
     * Determines whether only the principal that opened a session or acquired a lock, and administrators, can use its
     * id.
     *
     * @param areBound false to let each principal use any id that it knows, within its permissions
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted; the change may be made nevertheless
     */
    public void bindIds(boolean areBound) throws InterruptedException {
        change(ChangeAccessRequest.newBuilder().setAreIdsBound(areBound));
    }

    /**
     * Asks the cluster for the setting of {@link #bindIds}.
     *
     * @return whether ids are bound to their principals
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean areIdsBound() throws InterruptedException {
        return router.call(AccessServiceGrpc.getListPrincipalsMethod(), ListPrincipalsRequest.getDefaultInstance())
                .getAreIdsBound();
    }
}
