package io.holdfast.client.internal.connect;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the address to which a client sends its calls. A {@link Race} of status requests finds a working node, and the
 * calls move to the leader later. A search continues even if its callers stop waiting. {@link ClusterView} keeps the
 * results. Thread safe.
 */
public final class NodeSearch {
    /** A search uses the same delay between its steps as the renewal of a lease with this TTL, which is the default. */
    private static final long TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long MAX_STATUS_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MIN_REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long CLOSE_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ClusterView cluster;
    private final AddressList addresses;
    private final NodeFailures failures;
    private final NodeCalls nodes;
    private final Endpoints connections;
    private final ClientClock clock;
    private final RenewalScheduler scheduler;
    private final SingleFlight finding;

    // The latest search. Its result is whether a node was found.
    private final AtomicReference<CompletableFuture<Boolean>> latest =
            new AtomicReference<>(CompletableFuture.completedFuture(false));

    // Whether the first contact is complete, which decides which cluster the client uses. Never reset.
    private volatile boolean hasMet;

    // The last error of each address, which a caller diagnoses if no node is found.
    private final Map<String, StatusRuntimeException> errors = new ConcurrentHashMap<>();

    // The response times of the last two races. The delay of the next race depends on the shorter one, so that one slow
    // response during an election does not slow down that race.
    private volatile long lastResponseNanos;
    private volatile long responseNanos;

    private final AtomicReference<Refresh> refreshed;

    private record Refresh(long atNanos, String address, String leaderId) {}

    NodeSearch(
            ClusterView cluster,
            NodeFailures failures,
            NodeCalls nodes,
            Endpoints connections,
            ClientClock clock,
            RenewalScheduler scheduler) {
        this.cluster = cluster;
        this.addresses = cluster.addresses();
        this.failures = failures;
        this.nodes = nodes;
        this.connections = connections;
        this.clock = clock;
        this.scheduler = scheduler;
        this.finding = new SingleFlight(clock, timeout -> noNodeAnswered(timeout, ""));
        this.refreshed = new AtomicReference<>(new Refresh(clock.nanoTime(), "", ""));
    }

    /** {@return a race that has not started, for a lease with this TTL} */
    public Race newRace(long ttlNanos, Race.Request request) {
        return new Race(addresses, connections, scheduler, delayNanos(ttlNanos), request);
    }

    /** {@return the delay between the steps of a race for a lease with this TTL} */
    public long delayNanos(long ttlNanos) {
        return Race.delayNanos(ttlNanos, responseNanos);
    }

    /** Records how long the winning attempt of a race has taken. */
    public void noteResponse(long nanos) {
        responseNanos = Math.min(lastResponseNanos, nanos);
        lastResponseNanos = nanos;
    }

    /**
     * Makes the first contact, which decides which cluster the client uses. Later calls return at once.
     *
     * @throws HoldfastException.InvalidArgument if the configured addresses do not lead to one permitted cluster
     * @throws HoldfastException.Unavailable if no node answers in time
     */
    public void meet(Duration timeout) throws InterruptedException {
        if (!hasMet) {
            find(timeout);
        }
    }

    /**
     * Makes the first contact like {@link #meet}. After the first contact, searches once for a node that is serving.
     */
    void find(Duration timeout) throws InterruptedException {
        finding.run(timeout, this::findWithin);
    }

    private void findWithin(Duration timeout) throws InterruptedException {
        long end = clock.nanoTime() + timeout.toNanos();
        long limit = NodeCalls.STATUS_NANOS;
        Backoff backoff = new Backoff(clock, RetrySchedule.MAX_PAUSE_NANOS);
        addresses.endpoints().forEach(connections::prepare);
        while (true) {
            nodes.requireOpen(Context.ROOT);
            long began = clock.nanoTime();
            long left = Math.max(NodeCalls.STATUS_NANOS, end - began);
            boolean isAlone = addresses.all().size() == 1;
            try {
                CompletableFuture<Boolean> search = isAlone ? askAlone(Math.min(limit, left)) : start();
                if ((isDoneWithin(search, left, Context.ROOT) && search.resultNow()) || (hasMet && !isAlone)) {
                    return;
                }
            } catch (InterruptedException e) {
                var _ = failures.noteSilence(addresses.first(), began);
                throw e;
            }
            Map<String, CallFailure> causes = new LinkedHashMap<>();
            errors.forEach((address, error) -> causes.put(address, nodes.diagnosed(address, error)));
            causes.forEach((address, cause) -> failures.noteFailure(address, cause.message()));
            if (causes.values().stream().anyMatch(CallFailure::isLate)) {
                limit = Math.min(2 * limit, MAX_STATUS_NANOS);
            }
            if (clock.nanoTime() - end >= 0) {
                String hint = causes.entrySet().stream()
                        .map(it -> tlsHint(it.getKey(), it.getValue()))
                        .filter(it -> !it.isEmpty())
                        .findFirst()
                        .orElse("");
                throw noNodeAnswered(timeout, hint);
            }
            clock.sleep(backoff.next());
        }
    }

