package io.holdfast.server.api;

import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.LockView;
import io.holdfast.port.ListedClient;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ViewMapper;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ClientRegistry;
import io.holdfast.server.net.UnsupportedRequests;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.ListClientsRequest;
import io.holdfast.v1.ListClientsResponse;
import io.holdfast.v1.OpenConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lists the connections of all members. Each member filters and sorts its own, and finds their locks. Thread safe. */
final class ClientList {
    private static final int DEFAULT_SIZE = 100;
    private static final int MAX_SIZE = 1_000;
    private static final Duration TIMEOUT = Duration.ofMillis(2_500);
    private static final Set<String> PROTOCOLS = Set.of("", "grpc", "http", "redis", "etcd", "zookeeper");

    /** A page is the id of the last connection of the previous one, and its node. */
    private static final Pattern PAGE = Pattern.compile("(\\d{1,18}@.{1,128})?");

    /**
     * The most lists that are built at the same time. The limit is needed because each list occupies a thread for
     * reads, and because the memory of a list is counted only when the list is complete (invariant I8).
     */
    private static final int MAX_UNDER_WAY = 8;

    private static final int LOCKS_PER_STEP = 500;
    private static final long MAX_COUNT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** Lease time and the clock of this node differ a little. */
    private static final long AGE_TOLERANCE_MILLIS = 5_000;

    private static final Comparator<OpenConnection> BY_NODE =
            Comparator.comparing(OpenConnection::getNode).thenComparingLong(OpenConnection::getId);

    private final String nodeId;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final LocalReads reads;
    private final ClientRegistry registry;
    private final Semaphore underWay = new Semaphore(MAX_UNDER_WAY);

    /** The latest count of all locks. This object guards it. */
    private @Nullable CompletableFuture<Counts> latest;

    ClientList(
            String nodeId,
            Cluster cluster,
            ReplicatedStore store,
            LeaderRouter router,
            LocalReads reads,
            ClientRegistry registry) {
        this.nodeId = nodeId;
        this.cluster = cluster;
        this.store = store;
        this.router = router;
        this.reads = reads;
        this.registry = registry;
    }

    CompletionStage<ListClientsResponse> list(ListClientsRequest request) {
        List<Cluster.Member> members = cluster.view().members().stream()
                .filter(it -> request.getNode().isEmpty() || it.id().equals(request.getNode()))
                .toList();
        try {
            check(request, !members.isEmpty());
        } catch (ApiException e) {
            return CompletableFuture.failedFuture(e);
        }
        if (!underWay.tryAcquire()) {
            return CompletableFuture.failedFuture(ApiException.because(
                    ErrorReason.OVERLOADED, "too many lists of clients are being collected; try again later"));
        }
        if (request.getNode().equals(nodeId)) {
            return here(request).whenComplete((response, failure) -> underWay.release());
        }
        List<CompletableFuture<ListClientsResponse>> parts =
                members.stream().map(it -> ask(it, request)).toList();
        return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
                .thenApply(done -> merge(
                        request, parts.stream().map(CompletableFuture::join).toList()))
                .whenComplete((response, failure) -> underWay.release());
    }

    private void check(ListClientsRequest request, boolean hasMembers) {
        RequestValidator fields = new RequestValidator();
        fields.optionalName("principal", request.getPrincipal());
        fields.optionalName("contains", request.getContains());
        fields.optionalName("lock", request.getLock());
        fields.require(
                PROTOCOLS.contains(request.getProtocol()),
                "protocol",
                "unknown",
                "grpc, http, redis, etcd or zookeeper");
        fields.require(
                request.getNode().isEmpty() || request.getNode().equals(nodeId) || hasMembers,
                "node",
                "unknown",
                "the id of a member");
        fields.require(
                request.getBy() != ListClientsRequest.Order.UNRECOGNIZED,
                "by",
                Integer.toString(request.getByValue()),
                "REQUESTS, LOCKS or NODE");
        fields.inRange("size", request.getSize(), 0, MAX_SIZE, "");
        fields.require(
                PAGE.matcher(request.getPage()).matches()
                        && (request.getPage().isEmpty() || request.getBy() == ListClientsRequest.Order.NODE),
                "page",
                "not valid",
                "next_page of the previous answer, with the order NODE");
        fields.done();
    }

    /** {@return the connections of a member, or the reason why they are missing; never fails} */
    private CompletableFuture<ListClientsResponse> ask(Cluster.Member member, ListClientsRequest request) {
        ListClientsRequest own = request.toBuilder().setNode(member.id()).build();
        return CompletableFuture.completedFuture(own)
                .thenCompose(it -> member.id().equals(nodeId)
                        ? here(it)
                        : router.ask(member, InspectServiceGrpc.getListClientsMethod(), it, TIMEOUT))
                .exceptionally(failure -> ListClientsResponse.newBuilder()
                        .addGaps(gap(member.id(), "did not answer, so its connections are missing"))
                        .build());
    }

