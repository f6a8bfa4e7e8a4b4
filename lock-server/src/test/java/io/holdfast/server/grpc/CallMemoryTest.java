package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.rpc.ErrorInfo;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.holdfast.internal.v1.PortCommands;
import io.holdfast.internal.v1.PortOutcomes;
import io.holdfast.port.NodeMemory;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.api.StrictRequests;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.GiveUpAllRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RenewResponse;
import io.holdfast.v1.Terms;
import io.holdfast.v1.Want;
import io.holdfast.v1.WatchRequest;
import io.holdfast.v1.WatchResponse;
import io.holdfast.v1.WatchServiceGrpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The memory of calls under way is limited, and is free again when they end (invariant I8). */
@Tag("slow")
class CallMemoryTest {
    private static final int MAX_BYTES = 16 << 20;

    /** What {@link #nearlyFill} leaves below the high watermark. */
    private static final int ROOM = 256 << 10;

    private final PortSecurity security = TestPort.withMemory(MAX_BYTES);
    private final TestPort port = new TestPort("n1", TestPort.CONFIG, 0, security);
    private final List<ManagedChannel> others = new ArrayList<>();

    @BeforeEach
    void lead() {
        port.cluster.add(port.member());
        port.cluster.isLedBy("n1");
    }

    @AfterEach
    void close() {
        others.forEach(ManagedChannel::shutdownNow);
        port.close();
    }

    private void nearlyFill() {
        security.limits().memory().add(MAX_BYTES / 3 * 2 - ROOM);
    }

    private static AcquireRequest large(String name) {
        return Requests.acquire(name, "A")
                .setTerms(Terms.newBuilder().setValue("x".repeat(4_096)))
                .build();
    }

    private String listOrError() {
        try {
            return "locks: "
                    + port.locks()
                            .listLocks(ListLocksRequest.getDefaultInstance())
                            .getLocksCount();
        } catch (StatusRuntimeException e) {
            return TestPort.infoOf(e).getReason();
        }
    }

    /** {@return the locks of the node through a new connection} */
    private LockServiceGrpc.LockServiceBlockingStub otherClient() {
        others.add(NettyChannelBuilder.forAddress("127.0.0.1", port.server.port())
                .usePlaintext()
                .build());
        return LockServiceGrpc.newBlockingStub(others.getLast());
    }

    @Test
    @Tag("slow")
    void responses_that_a_client_does_not_read_stop_no_call_of_another_client() {
        for (int i = 0; i < 200; i++) {
            var unused = port.locks().acquire(large("lock-" + i));
        }
        LockServiceGrpc.LockServiceBlockingStub quiet = otherClient();
        List<ClientCall<?, ?>> unread = new ArrayList<>();

        // The connection takes some of them into its own buffers.
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(60))
                .until(() -> {
                    ClientCall<Calls, CallAnswers> call =
                            port.channel.newCall(CallServiceGrpc.getCarryCallsMethod(), CallOptions.DEFAULT);
                    unread.add(call);
                    call.start(new ClientCall.Listener<>() {}, new Metadata());
                    call.sendMessage(lists(5));
                    return listOrError().equals("OUTCOME_UNKNOWN");
                });

        assertThat(port.callBytes()).isLessThan(12L << 20);
        RenewRequest renew =
                RenewRequest.newBuilder().setName("lock-0").setOwnerId("A").build();
        assertThat(quiet.renew(renew).hasRenewed()).isTrue();
        assertThat(quiet.acquire(large("new")).hasGranted()).isTrue();
        assertThat(quiet.listLocks(ListLocksRequest.getDefaultInstance()).getLocksCount())
                .isEqualTo(100);

