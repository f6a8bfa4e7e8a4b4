package io.holdfast.client.internal.connect;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a client knows about its cluster: its identity, the endpoints of its members, its leader and its lease time.
 * Thread safe.
 *
 * <p>This object's monitor guards each change of the members or of the cluster. Each request reads some of the fields,
 * so they are volatile and need no lock. The leader and the next endpoint are only hints, which any thread overwrites:
 * a wrong one costs an attempt.
 */
public final class ClusterView {
    // Applications configure this logger by its name.
    private static final Logger LOG = LoggerFactory.getLogger(Router.class);

    /** A new request needs a lease time that is not older than this. */
    private static final long LEASE_TIME_MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** How often the list of members is refreshed while the client is in use. */
    private static final long MEMBERS_MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The shortest time between two surveys of the nodes. */
    private static final long SURVEY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final List<String> configured;
    private final NodeCalls nodes;
    private final Endpoints connections;
    private final ClientClock clock;

    // The configured endpoints and those of the members.
    private volatile List<String> endpoints;
    private final MemberAddresses addresses;
    private volatile @Nullable String leader;

    // Index of the endpoint to ask while the leader is unknown; can be beyond the end of the list.
    private volatile int next;

    // When the list of members was last received or requested.
    private final AtomicLong membersSeenAt;

    // Each response changes it, also that to a renewal, so it has no lock.
    private final AtomicReference<SeenLeaseTime> leaseTime = new AtomicReference<>(new SeenLeaseTime(0, 0, false));

    // Each of these requests is sent once for all callers that need it at the same time.
    private final SingleFlight discovery;
    private final SingleFlight comparison;
    private final Map<String, SingleFlight> verifications = new ConcurrentHashMap<>();

    // The time limit for the status of one node during a discovery. Only the thread of the discovery uses it.
    private long discoveryLimitNanos = NodeCalls.STATUS_NANOS;

    // Why the last attempt of a discovery failed, as a part of a message; empty after a success.
    private volatile String discoveryFailure = "";

    // The requests of a comparison whose caller has left. Only the thread of the comparison uses them.
    private final Map<String, Future<GetNodeStatusResponse>> compared = new LinkedHashMap<>();

    private final NodeFailures failures;
    private final ClusterIdentity identity = new ClusterIdentity();
    private final ClusterSelection selection;

    // Whether the configured nodes that answer belong to one cluster. Set once.
    private volatile boolean isOneCluster;

    // Configured endpoints that belong to another cluster. They are not used.
    private final Set<String> foreign = ConcurrentHashMap.newKeySet();

    // The ids of other clusters that were logged.
    private final Set<String> otherClusters = ConcurrentHashMap.newKeySet();

    // Whether the nodes are being asked which cluster they belong to, and when that last began.
    private final AtomicBoolean isSurveying = new AtomicBoolean();
    private volatile long surveyedAt;

    private volatile Runnable onReplaced = () -> {};
    private volatile long replacedAtIndex;

    private record SeenLeaseTime(long nanos, long seenAt, boolean isKnown) {}

    ClusterView(List<String> configured, NodeCalls nodes, Endpoints connections, ClientClock clock) {
        this.configured = configured;
        this.nodes = nodes;
        this.connections = connections;
        this.clock = clock;
        this.endpoints = configured;
        this.failures = new NodeFailures(clock);
        this.addresses = new MemberAddresses(configured);
        this.membersSeenAt = new AtomicLong(clock.nanoTime());
        this.discovery = new SingleFlight(clock, this::noNodeAnswered);
        this.comparison = new SingleFlight(clock, this::noNodeAnswered);
        this.selection = new ClusterSelection(configured);
        this.isOneCluster = configured.size() == 1;
        this.surveyedAt = clock.nanoTime() - SURVEY_PAUSE_NANOS;
    }

    // ---- which node to ask ----

    /** {@return the endpoint to ask next: the leader, or one node after the other while the leader is unknown} */
    public String target() {
        String known = leader;
        List<String> all = endpoints;
        return known != null ? known : all.get(Math.floorMod(next, all.size()));
    }

    /**
     * {@return as {@link #target}, but only a node that was verified: a node of another cluster would answer that the
     * lock is not held}
     */
    public String renewalTarget() {
        String first = target();
        List<String> all = endpoints;
        int from = Math.max(0, all.indexOf(first));
        for (int i = 0; i < all.size() && configured.size() > 1; i++) {
            String endpoint = all.get((from + i) % all.size());
            if (identity.isVerified(endpoint)) {
                return endpoint;
            }
        }
        return first;
    }

