package io.holdfast.server.redis;

import io.grpc.Context;
import io.holdfast.redis.keyspace.HolderCommands;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.server.CommandSubmitter;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.Admission;
import io.holdfast.server.access.Caller;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.ErrorReason;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The connection of a Redis client: its credentials, and its commands with the permissions that it has. Used only by the thread of the connection. */
final class RedisClient implements CommandSubmitter {
    private static final RedisReply NOT_AUTHENTICATED = new RedisReply.ErrorReply("NOAUTH Authentication required.");

    private final AccessControl access;
    private final Optional<String> password;
    private final SocketAddress address;
    private final RedisEndpoint endpoint;
    private final OrderedCommands commands;

    /** The access token that the client has sent; null if it has sent none. */
    private @Nullable String token;

    private boolean hasPassword;

    /** The caller of the last command, and the context with its admission. Commands that share it travel together. */
    private @Nullable Caller admitted;

    private Context admission = Context.ROOT;

    /**
     * Creates it for a new connection.
     *
     * @param password a client that sends it can use all keys; empty if there is none
     */
    RedisClient(
            AccessControl access,
            Optional<String> password,
            SocketAddress address,
            RedisEndpoint endpoint,
            int maxCommandBytes) {
        this.endpoint = endpoint;
        this.access = access;
        this.password = password;
        this.address = address;
        this.commands =
                new OrderedCommands(command -> endpoint.executeHere(command, this), endpoint::execute, maxCommandBytes);
    }

    private Optional<Caller> caller() {
        return caller(hasPassword, token);
    }

    private Optional<Caller> caller(boolean isByPassword, @Nullable String byToken) {
        if (isByPassword) {
            return Optional.of(Caller.ANYBODY);
        }
        if (!access.knowsPermissions()) {
            return Optional.empty();
        }
        if (byToken != null) {
            return access.byToken(byToken);
        }
        return password.isPresent() ? Optional.empty() : access.withoutCredentials();
    }

    /** A command contains the permissions of its caller, so it must not run any more after they have changed. */
    private Context admission(Caller caller) {
        if (!caller.equals(admitted)) {
            boolean isByPassword = hasPassword;
            String byToken = token;
            admitted = caller;
            admission = Context.ROOT.withValue(Admission.CURRENT, () -> {
                if (!caller(isByPassword, byToken).equals(Optional.of(caller))) {
                    throw ApiException.because(ErrorReason.ACCESS_DENIED, "the permissions of the client have changed");
                }
                return Caller.NODE;
            });
        }
        return admission;
    }

    @Override
    public boolean isLoading() {
        return !access.knowsPermissions();
    }

    @Override
    public boolean isAuthenticated() {
        return caller().isPresent();
    }

    @Override
    public Login login(String user, String secret) {
        boolean isPassword = password.isPresent()
                && user.equals("default")
                && MessageDigest.isEqual(
                        password.get().getBytes(StandardCharsets.UTF_8), secret.getBytes(StandardCharsets.ISO_8859_1));
        Optional<Caller> principal = access.byToken(secret)
                .filter(it -> user.equals("default") || it.name().equals(user));
        if (isPassword || principal.isPresent()) {
            hasPassword = isPassword;
            token = isPassword ? null : secret;
            admitted = null;
            return Login.ACCEPTED;
        }
        if (password.isEmpty() && access.isOpen()) {
            return Login.NOT_NEEDED;
        }
        access.audit().record(Caller.UNKNOWN, address, "redis AUTH", false, Map.of("user", user));
        return Login.REFUSED;
    }

    @Override
    public boolean canSubscribe(String channel) {
        return caller().filter(it ->
                        it.isAdministrator() || ReplicatedKeyspace.canSubscribe(channel, it.prefixes(Permission.READ)))
                .isPresent();
    }

    @Override
    public boolean hasCaughtUp() {
        return endpoint.hasCaughtUp();
    }

    private String host() {
        return address instanceof InetSocketAddress client ? client.getAddress().getHostAddress() : "";
    }

    @Override
    public void logout() {
        hasPassword = false;
        token = null;
        admitted = null;
    }

    @Override
    public CompletionStage<RedisReply> submit(List<String> command) {
        Optional<Caller> caller = caller();
        if (caller.isEmpty()) {
            return CompletableFuture.completedFuture(NOT_AUTHENTICATED); // the token was removed since AUTH
        }
        Caller known = caller.get();
        try {
            if (access.limits().limitsRequests()
                    && !HolderCommands.renewsOrReleases(command)
                    && !endpoint.isFromHolder(command)) {
                access.limits().countRequest(() -> known.name().isEmpty() ? host() : known.name());
            }
        } catch (ApiException e) {
            return CompletableFuture.completedFuture(new RedisReply.ErrorReply("ERR " + e.getMessage()));
        }
        if (known.isAdministrator() && known.principal().isEmpty()) {
            return commands.submit(command, admission(known));
        }
        return commands.submit(
                        ReplicatedKeyspace.restrict(
                                command,
                                known.prefixes(Permission.READ),
                                known.prefixes(Permission.ACQUIRE),
                                known.principal()),
                        admission(known))
                .whenComplete((reply, failure) -> {
                    if (reply instanceof RedisReply.ErrorReply error
                            && error.text().startsWith("NOPERM")) {
                        access.audit()
                                .record(
                                        known,
                                        address,
                                        "redis " + command.getFirst(),
                                        false,
                                        Map.of("message", error.text()));
                    }
                });
    }
}
