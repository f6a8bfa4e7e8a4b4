package io.holdfast.server.ports;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.internal.v1.PortCommands;
import io.holdfast.internal.v1.PortOutcomes;
import io.holdfast.port.ProtocolPort;
import io.holdfast.port.UnlessStopped;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Destination;
import io.holdfast.server.routing.ForwardedRequest;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.Retries;
import io.holdfast.server.routing.Retries.Repetition;
import io.holdfast.statemachine.ratis.flow.Pace;
import io.holdfast.v1.ErrorReason;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Executes the commands of one port on the leader, in their order.
 *
 * <p>A node that does not lead forwards them. The method for this is not part of the public API.
 */
public final class PortEndpoint implements BindableService, CommandPath {
    /** How the names of the services of all ports begin. */
    public static final String SERVICE_PREFIX = "holdfast.internal.";

    /**
     * The leader sends replies of at most this size for one call. A follower takes further ones from
     * {@link LocalReplies}, so that they do not delay the replies to its other clients (invariant I8).
     */
    static final int MAX_REPLY_BYTES = 16 << 10;

    private final ProtocolPort protocolPort;
    private final MethodDescriptor<PortCommands, PortOutcomes> submit;

    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final ScheduledExecutorService timer;
    private final LocalReplies localReplies = new LocalReplies();

    /** Knows how long calls to the leader take. Guarded by itself. */
    private final Pace calls = new Pace();

