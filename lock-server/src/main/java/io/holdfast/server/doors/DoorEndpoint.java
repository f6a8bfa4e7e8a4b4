package io.holdfast.server.doors;

import com.google.protobuf.ListValue;
import com.google.protobuf.Value;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.door.ConnectionBuffers;
import io.holdfast.door.ConnectionBuffers.Counted;
import io.holdfast.door.FrontDoor;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.v1.ErrorReason;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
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

    /** The limit for the replies to forwarded commands, which wait until the last command of their call has run. */
    private static final long MAX_COLLECTED_BYTES = 16L << 20;

    private final ConnectionBuffers collected = new ConnectionBuffers(MAX_COLLECTED_BYTES);
    private final FrontDoor door;

    /** The request is a list of {@link ForwardedCommands}, the response the list of their outcomes. */
    private final MethodDescriptor<ListValue, ListValue> execute;

    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final ScheduledExecutorService timer;
    private final LocalReplies localReplies = new LocalReplies();

    public DoorEndpoint(FrontDoor door, ReplicatedStore store, LeaderRouter router, ScheduledExecutorService timer) {
        String name = door.name();
        String service = SERVICE_PREFIX + Character.toUpperCase(name.charAt(0)) + name.substring(1) + "Service";
        this.door = door;
        this.execute = MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(ListValue.getDefaultInstance()),
                        ProtoUtils.marshaller(ListValue.getDefaultInstance()))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(service, "Execute"))
                .build();
        this.store = store;
        this.router = router;
        this.timer = timer;
    }

    @Override
    public FrontDoor door() {
        return door;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(Objects.requireNonNull(execute.getServiceName()))
                .addMethod(execute, ServerCalls.asyncUnaryCall(this::route))
                .build();
    }

    @Override
    public CompletionStage<Outcome> executeHere(Command.OnKeyspace command, Object client) {
        return store.submit(command, client).thenApply(Answer::value);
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

    @Override
    public LocalReplies localReplies() {
        return localReplies;
    }

    @Override
    public Runnable after(Duration delay, Runnable action) {
        try {
            Future<?> scheduled = timer.schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
            return () -> scheduled.cancel(false);
        } catch (RejectedExecutionException e) {
            return () -> {}; // the node has closed the ports of its doors
        }
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    <T> T readHere(Function<HostedKeyspace, T> query) {
        return store.readStale(table -> query.apply(table.keyspace(door.keyspace())))
                .value();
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
    public CompletionStage<List<Outcome>> execute(List<Command.OnKeyspace> commands) {
        CompletableFuture<List<Outcome>> replies = new CompletableFuture<>();
        route(list(commands.stream().map(ForwardedCommands::encode)), new StreamObserver<>() {
            @Override
            public void onNext(ListValue response) {
                replies.complete(response.getValuesList().stream()
                        .map(ForwardedCommands::decodeOutcome)
                        .toList());
            }

            @Override
            public void onError(Throwable failure) {
                replies.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        });
        return replies;
    }

    private void route(ListValue request, StreamObserver<ListValue> out) {
        router.route(execute, request, out, () -> {
            List<Command.OnKeyspace> commands = commands(request);
            return LeaderRouter.Operation.write(() -> submit(commands));
        });
    }

    private List<Command.OnKeyspace> commands(ListValue request) {
        try {
            return request.getValuesList().stream()
                    .map(it -> ForwardedCommands.decodeCommand(door.keyspace().id(), it))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw ApiException.because(
                    ErrorReason.INVALID_FIELD, "invalid " + door.protocol() + " command: " + e.getMessage());
        }
    }

    private CompletionStage<ListValue> submit(List<Command.OnKeyspace> commands) {
        // A connection has one call under way, so the call stands for the client.
        ConnectionBuffers.Account account = collected.open(() -> {});
        List<CompletableFuture<Counted<Outcome>>> answers = commands.stream()
                .map(command -> store.submit(command, account)
                        .thenApply(answer -> account.hold(
                                answer.value(),
                                answer.value() instanceof Outcome.KeyspaceReply it
                                        ? it.reply().length()
                                        : 0))
                        .toCompletableFuture())
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .handle((done, failure) -> {
                    if (failure == null) {
                        try (account) {
                            return list(IntStream.range(0, answers.size())
                                    .mapToObj(i -> reply(
                                            commands.get(i),
                                            answers.get(i).join().take())));
                        }
                    }
                    account.close();
                    // The router repeats a request that had no effect. That must be true for each command.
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
                    "the replies to forwarded commands have more than " + MAX_COLLECTED_BYTES + " bytes");
        }
        return ForwardedCommands.encode(door, command, outcome.get());
    }

    private static ListValue list(Stream<Value> values) {
        return ListValue.newBuilder().addAllValues(values.toList()).build();
    }
}
