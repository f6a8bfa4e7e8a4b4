package io.holdfast.server.routing;

import static io.holdfast.server.routing.PeerForwarder.NO_DEADLINE;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.access.Admission;
import io.holdfast.server.access.Caller;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.CallClassification;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.v1.ErrorReason;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings each request to the leader: to the store of this node if it leads, otherwise to the node of the leader.
 *
 * <p>While there is no leader, a request waits and is tried again, for at most {@code grpc.leader-wait}. A request that
 * may have had an effect is never sent again from here, because only its client knows whether it still wants it. A
 * request that another node forwarded is not forwarded again.
 */
public final class LeaderRouter {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderRouter.class);

    /** The deadline of a call on a stream of calls. A deadline of gRPC's own would need a timer for each call. */
    private static final Context.Key<Deadline> STREAMED_DEADLINE = Context.key("holdfast-deadline");

    /** Time between two attempts. An election takes some hundred milliseconds. */
    private static final Duration RETRY_PAUSE = Duration.ofMillis(25);

    /** The context of a request that has no client. */
    public static final Context OWN_REQUEST = Context.ROOT.withValue(Admission.CURRENT, () -> Caller.NODE);

    private static final int MAX_WAITING = 10_000;

    /** Percentage of a client's remaining time that a request can wait for a lock. The rest is for the response. */
    private static final int WAIT_PERCENT = 90;

    private final String nodeId;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final PeerForwarder peers;
    private final Duration leaderWait;
    private final ScheduledExecutorService timer;
    private final Executor readThreads;
    private final Executor afterWriteThread;
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicBoolean hasSuccess = new AtomicBoolean();

    /**
     * Creates a router.
     *
     * @param leaderWait how long a request waits for the election of a leader
     * @param timer starts the next attempts
     * @param readThreads runs reads of this node's state: they wait while a log entry is applied
     * @param afterWriteThread runs the reads of {@link #readAfterWrite}
     */
    public LeaderRouter(
            String nodeId,
            Cluster cluster,
            ReplicatedStore store,
            PeerForwarder peers,
            Duration leaderWait,
            ScheduledExecutorService timer,
            Executor readThreads,
            Executor afterWriteThread) {
        this.nodeId = nodeId;
        this.cluster = cluster;
        this.store = store;
        this.peers = peers;
        this.leaderWait = leaderWait;
        this.timer = timer;
        this.readThreads = readThreads;
        this.afterWriteThread = afterWriteThread;
    }

    /**
     * What a request does on the leader.
     *
     * @param <A> type of the response
     * @param isRead whether it changes nothing and can therefore always be repeated
     * @param maxWait how long it can wait for a lock
     * @param run executes it with the given limit for the wait
     */
    public record Operation<A>(boolean isRead, Duration maxWait, Function<Duration, CompletionStage<A>> run) {
        public static <A> Operation<A> read(Supplier<CompletionStage<A>> run) {
            return new Operation<>(true, Duration.ZERO, wait -> run.get());
        }

        public static <A> Operation<A> write(Supplier<CompletionStage<A>> run) {
            return new Operation<>(false, Duration.ZERO, wait -> run.get());
        }
    }

    /** Executes a command. The first function checks the request; if it throws, the exception is the response. */
    public <Q, A> void submit(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Function<Q, Command> toCommand,
            Function<Answer<Outcome>, A> toResponse) {
        route(method, request, out, () -> {
            Command command = toCommand.apply(request);
            UnaryOperator<Command> fromCaller = fromCaller();
            Classification classification = CallClassification.current();
            return Operation.write(() ->
                    store.submit(fromCaller.apply(command), classification).thenApply(toResponse));
        });
    }

    /** {@return a function that names the caller of the present request in a command, just before it is submitted} */
    public UnaryOperator<Command> fromCaller() {
        Caller caller = Caller.current();
        return command -> caller.sends(command, store.featureLevel().value());
    }

    /** Reads the lock table on the leader. The first function checks the request, as for {@link #submit}. */
    public <Q, T, A> void read(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Function<Q, Function<LockTable, T>> toQuery,
            Function<Answer<T>, A> toResponse) {
        route(method, request, out, () -> {
            Function<LockTable, T> query = toQuery.apply(request);
            Classification classification = CallClassification.current();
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
        route(method, request, out, () -> {
            Function<LockTable, T> query = toQuery.apply(request);
            Classification classification = CallClassification.current();
            return Operation.read(
                    () -> store.readAfterTick(query, classification).thenApply(toResponse));
        });
    }

    /**
     * Reads the state of this node, which can be older than that of the leader. The permission is confirmed afterwards,
     * because the read can have waited for a snapshot with other permissions (invariant I9).
     */
    public <A> void readHere(MethodDescriptor<?, A> method, StreamObserver<A> out, Supplier<A> read) {
        Context request = Context.current();
        answer(method, out, readHere(() -> {
            A response = read.get();
            var unused = peers.access().confirm(request);
            return response;
        }));
    }

    /** Reads the state of this node, for a response that needs more than that. */
    public <T> CompletionStage<T> readHere(Supplier<T> read) {
        return readOn(readThreads, read);
    }

    /**
     * Runs a short read that completes the response to a write. It does not queue behind other reads, which could
     * otherwise make a renewal fail.
     */
    public <T> CompletionStage<T> readAfterWrite(Supplier<T> read) {
        return readOn(afterWriteThread, read);
    }

    private static <T> CompletionStage<T> readOn(Executor threads, Supplier<T> read) {
        try {
            return CompletableFuture.supplyAsync(read, threads);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(
                    ApiException.because(ErrorReason.OVERLOADED, "too many reads are waiting; try again later"));
        }
    }

    /** {@return see {@link Cluster#forwardTripNanos}} */
    public long forwardTripNanos() {
        return cluster.forwardTripNanos();
    }

    /** Sends a request of this node itself to another member, whether that leads or not. */
    public <Q, A> CompletionStage<A> ask(
            Cluster.Member member, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return peers.ask(member, method, request, timeout, peers.access().confirm(OWN_REQUEST));
    }

    /** Answers a call with a result of this node. */
    public static <A> void answer(MethodDescriptor<?, A> method, StreamObserver<A> out, CompletionStage<A> result) {
        ignoreCancellation(out);
        var unused = result.whenComplete((response, failure) -> {
            if (failure == null) {
                out.onNext(response);
                out.onCompleted();
            } else {
                out.onError(StatusMapper.of(failure, method.getFullMethodName()));
            }
        });
    }

    /** Without a handler, the response to a call that its client has cancelled would throw an exception. */
    private static void ignoreCancellation(StreamObserver<?> out) {
        if (out instanceof ServerCallStreamObserver<?> call) {
            call.setOnCancelHandler(() -> {});
        }
    }

    /**
     * Executes any operation on the leader.
     *
     * @param prepare checks the request; if it throws, the exception is the response
     */
    public <Q, A> void route(
            MethodDescriptor<Q, A> method, Q request, StreamObserver<A> out, Supplier<Operation<A>> prepare) {
        Operation<A> operation;
        try {
            operation = prepare.get();
        } catch (RuntimeException e) {
            out.onError(StatusMapper.of(e, method.getFullMethodName()));
            return;
        }
        Call<Q, A> call = new Call<>(method, request, operation, out, CallClassification.current(), false);
        if (out instanceof ServerCallStreamObserver<?> client) {
            AtomicReference<@Nullable Call<Q, A>> awaited = call.awaited;
            client.setOnCancelHandler(() -> awaited.set(null));
        }
        attempt(call);
    }

    /**
     * Executes an operation of this node on the leader. A follower sends it on a stream to the leader if it is small.
     *
     * @param method does not wait for a lock, and has a small response
     */
    public <Q, A> void routeOnStream(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Classification classification,
            Operation<A> operation) {
        attempt(new Call<>(method, request, operation, out, classification, true));
    }

    private <Q, A> void attempt(Call<Q, A> call) {
        if (!call.needsWindow() || cluster.isLeading()) {
            start(call, () -> {});
            return;
        }
        AtomicReference<@Nullable Call<Q, A>> awaited = call.awaited;
        Reservation memory = call.classification.memory();
        memory.retain();
        peers.windowFor(call.classification).add(call.classification.client(), memory.bytes(), onEnd -> {
            memory.release();
            startAfterWindow(awaited.get(), onEnd);
        });
    }

    private <Q, A> void startAfterWindow(@Nullable Call<Q, A> call, Runnable onEnd) {
        if (call == null) {
            onEnd.run();
            return;
        }
        if (System.nanoTime() - call.arrivedNanos
                > peers.timeout().plus(leaderWait).toNanos()) {
            ended(
                    call,
                    null,
                    ApiException.because(
                            ErrorReason.OVERLOADED,
                            "too many requests wait at node " + nodeId + " for the leader; try again later"));
            onEnd.run();
            return;
        }
        // A forwarded call ends with the context in which it is created.
        Context before = call.context.attach();
        try {
            start(call, onEnd);
        } finally {
            call.context.detach(before);
        }
    }

    /** Makes one attempt, and runs {@code onEnd} after it. */
    private <Q, A> void start(Call<Q, A> call, Runnable onEnd) {
        if (call.isOver()) {
            // A call on a stream has no timer that would end it.
            call.fail(Status.DEADLINE_EXCEEDED
                    .withDescription("the time of the request ended while it waited at node " + nodeId)
                    .asRuntimeException());
            onEnd.run();
            return;
        }
        try {
            AtomicReference<@Nullable Call<Q, A>> awaited = call.awaited;
            var unused = execute(call).whenComplete((response, failure) -> {
                try {
                    ended(awaited.get(), response, failure);
                } finally {
                    onEnd.run();
                }
            });
        } catch (RuntimeException e) {
            ended(call, null, e);
            onEnd.run();
        }
    }

    private <Q, A> void ended(@Nullable Call<Q, A> call, @Nullable A response, @Nullable Throwable failure) {
        if (call == null) {
            return;
        }
        try {
            if (failure == null) {
                if (!hasSuccess.get() && !call.isOnStream && !call.classification.isRenewal()) {
                    hasSuccess.set(true);
                }
                call.answer(Objects.requireNonNull(response));
            } else {
                failed(call, failure);
            }
        } catch (RuntimeException e) {
            LOG.error("Cannot answer {}", call.method.getFullMethodName(), e);
        }
    }

    /**
     * {@return whether the leader has answered a call since this method was last called} Streams and renewals do not
     * count, because they can work while all other calls fail.
     */
    boolean takeSuccess() {
        return hasSuccess.getAndSet(false);
    }

    private <Q, A> CompletionStage<A> execute(Call<Q, A> call) {
        CallOptions onBehalf = peers.access().confirm(call.context);
        Duration wait = call.operation.maxWait();
        if (cluster.isLeading()) {
            // Without Duration.dividedBy, which calculates with big decimals.
            Duration most = Duration.ofNanos(call.timeLeft(NO_DEADLINE).toNanos() / 100 * WAIT_PERCENT);
            return call.operation.run().apply(most.compareTo(wait) < 0 ? most : wait);
        }
        Optional<Cluster.Member> leader =
                cluster.view().leader().filter(it -> !it.id().equals(nodeId));
        if (call.isForwarded) {
            throw ApiException.because(
                    ErrorReason.NO_LEADER,
                    "node " + nodeId + " is not the leader"
                            + leader.map(it -> "; the leader is " + it.id()).orElse(""));
        }
        if (leader.isEmpty()) {
            throw ApiException.because(ErrorReason.NO_LEADER, "node " + nodeId + " knows no leader");
        }
        if (call.isOnStream && call.isSparse()) {
            return peers.forwardOnStream(
                    leader.get(),
                    call.method,
                    call.request,
                    call.classification,
                    call.route(),
                    call.timeLeft(peers.timeout()),
                    onBehalf);
        }
        return peers.forward(
                leader.get(),
                call.method,
                call.request,
                call.classification,
                call.route(),
                call.timeLeft(NO_DEADLINE),
                peers.timeout().plus(wait),
                PeerForwarder.withOrigin(onBehalf, call.context));
    }

    private <Q, A> void failed(Call<Q, A> call, Throwable failure) {
        if (call.isForwarded || !isWorthRetry(call, failure) || !retryLater(call)) {
            call.fail(failure);
        }
    }

    /** {@return whether there was no leader, and the request certainly had no effect} */
    private static boolean isWorthRetry(Call<?, ?> call, Throwable failure) {
        ErrorReason reason = StatusMapper.reason(failure).orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
        return reason == ErrorReason.NO_LEADER
                || reason == ErrorReason.SHUTTING_DOWN
                || (reason == ErrorReason.OUTCOME_UNKNOWN && call.operation.isRead());
    }

    private boolean retryLater(Call<?, ?> call) {
        Duration age = Duration.ofNanos(System.nanoTime() - call.arrivedNanos);
        // Refuses after four fifths of the client's time, so that the client still receives the reason.
        boolean hasTime = leaderWait.minus(age).compareTo(RETRY_PAUSE) > 0
                && call.timeLeft(NO_DEADLINE).compareTo(age.dividedBy(4).plus(RETRY_PAUSE)) > 0;
        if (!hasTime) {
            return false;
        }
        if (waiting.incrementAndGet() <= MAX_WAITING) {
            try {
                var unused = timer.schedule(
                        () -> {
                            waiting.decrementAndGet();
                            attempt(call);
                        },
                        RETRY_PAUSE.toNanos(),
                        TimeUnit.NANOSECONDS);
                return true;
            } catch (RejectedExecutionException e) {
                LOG.debug("The node is stopping: no further attempt");
            }
        }
        waiting.decrementAndGet();
        return false;
    }

    /**
     * Sets the deadline of a call on a stream of calls.
     *
     * @param timeoutMillis 0 for no deadline
     */
    public static Context withTimeout(Context stream, long timeoutMillis) {
        return timeoutMillis == 0
                ? stream
                : stream.withValue(STREAMED_DEADLINE, Deadline.after(timeoutMillis, TimeUnit.MILLISECONDS));
    }

    /** A request until it is answered. Only the first response counts. */
    private static final class Call<Q, A> {
        final MethodDescriptor<Q, A> method;
        final Q request;
        final Operation<A> operation;
        final Classification classification;
        final boolean isOnStream;
        final boolean isForwarded = PeerForwarder.isForwarded();
        final long arrivedNanos = System.nanoTime();
        private final StreamObserver<A> out;
        final Context context = Context.current();
        private final AtomicBoolean isAnswered = new AtomicBoolean();

        /**
         * This call until its client cancels it. An operation that continues must not keep it, because its request and
         * headers count in no account from then on (invariant I8).
         */
        final AtomicReference<@Nullable Call<Q, A>> awaited = new AtomicReference<>(this);

        Call(
                MethodDescriptor<Q, A> method,
                Q request,
                Operation<A> operation,
                StreamObserver<A> out,
                Classification classification,
                boolean isOnStream) {
            this.classification = classification;
            this.isOnStream = isOnStream;
            this.method = method;
            this.request = request;
            this.operation = operation;
            this.out = out;
        }

        /** {@return whether the call is small, and its client has no others of its kind under way} */
        boolean isSparse() {
            return isOnStream
                    ? ((MessageLite) request).getSerializedSize() <= RequestMemory.SMALL_BYTES
                    : classification.memory().isSparse();
        }

        /**
         * An acquire that waits for a lock would keep its place for too long, and so would the expensive commands of a
         * door. A connection of a door has only one large call under way anyway.
         */
        boolean needsWindow() {
            return !isForwarded
                    && !isOnStream
                    && !isSparse()
                    && operation.maxWait().isZero();
        }

        ForwardRoute route() {
            // The window limits other renewals, but not the long pipelines of doors.
            if (classification.isRenewal()
                    && (isSparse() || !isOnStream || classification.equals(Classification.NODE_RENEWAL))) {
                return ForwardRoute.RENEWALS;
            }
            return isSparse() ? ForwardRoute.SPARSE : ForwardRoute.BULK;
        }

        /** {@return how long the client still waits, or the given time if that is shorter} */
        Duration timeLeft(Duration most) {
            Deadline streamed = STREAMED_DEADLINE.get(context);
            Deadline deadline = streamed == null ? context.getDeadline() : streamed;
            if (deadline == null) {
                return most;
            }
            Duration left = Duration.ofNanos(Math.max(0, deadline.timeRemaining(TimeUnit.NANOSECONDS)));
            return left.compareTo(most) < 0 ? left : most;
        }

        /** {@return whether the client no longer waits} */
        boolean isOver() {
            return isAnswered.get()
                    || context.isCancelled()
                    || timeLeft(NO_DEADLINE).isZero();
        }

        void answer(A response) {
            if (isAnswered.compareAndSet(false, true) && !context.isCancelled()) {
                out.onNext(response);
                out.onCompleted();
            }
        }

        void fail(Throwable failure) {
            if (isAnswered.compareAndSet(false, true) && !context.isCancelled()) {
                out.onError(StatusMapper.of(failure, method.getFullMethodName()));
            }
        }
    }
}
