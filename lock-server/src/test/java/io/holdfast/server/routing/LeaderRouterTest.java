package io.holdfast.server.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCalls;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.api.GrpcConfig;
import io.holdfast.server.api.LocalCall;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.net.EventLoops;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.server.proposer.NoAnswerException.Why;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter.Operation;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.ListNodeStatusesRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.MemberStatus;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RequestTag;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoopGroup;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** ProtocolPorts of several nodes, and how a request finds the leader through any of them. */
class LeaderRouterTest {
    private static final GrpcConfig PATIENT =
            new GrpcConfig(1 << 20, 100, 1_000, Duration.ofSeconds(20), Duration.ofSeconds(20), 1_000, 10_000);
    private static final GrpcConfig IMPATIENT =
            new GrpcConfig(1 << 20, 100, 1_000, Duration.ZERO, Duration.ofSeconds(20), 1_000, 10_000);

    private final List<TestPort> ports = new ArrayList<>();
    private TestPort leader;
    private TestPort follower;

    @BeforeEach
    void open() {
        leader = protocolPort("n1", PATIENT);
        follower = protocolPort("n2", PATIENT);
        introduceAll();
        allFollow("n1");
    }

    @AfterEach
    void close() {
        ports.forEach(TestPort::close);
    }

    @Test
    void a_follower_forwards_a_request_and_relays_the_answer() {
        AcquireResponse response =
                follower.locks().acquire(Requests.acquire("a", "A").build());

        assertThat(response.getGranted().getName()).isEqualTo("a");
        assertThat(response.getHeader().getNodeId()).isEqualTo("n1");
        assertThat(leader.store.commandCount()).isOne();
        assertThat(follower.store.commandCount()).isZero();
    }

    @Test
    void a_request_that_is_forwarded_to_another_cluster_is_not_executed() {
        TestPort foreign = protocolPort("n3", IMPATIENT);
        introduceAll();
        allFollow("n1");
        leader.cluster.hasId("a".repeat(32));
        follower.cluster.hasId("a".repeat(32));
        foreign.cluster.hasId("b".repeat(32));

        assertThat(TestPort.infoOf(failure(() -> acquire(foreign))).getReason()).isEqualTo("NO_LEADER");

        assertThat(leader.store.commandCount()).isZero();
        acquire(follower);
        assertThat(leader.store.commandCount()).isOne();
    }

    @Test
    void a_request_that_is_forwarded_to_another_node_than_the_leader_is_not_executed() {
        TestPort misled = protocolPort("n3", IMPATIENT);
        Cluster.Member real = leader.cluster.view().leader().orElseThrow();
        misled.cluster.add(new Cluster.Member("n9", real.endpoint(), real.raftAddress()));
        misled.cluster.isLedBy("n9");

        assertThat(TestPort.infoOf(failure(() -> acquire(misled))).getReason()).isEqualTo("NO_LEADER");

        assertThat(misled.cluster.wrongPeers).containsOnly("the client address of n9 leads to node n1");
        assertThat(leader.store.commandCount()).isZero();
    }

    @Test
    void a_follower_relays_an_error_with_all_its_details() {
        leader.store.answerNext(new Outcome.LimitReached("waiters of one lock", 7));

        StatusRuntimeException failure = failure(() -> acquire(follower));

        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(failure.getStatus().getDescription()).contains("7 waiters of one lock");
        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("LIMIT_REACHED");
        assertThat(TestPort.infoOf(failure).getMetadataMap()).containsEntry("limit", "waiters of one lock");
    }

    @Test
    void an_operation_that_continues_does_not_keep_the_request_of_a_cancelled_call() {
        var idle = new DefaultEventLoop(); // it starts a thread only for a task
        var peers = new PeerForwarder("n1", leader.cluster, Duration.ZERO, 1, idle, PortSecurity.NONE);
        var router = new LeaderRouter(
                "n1", leader.cluster, leader.store, peers, PortSecurity.NONE.access(), Duration.ZERO, idle);
        CompletableFuture<AcquireResponse> operation = new CompletableFuture<>();
        List<WeakReference<Object>> requests = new ArrayList<>();
        ServerCallHandler<AcquireRequest, AcquireResponse> handler = ServerCalls.asyncUnaryCall((request, out) -> {
            requests.add(new WeakReference<>(request));
            router.route(
                    LockServiceGrpc.getAcquireMethod(), request, out, properties -> Operation.write(() -> operation));
        });

        startAndCancel(ServerMethodDefinition.create(LockServiceGrpc.getAcquireMethod(), handler));

        await().atMost(Duration.ofSeconds(60)).until(() -> {
            System.gc();
            return requests.getFirst().get() == null;
        });
        assertThat(operation.getNumberOfDependents()).isOne();
    }

