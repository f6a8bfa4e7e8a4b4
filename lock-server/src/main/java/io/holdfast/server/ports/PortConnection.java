package io.holdfast.server.ports;

import io.holdfast.core.model.Bytes;
import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.ListedClient;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortClient;
import io.holdfast.port.ProtocolPort.Refusal;
import io.holdfast.port.RequestClass;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.Caller;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.ClientRegistry;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.Reservation;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.ErrorReason;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One connection of a port: its credentials, its limits, and its commands on their way to the leader. */
final class PortConnection implements PortClient {
    /** The commands of this caller contain no permissions, which could be too large for a quick check. */
    private static final PortCaller ANYBODY = shown(Caller.ANYBODY, false);

    /** The objects of this package and of the proposer for one command. */
    private static final int PENDING_BYTES = 512;

    private static final int MAX_LISTED = 1_000;

    private final PortEndpoint endpoint;
    private final AccessControl access;
    private final ClientLimits nodeLimits;
    private final SocketAddress address;
    private final ConnectionLimits limits;
    private final int maxCommandBytes;
    private final OrderedCommands commands;

    /** All forks share it, so that the reads of the connection keep their order. */
    private final KeyspaceReads.OfConnection reads;

    /** Stands for the connection, which all forks share. */
    private final ClientEntry connection;

    /** The common name of the client's certificate; empty if there is none, or if it names no principal here. */
    private final Supplier<Optional<String>> certificate;

    private final KnownPermissions permissions;
    private final Executor afterRead;

    private boolean isInLogOrder;

    /** Other threads read it when they confirm an authorization. */
    private volatile boolean wasTokenRefused;

    /** Finds the current permissions of the credentials that the client has sent. */
    private Supplier<Optional<Caller>> credentials;

    /** The caller of the last command. Commands that share it travel together. */
    private @Nullable Admitted admitted;

    private record Admitted(Caller caller, PortCaller shown, RequestProperties properties) {}

    PortConnection(
            PortEndpoint endpoint,
            KeyspaceReads.OfConnection reads,
            AccessControl access,
            ClientLimits nodeLimits,
            SocketAddress address,
            ConnectionLimits limits,
            int maxCommandBytes,
            ClientEntry connection,
            Supplier<Optional<String>> certificate,
            KnownPermissions permissions,
            Executor afterRead) {
        this.endpoint = endpoint;
        this.reads = reads;
        this.access = access;
        this.nodeLimits = nodeLimits;
        this.address = address;
        this.limits = limits;
        this.maxCommandBytes = maxCommandBytes;
        this.certificate = certificate;
        this.permissions = permissions;
        this.credentials = ifKnown(this::withoutToken);
        this.connection = connection;
        this.commands = new OrderedCommands(endpoint, limits.buffers(), afterRead);
        this.afterRead = afterRead;
    }

    @Override
    public PortClient fork() {
        return new PortConnection(
                endpoint,
                reads,
                access,
                nodeLimits,
                address,
                limits,
                maxCommandBytes,
                connection,
                certificate,
                permissions,
                afterRead);
    }

    @Override
    public void replyInLogOrder() {
        isInLogOrder = true;
    }

    private Supplier<Optional<Caller>> ifKnown(Supplier<Optional<Caller>> caller) {
        return () -> permissions.check() ? caller.get() : Optional.empty();
    }

    /** As at the client port, a certificate does not replace a token that is not valid. */
    private Optional<Caller> withoutToken() {
        Optional<Caller> certified = certificate.get().flatMap(access::byCertificate);
        return certified.isEmpty() ? access.withoutCredentials() : certified.filter(it -> !wasTokenRefused);
    }

    @Override
    public ConnectionLimits limits() {
        return limits;
    }

    @Override
    public boolean knowsPermissions() {
        return permissions.check();
    }

    @Override
    public boolean hasCaughtUp() {
        return endpoint.hasCaughtUp();
    }

    @Override
    public boolean isOpen() {
        return access.isOpen();
    }

    @Override
    public boolean login(Optional<String> principal, String token) {
        boolean isValid = access.byToken(token)
                .filter(it -> principal.isEmpty() || it.name().equals(principal.get()))
                .isPresent();
        if (isValid) {
            use(ifKnown(() -> access.byToken(token)));
        } else {
            wasTokenRefused = true;
        }
        return isValid;
    }

    @Override
    public boolean isPrincipal(String name) {
        return access.isPrincipal(name);
    }

    @Override
    public void loginAsAdministrator() {
        use(() -> Optional.of(Caller.ANYBODY));
    }

    @Override
    public void logout() {
        wasTokenRefused = false;
        use(ifKnown(this::withoutToken));
    }

    private void use(Supplier<Optional<Caller>> sent) {
        credentials = sent;
        connection.setPrincipal(sent.get().map(Caller::name).orElse(""));
        admitted = null;
    }

    @Override
    public Optional<PortCaller> caller() {
        return credentials.get().map(it -> admit(it).shown);
    }

