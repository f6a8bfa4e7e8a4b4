package io.holdfast.client.internal.connect;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ListMembersRequest;
import io.holdfast.v1.ListMembersResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Sends requests to the leader, and repeats them until a node answers or the timeout ends. Thread safe.
 *
 * <p>A repeated request is the same message with the same id, so the cluster applies it once. Each attempt has a short
 * time limit of its own, because a node can be frozen or unreachable. {@link NodeSearch} chooses the node of each
 * attempt, and {@link NodeCalls} sends it.
 */
public final class Router implements AutoCloseable {
    /** The end of each message about a cluster that does not answer. */
    public static final String NEXT_STEP = "; see: holdfast cluster status";

    private final Endpoints connections;
    private final ClientClock clock;
    private final Duration timeout;

    // How long a call that does not wait for a lock may stay in the queue of this client while others are answered.
    private final long maxQueueNanos;

    private final CallLimit calls;
    private final TimeoutBackoff timeouts;
    private final SingleFlight leaseTimeRequest;
    private final NodeCalls nodes;
    private final ClusterView cluster;
    private final AddressList addresses;
    private final NodeFailures failures;
    private final NodeSearch search;

    // Cancelled when the client starts to close. Calls that can wait at a node run in it.
    private final Context.CancellableContext waitingCalls = Context.ROOT.withCancellation();

    /** Creates a router for any cluster, whose timeout includes the time in the queue of this client. */
    public Router(List<String> endpoints, Endpoints connections, ClientClock clock, Duration timeout) {
        this(endpoints, "", connections, clock, RenewalScheduler.thread(), timeout, true);
    }

    /**
     * Creates a router.
     *
     * @param identity the only cluster that the client may use; empty for the one that its endpoints lead to
     * @param scheduler runs the races of the client
     * @param timeout how long a call searches for a leader that answers
     * @param includesQueue whether the timeout also runs while a call waits behind others that are being answered
     */
    public Router(
            List<String> endpoints,
            String identity,
            Endpoints connections,
            ClientClock clock,
            RenewalScheduler scheduler,
            Duration timeout,
            boolean includesQueue) {
        List<String> configured = List.copyOf(endpoints);
        this.nodes = new NodeCalls(configured, connections, clock);
        this.failures = new NodeFailures(clock);
        this.addresses = new AddressList(configured, connections);
        this.cluster = new ClusterView(addresses, identity, failures, connections, clock);
        this.search = new NodeSearch(cluster, failures, nodes, connections, clock, scheduler);
        this.connections = connections;
        this.clock = clock;
        this.timeout = timeout;
        this.maxQueueNanos = includesQueue ? 0 : Long.MAX_VALUE;
        this.calls = new CallLimit(clock);
        this.timeouts = new TimeoutBackoff(clock);
        this.leaseTimeRequest = new SingleFlight(clock, limit -> search.noNodeAnswered(limit, ""));
    }

    /**
     * A response with the time at which its request was sent.
     *
     * @param sent the clocks just before the answered attempt
     */
    public record Answered<R>(R response, ClientClock.Reading sent) {}

    /** Sends a request that a node answers as soon as it can. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) throws InterruptedException {
        return call(method, request, 0, timeout).response();
    }

    /** Sends a request that the leader answers as soon as it can, and learns from the header of the response. */
    public <Q, R> R callLeader(MethodDescriptor<Q, R> method, Q request, Function<R, AnswerHeader> header)
            throws InterruptedException {
        R response = call(method, request);
        cluster.learn(header.apply(response));
        return response;
    }

    /**
     * Sends a request until a node answers it. A failure can have had an effect unless the protocol declares the method
     * as {@code NO_SIDE_EFFECTS}, which gRPC calls safe.
     *
     * @param blockNanos how long the node may wait before it answers, for example for a lock
     * @param callTimeout how long to try, not counting {@code blockNanos}
     * @throws HoldfastException if a retry is of no use, or no node answers in time
     */
    public <Q, R> Answered<R> call(MethodDescriptor<Q, R> method, Q request, long blockNanos, Duration callTimeout)
            throws InterruptedException {
        return call(method, request, blockNanos, callTimeout, maxQueueNanos);
    }

