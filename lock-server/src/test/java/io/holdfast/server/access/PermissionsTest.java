package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Event;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.server.grpc.Replies;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.support.server.TestIssuer;
import io.holdfast.v1.AccessProto;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ChangeAccessRequest.LoginChange;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetCallerRequest;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.HoldfastProto;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.JobsProto;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.PrincipalLogin;
import io.holdfast.v1.SessionServiceGrpc;
import io.holdfast.v1.WatchRequest;
import io.holdfast.v1.WatchResponse;
import io.holdfast.v1.WatchServiceGrpc;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Permissions at the client port. {@code HttpPermissionsTest} has the same table for HTTP. */
class PermissionsTest {
    private final AccessControl access = new AccessControl(Optional.empty(), AuditLog.NONE);
    private final TestPort port = TestPort.leading(PortSecurity.plain(access));

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void the_manual_names_the_permission_of_each_method() throws IOException {
        Map<String, Permission> manual = new TreeMap<>();
        PermissionCases.manual().forEach((method, row) -> manual.put(method, row.permission()));
        Map<String, Permission> present = new TreeMap<>();
        MethodPermissions.RULES.forEach(
                (method, rule) -> present.put(method.substring(method.indexOf('/') + 1), rule.permission()));
        present.remove("CarryCalls"); // each call on such a stream is checked by itself

        assertThat(manual).isEqualTo(present);
        assertThat(present.keySet())
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(HoldfastProto.getDescriptor(), AccessProto.getDescriptor(), JobsProto.getDescriptor())
                                .map(FileDescriptor::getServices)
                                .flatMap(List::stream)
                                .flatMap(service -> service.getMethods().stream())
                                .map(method -> method.getName())
                                .toList());
    }

    @Test
    void each_method_needs_valid_credentials_and_its_permission() throws Exception {
        PermissionCases.create(port, access);
        Map<String, PermissionCases.Row> manual = PermissionCases.manual();
        List<ServiceDescriptor> services = List.of(
                LockServiceGrpc.getServiceDescriptor(),
                SessionServiceGrpc.getServiceDescriptor(),
                InspectServiceGrpc.getServiceDescriptor(),
                ClusterServiceGrpc.getServiceDescriptor(),
                WatchServiceGrpc.getServiceDescriptor(),
                JobServiceGrpc.getServiceDescriptor(),
                AccessServiceGrpc.getServiceDescriptor());
        for (ServiceDescriptor service : services) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                PermissionCases.Row row = Objects.requireNonNull(manual.get(method.getBareMethodName()));
                assertThat(call(method, Optional.empty()))
                        .as("%s without a token", method)
                        .isEqualTo("UNAUTHENTICATED");
                assertThat(call(method, Optional.of("wrong-0123456789012")))
                        .as("%s with a wrong token", method)
                        .isEqualTo("UNAUTHENTICATED");
                if (row.otherToken().isPresent()) {
                    assertThat(call(method, row.otherToken()))
                            .as("%s for other locks", method)
                            .isEqualTo("PERMISSION_DENIED");
                }
                assertThat(call(method, Optional.of(row.token())))
                        .as("%s with the permission", method)
                        .isNotIn("UNAUTHENTICATED", "PERMISSION_DENIED");
            }
        }
        assertThat(call(CallServiceGrpc.getCarryCallsMethod(), Optional.empty()))
                .isEqualTo("UNAUTHENTICATED");
    }

    @Test
    void the_permission_for_backups_reads_no_lock_and_gets_no_secret_that_proves_membership() throws Exception {
        PermissionCases.create(port, access);
        Optional<String> token = Optional.of(PermissionCases.tokenOf(Permission.BACKUP, ""));

        assertThat(call(LockServiceGrpc.getGetLockMethod(), token)).isEqualTo("PERMISSION_DENIED");
        assertThat(call(ClusterServiceGrpc.getBackupMethod(), token)).isEqualTo("PERMISSION_DENIED");
    }

    /** Sends one request, and returns the status; OK as soon as there is a response. */
    private <Q, A> String call(MethodDescriptor<Q, A> method, Optional<String> token) throws Exception {
        PrototypeMarshaller<Q> marshaller = (PrototypeMarshaller<Q>) method.getRequestMarshaller();
        @SuppressWarnings("unchecked")
        Q request = (Q) PermissionCases.request((Message) Objects.requireNonNull(marshaller.getMessagePrototype()));
        CompletableFuture<String> result = new CompletableFuture<>();
        ClientCall<Q, A> call = port.channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        result.complete("OK");
                    }

                    @Override
                    public void onMessage(A response) {
                        result.complete("OK");
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        result.complete(status.getCode().name());
                    }
                },
                token.map(AccessControl::headers).orElseGet(Metadata::new));
        call.request(1);
        call.sendMessage(request);
        call.halfClose();
        try {
            return result.get();
        } finally {
            call.cancel("the test knows the result", null);
        }
    }

    private AccessServiceGrpc.AccessServiceBlockingStub as(String token) {
        return AccessServiceGrpc.newBlockingStub(port.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(AccessControl.headers(token)));
    }

    @Test
    void without_principals_everybody_can_do_everything() {
        assertThat(AccessServiceGrpc.newBlockingStub(port.channel)
                        .getCaller(GetCallerRequest.getDefaultInstance())
                        .getPermissions(0)
                        .getPermission())
                .isEqualTo(Permission.ADMIN);
    }

    @Test
    void a_stream_gets_no_event_from_after_the_removal_of_its_token() throws Exception {
        PermissionCases.create(port, access);
        String token = new PermissionCases.Row(Permission.WATCH, false).token();
        List<Object> sent = new ArrayList<>();
        CheckedCall<WatchRequest, WatchResponse> call = new CheckedCall<>(
                new RecordingCall(sent),
                access,
                AccessControl.headers(token),
                access.byToken(token).orElseThrow(),
                access.policy());
        call.check(WatchRequest.newBuilder().setPrefix("orders/").build());
        call.sendMessage(WatchResponse.getDefaultInstance());

        PermissionCases.change(
                port,
                access,
                ChangeAccessRequest.newBuilder()
                        .setRemoveToken(PermissionCases.token("p2-orders", token))
                        .build());
        call.sendMessage(WatchResponse.getDefaultInstance());
        call.recheck();

        assertThat(sent).containsExactly(WatchResponse.getDefaultInstance(), Status.Code.UNAUTHENTICATED);
    }

    @Test
    void an_expired_token_ends_streams_and_requests_whose_headers_came_earlier() {
        PermissionCases.create(port, access);
        AtomicLong now = new AtomicLong(1_999);
        access.useClock(now::get);
        String token = "token-with-an-end-0123456789";
        PermissionCases.change(port, access, expiring(token, 2_000));
        WatchRequest request = WatchRequest.newBuilder().setPrefix("orders/").build();
        List<Object> sent = new ArrayList<>();
        List<CheckedCall<WatchRequest, WatchResponse>> calls = Stream.generate(() -> new CheckedCall<>(
                        new RecordingCall(sent),
                        access,
                        AccessControl.headers(token),
                        access.byToken(token).orElseThrow(),
                        access.policy()))
                .limit(2)
                .toList();
        access.streams().opened(calls.getFirst());
        calls.getFirst().check(request);
        calls.getFirst().sendMessage(WatchResponse.getDefaultInstance());
        access.recheckStreams();

        now.set(2_000);
        calls.getFirst().sendMessage(WatchResponse.getDefaultInstance());
        access.recheckStreams();

        assertThat(sent).containsExactly(WatchResponse.getDefaultInstance(), Status.Code.UNAUTHENTICATED);
        assertThatThrownBy(() -> calls.getLast().check(request))
                .hasMessageContaining("the access token of the request expired on 1970-01-01T00:00:02Z");
    }

    @Test
    void the_end_of_a_providers_token_ends_streams_and_requests_whose_headers_came_earlier() throws IOException {
        PermissionCases.create(port, access);
        AtomicLong now = new AtomicLong(1_999);
        access.useClock(now::get);
        try (TestIssuer issuer = new TestIssuer()) {
            PermissionCases.change(
                    port,
                    access,
                    ChangeAccessRequest.newBuilder()
                            .setAddLogin(LoginChange.newBuilder()
                                    .setName(access.byToken(new PermissionCases.Row(Permission.ADMIN, true).token())
                                            .orElseThrow()
                                            .name())
                                    .setLogin(PrincipalLogin.newBuilder()
                                            .setIssuer(issuer.url())
                                            .setAudience(TestIssuer.AUDIENCE)
                                            .setSubject("web")))
                            .build());
            Metadata headers = AccessControl.headers(issuer.token("first", "web", Instant.ofEpochSecond(2)));
            Caller caller = await().ignoreExceptions().until(() -> access.identify(headers, null), Objects::nonNull);
            WatchRequest request =
                    WatchRequest.newBuilder().setPrefix("orders/").build();
            List<Object> sent = new ArrayList<>();
            List<CheckedCall<WatchRequest, WatchResponse>> calls = Stream.generate(
                            () -> new CheckedCall<>(new RecordingCall(sent), access, headers, caller, access.policy()))
                    .limit(2)
                    .toList();
            calls.getFirst().check(request);

            now.set(2_000);
            calls.getFirst().sendMessage(WatchResponse.getDefaultInstance());

            assertThat(sent).isEmpty();
            assertThatThrownBy(() -> calls.getLast().check(request)).hasMessageContaining("has ended during this call");
        }
    }

    @Test
    void the_end_of_a_token_must_be_in_the_future() {
        PermissionCases.create(port, access);
        String admin = new PermissionCases.Row(Permission.ADMIN, true).token();

        // The third one is a time in seconds.
        for (long end : new long[] {0, -1, 4_000_000_000L, Long.MAX_VALUE, Long.MIN_VALUE}) {
            assertThatThrownBy(() -> as(admin).changeAccess(expiring("token", end)))
                    .hasMessageContainingAll("INVALID_ARGUMENT", "expires_wall_time_ms", "after the present time");
        }
    }

    private static ChangeAccessRequest expiring(String token, long endMillis) {
        return ChangeAccessRequest.newBuilder()
                .setAddExpiringToken(ChangeAccessRequest.ExpiringToken.newBuilder()
                        .setName("p2-orders")
                        .setSha256(PermissionCases.token("", token).getSha256())
                        .setExpiresWallTimeMs(endMillis))
                .build();
    }

    /** A watch that records its messages and the code of its end. */
    private static final class RecordingCall extends ServerCall<WatchRequest, WatchResponse> {
        private final List<Object> sent;

        RecordingCall(List<Object> sent) {
            this.sent = sent;
        }

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(WatchResponse message) {
            sent.add(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            sent.add(status.getCode());
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<WatchRequest, WatchResponse> getMethodDescriptor() {
            return WatchServiceGrpc.getWatchMethod();
        }
    }

    @Test
    void a_removed_token_ends_requests_and_open_streams() throws Exception {
        PermissionCases.create(port, access);
        String token = new PermissionCases.Row(Permission.WATCH, false).token();
        Replies<WatchResponse> events = new Replies<>();
        WatchServiceGrpc.newStub(port.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(AccessControl.headers(token)))
                .watch(
                        WatchRequest.newBuilder()
                                .setPrefix("orders/")
                                .setProgressMs(100)
                                .build(),
                        (StreamObserver<WatchResponse>) events);
        WatchResponse unused = events.next();
        assertThat(as(token).getCaller(GetCallerRequest.getDefaultInstance()).getName())
                .isEqualTo("p2-orders");

        PermissionCases.change(
                port,
                access,
                ChangeAccessRequest.newBuilder()
                        .setRemoveToken(PermissionCases.token("p2-orders", token))
                        .build());
        access.recheckStreams();

        assertThat(events.end()).isEqualTo("ACCESS_DENIED");
        assertThatThrownBy(() -> as(token).getCaller(GetCallerRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("the access token of the request is not valid");
    }

    @Test
    void only_administrators_see_the_ids_of_other_owners() {
        PermissionCases.create(port, access);
        var owner = stub(new PermissionCases.Row(Permission.ACQUIRE, false).token());
        var reader = stub(new PermissionCases.Row(Permission.READ, false).token());
        var admin = stub(new PermissionCases.Row(Permission.ADMIN, true).token());

        assertThat(owner.acquire(Requests.acquire("orders/1", "secret-id").build())
                        .getGranted()
                        .getOwner()
                        .getId())
                .isEqualTo("secret-id");

        GetLockRequest get = GetLockRequest.newBuilder().setName("orders/1").build();
        assertThat(admin.getLock(get).toString()).contains("secret-id");
        String hidden = reader.getLock(get).getLock().getHolders(0).getOwner().getId();
        assertThat(hidden).startsWith("hidden-").doesNotContain("secret");
        assertThat(reader.listLocks(ListLocksRequest.newBuilder()
                                .setPrefix("orders/")
                                .build())
                        .getLocks(0)
                        .getHolders(0)
                        .getOwner()
                        .getId())
                .isEqualTo(hidden);
    }

    @Test
    void only_watchers_that_are_administrators_now_see_the_ids_in_events() throws Exception {
        PermissionCases.create(port, access);
        String formerToken = "token-of-a-former-administrator";
        allow("former", Permission.ADMIN);
        PermissionCases.change(
                port,
                access,
                ChangeAccessRequest.newBuilder()
                        .setAddToken(PermissionCases.token("former", formerToken))
                        .build());
        Replies<WatchResponse> admin = watch(new PermissionCases.Row(Permission.ADMIN, true).token());
        Replies<WatchResponse> watcher = watch(new PermissionCases.Row(Permission.WATCH, false).token());
        Replies<WatchResponse> former = watch(formerToken);
        allow("former", Permission.WATCH);
        access.recheckStreams();

        Event released = new Event.HoldEnded(
                new LockName("orders/1"),
                new LeaseOwner.OneShot("secret-id"),
                "",
                new FencingToken(1),
                EndReason.RELEASED);
        port.hub.onApplied(new Applied(new Position(1_000, 0), List.of(), List.of(released)));

        assertThat(firstOwner(admin)).isEqualTo("secret-id");
        assertThat(firstOwner(watcher)).startsWith("hidden-").isEqualTo(firstOwner(former));
    }

    private void allow(String principal, Permission permission) {
        PermissionCases.change(
                port,
                access,
                ChangeAccessRequest.newBuilder()
                        .setSetPermissions(ChangeAccessRequest.SetPermissions.newBuilder()
                                .setName(principal)
                                .addPermissions(AccessRule.newBuilder().setPermission(permission)))
                        .build());
    }

    private Replies<WatchResponse> watch(String token) throws Exception {
        Replies<WatchResponse> events = new Replies<>();
        WatchServiceGrpc.newStub(port.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(AccessControl.headers(token)))
                .watch(WatchRequest.newBuilder().setPrefix("orders/").build(), (StreamObserver<WatchResponse>) events);
        WatchResponse unused = events.next();
        return events;
    }

    private static String firstOwner(Replies<WatchResponse> events) throws Exception {
        WatchResponse response = events.next();
        return response.getEventsCount() == 0
                ? firstOwner(events)
                : response.getEvents(0).getOwner().getId();
    }

    private LockServiceGrpc.LockServiceBlockingStub stub(String token) {
        return LockServiceGrpc.newBlockingStub(port.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(AccessControl.headers(token)));
    }
}