    /**
     * Asks the only address for its status, without a race. The request runs in the thread of the caller, so it also
     * works in a test with virtual time.
     */
    private CompletableFuture<Boolean> askAlone(long limitNanos) throws InterruptedException {
        String address = addresses.first();
        CompletableFuture<Boolean> search = new CompletableFuture<>();
        long sentNanos = clock.nanoTime();
        try {
            GetNodeStatusResponse status = nodes.status(address, false, limitNanos);
            if (hasMet) {
                cluster.changeIfNewer(status);
                cluster.learn(address, status);
                search.complete(true);
            } else {
                requireValid(address, status);
                latest.set(search);
                compare(address, status, clock.nanoTime() - sentNanos, search);
            }
        } catch (StatusRuntimeException e) {
            NodeCalls.requireNotInterrupted();
            if (CallFailure.of(e).isDenied()) {
                throw CallFailure.of(e).toException(false);
            }
            noteError(address, e);
            search.complete(false);
        }
        return search;
    }

    HoldfastException noNodeAnswered(Duration timeout, String hint) {
        String causes = failures.describe();
        return new HoldfastException.Unavailable(
                false,
                "no node answered within " + timeout.toMillis() + " ms" + (causes.isEmpty() ? "" : " (" + causes + ")")
                        + hint + Router.NEXT_STEP);
    }

    /**
     * {@return whether a call can be sent} If a search is running and there are several addresses, this method waits
     * for the search, because the search can choose another address.
     */
    boolean awaitAddress(long nanos, Context context) throws InterruptedException {
        CompletableFuture<Boolean> search = latest.get();
        return search.isDone() || addresses.all().size() == 1 || isDoneWithin(search, nanos, context);
    }

    private boolean isDoneWithin(CompletableFuture<Boolean> search, long nanos, Context context)
            throws InterruptedException {
        long end = System.nanoTime() + nanos;
        do {
            try {
                var _ = search.get(Math.min(CLOSE_CHECK_NANOS, end - System.nanoTime()), TimeUnit.NANOSECONDS);
                return true;
            } catch (ExecutionException e) {
                throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
            } catch (TimeoutException e) {
                nodes.requireOpen(context);
            }
        } while (end - System.nanoTime() > 0);
        return false;
    }

    /** Starts a search, unless one runs. */
    private CompletableFuture<Boolean> start() {
        CompletableFuture<Boolean> before = latest.get();
        CompletableFuture<Boolean> search = new CompletableFuture<>();
        if (before.isDone() && latest.compareAndSet(before, search)) {
            scheduler.soon(() -> new StatusRequest(search).race.start());
            return search;
        }
        return latest.get();
    }

    /** Searches for another address after a call has failed. */
    void leave(String address) {
        addresses.moveToBack(address);
        var _ = start();
    }

    /**
     * Starts a search if a caller has given up on a silent node. Otherwise calls that end before an attempt times out
     * would use the silent node forever.
     */
    void callerLeft(String address, long dueNanos) {
        if (failures.noteSilence(address, dueNanos)) {
            var _ = start();
        }
    }

    /** Starts a search if a failure shows that the cluster may have been restored. */
    public void learn(CallFailure failure) {
        if (failure.reason() == ErrorReason.OTHER_CLUSTER) {
            var _ = start();
        }
    }

    /** Records why an attempt has failed, and logs it if no node has answered for a while. */
    void noteFailure(String address, CallFailure failure) {
        failures.noteFailure(address, failure.message());
        if (!nodes.isClosed()) {
            failures.warnOfOutage(addresses.all(), () -> tlsHint(address, failure));
        }
    }

