package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.holdfast.client.Acquisition;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.FakeCluster;
import io.holdfast.client.FakeNodes;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.Member;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.SessionServiceGrpc;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client whose connections are dead but not closed, with real sockets. */
class ChannelsIT {
    private static final int NODES = 3;

    private final AtomicInteger renewals = new AtomicInteger();
    private final FakeCluster locks = new FakeCluster("ChannelsIT");
    private final List<DeadConnections> nodes = new ArrayList<>();
    private final List<Server> servers = new ArrayList<>();
    private final List<FakeCallService> callServices = new ArrayList<>();
    private HoldfastClient client;

    @BeforeEach
    void start() throws IOException {
        for (int i = 1; i <= NODES; i++) {
            List<ServerServiceDefinition> services =
                    List.of(locks.bindService(), new Sessions().bindService(), new Cluster("n" + i).bindService());
            FakeCallService calls = new FakeCallService(services);
            callServices.add(calls);
            Server server = OkHttpServerBuilder.forPort(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                            InsecureServerCredentials.create())
                    .addServices(services)
                    .addService(calls)
                    .build()
                    .start();
            servers.add(server);
            nodes.add(new DeadConnections(server.getPort()));
        }
        client = HoldfastClient.connect(
                nodes.stream().map(DeadConnections::endpoint).toArray(String[]::new));
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        servers.forEach(Server::shutdownNow);
        callServices.forEach(FakeCallService::close);
        locks.close();
        for (DeadConnections node : nodes) {
            node.close();
        }
    }

    private final class Sessions extends SessionServiceGrpc.SessionServiceImplBase {
        @Override
        public StreamObserver<KeepAliveRequest> keepAlive(StreamObserver<KeepAliveResponse> out) {
            return new StreamObserver<>() {
                @Override
                public void onNext(KeepAliveRequest message) {
                    renewals.incrementAndGet();
                    out.onNext(KeepAliveResponse.newBuilder()
                            .setNumber(message.getNumber())
                            .setLeases(RenewLeasesResponse.newBuilder().setHeader(FakeNodes.header(1)))
                            .build());
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    out.onCompleted();
                }
            };
        }
    }

    private final class Cluster extends ClusterServiceGrpc.ClusterServiceImplBase {
        private final String id;

        Cluster(String id) {
            this.id = id;
        }

        @Override
        public void getNodeStatus(GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> out) {
            GetNodeStatusResponse.Builder status = GetNodeStatusResponse.newBuilder()
                    .setNodeId(id)
                    .setLeaderId("n1")
                    .setServing(true);
            for (int i = 0; i < NODES; i++) {
                status.addMembers(Member.newBuilder()
                        .setNodeId("n" + (i + 1))
                        .setEndpoint(nodes.get(i).endpoint()));
            }
            out.onNext(status.build());
            out.onCompleted();
        }
    }

    private void connectToAll() {
        await().until(
                        () -> client.clusterStatus().nodes(),
                        them -> them.size() == NODES && them.stream().allMatch(ClusterStatus.Node::isReachable));
    }

    @Test
    void a_short_lease_survives_when_all_connections_go_dead() throws Exception {
        connectToAll();
        try (HeldLock held = client.locks().hold(LockRequest.of("a").withTtl(Duration.ofSeconds(3)))) {
            await().until(() -> renewals.get() > 0);
            nodes.forEach(DeadConnections::forgetAll);
            int before = renewals.get();
            await().atMost(20, TimeUnit.SECONDS).until(() -> renewals.get() >= before + 3);
            held.check();
        }
    }

    @Test
    void a_new_request_finds_another_connection() throws Exception {
        connectToAll();
        assertThat(client.acquire(LockRequest.of("a"))).isInstanceOf(Acquisition.Granted.class);
        nodes.forEach(DeadConnections::forgetAll);
        assertThat(client.acquire(LockRequest.of("b"))).isInstanceOf(Acquisition.Granted.class);
    }

    /** A busy machine can only delay the repetition, so one try that is in time is enough. */
    @Test
    void a_waiting_client_repeats_its_request_before_its_place_expires() {
        Duration ttl = Duration.ofSeconds(7);
        await().atMost(Duration.ofMinutes(2)).until(() -> timeUntilRepetition(ttl), time -> time.compareTo(ttl) < 0);
    }

    private Duration timeUntilRepetition(Duration ttl) throws Exception {
        connectToAll();
        locks.onAcquire = request -> locks.waiting(request);
        int before = locks.acquires.size();
        CompletableFuture<Acquisition> asked =
                client.async().acquire(LockRequest.of("a" + before).withTtl(ttl).withMaxWait(Duration.ofMinutes(1)));
        await().atMost(Duration.ofMinutes(1)).until(() -> locks.acquires.size() > before);
        nodes.forEach(DeadConnections::forgetAll);
        long begun = System.nanoTime();
        locks.onAcquire = request -> locks.granted(request, 65_536);
        assertThat(asked.get()).isInstanceOf(Acquisition.Granted.class);
        return Duration.ofNanos(System.nanoTime() - begun);
    }

