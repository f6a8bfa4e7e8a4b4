package io.holdfast.server.doors;

import com.google.protobuf.ListValue;
import com.google.protobuf.Message;
import com.google.protobuf.Value;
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
import io.holdfast.door.FrontDoor;
import io.holdfast.door.NodeMemory;
import io.holdfast.door.UnlessStopped;
import io.holdfast.internal.v1.DoorCommands;
import io.holdfast.internal.v1.DoorOutcomes;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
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
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Executes the commands of one door on the leader, in their order.
 *
 * <p>A node that does not lead forwards them. The method for this is not part of the public API.
 */
public final class DoorEndpoint implements BindableService, CommandPath {
    /** How the names of the services of all doors begin. */
    public static final String SERVICE_PREFIX = "holdfast.internal.";

    /**
     * The leader sends replies of at most this size for one call. A follower takes further ones from
     * {@link LocalReplies}, so that they do not delay the replies to its other clients (invariant I8).
     */
    static final int MAX_REPLY_BYTES = 16 << 10;

    /** Counts the replies as {@link ValueCommands}, which wait until the last command of their call has run. */
    private final NodeMemory memory;

    private final AtomicLong lastUnnamedClient = new AtomicLong();
    private final FrontDoor door;
    private final MethodDescriptor<DoorCommands, DoorOutcomes> submit;

    /** The request is a list of {@link ValueCommands}, the response the list of their outcomes. */
    private final MethodDescriptor<ListValue, ListValue> execute;

    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final ScheduledExecutorService timer;
    private final LocalReplies localReplies = new LocalReplies();

    /** Knows how long calls to the leader take. Guarded by itself. */
    private final Pace calls = new Pace();

    public DoorEndpoint(
            FrontDoor door,
            ReplicatedStore store,
            LeaderRouter router,
            ScheduledExecutorService timer,
            NodeMemory memory) {
        this.memory = memory;
        String name = door.name();
        String service = SERVICE_PREFIX + Character.toUpperCase(name.charAt(0)) + name.substring(1) + "Service";
        this.door = door;
        this.submit = method(service, "Submit", DoorCommands.getDefaultInstance(), DoorOutcomes.getDefaultInstance());
        this.execute = method(service, "Execute", ListValue.getDefaultInstance(), ListValue.getDefaultInstance());
        this.store = store;
        this.router = router;
        this.timer = timer;
    }