    /** A command contains the permissions of its caller, so it must not run after they have changed. */
    private Admitted admit(Caller caller) {
        boolean areIdsBound = access.areIdsBound();
        if (admitted == null || !admitted.caller.equals(caller) || admitted.shown.areIdsBound() != areIdsBound) {
            if (!caller.name().isEmpty()) { // the forks of a connection can have credentials that it has not
                connection.setPrincipal(caller.name());
            }
            Supplier<Optional<Caller>> sent = credentials;
            admitted = new Admitted(caller, shown(caller, areIdsBound), RequestProperties.of(caller, () -> {
                if (!sent.get().equals(Optional.of(caller))) {
                    throw ApiException.because(ErrorReason.ACCESS_DENIED, "the permissions of the client have changed");
                }
                return Caller.NODE;
            }));
        }
        return admitted;
    }

    private static PortCaller shown(Caller caller, boolean areIdsBound) {
        return new PortCaller(
                caller.name(),
                caller.principal(),
                caller.isAdministrator(),
                caller.prefixes(Permission.READ),
                caller.prefixes(Permission.ACQUIRE),
                areIdsBound);
    }

    @Override
    public void submit(Function<PortCaller, Bytes> command, RequestClass requestClass, CompletableFuture<Bytes> reply) {
        ifAllowed(command, requestClass, reply, (encoded, properties) -> {
            boolean isRenewal = requestClass == RequestClass.RENEWAL;
            if (isRenewal) {
                connection.recordRenewal();
            }
            Reservation memory = nodeLimits
                    .requestMemory()
                    .reserve(connection.key(), requestClass.name(), isRenewal, PENDING_BYTES + encoded.length());
            if (memory == null) {
                reply.complete(
                        refuse(Refusal.OVERLOADED, "requests under way fill the memory of this node; try again later"));
                return;
            }
            var unused = reply.whenComplete((any, unknown) -> memory.release());
            Classification classification = new Classification(connection.key(), isRenewal, memory);
            commands.submit(
                    encoded,
                    requestClass.isRateLimited() ? origin() : "",
                    properties.with(classification),
                    isInLogOrder,
                    reply);
        });
    }

    /** {@return the origin of the command that has just been admitted} */
    private String origin() {
        return admitted == null ? "" : connection.origin(admitted.caller.name());
    }

    @Override
    public Optional<List<ListedClient>> listClients() {
        if (credentials.get().filter(it -> it.can(Permission.READ, "")).isEmpty()) {
            return Optional.empty();
        }
        ClientRegistry.Traffic port = nodeLimits.registry().of(ClientLimits.Port.of(endpoint.protocolPort()));
        if (!port.admitList(endpoint.nanoTime())) {
            throw new RejectedExecutionException("this port lists its connections at most "
                    + ClientRegistry.MAX_LISTS_PER_SECOND + " times a second; try again later");
        }
        return Optional.of(port.clients()
                .limit(MAX_LISTED)
                .map(ClientEntry::listed)
                .sorted(Comparator.comparingLong(ListedClient::id))
                .toList());
    }

    @Override
    public void read(
            Function<PortCaller, Bytes> command,
            boolean isLinearizable,
            RequestClass requestClass,
            CompletableFuture<Bytes> reply) {
        ifAllowed(
                command,
                requestClass,
                reply,
                (encoded, properties) -> reads.add(encoded, properties, isLinearizable, reply));
    }

    /** Passes on the encoded command with its properties, or else replies with a refusal. */
    private void ifAllowed(
            Function<PortCaller, Bytes> command,
            RequestClass requestClass,
            CompletableFuture<Bytes> reply,
            BiConsumer<Bytes, RequestProperties> execute) {
        Optional<Caller> caller = credentials.get();
        if (caller.isEmpty()) {
            reply.complete(
                    access.knowsPermissions()
                            ? refuse(Refusal.NOT_AUTHENTICATED, "the client has no valid access token")
                            : refuse(
                                    Refusal.UNAVAILABLE,
                                    "the node does not know the permissions yet; try again later"));
            return;
        }
        if (endpoint.isTooNew()) {
            reply.complete(PortEndpoint.beingUpgraded(endpoint.protocolPort()));
            return;
        }
        Admitted sender = admit(caller.get());
        Bytes encoded = command.apply(sender.shown);
        try {
            // Renewals and releases are exempt, because a client at its limit must not lose its locks.
            if (nodeLimits.limitsRequests()
                    && requestClass.isRateLimited()
                    && !endpoint.isFromHolder(command.apply(ANYBODY))) {
                nodeLimits.countRequest(() -> sender.shown.name().isEmpty() ? host() : sender.shown.name());
            }
        } catch (ApiException e) {
            reply.complete(refuse(Refusal.OVER_LIMIT, String.valueOf(e.getMessage())));
            return;
        }
        if (encoded.length() > maxCommandBytes) {
            reply.complete(refuse(Refusal.OVER_LIMIT, "command too large: at most " + maxCommandBytes + " bytes"));
        } else {
            long startNanos = System.nanoTime();
            var unused = reply.whenComplete((any, unknown) -> connection.answered(startNanos));
            execute.accept(encoded, sender.properties);
        }
    }

    private Bytes refuse(Refusal refusal, String message) {
        return endpoint.protocolPort().refuse(refusal, message);
    }

    private String host() {
        return address instanceof InetSocketAddress client ? client.getAddress().getHostAddress() : "";
    }

    @Override
    public void auditRefusal(Optional<PortCaller> caller, String action, Map<String, String> details) {
        Caller named = new Caller(caller.map(PortCaller::name).orElse(""), List.of(), false);
        access.audit()
                .record(named, address, endpoint.protocolPort().name() + " " + action, false, Map.copyOf(details));
    }
}