    private static void startAndCancel(ServerMethodDefinition<AcquireRequest, AcquireResponse> method) {
        var ignored = new LocalCall.Receiver<AcquireResponse>() {
            @Override
            public void onResponse(AcquireResponse response) {}

            @Override
            public void onEnd(Status status, Metadata trailers) {}
        };
        var call = new LocalCall<>(method, Context.ROOT, Attributes.EMPTY, ignored, Runnable::run);
        call.start(
                new Metadata(),
                null,
                Requests.acquire("a", "A").build().toByteString().newInput());
        call.cancel();
    }

    @Test
    void the_backlog_of_a_client_stays_at_the_follower_and_is_answered_in_the_end() throws Exception {
        int calls = 2 * ForwardWindow.MAX_CALLS;
        CompletableFuture<Boolean> signal = new CompletableFuture<>();
        leader.store.answerAfter(signal);
        List<Future<AcquireResponse>> responses = new ArrayList<>();
        for (int i = 0; i < calls; i++) {
            responses.add(LockServiceGrpc.newFutureStub(follower.channel)
                    .acquire(Requests.acquire("lock-" + i, "A").build()));
        }

        var laterCall = follower.locks()
                .listLocks(ListLocksRequest.newBuilder().setPageSize(calls).build());
        signal.complete(true);

        assertThat(laterCall.getLocksCount()).isLessThanOrEqualTo(ForwardWindow.MAX_CALLS + 1);
        for (Future<AcquireResponse> response : responses) {
            assertThat(response.get().hasGranted()).isTrue();
        }
        assertThat(leader.store.commandCount()).isEqualTo(calls);
    }

    /** Invariant I11. */
    @Test
    void a_renewal_passes_the_backlog_of_a_follower_and_the_leader_learns_its_class_and_its_client() {
        leader.store.answerAfter(new CompletableFuture<>());
        for (int i = 0; i < 2 * ForwardWindow.MAX_CALLS; i++) {
            var unused = LockServiceGrpc.newFutureStub(follower.channel)
                    .acquire(Requests.acquire("lock-" + i, "A").build());
        }
        int underWay = ForwardWindow.MAX_CALLS + 1;
        await().atMost(Duration.ofSeconds(60)).until(leader.store::commandCount, count -> count == underWay);
        Classification ofBacklog = leader.store.lastClassification();
        ManagedChannel holder = NettyChannelBuilder.forAddress("127.0.0.1", follower.server.port())
                .usePlaintext()
                .build();
        try {
            RenewRequest renew =
                    RenewRequest.newBuilder().setName("job").setOwnerId("A").build();

            var unused = LockServiceGrpc.newFutureStub(follower.channel).renew(renew);
            await().atMost(Duration.ofSeconds(60)).until(leader.store::commandCount, count -> count == underWay + 1);
            assertThat(ofBacklog.isRenewal()).isFalse();
            assertThat(leader.store.lastClassification().isRenewal()).isTrue();
            assertThat(leader.store.lastClassification().client()).isEqualTo(ofBacklog.client());

            unused = LockServiceGrpc.newFutureStub(holder).renew(renew);
            await().atMost(Duration.ofSeconds(60)).until(leader.store::commandCount, count -> count == underWay + 2);
            assertThat(leader.store.lastClassification().client()).isNotEqualTo(ofBacklog.client());
        } finally {
            holder.shutdownNow();
        }
    }

