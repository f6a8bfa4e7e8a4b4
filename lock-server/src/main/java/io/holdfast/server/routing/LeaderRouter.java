package io.holdfast.server.routing;

import static io.holdfast.server.routing.PeerForwarder.NO_DEADLINE;

import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.port.UnlessStopped;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.Retries.Repetition;
import io.holdfast.v1.ErrorReason;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings each request to the leader: to the store of this node if it leads, otherwise to the node of the leader.
 *
 * <p>{@link Retries} decides whether a failed request is tried again. A request that another node forwarded is neither
 * forwarded nor tried again.
 */
public final class LeaderRouter {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderRouter.class);

    /** Percentage of a client's remaining time that a request can wait for a lock. The rest is for the response. */
    private static final int WAIT_PERCENT = 90;

    private final String nodeId;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final PeerForwarder peers;
    private final AccessControl access;
    private final Retries retries;
    private final AtomicBoolean hasSuccess = new AtomicBoolean();

    /**
     * Creates a router.
     *
     * @param leaderWait how long a request waits for the election of a leader
     * @param timer starts the next attempts
     */
    public LeaderRouter(
            String nodeId,
            Cluster cluster,
            ReplicatedStore store,
            PeerForwarder peers,
            AccessControl access,
            Duration leaderWait,
            ScheduledExecutorService timer) {
        this.nodeId = nodeId;
        this.cluster = cluster;
        this.store = store;
        this.peers = peers;
        this.retries =
                new Retries(leaderWait, System::nanoTime, (delay, next) -> UnlessStopped.schedule(timer, delay, next));
        this.access = access;
    }

    /**
     * What a request does on the leader.
     *
     * @param <A> type of the response
     * @param repetition when it can be sent again
     * @param maxWait how long it can wait for a lock
     * @param run executes it with the given limit for the wait
     */
    public record Operation<A>(Repetition repetition, Duration maxWait, Function<Duration, CompletionStage<A>> run) {
        public static <A> Operation<A> read(Supplier<CompletionStage<A>> run) {
            return new Operation<>(Repetition.READ, Duration.ZERO, wait -> run.get());
        }

        public static <A> Operation<A> write(Supplier<CompletionStage<A>> run) {
            return new Operation<>(Repetition.WITHOUT_EFFECT, Duration.ZERO, wait -> run.get());
        }
    }

    /** Executes a command. The first function checks the request; if it throws, the exception is the response. */
    public <Q, A> void submit(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Function<Q, Command> toCommand,
            Function<Answer<Outcome>, A> toResponse) {
        route(method, request, out, properties -> {
            Command command = toCommand.apply(request);
            return Operation.write(() -> submitHere(command, properties).thenApply(toResponse));
        });
    }

    /** Gives a command to the store of this node. Only for an {@link Operation}. */
    public CompletionStage<Answer<Outcome>> submitHere(Command command, RequestProperties properties) {
        return store.submit(fromCaller(command, properties), properties.classification());
    }

    /** {@return a command that names the caller of a request} Must be called just before the command is submitted. */
    public Command fromCaller(Command command, RequestProperties properties) {
        return properties.caller().sends(command);
    }

    /** Reads the lock table on the leader. The first function checks the request, as for {@link #submit}. */
    public <Q, T, A> void read(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Function<Q, Function<LockTable, T>> toQuery,
            Function<Answer<T>, A> toResponse) {
        route(method, request, out, properties -> {
            Function<LockTable, T> query = toQuery.apply(request);
            Classification classification = properties.classification();
            return Operation.read(() -> store.read(query, classification).thenApply(toResponse));
        });
    }

    /** Like {@link #read}, with {@link ReplicatedStore#readAfterTick}. */
    public <Q, T, A> void readAfterTick(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Function<Q, Function<LockTable, T>> toQuery,
            Function<Answer<T>, A> toResponse) {
        route(method, request, out, properties -> {
            Function<LockTable, T> query = toQuery.apply(request);
            Classification classification = properties.classification();
            return Operation.read(
                    () -> store.readAfterTick(query, classification).thenApply(toResponse));
        });
    }

    /** {@return see {@link Cluster#forwardTripNanos}} */
    public long forwardTripNanos() {
        return cluster.forwardTripNanos();
    }

    /** Sends a request of this node itself to another member, whether that leads or not. */
    public <Q, A> CompletionStage<A> ask(
            Cluster.Member member, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return peers.ask(member, method, request, timeout, access.forwarding().confirm(RequestProperties.OF_NODE));
    }

    /**
     * Executes the request of the present gRPC or HTTP call on the leader.
     *
     * @param prepare checks the request; if it throws, the exception is the response
     */
    public <Q, A> void route(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Function<RequestProperties, Operation<A>> prepare) {
        RequestProperties properties = CallProperties.ofRequest();
        Operation<A> operation;
        try {
            operation = prepare.apply(properties);
        } catch (RuntimeException e) {
            out.onError(StatusMapper.of(e, method.getFullMethodName()));
            return;
        }
        RoutedCall<Q, A> call = new RoutedCall<>(
                new ForwardedRequest<>(method, request, properties, false), operation, retries, Context.current(), out);
        if (out instanceof ServerCallStreamObserver<?> client) {
            AtomicReference<@Nullable RoutedCall<Q, A>> awaited = call.awaited;
            client.setOnCancelHandler(() -> awaited.set(null));
        }
        attempt(call);
    }

    /**
     * Asks the leader for its applied index, on behalf of this node or of the client of a port. It writes no entry.
     *
     * @param request asks another node for the same
     * @param toResponse makes the response if this node leads
     */
    public <Q, A> CompletionStage<A> readIndex(
            ForwardedRequest<Q, A> request, Repetition repetition, LongFunction<A> toResponse) {
        Classification classification = request.properties().classification();
        Operation<A> read = new Operation<>(
                repetition,
                Duration.ZERO,
                wait -> store.read(LockTable::appliedIndex, classification)
                        .thenApply(index -> toResponse.apply(index.value())));
        Response<A> response = new Response<>();
        attempt(new RoutedCall<>(request, read, retries, Context.ROOT, response));
        return response.value;
    }

    public String nodeId() {
        return nodeId;
    }

    /** {@return the term of this node; 0 while it does not take part in the cluster} */
    public long term() {
        return cluster.view().term();
    }

    /**
     * {@return the applied index for the read of a follower} Only for an {@link Operation}.
     *
     * @param termOfFollower see {@link Cluster#readIndexFor}; 0 if it is not known
     */
    public CompletionStage<Long> readIndexHere(String followerId, long termOfFollower, Classification classification) {
        OptionalLong committed = cluster.readIndexFor(followerId, termOfFollower);
        // The commit index can be that of an entry of Raft itself, for which a follower cannot wait.
        long applied = store.featureLevel().appliedIndex();
        return committed.isPresent() && applied >= committed.getAsLong()
                ? CompletableFuture.completedFuture(applied)
                : store.read(LockTable::appliedIndex, classification).thenApply(Answer::value);
    }

    /** {@return where the next attempt of a request goes} */
    public Destination destination() {
        return cluster.isLeading() ? Destination.HERE : Destination.FORWARD;
    }

    /** {@return the rules for further attempts} A caller of {@link #runHere} and {@link #forward} follows them. */
    public Retries retries() {
        return retries;
    }

    /** Makes one attempt at {@link Destination#HERE}, if the request still has its permission. */
    public <A> CompletionStage<A> runHere(RequestProperties properties, Supplier<CompletionStage<A>> run) {
        try {
            requireServedLevel();
            var unused = access.forwarding().confirm(properties);
            return run.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Makes one attempt at {@link Destination#FORWARD}, if the request still has its permission. */
    public <Q, A> CompletionStage<A> forward(ForwardedRequest<Q, A> request) {
        return forward(request, Duration.ZERO, Context.ROOT);
    }

    private <Q, A> CompletionStage<A> forward(ForwardedRequest<Q, A> request, Duration wait, Context context) {
        Context before = context.attach();
        try {
            requireServedLevel();
            RequestProperties properties = request.properties();
            CallOptions onBehalf = access.forwarding().confirm(properties);
            Cluster.Member leader = otherLeader(properties);
            return request.isOnStream() && request.isSparse()
                    ? peers.forwardOnStream(leader, request, properties.timeLeft(peers.timeout()), onBehalf)
                    : peers.forward(
                            leader,
                            request,
                            properties.timeLeft(NO_DEADLINE),
                            peers.timeout().plus(wait),
                            onBehalf);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        } finally {
            context.detach(before);
        }
    }

    /** The rules of lower levels only replay stored data. */
    private void requireServedLevel() {
        int level = store.featureLevel().value();
        if (level < FeatureLevel.OLDEST_SERVED) {
            throw ApiException.because(
                    ErrorReason.NO_LEADER,
                    "node " + nodeId + " serves when it has a leader and feature level " + FeatureLevel.OLDEST_SERVED
                            + ", and it has level " + level + "; 'holdfast cluster status' shows what it waits for");
        }
    }

    private Cluster.Member otherLeader(RequestProperties properties) {
        Optional<Cluster.Member> leader =
                cluster.view().leader().filter(it -> !it.id().equals(nodeId));
        if (properties.isForwarded()) {
            throw ApiException.because(
                    ErrorReason.NO_LEADER,
                    "node " + nodeId + " is not the leader"
                            + leader.map(it -> "; the leader is " + it.id()).orElse(""));
        }
        return leader.orElseThrow(
                () -> ApiException.because(ErrorReason.NO_LEADER, "node " + nodeId + " knows no leader"));
    }

    private <Q, A> void attempt(RoutedCall<Q, A> call) {
        Destination destination = destination();
        if (destination == Destination.HERE || !call.needsWindow()) {
            start(call, destination, () -> {});
            return;
        }
        AtomicReference<@Nullable RoutedCall<Q, A>> awaited = call.awaited;
        Classification classification = call.properties().classification();
        Reservation memory = classification.memory();
        memory.retain();
        peers.windowFor(classification).add(classification.client(), memory.bytes(), onEnd -> {
            memory.release();
            startAfterWindow(awaited.get(), onEnd);
        });
    }

    private <Q, A> void startAfterWindow(@Nullable RoutedCall<Q, A> call, Runnable onEnd) {
        if (call == null) {
            onEnd.run();
        } else if (call.attempts.age().compareTo(peers.timeout().plus(retries.leaderWait())) > 0) {
            ended(
                    call,
                    null,
                    ApiException.because(
                            ErrorReason.OVERLOADED,
                            "too many requests wait at node " + nodeId + " for the leader; try again later"));
            onEnd.run();
        } else {
            start(call, destination(), onEnd);
        }
    }

    /** Makes one attempt, and runs {@code onEnd} after it. */
    private <Q, A> void start(RoutedCall<Q, A> call, Destination destination, Runnable onEnd) {
        if (call.isOver()) {
            // A call on a stream has no timer that would end it.
            call.fail(Status.DEADLINE_EXCEEDED
                    .withDescription("the time of the request ended while it waited at node " + nodeId)
                    .asRuntimeException());
            onEnd.run();
            return;
        }
        CompletionStage<A> result = switch (destination) {
            case HERE -> runHere(call.properties(), () -> call.operation.run().apply(waitHere(call)));
            case FORWARD -> forward(call.request, call.operation.maxWait(), call.context);
        };
        AtomicReference<@Nullable RoutedCall<Q, A>> awaited = call.awaited;
        var unused = result.whenComplete((response, failure) -> {
            try {
                ended(awaited.get(), response, failure);
            } finally {
                onEnd.run();
            }
        });
    }

    /** {@return how long a call can wait for a lock, so that its client still receives the response} */
    private static Duration waitHere(RoutedCall<?, ?> call) {
        Duration wait = call.operation.maxWait();
        // Without Duration.dividedBy, which calculates with big decimals.
        Duration most = Duration.ofNanos(call.properties().timeLeft(NO_DEADLINE).toNanos() / 100 * WAIT_PERCENT);
        return most.compareTo(wait) < 0 ? most : wait;
    }

    private <Q, A> void ended(@Nullable RoutedCall<Q, A> call, @Nullable A response, @Nullable Throwable failure) {
        if (call == null) {
            return;
        }
        try {
            RequestProperties properties = call.properties();
            if (failure == null) {
                if (!hasSuccess.get()
                        && !call.request.isOnStream()
                        && !properties.classification().isRenewal()) {
                    hasSuccess.set(true);
                }
                call.answer(Objects.requireNonNull(response));
            } else if (!properties.isForwarded() && call.attempts.continueAfter(failure) && call.hasTimeForPause()) {
                retries.later(() -> attempt(call));
            } else {
                call.fail(failure);
            }
        } catch (RuntimeException e) {
            LOG.error("Cannot answer {}", call.request.method().getFullMethodName(), e);
        }
    }

    /**
     * {@return whether the leader has answered a call since this method was last called} Streams and renewals do not
     * count, because they can work while all other calls fail.
     */
    boolean takeSuccess() {
        return hasSuccess.getAndSet(false);
    }

    private static final class Response<A> implements StreamObserver<A> {
        final CompletableFuture<A> value = new CompletableFuture<>();

        @Override
        public void onNext(A response) {
            value.complete(response);
        }

        @Override
        public void onError(Throwable failure) {
            value.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {}
    }
}