    public PortEndpoint(
            ProtocolPort protocolPort, ReplicatedStore store, LeaderRouter router, ScheduledExecutorService timer) {
        String name = protocolPort.name();
        String service = SERVICE_PREFIX + Character.toUpperCase(name.charAt(0)) + name.substring(1) + "Service";
        this.protocolPort = protocolPort;
        this.submit = MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(PortCommands.getDefaultInstance()),
                        ProtoUtils.marshaller(PortOutcomes.getDefaultInstance()))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(service, "Submit"))
                .build();
        this.store = store;
        this.router = router;
        this.timer = timer;
    }

    @Override
    public ProtocolPort protocolPort() {
        return protocolPort;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(Objects.requireNonNull(submit.getServiceName()))
                .addMethod(submit, ServerCalls.asyncUnaryCall(this::route))
                .build();
    }

    @Override
    public Destination destination() {
        return router.destination();
    }

    @Override
    public Retries retries() {
        return router.retries();
    }

    @Override
    public long issueTimeNanos() {
        return store.featureLevel().leaseTimeNanos();
    }

    /** {@return whether the leader may not know the port, so that it could not even refuse a command} */
    boolean isTooNew() {
        int needed = protocolPort.keyspace().featureLevel();
        return needed > FeatureLevel.OLDEST_SERVED
                && needed > store.featureLevel().value()
                && hasCaughtUp();
    }

    /** {@return the reply to a command that needs a higher feature level} */
    static Bytes beingUpgraded(ProtocolPort protocolPort) {
        return protocolPort.refuse(
                ProtocolPort.Refusal.UNAVAILABLE,
                "the cluster is being upgraded: " + protocolPort.protocol()
                        + " commands work when all nodes have the new version; try again later");
    }

    /**
     * While calls consist mostly of work, the commands that arrive meanwhile are quicker if they share the next one.
     */
    @Override
    public boolean overlapsCalls() {
        long networkNanos = router.forwardTripNanos();
        synchronized (calls) {
            return calls.overlaps(networkNanos);
        }
    }

    @Override
    public LocalReplies localReplies() {
        return localReplies;
    }

    @Override
    public Runnable after(Duration delay, Runnable action) {
        return UnlessStopped.schedule(timer, delay, action);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    <T> T readHere(Function<HostedKeyspace, T> query) {
        return store.readStale(table -> query.apply(table.keyspace(protocolPort.keyspace())))
                .value();
    }

    /** {@return the state of this node} No entry is applied during the query. */
    <T> T readTable(Function<LockTable, T> query) {
        return store.readStale(query).value();
    }

    /** {@return whether a command renews or releases a lock, as far as the state of this node shows} */
    boolean isFromHolder(Bytes command) {
        return store.readStale(table -> table.isFromHolder(onKeyspace(command))).value();
    }

    private Command.OnKeyspace onKeyspace(Bytes command) {
        return new Command.OnKeyspace(protocolPort.keyspace().id(), command);
    }

    /** {@return whether this node has been up to date since its start} */
    boolean hasCaughtUp() {
        return store.staleMillis().isPresent();
    }

    @Override
    public CompletionStage<List<Outcome>> attempt(
            Destination to, List<Command.OnKeyspace> commands, RequestProperties properties) {
        if (to == Destination.HERE) {
            return router.runHere(
                    properties, () -> submitAll(commands, properties.classification(), (command, outcome) -> outcome));
        }
        PortCommands message = TypedCommands.encodeCommands(
                commands, properties.classification().client());
        return timed(() -> router.forward(onStream(message, properties))).thenApply(TypedCommands::decodeOutcomes);
    }

    /**
     * {@return a log index that contains everything that any node has answered before this call} The leader writes no
     * entry for it. It survives the same changes of leader as a command.
     */
    CompletionStage<Long> readIndex(RequestProperties properties) {
        PortCommands.Builder question =
                PortCommands.newBuilder().setClient(properties.classification().client());
        if (destination() == Destination.FORWARD) {
            question.setFollower(router.nodeId()).setTerm(router.term());
        }
        ForwardedRequest<PortCommands, PortOutcomes> request = onStream(question.build(), properties);
        return timed(() -> router.readIndex(request, Repetition.PERSISTENT, PortEndpoint::atIndex))
                .thenApply(PortOutcomes::getAppliedIndex);
    }

    private static PortOutcomes atIndex(long appliedIndex) {
        return PortOutcomes.newBuilder().setAppliedIndex(appliedIndex).build();
    }

    private ForwardedRequest<PortCommands, PortOutcomes> onStream(PortCommands message, RequestProperties properties) {
        return new ForwardedRequest<>(submit, message, properties, /* isOnStream= */ true);
    }

    private <A> CompletionStage<A> timed(Supplier<CompletionStage<A>> call) {
        long sentNanos = nanoTime();
        return call.get().thenApply(response -> {
            synchronized (calls) {
                calls.ended(nanoTime() - sentNanos);
            }
            return response;
        });
    }

    private void route(PortCommands request, StreamObserver<PortOutcomes> out) {
        router.route(submit, request, out, properties -> operation(request, properties.classification()));
    }

    private LeaderRouter.Operation<PortOutcomes> operation(PortCommands request, Classification classification) {
        if (request.getCommandsCount() == 0) {
            return LeaderRouter.Operation.read(
                    () -> router.readIndexHere(request.getFollower(), request.getTerm(), classification)
                            .thenApply(PortEndpoint::atIndex));
        }
        List<Command.OnKeyspace> commands = decode(request);
        return LeaderRouter.Operation.write(() -> {
            AtomicLong replyBytes = new AtomicLong();
            return submitAll(
                            commands,
                            classification,
                            (command, outcome) -> command.request().isPresent()
                                            && outcome instanceof Outcome.KeyspaceReply
                                            && replyBytes.addAndGet(replyBytes(outcome)) > MAX_REPLY_BYTES
                                    ? new Outcome.AlreadyAnswered()
                                    : outcome)
                    .thenApply(TypedCommands::encodeOutcomes);
        });
    }

    private static int replyBytes(Outcome outcome) {
        return outcome instanceof Outcome.KeyspaceReply it ? it.reply().length() : 0;
    }

    private List<Command.OnKeyspace> decode(PortCommands request) {
        try {
            return TypedCommands.decodeCommands(protocolPort.keyspace().id(), request);
        } catch (IllegalArgumentException e) {
            throw ApiException.because(
                    ErrorReason.INVALID_FIELD, "invalid " + protocolPort.protocol() + " command: " + e.getMessage());
        }
    }

    /** Executes commands in their order. The function says what is kept of each outcome until the last one has run. */
    private CompletionStage<List<Outcome>> submitAll(
            List<Command.OnKeyspace> commands,
            Classification classification,
            BiFunction<Command.OnKeyspace, Outcome, Outcome> keep) {
        if (commands.size() == 1) {
            Command.OnKeyspace only = commands.getFirst();
            return store.submit(only, classification).thenApply(answer -> List.of(keep.apply(only, answer.value())));
        }
        List<CompletableFuture<Outcome>> answers = commands.stream()
                .map(command -> store.submit(command, classification)
                        .thenApply(answer -> keep.apply(command, answer.value()))
                        .toCompletableFuture())
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .handle((done, failure) -> {
                    if (failure == null) {
                        return answers.stream().map(CompletableFuture::join).toList();
                    }
                    // A request that had no effect is repeated. That must be true for each command.
                    for (CompletableFuture<?> answer : answers) {
                        if (!hadNoEffect(answer)) {
                            throw new NoAnswerException(
                                    NoAnswerException.Why.OUTCOME_UNKNOWN,
                                    "the leader changed while commands were under way");
                        }
                    }
                    throw (NoAnswerException) answers.getFirst().exceptionNow();
                });
    }

    private static boolean hadNoEffect(CompletableFuture<?> answer) {
        return answer.isCompletedExceptionally()
                && answer.exceptionNow() instanceof NoAnswerException failure
                && failure.why().isDefinite();
    }
}