    private void noteError(String address, StatusRuntimeException error) {
        errors.put(address, error);
        noteFailure(address, CallFailure.of(error));
    }

    /** {@return what is wrong with TLS, as the end of a message, if no node has ever answered this client} */
    private String tlsHint(String address, CallFailure failure) {
        return addresses.hasAnswers() ? "" : nodes.tlsHint(AddressList.endpointOf(address), failure);
    }

    /**
     * Throws an exception unless a node can win the search. At the first contact, any node can win, except that it must
     * report a cluster id if the user has set an identity. Later, the node must be serving, and must belong to the
     * client's cluster or to one that was restored from it.
     */
    private void requireValid(String address, GetNodeStatusResponse status) {
        if (hasMet) {
            cluster.changeIfNewer(status);
            cluster.learn(address, status);
        }
        if (hasMet ? !status.getServing() : !cluster.isFirstContact(status.getClusterId())) {
            String why =
                    status.getTroublesCount() > 0 ? ": " + status.getTroubles(0).getMessage() : "";
            throw Status.UNAVAILABLE
                    .withDescription("node " + status.getNodeId() + " does not serve" + why)
                    .asRuntimeException();
        }
    }

    /** The request of a search. Only for the thread of the scheduler. */
    private final class StatusRequest implements Race.Request {
        final Race race = newRace(TTL_NANOS, this);
        private final CompletableFuture<Boolean> search;

        StatusRequest(CompletableFuture<Boolean> search) {
            this.search = search;
        }

        @Override
        public Runnable send(Race.Attempt attempt) {
            long sentNanos = clock.nanoTime();
            CompletableFuture<GetNodeStatusResponse> response =
                    nodes.requestStatus(attempt.address(), Race.STEPS * delayNanos(TTL_NANOS));
            var _ = response.whenComplete((status, error) ->
                    scheduler.soon(() -> ended(attempt, status, error, clock.nanoTime() - sentNanos)));
            return () -> response.cancel(false);
        }

        private void ended(
                Race.Attempt attempt, @Nullable GetNodeStatusResponse status, @Nullable Throwable error, long took) {
            if (!attempt.isOpen()) {
                return;
            }
            boolean isFirstContact = !hasMet;
            try {
                if (status == null) {
                    throw error instanceof StatusRuntimeException e ? e : Status.UNKNOWN.asRuntimeException();
                }
                requireValid(attempt.address(), status);
            } catch (StatusRuntimeException e) {
                attempt.fail(e);
                return;
            }
            attempt.win();
            noteResponse(took);
            if (isFirstContact) {
                compare(attempt.address(), status, took, search);
            } else {
                failures.noteStatus(attempt.address());
                search.complete(true);
            }
        }

        @Override
        public void failed(String address, StatusRuntimeException why) {
            CallFailure failure = CallFailure.of(why);
            if (failure.isDenied() && addresses.isConfigured(address)) {
                // End the race: all nodes accept the same access tokens, so the others would refuse the request too.
                race.end();
                var _ = hasMet ? search.complete(false) : search.completeExceptionally(failure.toException(false));
            } else {
                noteError(address, why);
            }
        }

        @Override
        public void lost() {
            search.complete(false);
        }
    }

    /**
     * Completes the first contact: asks the other configured addresses and the leader at once, and chooses the cluster.
     * Otherwise two clients with the same endpoints could get the same lock from two clusters.
     */
    private void compare(String first, GetNodeStatusResponse status, long took, CompletableFuture<Boolean> search) {
        Stream<String> ofLeader = status.getMembersList().stream()
                .filter(it -> it.getNodeId().equals(status.getLeaderId())
                        && !it.getNodeId().equals(status.getNodeId()))
                .map(Member::getEndpoint)
                .filter(connections::mayUse);
        List<String> others = Stream.concat(addresses.all().stream().filter(addresses::isConfigured), ofLeader)
                .filter(it -> !it.equals(first))
                .distinct()
                .toList();
        Map<String, GetNodeStatusResponse> answers = Collections.synchronizedMap(new LinkedHashMap<>());
        answers.put(first, status);
        long limit = Math.clamp(2 * took, NodeCalls.STATUS_NANOS, MAX_STATUS_NANOS);
        var _ = CompletableFuture.allOf(others.stream()
                        .map(it -> nodes.requestStatus(it, limit).thenAccept(answer -> answers.put(it, answer)))
                        .toArray(CompletableFuture<?>[]::new))
                .whenComplete((_, _) -> {
                    try {
                        choose(answers);
                        search.complete(true);
                    } catch (RuntimeException e) {
                        search.completeExceptionally(e);
                    }
                });
    }

