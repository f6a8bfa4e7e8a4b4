package io.holdfast.client.internal.connect;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a client knows about its cluster: its identity, the endpoints of its members, its leader and its lease time. It
 * learns them from responses, which {@link NodeDiscovery} requests if no other call does. Thread safe.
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

    private final NodeFailures failures;
    private final ClusterIdentity identity = new ClusterIdentity();
    private final ClusterSelection selection;

    // Configured endpoints that belong to another cluster. They are not used.
    private final Set<String> foreign = ConcurrentHashMap.newKeySet();

    // The ids of other clusters that were logged.
    private final Set<String> otherClusters = ConcurrentHashMap.newKeySet();

    private volatile Runnable onOtherCluster = () -> {};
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
        this.selection = new ClusterSelection(configured);
    }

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

    int next() {
        return next;
    }

    void continueAt(int index) {
        next = index;
    }

    /** Records that the cluster has answered a call. */
    void answered() {
        failures.answered();
    }

    /** Records why an attempt has failed, and logs it if no node has answered for a while. */
    void failed(String endpoint, CallFailure failure) {
        failures.failed(endpoint, failure.message());
        failures.warnOfOutage(endpoints, () -> tlsHint(endpoint, failure));
    }

    /** Counts the time for which an attempt has waited in vain, so that short calls leave a silent node too. */
    void callerLeft(String endpoint, long dueNanos) {
        if (failures.callerLeft(endpoint, dueNanos) >= nodes.allowForDistance(RetrySchedule.ATTEMPT_NANOS)) {
            skip(endpoint);
            failures.failed(endpoint, "no answer in time");
            failures.warnOfOutage(endpoints, () -> "");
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

    /** Learns from the response of the leader where it is, and which lease time it is. */
    public void learn(AnswerHeader header) {
        if (selection.isOther(header.getClusterId())) {
            onOtherCluster.run();
            return;
        }
        selection.adoptFirst(header.getClusterId(), connections::useCluster);
        learnLeaseTime(header.getLeaseTime());
        learnLeader(header.getNodeId());
    }

    /**
     * Learns from the status of a node.
     *
     * @param isOneCluster whether the client has already found that the configured nodes belong to one cluster
     * @throws ClusterIdentity.ForeignNode if the configured nodes belong to several clusters
     * @throws StatusRuntimeException if another cluster has appeared at the address of the node
     */
    void learn(String from, GetNodeStatusResponse status, boolean isOneCluster) throws ClusterIdentity.ForeignNode {
        if (selection.isOther(status.getClusterId())) {
            ClusterIdentity.ForeignNode why = identity.reject(from, status);
            onOtherCluster.run();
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

    /** {@return the nodes to ask for the members after one has answered: none, unless the list is old} */
    List<String> takeRefresh(String answered) {
        long seen = membersSeenAt.get();
        long now = clock.nanoTime();
        if (now - seen < MEMBERS_MAX_AGE_NANOS || !membersSeenAt.compareAndSet(seen, now)) {
            return List.of();
        }
        List<String> asked = new ArrayList<>(List.of(answered));
        endpoints.stream().filter(addresses::isDoubtful).forEach(asked::add);
        // Renewals go to verified nodes only, and cannot wait until a node is verified.
        configured.stream()
                .filter(it -> !isVerified(it) && !foreign.contains(it))
                .forEach(asked::add);
        return asked;
    }

    /** {@return what is wrong with TLS, as the end of a message, if no node has ever answered this client} */
    String tlsHint(String endpoint, CallFailure failure) {
        return addresses.hasAnswers() ? "" : nodes.tlsHint(endpoint, failure);
    }

    /** {@return whether a node is known to belong to the cluster} With one configured endpoint, all nodes are. */
    boolean isVerified(String endpoint) {
        return configured.size() == 1 || identity.isVerified(endpoint);
    }

    synchronized void exclude(String endpoint, ClusterIdentity.ForeignNode why) {
        if (foreign.add(endpoint)) {
            LOG.error("{} is not used: {}", endpoint, why.getMessage());
            List<String> others =
                    endpoints.stream().filter(it -> !it.equals(endpoint)).toList();
            endpoints = others.isEmpty() ? endpoints : others;
        }
    }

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
            onOtherCluster.run();
        }
    }

    /** Sets what happens when a node reports another cluster. It must not block. */
    void onOtherCluster(Runnable action) {
        onOtherCluster = action;
    }

    Set<String> addressesToSurvey() {
        return selection.addresses();
    }

    /** Changes to another cluster if the answers of a survey show that it has replaced the present one. */
    void surveyed(Map<String, GetNodeStatusResponse> answers) {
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
