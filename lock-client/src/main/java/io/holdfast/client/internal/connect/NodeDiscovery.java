package io.holdfast.client.internal.connect;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks nodes for their status, to find one that answers and to check that all belong to one cluster.
 * {@link ClusterView} keeps the results. Thread safe.
 */
public final class NodeDiscovery {
    // Applications configure this logger by its name.
    private static final Logger LOG = LoggerFactory.getLogger(Router.class);

    /** The shortest time between two surveys of the nodes. */
    private static final long SURVEY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final List<String> configured;
    private final ClusterView cluster;
    private final NodeCalls nodes;
    private final Endpoints connections;
    private final ClientClock clock;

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

    // Whether the configured nodes that answer belong to one cluster. Set once.
    private volatile boolean isOneCluster;

    // Whether the nodes are being asked which cluster they belong to, and when that last began.
    private final AtomicBoolean isSurveying = new AtomicBoolean();
    private volatile long surveyedAt;

    NodeDiscovery(
            List<String> configured, ClusterView cluster, NodeCalls nodes, Endpoints connections, ClientClock clock) {
        this.configured = configured;
        this.cluster = cluster;
        this.nodes = nodes;
        this.connections = connections;
        this.clock = clock;
        this.discovery = new SingleFlight(clock, this::noNodeAnswered);
        this.comparison = new SingleFlight(clock, this::noNodeAnswered);
        this.isOneCluster = configured.size() == 1;
        this.surveyedAt = clock.nanoTime() - SURVEY_PAUSE_NANOS;
        cluster.onOtherCluster(this::survey);
    }

    /**
     * Searches for a node that answers, unless one has done so recently.
     *
     * @throws HoldfastException.Unavailable if none answers in time
     */
    public void findNode(Duration callTimeout) throws InterruptedException {
        if (!cluster.hasRecentLeaseTime()) {
            discover(callTimeout);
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
            cluster.learn(endpoint, status, isOneCluster);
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
        int first = cluster.next();
        Backoff backoff = new Backoff(clock, RetrySchedule.MAX_PAUSE_NANOS);
        boolean wasLate = false;
        for (int i = 0; ; i++) {
            nodes.requireOpen(Context.ROOT);
            List<String> all = cluster.endpoints();
            String endpoint = all.get(Math.floorMod(first + i, all.size()));
            boolean endsRound = i % all.size() == all.size() - 1;
            long limit = Math.max(NodeCalls.STATUS_NANOS, Math.min(discoveryLimitNanos, end - clock.nanoTime()));
            long sentNanos = clock.nanoTime();
            try {
                cluster.learn(endpoint, nodes.status(endpoint, false, limit), isOneCluster);
                discoveryLimitNanos = NodeCalls.STATUS_NANOS;
                discoveryFailure = "";
                return;
            } catch (ClusterIdentity.ForeignNode e) {
                cluster.exclude(endpoint, e);
            } catch (StatusRuntimeException e) {
                if (Thread.currentThread().isInterrupted()) {
                    cluster.callerLeft(endpoint, sentNanos);
                }
                NodeCalls.requireNotInterrupted();
                CallFailure failure = nodes.diagnosed(endpoint, e);
                if (failure.isDenied()) {
                    throw failure.toException(false); // all nodes have the same access tokens
                }
                cluster.continueAt(first + i + 1);
                cluster.failed(endpoint, failure);
                wasLate |= failure.isLate();
                String cause = " (last: " + endpoint + ": " + failure.message() + ")";
                boolean isOver = clock.nanoTime() - end >= 0;
                discoveryFailure = isOver ? cause + cluster.tlsHint(endpoint, failure) : cause;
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
        for (String asked : cluster.takeRefresh(endpoint)) {
            requestStatus(asked);
        }
    }

    private void requestStatus(String endpoint) {
        nodes.requestStatus(
                endpoint,
                status -> {
                    try {
                        cluster.learn(endpoint, status, isOneCluster);
                    } catch (ClusterIdentity.ForeignNode e) {
                        cluster.exclude(endpoint, e);
                    } catch (StatusRuntimeException e) {
                        LOG.debug("The members of {} are ignored", endpoint, e);
                    }
                },
                () -> {});
    }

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
        if (configured.stream().noneMatch(cluster::isVerified)) {
            discover(callTimeout);
        }
        // Usually the first node has named all the others as members, and none is left to ask.
        for (String endpoint : configured) {
            if (!cluster.isVerified(endpoint) && !compared.containsKey(endpoint)) {
                compared.put(
                        endpoint,
                        ClusterServiceGrpc.newFutureStub(connections.to(endpoint))
                                .withDeadlineAfter(nodes.allowForDistance(NodeCalls.STATUS_NANOS), TimeUnit.NANOSECONDS)
                                .getNodeStatus(GetNodeStatusRequest.getDefaultInstance()));
            }
        }
        for (Map.Entry<String, Future<GetNodeStatusResponse>> node : List.copyOf(compared.entrySet())) {
            try {
                cluster.learn(node.getKey(), node.getValue().get(), isOneCluster);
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
        if (!cluster.isVerified(endpoint)) {
            verifications
                    .computeIfAbsent(
                            endpoint,
                            it -> new SingleFlight(clock, limit -> Status.DEADLINE_EXCEEDED.asRuntimeException()))
                    .run(Duration.ofNanos(limitNanos), limit -> askForCluster(endpoint, limit));
        }
    }

    private void askForCluster(String endpoint, Duration limit) throws InterruptedException {
        try {
            cluster.learn(endpoint, nodes.status(endpoint, false, limit.toNanos()), isOneCluster);
        } catch (StatusRuntimeException e) {
            NodeCalls.requireNotInterrupted(); // the other callers must not get the error of an interrupt
            throw e;
        } catch (ClusterIdentity.ForeignNode e) {
            cluster.exclude(endpoint, e);
            throw Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException();
        }
    }

    /** Asks all known addresses whether another cluster has replaced the present one. Does not wait for the answers. */
    private void survey() {
        if (nodes.isClosed()
                || clock.nanoTime() - surveyedAt < SURVEY_PAUSE_NANOS
                || !isSurveying.compareAndSet(false, true)) {
            return;
        }
        surveyedAt = clock.nanoTime();
        Set<String> all = cluster.addressesToSurvey();
        Map<String, GetNodeStatusResponse> answers = new ConcurrentHashMap<>();
        AtomicInteger open = new AtomicInteger(all.size());
        for (String endpoint : all) {
            nodes.requestStatus(endpoint, status -> answers.put(endpoint, status), () -> {
                if (open.decrementAndGet() == 0) {
                    try {
                        cluster.surveyed(answers);
                    } finally {
                        isSurveying.set(false);
                    }
                }
            });
        }
    }
}