    /**
     * Like {@link #call}, for a caller that has a time limit of its own.
     *
     * @param maxWaitNanos how long the call may stay in the queue of this client while other calls are answered, if
     *     that is longer than {@code callTimeout}. It also limits how far {@code blockNanos} extends the timeout
     */
    public <Q, R> Answered<R> call(
            MethodDescriptor<Q, R> method, Q request, long blockNanos, Duration callTimeout, long maxWaitNanos)
            throws InterruptedException {
        search.meet(callTimeout);
        long timeoutNanos = callTimeout.toNanos();
        CallKind kind = CallKind.of(method);
        // A call that waits for a lock at the node costs nothing there, and must not keep other calls waiting.
        if (kind == CallKind.RENEWAL || blockNanos > 0) {
            return repeat(
                    method,
                    request,
                    blockNanos,
                    callTimeout,
                    new RetrySchedule(clock, blockNanos, timeoutNanos, maxWaitNanos));
        }
        try (CallLimit.Permit permit =
                kind == CallKind.RELEASE ? calls.acquireNow(timeoutNanos) : calls.acquire(timeoutNanos, maxWaitNanos)) {
            if (permit.hasWaited()) {
                requireOpen();
            }
            return repeat(method, request, 0, callTimeout, new RetrySchedule(clock, 0, permit.leftNanos(), 0));
        }
    }

    private <Q, R> Answered<R> repeat(
            MethodDescriptor<Q, R> method, Q request, long blockNanos, Duration callTimeout, RetrySchedule schedule)
            throws InterruptedException {
        String cause = "";
        int lateAttempts = 0;
        Context context = blockNanos > 0 ? waitingCalls : Context.ROOT;
        while (true) {
            nodes.requireOpen(context);
            if (!search.awaitAddress(schedule.spareNanos(), context)) {
                throw noLeader(method, callTimeout, schedule, cause);
            }
            String endpoint = addresses.first();
            // A lease counts from here (I3): before the request leaves, and after its wait in the queue of this client.
            ClientClock.Reading sent = clock.read();
            long usualNanos = Math.max(calls.averageNanos(), timeouts.assumedNanos());
            long limit = schedule.begin(Math.max(usualNanos, nodes.allowForDistance(0) / RetrySchedule.ATTEMPT_FACTOR));
            CallFailure failure;
            try {
                R response = nodes.send(method, request, endpoint, limit, context);
                calls.answered(endpoint, sent.nanos(), blockNanos > 0);
                timeouts.answered(clock.nanoTime() - sent.nanos() - blockNanos);
                failures.noteAnswer();
                search.refresh(endpoint);
                return new Answered<>(response, sent);
            } catch (StatusRuntimeException e) {
                if (Thread.currentThread().isInterrupted()) {
                    search.callerLeft(endpoint, sent.nanos() + blockNanos);
                }
                NodeCalls.requireNotInterrupted();
                nodes.requireOpen(context);
                failure = nodes.diagnosed(endpoint, e);
            }
            if (!failure.isRetryable()) {
                throw failure.toException(schedule.mayHaveArrived() && !method.isSafe());
            }
            search.noteFailure(endpoint, failure);
            // "No answer in time" does not replace an earlier cause that says more.
            cause = failure.isLate() && !cause.isEmpty()
                    ? cause
                    : AddressList.endpointOf(endpoint) + ": " + failure.message();
            // The request stays at a busy node. Another node would forward it there and add to the load.
            if (!failure.isOverload() || !calls.overloaded(endpoint, sent.nanos())) {
                search.leave(endpoint);
            }
            if (failure.isLate() && ++lateAttempts % addresses.all().size() == 0) {
                timeouts.allNodesWereLate();
            }
            OptionalLong pause = schedule.failed(failure.isIndefinite());
            if (pause.isEmpty()) {
                throw noLeader(method, callTimeout, schedule, cause);
            }
            clock.sleep(pause.getAsLong());
        }
    }

    private HoldfastException noLeader(
            MethodDescriptor<?, ?> method, Duration callTimeout, RetrySchedule schedule, String lastCause) {
        return new HoldfastException.Unavailable(
                schedule.mayHaveArrived() && !method.isSafe(),
                "no leader answered within " + callTimeout.toMillis() + " ms ("
                        + (lastCause.isEmpty() ? failures.describe() : "last: " + lastCause) + ")" + NEXT_STEP);
    }