    /**
     * Continues with the next node after one did not answer. Later calls do so too: a call with time for one attempt
     * must not get the same frozen node each time.
     */
    public void skip(String endpoint) {
        if (endpoint.equals(leader)) {
            leader = null;
        }
        addresses.failed(endpoint);
        next = endpoints.indexOf(endpoint) + 1;
    }

    /** Records that the cluster has answered a call. */
    void answered() {
        failures.answered();
    }

    /** Records why an attempt has failed, and logs it if no node has answered for a while. */
    void failed(String endpoint, CallFailure failure) {
        failures.failed(endpoint, failure.message());
        warnOfOutage(() -> tlsHint(endpoint, failure));
    }

    /** Counts the time for which an attempt has waited in vain, so that short calls leave a silent node too. */
    void callerLeft(String endpoint, long dueNanos) {
        if (failures.callerLeft(endpoint, dueNanos) >= nodes.allowForDistance(RetrySchedule.ATTEMPT_NANOS)) {
            skip(endpoint);
            failures.failed(endpoint, "no answer in time");
            warnOfOutage(() -> "");
        }
    }

    private void warnOfOutage(Supplier<String> hint) {
        if (failures.takeWarning(endpoints)) {
            String problems = failures.describe();
            // In another thread, because the log can block and the hint needs a connection.
            Thread warning = new Thread(() -> LOG.warn("No node answers ({}){}", problems, hint.get()), "holdfast-log");
            warning.setDaemon(true);
            warning.start();
        }
    }

    /** {@return each node that has failed since the last answer, with its problem; empty if there is none} */
    public String failures() {
        return failures.describe();
    }

    /** {@return the configured endpoints and those of the members} */
    public List<String> endpoints() {
        return endpoints;
    }

    /** {@return whether the client was given an endpoint, and has not only learned it from the cluster} */
    public boolean isConfigured(String endpoint) {
        return configured.contains(endpoint);
    }

    /** {@return the id of the member at an endpoint, if it is known} */
    public Optional<String> idOf(String endpoint) {
        return addresses.idOf(endpoint);
    }

    private void learnLeader(String nodeId) {
        addresses.endpointOf(nodeId).ifPresent(endpoint -> {
            // A follower forwards requests, so a client need not reach the leader itself.
            if (!addresses.isDoubtful(endpoint)) {
                leader = endpoint;
            }
        });
    }

    // ---- lease time ----

    /**
     * Searches for a node that answers, unless one has done so recently.
     *
     * @throws HoldfastException.Unavailable if none answers in time
     */
    public void findNode(Duration callTimeout) throws InterruptedException {
        if (!hasRecentLeaseTime()) {
            discover(callTimeout);
        }
    }

    boolean hasRecentLeaseTime() {
        SeenLeaseTime last = leaseTime.get();
        return last.isKnown && clock.nanoTime() - last.seenAt <= LEASE_TIME_MAX_AGE_NANOS;
    }

    /**
     * Makes the next call of {@link Router#leaseTime} ask a node, and take its response even if that is an earlier
     * time.
     */
    public void forgetLeaseTime() {
        leaseTime.updateAndGet(last -> new SeenLeaseTime(last.nanos, last.seenAt, false));
    }

    /** Some nodes are behind others, so the greatest lease time is the right one. */
    private void learnLeaseTime(long seen) {
        long now = clock.nanoTime();
        leaseTime.updateAndGet(last -> new SeenLeaseTime(last.isKnown ? Math.max(last.nanos, seen) : seen, now, true));
    }

    /** {@return the latest lease time that a node has reported, in ns} */
    long leaseTime() {
        return leaseTime.get().nanos;
    }

    // ---- members ----

    /** Learns from the response of the leader where it is, and which lease time it is. */
    public void learn(AnswerHeader header) {
        if (selection.isOther(header.getClusterId())) {
            survey();
            return;
        }
        selection.adoptFirst(header.getClusterId(), connections::useCluster);
        learnLeaseTime(header.getLeaseTime());
        learnLeader(header.getNodeId());
    }

