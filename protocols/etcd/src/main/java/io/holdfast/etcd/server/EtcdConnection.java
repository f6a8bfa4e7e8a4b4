package io.holdfast.etcd.server;

import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortContext;
import io.holdfast.port.RequestClass;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** What the calls of one connection share. Used only by the thread of the connection. */
final class EtcdConnection {
    private final PortContext node;
    private final KeyWatches watches;
    private final ClusterAnswers cluster;
    private final Channel channel;
    private final PortClient client;
    private final boolean hasTls;
    private final LongSupplier nanoTime;

    /**
     * Calls with the same token share a client, so that a follower forwards their commands together. Renewals have
     * another one, so that they wait for no other command of the connection (invariant I11).
     */
    private final Map<RequestClass, SharedClient> shared = new EnumMap<>(RequestClass.class);

    private record SharedClient(String token, PortClient client) {}

    private boolean wasAuthenticated;
    private boolean hasCalls;

    private final Set<Runnable> stopActions = new LinkedHashSet<>();
    private boolean isStopping;

    EtcdConnection(
            PortContext node,
            KeyWatches watches,
            ClusterAnswers cluster,
            Channel channel,
            PortClient client,
            boolean hasTls,
            LongSupplier nanoTime) {
        this.node = node;
        this.watches = watches;
        this.cluster = cluster;
        this.channel = channel;
        this.client = client;
        this.hasTls = hasTls;
        this.nanoTime = nanoTime;
    }

    PortContext node() {
        return node;
    }

    KeyWatches watches() {
        return watches;
    }

    ClusterAnswers cluster() {
        return cluster;
    }

    EventLoop thread() {
        return channel.eventLoop();
    }

    ConnectionLimits limits() {
        return client.limits();
    }

    boolean hasTls() {
        return hasTls;
    }

    long nanoTime() {
        return nanoTime.getAsLong();
    }

    /** Takes the name of the client from the user agent of its first call. */
    void calledBy(Supplier<CharSequence> userAgent) {
        if (!hasCalls) {
            hasCalls = true;
            limits().activity().setName(userAgent.get().toString());
        }
    }

    /** Runs an action when the node begins to stop, or at once if it has. Returns what cancels that. */
    Runnable whenStopping(Runnable action) {
        if (isStopping) {
            action.run();
        } else {
            stopActions.add(action);
        }
        return () -> stopActions.remove(action);
    }

    /** Tells the client to use another node. */
    void stop() {
        isStopping = true;
        List.copyOf(stopActions).forEach(Runnable::run);
        stopActions.clear();
    }

    /** {@return whether the connection has shown valid credentials, or needs none} */
    boolean wasAuthenticated() {
        return wasAuthenticated || client.caller().isPresent();
    }

    /**
     * Returns the client for the commands of a call.
     *
     * @param token the access token of the call; empty if it has none
     * @param action the method, for the audit log
     * @throws EtcdError.Thrown if the credentials do not suffice, or the node cannot check them
     */
    PortClient clientFor(String token, String action, RequestClass requestClass) {
        SharedClient last = shared.get(requestClass);
        if (last != null && token.equals(last.token) && last.client.caller().isPresent()) {
            return last.client;
        }
        PortClient fork = forkIfPermissionsAreKnown();
        boolean isValid =
                (token.isEmpty() || fork.isOpen()) ? fork.caller().isPresent() : fork.login(Optional.empty(), token);
        if (!isValid) {
            client.auditRefusal(Optional.empty(), action, Map.of());
            throw (token.isEmpty() ? EtcdError.NO_USER : EtcdError.INVALID_TOKEN).exception();
        }
        wasAuthenticated = true;
        shared.put(requestClass, new SharedClient(token, fork));
        return fork;
    }

    /** {@return whether calls without a token are served, because of a certificate or an open cluster} */
    boolean hasCaller() {
        return client.knowsPermissions() && client.caller().isPresent();
    }

    /** Stops sharing a client after a command with an unknown outcome, because all its later commands would fail. */
    void discard(PortClient broken) {
        shared.values().removeIf(it -> it.client.equals(broken));
    }

    /**
     * Checks that a password is an access token of a principal. The name {@code root} stands for any administrator.
     *
     * @throws EtcdError.Thrown if it is not
     */
    void authenticate(String name, String password, String action) {
        PortClient fork = forkIfPermissionsAreKnown();
        if (fork.isOpen()) {
            throw EtcdError.NO_AUTHENTICATION.exception();
        }
        if (!fork.login(Optional.empty(), password)
                || fork.caller()
                        .filter(it -> it.name().equals(name) || (name.equals("root") && it.isAdministrator()))
                        .isEmpty()) {
            client.auditRefusal(Optional.empty(), action, Map.of());
            throw EtcdError.WRONG_PASSWORD.exception();
        }
        wasAuthenticated = true;
    }

    private PortClient forkIfPermissionsAreKnown() {
        if (!client.knowsPermissions()) {
            throw EtcdError.NO_LEADER.exception();
        }
        return client.fork();
    }

    void recordUnsupported(String kind) {
        limits().activity().recordUnsupported(kind);
    }
}