        unread.forEach(call -> call.cancel("the client leaves", null));
        await().atMost(Duration.ofSeconds(60)).until(() -> port.callBytes() == 0);
        assertThat(listOrError()).isEqualTo("locks: 100");
    }

    @Test
    void small_calls_with_large_responses_cannot_exceed_the_limit() {
        AcquireAllRequest.Builder set = Requests.acquireAll("A");
        for (int i = 0; i < 32; i++) {
            set.addWantsBuilder().setName("lock-" + i).setTerms(large("any").getTerms());
        }
        assertThat(port.locks().acquireAll(set.build()).hasGranted()).isTrue();
        GiveUpAllRequest.Builder giveUp = GiveUpAllRequest.newBuilder()
                .setOwner(set.getOwner())
                .setTag(set.getTag())
                .addAllNames(List.of("lock-0", "lock-1"));
        Calls.Builder calls = Calls.newBuilder();
        for (int i = 1; i <= 200; i++) {
            calls.addCallsBuilder()
                    .setNumber(i)
                    .setMethod(LockServiceGrpc.getGiveUpAllMethod().getFullMethodName())
                    .setRequest(giveUp.build().toByteString());
        }

        List<CallAnswers.Answer> answers = new CopyOnWriteArrayList<>();
        ClientCall<Calls, CallAnswers> stream =
                port.channel.newCall(CallServiceGrpc.getCarryCallsMethod(), CallOptions.DEFAULT);
        stream.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(CallAnswers message) {
                        answers.addAll(message.getAnswersList());
                    }
                },
                new Metadata());
        stream.request(Integer.MAX_VALUE);

        stream.sendMessage(calls.build());

        await().atMost(Duration.ofSeconds(60)).until(() -> answers.size() == 200);
        assertThat(answers)
                .as("responses of 128 KiB that the node has kept at once")
                .filteredOn(it -> it.getError().isEmpty())
                .hasSizeBetween(1, 100);
        stream.cancel("the client leaves", null);
        await().until(() -> port.callBytes() == 0);
    }

    @Test
    void unanswered_acquires_stop_new_calls_of_their_connection_but_no_renewal_and_no_other_client() {
        var unused = port.locks().acquire(large("job"));
        await().until(() -> port.callBytes() == 0);
        nearlyFill();

        assertThat(acquireUntilRefused(port.channel, 0)).hasMessageContaining("fill the memory");

        assertThat(listOrError()).as("another method").startsWith("locks: ");
        RenewRequest renew =
                RenewRequest.newBuilder().setName("job").setOwnerId("A").build();
        assertThat(port.locks().renew(renew).hasRenewed()).isTrue();
        assertThat(forwardRedisCommands().getAppliedIndex()).isPositive();
        assertThat(otherClient().acquire(Requests.acquire("free", "B").build()).hasGranted())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void at_the_ceiling_for_waiters_only_an_acquire_that_would_wait_is_refused(boolean isForwarded) {
        try (TestPort follower = new TestPort("n2")) {
            follower.cluster.add(port.member());
            follower.cluster.isLedBy("n1");
            ManagedChannel channel = isForwarded ? follower.channel : port.channel;
            var locks = LockServiceGrpc.newBlockingStub(channel);
            var unused = locks.acquire(Requests.acquire("other", "holder").build());
            security.limits().memory().open(() -> {}).addLasting(MAX_BYTES / 3 * 2 - ROOM);

            ErrorInfo refusal = TestPort.infoOf((StatusRuntimeException) acquireUntilRefused(channel, 60_000));

            assertThat(refusal.getReason()).isEqualTo("OVERLOADED");
            assertThat(refusal.getMetadataMap()).containsEntry("limit", "waiting-memory");
            assertThat(locks.acquire(large("free").toBuilder().setWaitMs(60_000).build())
                            .hasGranted())
                    .isTrue();
        }
    }

    /** {@return the error of the first acquire that does not reach the store} The earlier ones get no answer. */
    private Throwable acquireUntilRefused(ManagedChannel channel, long waitMillis) {
        port.store.answerAfter(new CompletableFuture<>());
        while (true) {
            int before = port.store.commandCount();
            Future<?> call = LockServiceGrpc.newFutureStub(channel)
                    .acquire(large("other").toBuilder().setWaitMs(waitMillis).build());
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> port.store.commandCount() > before || call.isDone());
            if (call.isDone()) {
                port.store.answerAfter(CompletableFuture.completedFuture(true));
                return call.exceptionNow();
            }
        }
    }

    @Test
    void a_request_reserves_the_size_of_the_last_answer_to_its_method() {
        var unused = port.locks().acquire(large("job"));
        var never = port.store.answerNextLater();
        await().until(() -> port.callBytes() == 0);
        int before = port.store.commandCount();

        var waiting = LockServiceGrpc.newFutureStub(port.channel)
                .acquire(Requests.acquire("job", "B").build());

        await().atMost(Duration.ofSeconds(60)).until(() -> port.store.commandCount() > before);
        assertThat(List.of(never, waiting)).noneMatch(Future::isDone);
        assertThat(port.store.lastClassification().memory().bytes()).isGreaterThan(4_096);
    }

    @Test
    void calls_that_their_client_never_completes_stop_no_renewal_of_another_client() {
        var unused = port.locks().acquire(large("job"));
        LockServiceGrpc.LockServiceBlockingStub quiet = otherClient();
        List<ClientCall<?, ?>> open = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            ClientCall<RenewRequest, RenewResponse> call =
                    port.channel.newCall(LockServiceGrpc.getRenewMethod(), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            if (i % 2 == 0) {
                call.sendMessage(renewal("job"));
            }
            open.add(call);
        }
        assertThat(listOrError()).as("a later call sends the earlier ones").isEqualTo("locks: 1");
        assertThat(port.callBytes()).isGreaterThanOrEqualTo(ROOM);

        assertThat(quiet.renew(renewal("job")).hasRenewed()).isTrue();

        open.forEach(call -> call.cancel("the client leaves", null));
        await().atMost(Duration.ofSeconds(60)).until(() -> port.callBytes() == 0);
    }

    @Test
    void the_request_of_a_watch_is_lasting_memory_until_the_watch_ends() {
        WatchRequest padded = WatchRequest.newBuilder()
                .setName("job")
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .mergeLengthDelimitedField(1_000, ByteString.copyFrom(new byte[100_000]))
                        .build())
                .build();
        List<WatchResponse> responses = new CopyOnWriteArrayList<>();
        ClientCall<WatchRequest, WatchResponse> watch =
                port.channel.newCall(WatchServiceGrpc.getWatchMethod(), CallOptions.DEFAULT);
        watch.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        responses.add(response);
                    }
                },
                new Metadata());
        watch.request(1);
        watch.sendMessage(padded);
        watch.halfClose();
        await().atMost(Duration.ofSeconds(60)).until(() -> !responses.isEmpty());

        assertThat(port.callBytes()).isGreaterThan(100_000);
        assertThat(security.limits().memory().passingBytes()).isLessThan(10_000);

        watch.cancel("the client leaves", null);
        await().atMost(Duration.ofSeconds(60)).until(() -> port.callBytes() == 0);
    }

    @Test
    void health_checks_count_too_and_are_small() {
        HealthCheckRequest large =
                HealthCheckRequest.newBuilder().setService("x".repeat(5_000)).build();
        assertThatThrownBy(() -> HealthGrpc.newBlockingStub(port.channel).check(large))
                .hasMessageContaining("4096");

        var unused = HealthGrpc.newBlockingStub(port.channel)
                .watch(HealthCheckRequest.getDefaultInstance())
                .next();

        await().atMost(Duration.ofSeconds(60)).until(() -> port.callBytes() > 1_000);
    }

    @Test
    void idle_streams_and_their_headers_count_for_their_connection_and_stop_no_stream_of_another_client() {
        Metadata large = new Metadata();
        large.put(Metadata.Key.of("padding", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(6_000));
        List<ClientCall<?, ?>> open = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            Metadata headers = new Metadata();
            headers.merge(large);
            ClientCall<Calls, CallAnswers> call =
                    port.channel.newCall(CallServiceGrpc.getCarryCallsMethod(), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, headers);
            open.add(call);
        }
        await().atMost(Duration.ofSeconds(60)).until(() -> port.callBytes() > 200 * 6_000);

        assertThat(WatchServiceGrpc.newBlockingStub(otherClient().getChannel())
                        .watch(WatchRequest.newBuilder().setName("job").build())
                        .hasNext())
                .isTrue();

        open.forEach(call -> call.cancel("the client leaves", null));
        await().atMost(Duration.ofSeconds(60)).until(() -> port.callBytes() == 0);
    }

    @Test
    void a_call_has_a_reservation_only_while_the_node_executes_it() {
        RequestMemory memory = new RequestMemory(new NodeMemory(MAX_BYTES));
        UnreadCall call = new UnreadCall();
        ServerCall.Listener<RenewRequest> listener = Contexts.interceptCall(
                CallProperties.begin(Context.ROOT, new Metadata(), null),
                call,
                new Metadata(),
                (begun, sent) -> new CallMemory(memory, any -> false).interceptCall(begun, sent, (counted, headers) -> {
                    call.counted = counted;
                    return new ServerCall.Listener<>() {};
                }));
        listener.onMessage(renewal("job"));
        assertThat(memory.usedBytes())
                .as("before the client has ended its side")
                .isZero();
        listener.onHalfClose();
        assertThat(memory.usedBytes()).isPositive();

        call.counted.close(Status.OK, new Metadata());

        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void each_part_of_a_request_counts_as_much_as_the_buffer_that_it_keeps() {
        NodeMemory buffers = new NodeMemory(Long.MAX_VALUE);
        UnreadCall call = new UnreadCall();
        call.attributes = Attributes.newBuilder()
                .set(ConnectionMemory.KEY, new ConnectionMemory(buffers.open(() -> {}), Runnable::run))
                .build();
        var parts = CallMemory.incompleteRequests().newServerStreamTracer("method", new Metadata());
        parts.filterContext(CallProperties.begin(Context.ROOT, new Metadata(), null))
                .run(() -> {
                    var unused = new CallMemory(new RequestMemory(buffers), headers -> false)
                            .interceptCall(call, new Metadata(), (counted, headers) -> new ServerCall.Listener<>() {});
                });

        for (int i = 0; i < 100; i++) {
            parts.inboundWireSize(1);
        }

        assertThat(buffers.bytes()).isGreaterThan(100 * 16_000);
    }

    @Test
    void a_compressed_request_cannot_be_a_large_multiple_of_its_size() {
        var compressing = port.locks().withCompression("gzip");

        assertThat(compressing.acquire(Requests.acquire("job", "A").build()).hasGranted())
                .isTrue();
        assertThatThrownBy(() -> compressing.listLocks(ListLocksRequest.newBuilder()
                        .setPrefix("x".repeat(50_000))
                        .build()))
                .hasMessageContaining("without compression");
    }

    /** No call knows of these errors, and the open stream would delay a graceful close for ever. */
    @Test
    @Tag("slow")
    void a_connection_that_does_not_read_the_errors_for_unknown_methods_is_closed() throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.server.port())) {
            DataOutputStream out = startHttp2(socket);
            openStream(out, 1, LockServiceGrpc.getAcquireMethod().getFullMethodName(), 0);

            assertThatThrownBy(() -> {
                        for (int stream = 3; stream < 40_000; stream += 2) {
                            openStream(out, stream, "unknown/" + "x".repeat(7_000), Http2Flags.END_STREAM);
                        }
                    })
                    .isInstanceOf(SocketException.class);
        }
    }

    @Test
    void streams_that_only_the_node_has_ended_are_reset() throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.server.port())) {
            socket.setSoTimeout(60_000);
            DataOutputStream out = startHttp2(socket);
            for (int i = 0; i < 4 * EndedStreams.MAX_KEPT; i++) {
                openStream(out, 1 + 2 * i, "unknown/method", 0);
            }
            out.flush();

            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int resets = 0; resets < 3 * EndedStreams.MAX_KEPT; ) {
                int lengthAndType = in.readInt();
                in.skipNBytes(5);
                byte[] payload = in.readNBytes(lengthAndType >>> 8);
                if ((byte) lengthAndType == Http2FrameTypes.RST_STREAM) {
                    assertThat(payload).as("NO_ERROR").containsOnly(0);
                    resets++;
                }
            }
        }
    }

    private static DataOutputStream startHttp2(Socket socket) throws IOException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
        out.write(new byte[] {0, 0, 0, Http2FrameTypes.SETTINGS, 0, 0, 0, 0, 0});
        return out;
    }

    private static void openStream(DataOutputStream out, int stream, String method, int flags)
            throws IOException, Http2Exception {
        ByteBuf block = Unpooled.buffer();
        new DefaultHttp2HeadersEncoder(Http2HeadersEncoder.ALWAYS_SENSITIVE)
                .encodeHeaders(
                        stream,
                        new DefaultHttp2Headers()
                                .method("POST")
                                .scheme("http")
                                .path("/" + method)
                                .add("content-type", "application/grpc")
                                .add("te", "trailers"),
                        block);
        out.writeInt((block.readableBytes() << 8) | Http2FrameTypes.HEADERS);
        out.writeByte(flags | Http2Flags.END_HEADERS);
        out.writeInt(stream);
        block.readBytes(out, block.readableBytes());
    }

    @Test
    void a_request_counts_by_its_items_too() {
        AcquireAllRequest request = Requests.acquireAll("A")
                .addAllWants(Collections.nCopies(10_000, Want.getDefaultInstance()))
                .build();
        assertThat(3 * request.getSerializedSize())
                .as("by its bytes, it has room")
                .isLessThan(ROOM / 2);
        assertThatThrownBy(() -> port.locks().acquireAll(request)).hasMessageStartingWith("INVALID_ARGUMENT");

        nearlyFill();

        assertThatThrownBy(() -> port.locks().acquireAll(request)).hasMessageContaining("fill the memory");
    }

    @Test
    void each_client_of_a_follower_has_its_own_share_at_the_leader() {
        try (TestPort follower = new TestPort("n2")) {
            follower.cluster.add(port.member());
            follower.cluster.isLedBy("n1");
            nearlyFill();
            assertThat(acquireUntilRefused(follower.channel, 0)).hasMessageContaining("fill the memory");

            others.add(NettyChannelBuilder.forAddress("127.0.0.1", follower.server.port())
                    .usePlaintext()
                    .build());

            assertThat(LockServiceGrpc.newBlockingStub(others.getLast())
                            .acquire(large("free"))
                            .hasGranted())
                    .isTrue();
        }
    }

    /** A call whose end is never reported. */
    private static final class UnreadCall extends ServerCall<RenewRequest, RenewResponse> {
        ServerCall<RenewRequest, RenewResponse> counted = this;
        Attributes attributes = Attributes.EMPTY;
        MethodDescriptor<RenewRequest, RenewResponse> method = LockServiceGrpc.getRenewMethod();

        @Override
        public Attributes getAttributes() {
            return attributes;
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(RenewResponse message) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<RenewRequest, RenewResponse> getMethodDescriptor() {
            return method;
        }
    }

    private static RenewRequest renewal(String name) {
        return RenewRequest.newBuilder().setName(name).setOwnerId("A").build();
    }

    /** Makes the call in which a follower sends the commands of a Redis client, also its renewals. */
    private PortOutcomes forwardRedisCommands() {
        MethodDescriptor<PortCommands, PortOutcomes> submit = MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(PortCommands.getDefaultInstance()),
                        ProtoUtils.marshaller(PortOutcomes.getDefaultInstance()))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("holdfast.internal.RedisService/Submit")
                .build();
        return ClientCalls.blockingUnaryCall(
                port.channel, submit, CallOptions.DEFAULT, PortCommands.getDefaultInstance());
    }

    private static Calls lists(int count) {
        Calls.Builder calls = Calls.newBuilder();
        for (int number = 1; number <= count; number++) {
            calls.addCallsBuilder()
                    .setNumber(number)
                    .setMethod(LockServiceGrpc.getListLocksMethod().getFullMethodName())
                    .setRequest(ListLocksRequest.newBuilder()
                            .setPageSize(1_000)
                            .build()
                            .toByteString());
        }
        return calls.build();
    }

    @Test
    void a_request_that_does_not_fit_is_refused_while_it_arrives() {
        AcquireAllRequest.Builder request = Requests.acquireAll("A");
        for (int i = 0; i < 128; i++) {
            request.addWantsBuilder().setName("lock-" + i).setTerms(large("any").getTerms());
        }

        security.limits().memory().add(MAX_BYTES - ROOM);
        assertThatThrownBy(() -> port.locks().acquireAll(request.build())).hasMessageContaining("fill the memory");

        await().until(() -> port.callBytes() == MAX_BYTES - ROOM);
    }

    @Test
    void calls_that_fail_leave_nothing_behind() {
        assertThatThrownBy(() -> port.locks().acquire(Requests.acquire("", "A").build()))
                .hasMessageContaining("name");
        port.cluster.hasNoLeader();
        assertThatThrownBy(() -> port.locks()
                        .withDeadlineAfter(200, TimeUnit.MILLISECONDS)
                        .acquire(large("a")))
                .isInstanceOf(StatusRuntimeException.class);

        await().until(() -> port.callBytes() == 0);
    }

    @Test
    void a_request_with_too_many_items_is_refused_before_they_become_objects() {
        try (TestPort usual = TestPort.leading()) {
            AcquireAllRequest request = Requests.acquireAll("A")
                    .addAllWants(Collections.nCopies(200_000, Want.getDefaultInstance()))
                    .build();

            assertThatThrownBy(() -> usual.locks().acquireAll(request)).hasMessageContaining("more than 131072 items");
        }
    }

    @Test
    void items_of_nested_messages_count_too() {
        Want want = Want.newBuilder().setUnknownFields(unknownFields(200_000)).build();

        assertThatThrownBy(() -> parse(Requests.acquireAll("A").addWants(want).build()))
                .hasMessageContaining("more than 131072 items");
    }

    @Test
    void a_request_keeps_only_few_unknown_fields() {
        Want few = Want.newBuilder().setUnknownFields(unknownFields(16)).build();
        Want many = Want.newBuilder().setUnknownFields(unknownFields(17)).build();

        assertThat(parse(Requests.acquireAll("A").addWants(few).build()).getWantsList())
                .containsExactly(few);
        assertThat(parse(Requests.acquireAll("A").addWants(many).build()).getWantsList())
                .containsExactly(Want.getDefaultInstance());
    }

    private static UnknownFieldSet unknownFields(int count) {
        UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();
        for (int i = 0; i < count; i++) {
            fields.mergeVarintField(1_000 + i % 1_000, 1);
        }
        return fields.build();
    }

    private static AcquireAllRequest parse(AcquireAllRequest request) {
        ServerServiceDefinition service =
                StrictRequests.parse(new LockServiceGrpc.LockServiceImplBase() {}.bindService(), 1 << 20, () -> {});
        return (AcquireAllRequest)
                service.getMethod(LockServiceGrpc.getAcquireAllMethod().getFullMethodName())
                        .getMethodDescriptor()
                        .parseRequest(request.toByteString().newInput());
    }
}