    /**
     * Learns from the status of a node.
     *
     * @throws ClusterIdentity.ForeignNode if the configured nodes belong to several clusters
     * @throws StatusRuntimeException if another cluster has appeared at the address of the node
     */
    private void learn(String from, GetNodeStatusResponse status) throws ClusterIdentity.ForeignNode {
        if (selection.isOther(status.getClusterId())) {
            ClusterIdentity.ForeignNode why = identity.reject(from, status);
            survey();
            if (!isOneCluster && ClusterSelection.hasLeader(status)) {
                throw why;
            }
            throw Status.UNAVAILABLE.withDescription(why.getMessage()).asRuntimeException();
        }
        learnMembers(from, status);
    }

    private synchronized void learnMembers(String from, GetNodeStatusResponse status)
            throws ClusterIdentity.ForeignNode {
        if (selection.isOther(status.getClusterId())) {
            return; // the client has just changed to another cluster
        }
        if (configured.size() > 1) {
            identity.check(from, status, clock.nanoTime());
        }
        if (ClusterSelection.hasLeader(status)) {
            selection.adoptFirst(status.getClusterId(), connections::useCluster);
            selection.seen(from, status);
        }
        membersSeenAt.set(clock.nanoTime());
        // A node that knows no leader may have been removed from the cluster. So its list only adds members.
        Set<String> known = new LinkedHashSet<>(status.getLeaderId().isEmpty() ? endpoints : configured);
        known.removeAll(foreign);
        addresses.answered(from, status.getNodeId());
        requireProofs(status);
        for (Member member : status.getMembersList()) {
            addresses.announced(member.getNodeId(), member.getEndpoint());
            connections.prepare(member.getEndpoint());
            addresses.endpointOf(member.getNodeId()).ifPresent(known::add);
        }
        endpoints = List.copyOf(known);
        if (status.getServing() || !status.hasServing()) {
            learnLeaseTime(status.getLeaseTime());
        }
        learnLeader(status.getLeaderId());
    }

    private void requireProofs(GetNodeStatusResponse status) {
        for (Member member : status.getMembersList()) {
            if (!configured.contains(member.getEndpoint())) {
                connections.requireCluster(member.getEndpoint(), status.getClusterId());
            }
        }
    }

    /**
     * Asks one node for its status.
     *
     * @param withDigest whether to include the digest of its state, for which it needs more time
     * @throws HoldfastException.InvalidArgument if the node belongs to another cluster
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
        try {
            learn(endpoint, status);
        } catch (ClusterIdentity.ForeignNode e) {
            throw new HoldfastException.InvalidArgument("endpoints", String.valueOf(e.getMessage()));
        }
        return status;
    }

    /** Asks one node after the other for its status until one answers, or waits for the caller that is doing so. */
    void discover(Duration callTimeout) throws InterruptedException {
        discovery.run(callTimeout, this::askInTurn);
    }

    private void askInTurn(Duration callTimeout) throws InterruptedException {
        long end = clock.nanoTime() + callTimeout.toNanos();
        int first = next;
        Backoff backoff = new Backoff(clock, RetrySchedule.MAX_PAUSE_NANOS);
        boolean wasLate = false;
        for (int i = 0; ; i++) {
            nodes.requireOpen(Context.ROOT);
            List<String> all = endpoints;
            String endpoint = all.get(Math.floorMod(first + i, all.size()));
            boolean endsRound = i % all.size() == all.size() - 1;
            long limit = Math.max(NodeCalls.STATUS_NANOS, Math.min(discoveryLimitNanos, end - clock.nanoTime()));
            long sentNanos = clock.nanoTime();
            try {
                learn(endpoint, nodes.status(endpoint, false, limit));
                discoveryLimitNanos = NodeCalls.STATUS_NANOS;
                discoveryFailure = "";
                return;
            } catch (ClusterIdentity.ForeignNode e) {
                exclude(endpoint, e);
            } catch (StatusRuntimeException e) {
                if (Thread.currentThread().isInterrupted()) {
                    callerLeft(endpoint, sentNanos);
                }
                NodeCalls.requireNotInterrupted();
                CallFailure failure = nodes.diagnosed(endpoint, e);
                if (failure.isDenied()) {
                    throw failure.toException(false); // all nodes have the same access tokens
                }
                next = first + i + 1;
                failed(endpoint, failure);
                wasLate |= failure.isLate();
                String cause = " (last: " + endpoint + ": " + failure.message() + ")";
                boolean isOver = clock.nanoTime() - end >= 0;
                discoveryFailure = isOver ? cause + tlsHint(endpoint, failure) : cause;
                if (isOver) {
                    throw noNodeAnswered(callTimeout);
                }
            }
            if (endsRound) {
                // A frozen node must not delay the others, so the limit only grows after each node has had its turn.
                if (wasLate) {
                    discoveryLimitNanos =
                            Math.min(2 * limit, RetrySchedule.ATTEMPT_FACTOR * RetrySchedule.ATTEMPT_NANOS);
                }
                wasLate = false;
                clock.sleep(backoff.next());
            }
        }
    }