    private static ListClientsResponse.Gap gap(String node, String reason) {
        return ListClientsResponse.Gap.newBuilder()
                .setNode(node)
                .setReason(reason)
                .build();
    }

    private static ListClientsResponse merge(ListClientsRequest request, List<ListClientsResponse> parts) {
        ListClientsResponse.Builder all = ListClientsResponse.newBuilder();
        List<OpenConnection> connections = new ArrayList<>();
        Map<String, ListClientsResponse.Total> totals = new TreeMap<>();
        for (ListClientsResponse part : parts) {
            connections.addAll(part.getConnectionsList());
            all.addAllGaps(part.getGapsList()).addAllUnsupported(part.getUnsupportedList());
            part.getTotalsList()
                    .forEach(it -> totals.merge(
                            it.getProtocol(),
                            it,
                            (a, b) -> a.toBuilder()
                                    .setConnections(a.getConnections() + b.getConnections())
                                    .setRequestsPerSecond(a.getRequestsPerSecond() + b.getRequestsPerSecond())
                                    .build()));
        }
        boolean hasMore = parts.stream().anyMatch(it -> !it.getNextPage().isEmpty());
        return page(request, connections, hasMore, all.addAllTotals(totals.values()));
    }

    private static ListClientsResponse page(
            ListClientsRequest request,
            List<OpenConnection> connections,
            boolean hasMore,
            ListClientsResponse.Builder response) {
        Comparator<OpenConnection> byRate = Comparator.comparingInt(it -> -it.getRequestsPerSecond());
        Comparator<OpenConnection> byLocks = Comparator.comparingInt(it -> -it.getHolds() - it.getWaits());
        connections.sort(
                switch (request.getBy()) {
                    case NODE -> BY_NODE;
                    case LOCKS -> byLocks.thenComparing(byRate).thenComparing(BY_NODE);
                    default -> byRate.thenComparing(byLocks).thenComparing(BY_NODE);
                });
        int size = Math.min(connections.size(), request.getSize() == 0 ? DEFAULT_SIZE : request.getSize());
        if (request.getBy() == ListClientsRequest.Order.NODE && (hasMore || size < connections.size())) {
            response.setNextPage(connections.get(size - 1).getId() + "@"
                    + connections.get(size - 1).getNode());
        }
        return response.addAllConnections(connections.subList(0, size)).build();
    }

    // ---- the connections of this node

    private CompletionStage<ListClientsResponse> here(ListClientsRequest request) {
        if (request.getLock().isEmpty()) {
            return countAll().thenCompose(counts -> reads.readHere(() -> select(request, counts)));
        }
        return reads.readHere(() -> {
            Counts counts = new Counts(registry);
            LockName name = new LockName(request.getLock());
            store.readStale(table -> table.lock(name, Integer.MAX_VALUE))
                    .value()
                    .ifPresent(counts::add);
            return select(request, counts);
        });
    }

    private ListClientsResponse select(ListClientsRequest request, Counts counts) {
        String[] page = request.getPage().isEmpty()
                ? new String[] {"0", ""}
                : request.getPage().split("@", 2);
        OpenConnection after = OpenConnection.newBuilder()
                .setId(Long.parseLong(page[0]))
                .setNode(page[1])
                .build();
        List<OpenConnection> connections = new ArrayList<>();
        Map<String, Integer> numbers = new TreeMap<>();
        Map<String, Double> rates = new HashMap<>();
        for (ClientEntry entry : registry.clients().toList()) {
            ListedClient client = entry.listed();
            if (!matches(request, client.origin())) {
                continue;
            }
            OpenConnection shown = describe(entry, client, counts, request.getLock());
            if (request.getLock().isEmpty() || shown.getHolds() + shown.getWaits() > 0) {
                numbers.merge(client.origin().protocol(), 1, Integer::sum);
                rates.merge(client.origin().protocol(), entry.requestsPerSecond(), Double::sum);
                if (BY_NODE.compare(shown, after) > 0) {
                    connections.add(shown);
                }
            }
        }
        ListClientsResponse.Builder response = ListClientsResponse.newBuilder();
        numbers.forEach((protocol, number) -> response.addTotals(ListClientsResponse.Total.newBuilder()
                .setProtocol(protocol)
                .setConnections(number)
                .setRequestsPerSecond((int) Math.round(rates.getOrDefault(protocol, 0.0)))));
        if (request.getLock().isEmpty()) { // otherwise the caller may have the permission for only that lock
            registry.unsupported()
                    .filter(it -> matches(request, it.origin()))
                    .forEach(it -> response.addUnsupported(describe(it)));
        }
        if (counts.isPartial) {
            response.addGaps(gap(nodeId, "has too many locks to count them all, so its numbers of locks are too low"));
        }
        return page(request, connections, false, response);
    }