    @Test
    void a_call_on_a_stream_is_answered_although_its_time_ends_in_the_backlog() {
        leader.store.answerAfter(new CompletableFuture<>());
        Calls.Builder calls = Calls.newBuilder();
        for (int i = 1; i <= 2 * ForwardWindow.MAX_CALLS; i++) {
            calls.addCallsBuilder()
                    .setNumber(i)
                    .setTimeoutMs(50)
                    .setMethod(LockServiceGrpc.getAcquireMethod().getFullMethodName())
                    .setRequest(Requests.acquire("lock-" + i, "A").build().toByteString());
        }
        AtomicInteger answers = new AtomicInteger();
        var stream = follower.channel.newCall(CallServiceGrpc.getCarryCallsMethod(), CallOptions.DEFAULT);
        stream.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(CallAnswers message) {
                        answers.addAndGet(message.getAnswersCount());
                    }
                },
                new Metadata());
        stream.request(Integer.MAX_VALUE);

        stream.sendMessage(calls.build());

        await().atMost(Duration.ofSeconds(60)).until(answers::get, count -> count == calls.getCallsCount());
        stream.cancel("the test ends", null);
    }

    @Test
    void acquires_that_wait_with_a_session_unknown_to_the_follower_are_not_held_back() {
        leader.store.answerAfter(new CompletableFuture<>());
        int calls = 2 * ForwardWindow.MAX_CALLS;
        AcquireRequest.Builder request = AcquireRequest.newBuilder()
                .setName("a")
                .setOwner(Owner.newBuilder().setSessionId(ByteString.copyFromUtf8("sixteen bytes ..")))
                .setWaitMs(60_000);

        for (int i = 1; i <= calls; i++) {
            var unused = LockServiceGrpc.newFutureStub(follower.channel)
                    .acquire(
                            request.setTag(RequestTag.newBuilder().setNumber(i)).build());
        }

        await().atMost(Duration.ofSeconds(60)).until(leader.store::commandCount, count -> count == calls);
    }

    @Test
    void a_follower_checks_a_request_itself() {
        StatusRuntimeException failure =
                failure(() -> follower.locks().acquire(Requests.acquire("", "A").build()));

        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("INVALID_FIELD");
        assertThat(leader.store.commandCount()).isZero();
    }

    @Test
    void a_request_is_never_forwarded_twice() {
        leader.cluster.isLedBy("n2");
        TestPort third = protocolPort("n3", IMPATIENT);
        introduceAll();
        third.cluster.isLedBy("n1");
        follower.cluster.isLedBy("n2");

        StatusRuntimeException failure = failure(() -> acquire(third));

        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("NO_LEADER");
        assertThat(failure.getStatus().getDescription()).isEqualTo("node n1 is not the leader; the leader is n2");
        assertThat(follower.store.commandCount()).isZero();
    }

    @Test
    void a_request_survives_an_election() throws Exception {
        follower.cluster.hasNoLeader();
        CompletableFuture<AcquireResponse> answer = acquireLater(follower);
        assertThat(answer).isNotDone();

        follower.cluster.isLedBy("n1");

        assertThat(answer.get(20, TimeUnit.SECONDS).hasGranted()).isTrue();
    }

    @Test
    void a_request_that_certainly_had_no_effect_is_tried_again_at_the_next_leader() {
        leader.store.failNext(new NoAnswerException(Why.NOT_LEADER, "deposed"));

        assertThat(acquire(follower).hasGranted()).isTrue();
        assertThat(leader.store.commandCount()).isEqualTo(2);
    }

    @Test
    void a_request_that_may_have_had_its_effect_is_not_sent_again() {
        leader.store.failNext(new NoAnswerException(Why.OUTCOME_UNKNOWN, "deposed"));

        StatusRuntimeException failure = failure(() -> acquire(follower));

        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("OUTCOME_UNKNOWN");
        assertThat(leader.store.commandCount()).isOne();
    }

    @Test
    void a_read_is_retried_regardless_of_its_outcome() {
        leader.store.failNext(new NoAnswerException(Why.OUTCOME_UNKNOWN, "deposed"));

        GetLockResponse response = follower.locks()
                .getLock(GetLockRequest.newBuilder().setName("a").build());

        assertThat(response.getHeader().getNodeId()).isEqualTo("n1");
    }

    @Test
    @Tag("slow")
    void without_a_leader_a_request_is_refused_before_its_deadline() {
        follower.cluster.hasNoLeader();

        StatusRuntimeException failure = failure(() -> follower.locks()
                .withDeadlineAfter(15, TimeUnit.SECONDS) // the node leaves a tenth for its answer
                .acquire(Requests.acquire("a", "A").build()));

        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("NO_LEADER");
        assertThat(failure.getStatus().getDescription()).isEqualTo("node n2 knows no leader");
    }

    @Test
    void a_node_can_query_the_supported_feature_level_of_another_node() {
        assertThat(leader.path.supportOf(follower.member()).thenApply(NodeSupport::level))
                .succeedsWithin(Duration.ofSeconds(10))
                .isEqualTo(FeatureLevel.NEWEST);
        assertThat(leader.path.supportOf(new Cluster.Member("n9", "127.0.0.1:1", "127.0.0.1:2")))
                .failsWithin(Duration.ofSeconds(10));
    }

    @Test
    void a_node_returns_the_states_of_all_members_that_answer() {
        follower.cluster.add(new Cluster.Member("n9", "127.0.0.1:1", "127.0.0.1:2"));

        List<MemberStatus> members = ClusterServiceGrpc.newBlockingStub(follower.channel)
                .listNodeStatuses(ListNodeStatusesRequest.getDefaultInstance())
                .getMembersList();

        assertThat(members).extracting(it -> it.getMember().getNodeId()).containsExactly("n1", "n2", "n9");
        assertThat(members).extracting(it -> it.getStatus().getNodeId()).containsExactly("n1", "n2", "");
        assertThat(members).extracting(MemberStatus::getError).containsExactly("", "", "cannot connect to 127.0.0.1:1");
    }

    @Test
    void an_unreachable_leader_is_treated_as_no_leader() {
        TestPort alone = protocolPort("n3", IMPATIENT);
        alone.cluster.add(new Cluster.Member("n9", "127.0.0.1:1", "127.0.0.1:2"));
        alone.cluster.isLedBy("n9");

        StatusRuntimeException failure = failure(() -> acquire(alone));

        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("NO_LEADER");
        assertThat(failure.getStatus().getDescription())
                .isEqualTo("the leader n9 at 127.0.0.1:1 cannot be reached (Connection refused)");
    }

    @Test
    void the_outcome_is_unknown_if_the_leader_dies_during_a_request() throws Exception {
        var unused = leader.store.answerNextLater();
        CompletableFuture<AcquireResponse> answer = acquireLater(follower);
        await().until(() -> leader.store.commandCount() == 1);

        leader.close();

        StatusRuntimeException failure = failure(() -> unwrap(answer));
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("OUTCOME_UNKNOWN");
    }

    @Test
    void a_restarted_leader_is_found_again_soon() {
        int port = leader.server.port();
        leader.close();
        CompletableFuture<AcquireResponse> answer = acquireLater(follower);
        assertThat(answer).isNotDone();

        TestPort again = new TestPort("n1", PATIENT, port);
        ports.add(again);
        again.cluster.isLedBy("n1");

        assertThat(answer).succeedsWithin(Duration.ofSeconds(20));
    }

    @Test
    void a_request_that_hangs_at_an_old_leader_is_given_up_when_there_is_a_new_one() throws Exception {
        var unused = leader.store.answerNextLater();
        CompletableFuture<AcquireResponse> answer = acquireLater(follower);
        await().until(() -> leader.store.commandCount() == 1);

        follower.path.peers().followLeader(new Cluster.Member("n3", "127.0.0.1:1", "127.0.0.1:2"));

        assertThat(TestPort.infoOf(failure(() -> unwrap(answer))).getReason()).isEqualTo("OUTCOME_UNKNOWN");
    }

    @Test
    void a_forwarded_request_continues_when_the_same_leader_is_announced_again() throws Exception {
        CompletableFuture<Answer<Outcome>> open = leader.store.answerNextLater();
        CompletableFuture<AcquireResponse> answer = acquireLater(follower);
        await().until(() -> leader.store.commandCount() == 1);

        follower.path.peers().followLeader(leader.member());
        open.complete(new Answer<>(new Outcome.Held(Optional.empty()), 1, 1));

        assertThat(answer.get(20, TimeUnit.SECONDS).hasNotGranted()).isTrue();
    }

    @Test
    void more_waiting_requests_than_one_connection_can_have_do_not_stop_other_forwarded_requests() {
        GrpcConfig small = new GrpcConfig(1 << 20, 100, 8, Duration.ZERO, Duration.ofMinutes(1), 1_000, 10_000);
        TestPort first = protocolPort("n3", small);
        TestPort second = protocolPort("n4", small);
        introduceAll();
        allFollow("n3");
        List<ManagedChannel> clients = Stream.generate(
                        () -> NettyChannelBuilder.forAddress("127.0.0.1", second.server.port())
                                .usePlaintext()
                                .build())
                .limit(5)
                .toList();
        try {
            for (int i = 0; i < 20; i++) {
                int count = i + 1;
                var never = first.store.answerNextLater();
                var waiting = LockServiceGrpc.newFutureStub(clients.get(i % clients.size()))
                        .acquire(Requests.acquire("busy", "owner-" + i)
                                .setWaitMs(60_000)
                                .build());
                await().pollInterval(Duration.ofMillis(1))
                        .atMost(Duration.ofSeconds(30))
                        .until(() -> first.store.commandCount() == count);
                assertThat(List.of(never, waiting)).noneMatch(Future::isDone);
            }

            assertThat(second.locks()
                            .acquire(Requests.acquire("free", "A").build())
                            .hasGranted())
                    .isTrue();
        } finally {
            clients.forEach(ManagedChannel::shutdownNow);
        }
    }

    @Test
    void a_cancelled_request_keeps_its_place_on_a_connection() {
        EventLoopGroup threads = EventLoops.create(1, Thread::new);
        ForwardConnections connections = new ForwardConnections(
                leader.member().endpoint(), ForwardRoute.SPARSE, threads.next(), PortSecurity.NONE, 4);
        try {
            ForwardConnections.Connection first = connections.enter();
            first.leave(false);
            for (int i = 0; i < 4; i++) {
                assertThat(connections.enter()).isSameAs(first);
                first.leave(true);
            }

            assertThat(connections.enter()).isNotSameAs(first);
            assertThatThrownBy(() -> Stream.generate(() -> connections.enter())
                            .limit(2_000)
                            .toList())
                    .hasMessageContaining("already forwards 1024 requests");
        } finally {
            var unused = connections.shutDown();
            threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    @Test
    void a_request_for_one_member_continues_when_another_one_becomes_leader() throws Exception {
        EventLoopGroup threads = EventLoops.create(1, Thread::new);
        try (PeerForwarder peers =
                new PeerForwarder("n2", follower.cluster, Duration.ZERO, 100, threads, PortSecurity.NONE)) {
            CompletableFuture<Answer<Outcome>> open = leader.store.answerNextLater();
            CompletionStage<AcquireResponse> answer = peers.ask(
                    leader.member(),
                    LockServiceGrpc.getAcquireMethod(),
                    Requests.acquire("a", "A").build(),
                    Duration.ofMinutes(1),
                    CallOptions.DEFAULT);
            await().until(() -> leader.store.commandCount() == 1);

            peers.followLeader(new Cluster.Member("n3", "127.0.0.1:1", "127.0.0.1:2"));
            open.complete(new Answer<>(new Outcome.Held(Optional.empty()), 1, 1));

            assertThat(answer.toCompletableFuture().get(20, TimeUnit.SECONDS).hasNotGranted())
                    .isTrue();
        } finally {
            threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    @Test
    void a_request_whose_client_is_gone_is_not_executed() {
        follower.cluster.hasNoLeader();
        StatusRuntimeException failure = failure(() -> LockServiceGrpc.newBlockingStub(follower.channel)
                .withDeadlineAfter(60, TimeUnit.MILLISECONDS)
                .acquire(Requests.acquire("a", "A").build()));

        follower.cluster.isLedBy("n1");

        assertThat(failure.getStatus().getCode()).isIn(Status.Code.DEADLINE_EXCEEDED, Status.Code.UNAVAILABLE);
        assertThat(acquire(follower).hasGranted()).isTrue();
        assertThat(leader.store.commandCount()).isOne();
    }

    @Test
    void a_stale_read_is_answered_without_the_leader() {
        follower.cluster.hasNoLeader();

        GetLockResponse response = follower.locks()
                .getLock(GetLockRequest.newBuilder().setName("a").setStale(true).build());

        assertThat(response.getHeader().getNodeId()).isEqualTo("n2");
        assertThat(response.hasLock()).isFalse();
    }

    private TestPort protocolPort(String nodeId, GrpcConfig config) {
        TestPort protocolPort = new TestPort(nodeId, config, Ports.free());
        ports.add(protocolPort);
        return protocolPort;
    }

    private void introduceAll() {
        ports.forEach(protocolPort -> ports.forEach(other -> protocolPort.cluster.add(other.member())));
    }

    private void allFollow(String id) {
        ports.forEach(protocolPort -> protocolPort.cluster.isLedBy(id));
    }

    private static AcquireResponse acquire(TestPort protocolPort) {
        return protocolPort.locks().acquire(Requests.acquire("a", "A").build());
    }

    private static CompletableFuture<AcquireResponse> acquireLater(TestPort protocolPort) {
        return CompletableFuture.supplyAsync(() -> acquire(protocolPort), Thread::startVirtualThread);
    }

    private static void unwrap(CompletableFuture<?> answer) throws Throwable {
        try {
            answer.get(20, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw e.getCause();
        }
    }

    private static StatusRuntimeException failure(ThrowingCallable call) {
        return catchThrowableOfType(StatusRuntimeException.class, call);
    }
}