    private void choose(Map<String, GetNodeStatusResponse> answers) {
        Map<String, GetNodeStatusResponse> configured = new LinkedHashMap<>(answers);
        configured.keySet().removeIf(it -> !addresses.isConfigured(it));
        cluster.choose(configured);
        // Each node moves to the front in turn, so the best one must come last: the leader, or else a node that is
        // serving.
        answers.entrySet().stream()
                .filter(it -> it.getValue().getClusterId().equals(cluster.clusterId()))
                .sorted((a, b) -> Integer.compare(rank(a.getValue()), rank(b.getValue())))
                .forEachOrdered(it -> {
                    cluster.learn(it.getKey(), it.getValue());
                    addresses.moveToFront(it.getKey());
                    failures.noteStatus(it.getKey());
                });
        refreshed.set(new Refresh(clock.nanoTime(), addresses.first(), cluster.leaderId()));
        errors.clear();
        hasMet = !cluster.clusterId().isEmpty() || answers.values().stream().anyMatch(it -> it.getServing());
    }

    private static int rank(GetNodeStatusResponse status) {
        return !status.getServing() ? 0 : status.getNodeId().equals(status.getLeaderId()) ? 2 : 1;
    }

    /**
     * Refreshes the list of members in the background, from a node that has just answered. It does so if the list is
     * old, or sooner if the leader or the address in use has changed. If the leader is at another address, calls move
     * there as soon as the leader has answered a status request.
     */
    public void refresh(String address) {
        Refresh last = refreshed.get();
        long now = clock.nanoTime();
        boolean isSame = last.address.equals(addresses.first()) && last.leaderId.equals(cluster.leaderId());
        if (now - last.atNanos < (isSame ? REFRESH_NANOS : MIN_REFRESH_NANOS)
                || !refreshed.compareAndSet(last, new Refresh(now, addresses.first(), cluster.leaderId()))) {
            return;
        }
        // A failure needs no handling: the next call or refresh finds out more.
        var _ = nodes.requestStatus(address, MAX_STATUS_NANOS).thenAccept(status -> {
            cluster.learn(address, status);
            addresses
                    .addressOf(status.getLeaderId())
                    .filter(it -> !it.equals(addresses.first()) && connections.mayUse(it))
                    .ifPresent(this::probeLeader);
        });
    }

    private void probeLeader(String address) {
        var _ = nodes.requestStatus(address, MAX_STATUS_NANOS).thenAccept(status -> {
            cluster.learn(address, status);
            if (rank(status) == 2) {
                addresses.moveToFront(address);
            }
        });
    }

    /**
     * Asks one node for its status.
     *
     * @param withDigest whether to include the digest of its state, for which it needs more time
     * @throws HoldfastException.InvalidArgument if the endpoints of a new client lead to a foreign cluster
     */
    public GetNodeStatusResponse statusOf(String endpoint, boolean withDigest) {
        return statusOf(
                endpoint,
                withDigest,
                Duration.ofNanos(withDigest ? RetrySchedule.ATTEMPT_NANOS : NodeCalls.STATUS_NANOS));
    }

    /** As {@link #statusOf(String, boolean)}, with another time limit. */
    public GetNodeStatusResponse statusOf(String endpoint, boolean withDigest, Duration limit) {
        GetNodeStatusResponse status = nodes.status(endpoint, withDigest, limit.toNanos());
        if (!hasMet && addresses.isConfigured(endpoint)) {
            if (status.getServing() && cluster.known().isForeign(status.getClusterId())) {
                throw cluster.known().refusal(endpoint, status.getClusterId());
            }
            cluster.changeIfNewer(status);
        } else if (cluster.known().isReplacedBy(status)) {
            var _ = start();
        }
        cluster.learn(endpoint, status);
        return status;
    }
}
