package io.holdfast.redis.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.core.model.Bytes;
import io.holdfast.port.ListedClient;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortClient;
import io.holdfast.port.RequestClass;
import io.holdfast.redis.failover.NodeReplication;
import io.holdfast.redis.failover.Replication;
import io.holdfast.redis.keyspace.BlockingCommands;
import io.holdfast.redis.keyspace.HolderCommands;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.keyspace.RequestOptions;
import io.holdfast.redis.keyspace.library.LibraryPermissions;
import io.holdfast.redis.value.RedisReply;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The credentials of one Redis connection, and its commands with their permissions. Only its thread uses it. */
final class RedisClient implements CommandSubmitter {
    private static final RedisReply NOT_AUTHENTICATED = new RedisReply.ErrorReply("NOAUTH Authentication required.");

    private final PortClient node;

    /** A client that sends it can use all keys. If there is one, each client must authenticate. */
    private final Optional<String> password;

    private final NodeReplication replication;
    private boolean hasLoggedIn;

    RedisClient(PortClient node, Optional<String> password, NodeReplication replication) {
        this.replication = replication;
        this.node = node;
        this.password = password;
    }

    private Optional<PortCaller> caller() {
        // Before a login, only a client certificate gives the caller a name.
        return node.caller()
                .filter(it -> password.isEmpty() || hasLoggedIn || !it.name().isEmpty());
    }

    @Override
    public boolean isLoading() {
        return !node.knowsPermissions();
    }

    @Override
    public boolean isAuthenticated() {
        return caller().isPresent();
    }

    @Override
    public Login login(String user, String secret) {
        Optional<String> principal = Optional.of(user).filter(it -> !it.equals("default"));
        if (principal.isEmpty()
                && password.isPresent()
                // In constant time, so that the time of the reply tells nothing about the password.
                && MessageDigest.isEqual(password.get().getBytes(UTF_8), secret.getBytes(ISO_8859_1))) {
            node.loginAsAdministrator();
        } else if (!node.login(principal, secret)) {
            if (password.isEmpty() && node.isOpen()) {
                return Login.NOT_NEEDED;
            }
            node.auditRefusal(Optional.empty(), "AUTH", Map.of("user", node.auditedUser(user)));
            return Login.REFUSED;
        }
        hasLoggedIn = true;
        return Login.ACCEPTED;
    }

    @Override
    public void logout() {
        hasLoggedIn = false;
        node.logout();
    }

    @Override
    public boolean canSubscribe(String channel) {
        return caller().filter(it -> replication.offers(channel)
                        || it.isAdministrator()
                        || ReplicatedKeyspace.canSubscribe(channel, it.readable()))
                .isPresent();
    }

    @Override
    public boolean canRead(String name) {
        return caller().filter(it -> it.isAdministrator() || ReplicatedKeyspace.canRead(name, it.readable()))
                .isPresent();
    }

    @Override
    public Optional<List<ListedClient>> listClients() {
        return caller().flatMap(it -> node.listClients());
    }

    @Override
    public Replication replication() {
        return replication;
    }

    @Override
    public boolean hasCaughtUp() {
        return node.hasCaughtUp();
    }

    @Override
    public CompletionStage<RedisReply> submit(List<String> command) {
        Optional<PortCaller> caller = caller();
        if (caller.isEmpty()) {
            return CompletableFuture.completedFuture(NOT_AUTHENTICATED); // the token was removed since AUTH
        }
        CompletionStage<Bytes> submitted = node.submit(it -> encode(command, it), classify(command));
        replication.submitted(submitted);
        return submitted.thenApply(encoded -> {
            RedisReply reply = ReplicatedKeyspace.decodeReply(encoded);
            if (!isUnrestricted(caller.get())
                    && reply instanceof RedisReply.ErrorReply error
                    && error.text().startsWith("NOPERM")) {
                List<String> words = RequestOptions.removeFrom(command);
                // The keyspace checks the permissions, but cannot write to the audit log.
                String action = words.get(words.getFirst().equals(BlockingCommands.WAIT) ? 3 : 0);
                node.auditRefusal(caller, action, Map.of("message", error.text()));
                explainRefusal(words, caller.get());
            }
            return reply;
        });
    }

    @Override
    public void subscriptionRefused(List<String> words) {
        caller().ifPresent(it -> explainRefusal(words, it));
    }

    /** Some libraries ignore a refusal, so the log and {@code doctor} name the permission. Any thread can call it. */
    private void explainRefusal(List<String> words, PortCaller caller) {
        List<String> writable =
                caller.writable().stream().map(Bytes::encodeUtf8).toList();
        LibraryPermissions.missing(
                        words, writable, channel -> ReplicatedKeyspace.canSubscribe(channel, caller.writable()))
                .ifPresent(missing ->
                        node.limits().activity().recordUnsupported(missing + " for the principal " + caller.name()));
    }

    private static RequestClass classify(List<String> command) {
        if (HolderCommands.isRenewal(command)) {
            return RequestClass.RENEWAL;
        }
        return HolderCommands.renewsOrReleases(command) ? RequestClass.RELEASE : RequestClass.OTHER;
    }

    private static Bytes encode(List<String> command, PortCaller caller) {
        return ReplicatedKeyspace.encode(
                isUnrestricted(caller)
                        ? command
                        : ReplicatedKeyspace.restrict(
                                command, caller.readable(), caller.writable(), caller.principal()));
    }

    /** The commands of such a caller need no prefix: it can use all keys, and they count for no principal. */
    private static boolean isUnrestricted(PortCaller caller) {
        return caller.isAdministrator() && caller.principal().isEmpty();
    }
}