    /** {@return whether the client may send requests to an endpoint that a member announces} */
    public boolean mayUse(String endpoint) {
        return connections.mayUse(endpoint);
    }

    /** {@return whether TLS is the reason why a node closes connections; opens a connection to find out} */
    public Optional<Endpoints.TlsMismatch> diagnoseTls(String endpoint) {
        return connections.diagnoseTls(endpoint);
    }

    /**
     * Sends a request to one node, once.
     *
     * @throws HoldfastException if the response is an error, or there is none in time
     */
    public <Q, R> R callNode(String endpoint, MethodDescriptor<Q, R> method, Q request, Duration callTimeout)
            throws InterruptedException {
        try {
            search.meet(callTimeout);
            return nodes.send(method, request, endpoint, callTimeout.toNanos(), Context.ROOT);
        } catch (StatusRuntimeException e) {
            NodeCalls.requireNotInterrupted();
            CallFailure failure = CallFailure.of(e);
            search.learn(failure);
            throw failure.isRetryable() && !failure.isOperationRefused()
                    ? new HoldfastException.Unavailable(
                            failure.isIndefinite() && !method.isSafe(),
                            "the node at " + endpoint + " does not answer: " + failure.message() + NEXT_STEP)
                    : failure.toException(false);
        }
    }

    /** Ends all calls that can wait at a node, and refuses new ones. Other calls still work until {@link #close}. */
    public void cancelWaitingCalls() {
        waitingCalls.cancel(null);
    }

    /**
     * Checks that the client is not about to close.
     *
     * @throws HoldfastException.ClientClosed if it is
     */
    public void requireOpen() {
        nodes.requireOpen(waitingCalls);
    }

    @Override
    public void close() {
        nodes.close();
    }

    /** {@return what this client knows about its cluster} */
    public ClusterView cluster() {
        return cluster;
    }

    public NodeSearch search() {
        return search;
    }

    /** {@return how many calls may be open now; it follows the load of the cluster} */
    public int callLimit() {
        return calls.limit();
    }

    /** Lets new calls wait until {@link #resumeCalls}, except releases and those that are in the queue of a lock. */
    public void pauseCalls() {
        calls.pause();
    }

    /** Ends one pause. */
    public void resumeCalls() {
        calls.resume();
    }

    /** Reports that the cluster answers, although calls are paused. */
    public void answeredDuringPause() {
        calls.answeredDuringPause();
    }

    public ClientClock clock() {
        return clock;
    }

    /** How long a call searches for a leader that answers. */
    public Duration timeout() {
        return timeout;
    }

    /**
     * Returns the connection to one node.
     *
     * @throws HoldfastException.ClientClosed if the client is closed
     */
    public Channel channel(String endpoint) {
        nodes.requireOpen(Context.ROOT);
        return connections.to(endpoint);
    }

    /** Reports that a node did not answer. The connection may be dead, and is then replaced. */
    public void noAnswer(String endpoint, long waitedNanos) {
        connections.noAnswer(endpoint, waitedNanos);
    }

    /**
     * Returns a recent lease time, in ns, for a new request.
     *
     * @param callTimeout how long to search for a node that knows it
     * @throws HoldfastException.Unavailable if no node does
     */
    public long leaseTime(Duration callTimeout) throws InterruptedException {
        if (!cluster.hasRecentLeaseTime()) {
            leaseTimeRequest.run(callTimeout, this::requestLeaseTime);
        }
        return cluster.leaseTime();
    }

    private void requestLeaseTime(Duration callTimeout) throws InterruptedException {
        search.find(callTimeout);
        if (!cluster.hasRecentLeaseTime()) {
            // That node has not caught up. With its time, the leader would refuse the request as too old.
            ListMembersResponse ofLeader = call(
                            ClusterServiceGrpc.getListMembersMethod(),
                            ListMembersRequest.getDefaultInstance(),
                            0,
                            callTimeout)
                    .response();
            cluster.learn(ofLeader.getHeader());
        }
    }
}