    private static <Q extends Message, A extends Message> MethodDescriptor<Q, A> method(
            String service, String name, Q request, A response) {
        return MethodDescriptor.newBuilder(ProtoUtils.marshaller(request), ProtoUtils.marshaller(response))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(service, name))
                .build();
    }

    @Override
    public FrontDoor door() {
        return door;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(Objects.requireNonNull(execute.getServiceName()))
                .addMethod(submit, ServerCalls.asyncUnaryCall(this::routeTyped))
                .addMethod(execute, ServerCalls.asyncUnaryCall(this::routeValues))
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
    public OptionalLong issueTimeNanos() {
        Answer<Integer> level = store.featureLevel();
        return Math.max(level.value(), door.keyspace().featureLevel()) >= FeatureLevel.KEYSPACE_REQUEST_IDS
                ? OptionalLong.of(level.leaseTimeNanos())
                : OptionalLong.empty();
    }

    /** {@return whether the leader may not know the door, so that it could not even refuse a command} */
    boolean isTooNew() {
        int needed = door.keyspace().featureLevel();
        return needed > FeatureLevel.KEYSPACES && needed > store.featureLevel().value() && hasCaughtUp();
    }

    /** {@return the reply to a command that needs a higher feature level} */
    static Bytes beingUpgraded(FrontDoor door) {
        return door.refuse(
                FrontDoor.Refusal.UNAVAILABLE,
                "the cluster is being upgraded: " + door.protocol()
                        + " commands work when all nodes have the new version; try again later");
    }

    /**
     * An older leader takes each call for another client. And while calls consist mostly of work, the commands that
     * arrive meanwhile are quicker if they share the next one.
     */
    @Override
    public boolean overlapsCalls() {
        if (featureLevel() < FeatureLevel.FORWARDED_CLIENTS) {
            return false;
        }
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
        return store.readStale(table -> query.apply(table.keyspace(door.keyspace())))
                .value();
    }

    /** {@return the state of this node} No entry is applied during the query. */
    <T> T readTable(Function<LockTable, T> query) {
        return store.readStale(query).value();
    }

    int featureLevel() {
        return store.featureLevel().value();
    }

    /** {@return whether a command renews or releases a lock, as far as the state of this node shows} */
    boolean isFromHolder(Bytes command) {
        return store.readStale(table -> table.isFromHolder(onKeyspace(command))).value();
    }

    private Command.OnKeyspace onKeyspace(Bytes command) {
        return new Command.OnKeyspace(door.keyspace().id(), command);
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
        if (featureLevel() >= FeatureLevel.TYPED_FORWARDING) {
            return timed(() -> router.forward(
                            typed(TypedCommands.encodeCommands(commands, clientOf(properties)), properties)))
                    .thenApply(TypedCommands::decodeOutcomes);
        }
        ListValue values = list(commands.stream().map(ValueCommands::encode));
        return router.forward(new ForwardedRequest<>(execute, values, properties, /* isOnStream= */ false))
                .thenApply(outcomes -> outcomes.getValuesList().stream()
                        .map(ValueCommands::decodeOutcome)
                        .toList());
    }

    /**
     * {@return a log index that contains everything that any node has answered before this call} The leader writes no
     * entry for it. Needs {@link FeatureLevel#READS_WITHOUT_ENTRY}. It survives the same changes of leader as a
     * command.
     */
    CompletionStage<Long> readIndex(RequestProperties properties) {
        DoorCommands.Builder question = DoorCommands.newBuilder().setClient(clientOf(properties));
        if (featureLevel() >= FeatureLevel.READS_WITH_TERM && destination() == Destination.FORWARD) {
            question.setFollower(router.nodeId()).setTerm(router.term());
        }
        ForwardedRequest<DoorCommands, DoorOutcomes> request = typed(question.build(), properties);
        return timed(() -> router.readIndex(request, Repetition.PERSISTENT, DoorEndpoint::atIndex))
                .thenApply(DoorOutcomes::getAppliedIndex);
    }

    private static DoorOutcomes atIndex(long appliedIndex) {
        return DoorOutcomes.newBuilder().setAppliedIndex(appliedIndex).build();
    }

    private String clientOf(RequestProperties properties) {
        return featureLevel() >= FeatureLevel.FORWARDED_CLIENTS
                ? properties.classification().client()
                : "";
    }

    private ForwardedRequest<DoorCommands, DoorOutcomes> typed(DoorCommands message, RequestProperties properties) {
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

    private void routeTyped(DoorCommands request, StreamObserver<DoorOutcomes> out) {
        router.route(
                submit,
                request,
                out,
                properties -> operation(
                        request,
                        request.getClient().isEmpty() ? ofUnnamedClient(properties) : properties.classification()));
    }

    /** Below feature level 10, a follower does not name the client. Each call then counts as a new client. */
    private Classification ofUnnamedClient(RequestProperties properties) {
        Classification ofCall = properties.classification();
        return new Classification("#" + lastUnnamedClient.incrementAndGet(), ofCall.isRenewal(), ofCall.memory());
    }

    private LeaderRouter.Operation<DoorOutcomes> operation(DoorCommands request, Classification classification) {
        if (request.getCommandsCount() == 0) {
            return LeaderRouter.Operation.read(
                    () -> router.readIndexHere(request.getFollower(), request.getTerm(), classification)
                            .thenApply(DoorEndpoint::atIndex));
        }
        List<Command.OnKeyspace> commands =
                checked(() -> TypedCommands.decodeCommands(door.keyspace().id(), request));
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

    private void routeValues(ListValue request, StreamObserver<ListValue> out) {
        router.route(execute, request, out, properties -> {
            List<Command.OnKeyspace> commands = checked(() -> request.getValuesList().stream()
                    .map(it -> ValueCommands.decodeCommand(door.keyspace().id(), it))
                    .toList());
            Classification classification = ofUnnamedClient(properties);
            return LeaderRouter.Operation.write(() -> {
                NodeMemory.Account account = memory.open(() -> {});
                return submitAll(
                                commands,
                                classification,
                                (command, outcome) -> account.hold(outcome, replyBytes(outcome)))
                        .thenApply(outcomes -> list(IntStream.range(0, outcomes.size())
                                .mapToObj(i ->
                                        reply(commands.get(i), outcomes.get(i).take()))))
                        .whenComplete((response, failure) -> account.close());
            });
        });
    }

    private List<Command.OnKeyspace> checked(Supplier<List<Command.OnKeyspace>> decode) {
        try {
            return decode.get();
        } catch (IllegalArgumentException e) {
            throw ApiException.because(
                    ErrorReason.INVALID_FIELD, "invalid " + door.protocol() + " command: " + e.getMessage());
        }
    }

    /** Executes commands in their order. The function says what is kept of each outcome until the last one has run. */
    private <T> CompletionStage<List<T>> submitAll(
            List<Command.OnKeyspace> commands,
            Classification classification,
            BiFunction<Command.OnKeyspace, Outcome, T> keep) {
        if (commands.size() == 1) {
            Command.OnKeyspace only = commands.getFirst();
            return store.submit(only, classification).thenApply(answer -> List.of(keep.apply(only, answer.value())));
        }
        List<CompletableFuture<T>> answers = commands.stream()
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

    private Value reply(Command.OnKeyspace command, Optional<Outcome> outcome) {
        if (outcome.isEmpty()) {
            throw new NoAnswerException(
                    NoAnswerException.Why.OUTCOME_UNKNOWN,
                    "the replies to forwarded commands do not fit into the memory of the leader");
        }
        return ValueCommands.encode(door, command, outcome.get());
    }

    private static ListValue list(Stream<Value> values) {
        return ListValue.newBuilder().addAllValues(values.toList()).build();
    }
}