    private ListClientsResponse.Unsupported describe(UnsupportedRequests.Seen seen) {
        return ListClientsResponse.Unsupported.newBuilder()
                .setNode(nodeId)
                .setKind(seen.kind())
                .setCount(seen.count())
                .setOrigin(ViewMapper.origin(seen.origin()))
                .setAgoMs(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - seen.nanos()))
                .build();
    }

    private static boolean matches(ListClientsRequest request, ClientOrigin origin) {
        return (request.getProtocol().isEmpty() || request.getProtocol().equals(origin.protocol()))
                && (request.getPrincipal().isEmpty() || request.getPrincipal().equals(origin.principal()))
                && (origin.address().contains(request.getContains())
                        || origin.name().contains(request.getContains()));
    }

    private OpenConnection describe(ClientEntry entry, ListedClient client, Counts counts, String lock) {
        String awaited = entry.awaitedLock();
        int holds = 0;
        int waits = !awaited.isEmpty() && (lock.isEmpty() || lock.equals(awaited)) ? 1 : 0;
        for (String key : ClientKeys.ofConnection(entry, client.origin())) {
            Count count = counts.byKey.get(key);
            holds += count == null ? 0 : count.holds;
            waits += count == null ? 0 : count.waits;
        }
        return OpenConnection.newBuilder()
                .setNode(nodeId)
                .setId(client.id())
                .setOrigin(ViewMapper.origin(client.origin()))
                .setAgeMs(client.ageMillis())
                .setHolds(holds)
                .setWaits(waits)
                .setRequests(client.requests())
                .setRequestsPerSecond((int) Math.round(entry.requestsPerSecond()))
                .build();
    }

    /** Requests share a count, so that counting takes only a small part of the time of a node with many locks. */
    private synchronized CompletionStage<Counts> countAll() {
        CompletableFuture<Counts> shared = latest;
        if (shared == null
                || shared.isCompletedExceptionally()
                || (shared.isDone() && System.nanoTime() - shared.join().usableUntilNanos > 0)) {
            shared = reads.readHere(this::count).toCompletableFuture();
            latest = shared;
        }
        return shared;
    }

    private Counts count() {
        Counts counts = new Counts(registry);
        long startNanos = System.nanoTime();
        String last = "";
        while (!counts.isPartial) {
            String after = last;
            List<LockView> locks = TopLocks.step(
                    () -> store.readStale(table -> table.locks("", after, LOCKS_PER_STEP, Integer.MAX_VALUE))
                            .value());
            locks.forEach(counts::add);
            if (locks.size() < LOCKS_PER_STEP) {
                break;
            }
            last = locks.getLast().name().value();
            counts.isPartial = System.nanoTime() - startNanos > MAX_COUNT_NANOS;
        }
        long endNanos = System.nanoTime();
        counts.usableUntilNanos = last.isEmpty() ? endNanos : endNanos + 4 * (endNanos - startNanos);
        return counts;
    }

    private static final class Count {
        long ageMillis;
        int holds;
        int waits;
    }

    /** The locks for each of the {@link ClientKeys} of the open connections. One thread fills it. */
    private static final class Counts {
        final Map<String, Count> byKey = new HashMap<>();
        boolean isPartial;
        long usableUntilNanos;

        Counts(ClientRegistry registry) {
            registry.clients().forEach(entry -> {
                ListedClient client = entry.listed();
                for (String key : ClientKeys.ofConnection(entry, client.origin())) {
                    byKey.computeIfAbsent(key, it -> new Count()).ageMillis = client.ageMillis();
                }
            });
        }

        void add(LockView lock) {
            lock.holders()
                    .forEach(it -> find(it.owner(), it.label(), it.heldNanos()).ifPresent(count -> count.holds++));
            lock.waiters()
                    .forEach(
                            it -> find(it.owner(), it.label(), it.waitedNanos()).ifPresent(count -> count.waits++));
        }

        /** A connection that is younger than a lease has only inherited the address of its client. */
        private Optional<Count> find(LeaseOwner owner, String label, long ageNanos) {
            return ClientOrigin.of(label)
                    .flatMap(origin -> ClientKeys.lasting(owner, origin)
                            .map(byKey::get)
                            .or(() -> Optional.ofNullable(byKey.get(ClientKeys.ofAddress(origin)))
                                    .filter(it -> it.ageMillis + AGE_TOLERANCE_MILLIS
                                            >= TimeUnit.NANOSECONDS.toMillis(ageNanos))));
        }
    }
}