    /** {@return the exception for a caller whose timeout has ended during a discovery} */
    HoldfastException noNodeAnswered(Duration callTimeout) {
        return new HoldfastException.Unavailable(
                false,
                "no node answered within " + callTimeout.toMillis() + " ms" + discoveryFailure + Router.NEXT_STEP);
    }

    /** Asks a node that has just answered for the members, if the list is old. Does not wait for the response. */
    public void refreshMembers(String endpoint) {
        long seen = membersSeenAt.get();
        long now = clock.nanoTime();
        if (now - seen < MEMBERS_MAX_AGE_NANOS || !membersSeenAt.compareAndSet(seen, now)) {
            return;
        }
        requestStatus(endpoint);
        endpoints.stream().filter(addresses::isDoubtful).forEach(this::requestStatus);
        if (configured.size() > 1) {
            // Renewals go to verified nodes only, and cannot wait until a node is verified.
            configured.stream()
                    .filter(it -> !identity.isVerified(it) && !foreign.contains(it))
                    .forEach(this::requestStatus);
        }
    }

    private void requestStatus(String endpoint) {
        nodes.requestStatus(
                endpoint,
                status -> {
                    try {
                        learn(endpoint, status);
                    } catch (ClusterIdentity.ForeignNode e) {
                        exclude(endpoint, e);
                    } catch (StatusRuntimeException e) {
                        LOG.debug("The members of {} are ignored", endpoint, e);
                    }
                },
                () -> {});
    }

    /** {@return what is wrong with TLS, as the end of a message, if no node has ever answered this client} */
    String tlsHint(String endpoint, CallFailure failure) {
        return addresses.hasAnswers() ? "" : nodes.tlsHint(endpoint, failure);
    }

    // ---- nodes of other clusters ----

    /**
     * Checks before the first request that the configured nodes belong to one cluster. Otherwise two clients with the
     * same endpoints in a different order could get the same lock from two clusters.
     *
     * @throws HoldfastException.InvalidArgument if they belong to several clusters
     * @throws HoldfastException.Unavailable if no node answers
     */
    void requireOneCluster(Duration callTimeout) throws InterruptedException {
        if (!isOneCluster) {
            comparison.run(callTimeout, this::compareClusters);
        }
    }

    private void compareClusters(Duration callTimeout) throws InterruptedException {
        if (configured.stream().noneMatch(identity::isVerified)) {
            discover(callTimeout);
        }
        // Usually the first node has named all the others as members, and none is left to ask.
        for (String endpoint : configured) {
            if (!identity.isVerified(endpoint) && !compared.containsKey(endpoint)) {
                compared.put(
                        endpoint,
                        ClusterServiceGrpc.newFutureStub(connections.to(endpoint))
                                .withDeadlineAfter(nodes.allowForDistance(NodeCalls.STATUS_NANOS), TimeUnit.NANOSECONDS)
                                .getNodeStatus(GetNodeStatusRequest.getDefaultInstance()));
            }
        }
        for (Map.Entry<String, Future<GetNodeStatusResponse>> node : List.copyOf(compared.entrySet())) {
            try {
                learn(node.getKey(), node.getValue().get());
            } catch (ExecutionException | StatusRuntimeException e) {
                LOG.debug("{} does not answer; it is verified before it is used", node.getKey(), e);
            } catch (ClusterIdentity.ForeignNode e) {
                compared.clear();
                throw new HoldfastException.InvalidArgument("endpoints", String.valueOf(e.getMessage()));
            }
        }
        isOneCluster = true;
    }