    @Test
    void a_connection_that_works_is_kept_when_an_answer_is_late() throws Exception {
        connectToAll();
        int connections = nodes.get(0).connections();
        try (Channels channels = new Channels(InsecureChannelCredentials.create(), Optional.empty())) {
            String endpoint = nodes.get(0).endpoint();
            ClusterServiceGrpc.ClusterServiceBlockingStub node =
                    ClusterServiceGrpc.newBlockingStub(channels.to(endpoint));
            TimeUnit.MILLISECONDS.sleep(300);
            assertThat(node.getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                            .getNodeId())
                    .isEqualTo("n1");
            channels.noAnswer(endpoint, TimeUnit.SECONDS.toNanos(1)); // the status has arrived since then
            var unused = ClusterServiceGrpc.newBlockingStub(channels.to(endpoint))
                    .getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
            assertThat(nodes.get(0).connections()).isEqualTo(connections + 1);
        }
    }

    @Test
    void a_token_without_tls_reaches_only_the_given_endpoints() {
        String endpoint = nodes.get(0).endpoint();
        String elsewhere = nodes.get(1).endpoint();
        try (Channels channels = Channels.onlyTo(List.of(endpoint), () -> "0123456789abcdef")) {
            GetNodeStatusRequest request = GetNodeStatusRequest.getDefaultInstance();

            assertThatThrownBy(() -> ClusterServiceGrpc.newBlockingStub(channels.to(elsewhere))
                            .getNodeStatus(request))
                    .hasRootCauseInstanceOf(ConnectException.class)
                    .rootCause()
                    .hasMessageContaining("only the given endpoints");
            assertThat(ClusterServiceGrpc.newBlockingStub(channels.to(endpoint))
                            .getNodeStatus(request)
                            .getNodeId())
                    .isEqualTo("n1");
        }
    }

    @Test
    void a_connection_that_opens_slowly_is_not_replaced() throws Exception {
        DeadConnections node = nodes.get(0);
        node.openSlowly(6_500);
        try (HoldfastClient one = HoldfastClient.builder()
                .endpoints(List.of(node.endpoint()))
                .timeout(Duration.ofMinutes(1))
                .build()) {
            assertThat(one.acquire(LockRequest.of("a"))).isInstanceOf(Acquisition.Granted.class);
        }
        assertThat(node.connections()).isEqualTo(1);
    }

    @Test
    void renewals_have_a_shared_stream_of_their_own() throws IOException {
        List<Set<String>> streams = new CopyOnWriteArrayList<>();
        Server server = OkHttpServerBuilder.forPort(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), InsecureServerCredentials.create())
                .addService(new MethodRecorder(streams))
                .build()
                .start();
        servers.add(server);
        String endpoint = InetAddress.getLoopbackAddress().getHostAddress() + ":" + server.getPort();
        Duration limit = Duration.ofMinutes(1);

        try (Channels channels = new Channels(InsecureChannelCredentials.create(), Optional.empty())) {
            for (int i = 0; i < 10; i++) {
                // The first calls do not use a stream, and this server refuses them.
                var unused = catchThrowable(() -> channels.call(
                        endpoint, LockServiceGrpc.getAcquireMethod(), AcquireRequest.getDefaultInstance(), limit));
                unused = catchThrowable(() -> channels.call(
                        endpoint, LockServiceGrpc.getRenewMethod(), RenewRequest.getDefaultInstance(), limit));
            }
        }

        assertThat(streams)
                .containsExactly(Set.of("holdfast.v1.LockService/Acquire"), Set.of("holdfast.v1.LockService/Renew"));
    }

    /** Records the methods of each shared stream, and answers each call with an empty response. */
    private static final class MethodRecorder extends CallServiceGrpc.CallServiceImplBase {
        private final List<Set<String>> streams;

        MethodRecorder(List<Set<String>> streams) {
            this.streams = streams;
        }

        @Override
        public StreamObserver<Calls> carryCalls(StreamObserver<CallAnswers> out) {
            Set<String> methods = ConcurrentHashMap.newKeySet();
            streams.add(methods);
            return new StreamObserver<>() {
                @Override
                public void onNext(Calls message) {
                    for (Calls.Call call : message.getCallsList()) {
                        methods.add(call.getMethod());
                        out.onNext(CallAnswers.newBuilder()
                                .addAnswers(CallAnswers.Answer.newBuilder().setNumber(call.getNumber()))
                                .build());
                    }
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {}
            };
        }
    }
}