    /**
     * Checks that a node belongs to the cluster, and asks the node if that is not known yet.
     *
     * @throws StatusRuntimeException if it does not answer, or belongs to another cluster
     */
    public void verify(String endpoint, long limitNanos) throws InterruptedException {
        if (configured.size() > 1 && !identity.isVerified(endpoint)) {
            verifications
                    .computeIfAbsent(
                            endpoint,
                            it -> new SingleFlight(clock, limit -> Status.DEADLINE_EXCEEDED.asRuntimeException()))
                    .run(Duration.ofNanos(limitNanos), limit -> askForCluster(endpoint, limit));
        }
    }

    private void askForCluster(String endpoint, Duration limit) throws InterruptedException {
        try {
            learn(endpoint, nodes.status(endpoint, false, limit.toNanos()));
        } catch (StatusRuntimeException e) {
            NodeCalls.requireNotInterrupted(); // the other callers must not get the error of an interrupt
            throw e;
        } catch (ClusterIdentity.ForeignNode e) {
            exclude(endpoint, e);
            throw Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException();
        }
    }

    private synchronized void exclude(String endpoint, ClusterIdentity.ForeignNode why) {
        if (foreign.add(endpoint)) {
            LOG.error("{} is not used: {}", endpoint, why.getMessage());
            List<String> others =
                    endpoints.stream().filter(it -> !it.equals(endpoint)).toList();
            endpoints = others.isEmpty() ? endpoints : others;
        }
    }

    // ---- a cluster that replaces the present one ----

    /** {@return the id of the cluster that the client uses; empty until a node has reported one} */
    public String clusterId() {
        return selection.id();
    }

    /** {@return the applied index of the present cluster when the client changed to it} */
    public long replacedAtIndex() {
        return replacedAtIndex;
    }

    /** Sets what happens after the client has changed to a cluster that has replaced the previous one. */
    public void onClusterReplaced(Runnable action) {
        onReplaced = action;
    }

    /** Learns from a failed call whether the cluster may have been replaced. Does not block. */
    public void learn(CallFailure failure) {
        if (failure.reason() == ErrorReason.OTHER_CLUSTER) {
            survey();
        }
    }

    /**
     * Asks all known addresses for their status, and changes to another cluster if that has replaced the present one.
     */
    private void survey() {
        if (nodes.isClosed()
                || clock.nanoTime() - surveyedAt < SURVEY_PAUSE_NANOS
                || !isSurveying.compareAndSet(false, true)) {
            return;
        }
        surveyedAt = clock.nanoTime();
        Set<String> all = selection.addresses();
        Map<String, GetNodeStatusResponse> answers = new ConcurrentHashMap<>();
        AtomicInteger open = new AtomicInteger(all.size());
        for (String endpoint : all) {
            nodes.requestStatus(endpoint, status -> answers.put(endpoint, status), () -> {
                if (open.decrementAndGet() == 0) {
                    try {
                        surveyed(answers);
                    } finally {
                        isSurveying.set(false);
                    }
                }
            });
        }
    }

    private void surveyed(Map<String, GetNodeStatusResponse> answers) {
        Optional<String> successor = selection.successor(answers, clock.nanoTime());
        if (successor.isPresent()) {
            changeTo(successor.get(), Objects.requireNonNull(answers.get(successor.get())));
            onReplaced.run();
            return;
        }
        boolean hasOwnLeader = answers.values().stream()
                .anyMatch(it -> !selection.isOther(it.getClusterId()) && ClusterSelection.hasLeader(it));
        answers.forEach((endpoint, status) -> {
            if (configured.contains(endpoint) && !hasOwnLeader) {
                requireProofs(status); // so that the next survey can ask the members of a restored cluster
            }
            if (selection.isOther(status.getClusterId()) && otherClusters.add(status.getClusterId())) {
                LOG.warn(
                        "{} is not used while it belongs to another cluster ({}, id {})",
                        endpoint,
                        status.getCluster(),
                        status.getClusterId());
            }
        });
    }

    private synchronized void changeTo(String endpoint, GetNodeStatusResponse status) {
        LOG.warn(
                "The cluster was restored or replaced: its id is {} and no longer {}. All locks and sessions of this client are lost",
                status.getClusterId(),
                selection.id());
        identity.reset();
        foreign.clear();
        addresses.clear();
        leader = null;
        forgetLeaseTime();
        replacedAtIndex = status.getAppliedIndex();
        selection.use(status.getClusterId(), connections::useCluster);
        try {
            learnMembers(endpoint, status);
        } catch (ClusterIdentity.ForeignNode e) {
            throw new IllegalStateException("the first node of a cluster cannot be foreign", e);
        }
    }
}
