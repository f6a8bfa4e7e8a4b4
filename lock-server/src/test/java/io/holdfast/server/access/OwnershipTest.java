package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.stub.MetadataUtils;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.CloseSessionRequest;
import io.holdfast.v1.ConvertRequest;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.HandOffRequest;
import io.holdfast.v1.Lock;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ProclaimRequest;
import io.holdfast.v1.ReleaseAllRequest;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RenewSessionsRequest;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.SessionServiceGrpc;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A principal that has learned the id of another's owner or session gets no power from it. */
class OwnershipTest {
    private static final ByteString SESSION_ID = ByteString.copyFromUtf8("0123456789abcdef");
    private static final Owner SESSION =
            Owner.newBuilder().setSessionId(SESSION_ID).build();
    private static final Owner ONE_SHOT = Owner.newBuilder().setId("worker").build();
    private static final long TTL_MILLIS = 600_000;

    private final AccessControl access = new AccessControl(Optional.empty(), AuditLog.NONE);
    private final TestPort port = TestPort.leading(PortSecurity.plain(access));
    private final Channel holder = as(Permission.ACQUIRE, "orders/");
    private final Channel colleague = as(Permission.ACQUIRE, "");
    private final Channel stranger = as(Permission.ACQUIRE, "stock/");
    private int tags;

    private Channel as(Permission permission, String prefix) {
        return ClientInterceptors.intercept(
                port.channel,
                MetadataUtils.newAttachHeadersInterceptor(
                        AccessControl.headers(PermissionCases.tokenOf(permission, prefix))));
    }

    @BeforeEach
    void takeLocks() {
        PermissionCases.create(port, access);
        open(holder);
        acquire(holder, SESSION, "orders/1");
        acquire(holder, ONE_SHOT, "orders/2");
    }

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void another_principal_cannot_use_a_session_or_owner() {
        Stream.of(
                        usesOfSession(),
                        usesOfHold(SESSION, "orders/1"),
                        usesOfHold(ONE_SHOT, "orders/2"),
                        List.<Consumer<Channel>>of(OwnershipTest::renew))
                .flatMap(List::stream)
                .forEach(use -> assertThatThrownBy(() -> use.accept(colleague))
                        .hasMessageContainingAll("PERMISSION_DENIED", "belongs to another principal"));

        assertThat(renewsSession(colleague)).isFalse();
        assertThat(Stream.of("orders/1", "orders/2")).allMatch(this::isHeld);
    }

    @Test
    void its_own_principal_and_administrators_can() {
        renew(holder);
        release(as(Permission.ADMIN, ""), ONE_SHOT, "orders/2");
        usesOfSession().forEach(use -> use.accept(holder));

        assertThat(Stream.of("orders/1", "orders/2")).noneMatch(this::isHeld);
    }

    @Test
    void unbound_ids_still_need_the_permission_for_each_lock_of_a_session() {
        PermissionCases.change(
                port,
                access,
                ChangeAccessRequest.newBuilder().setAreIdsBound(false).build());

        for (Channel other : List.of(stranger, as(Permission.WATCH, "orders/"))) {
            usesOfSession()
                    .forEach(use -> assertThatThrownBy(() -> use.accept(other))
                            .hasMessageContainingAll("PERMISSION_DENIED", "the permission acquire"));
        }
        assertThatThrownBy(() -> acquire(stranger, SESSION, "stock/1"))
                .as("a lock that would keep the holder from renewing")
                .hasMessageContaining("PERMISSION_DENIED");
        assertThat(renewsSession(stranger)).isFalse();
        assertThat(renewsSession(colleague)).isTrue();
        assertThat(isHeld("orders/1")).isTrue();

        release(colleague, ONE_SHOT, "orders/2");
        usesOfSession().forEach(use -> use.accept(colleague));
        assertThat(Stream.of("orders/1", "orders/2")).noneMatch(this::isHeld);
    }

    @Test
    void a_session_cannot_be_renewed_after_its_principal_has_lost_the_permission_for_a_lock() {
        allow("a/", "orders/", "orders/0", "z/");
        acquire(holder, SESSION, "a/1");
        acquire(holder, SESSION, "z/1");
        assertThat(renewsSession(holder)).isTrue();

        allow("a/", "orders/0", "z/");

        assertThat(renewsSession(holder)).isFalse();
    }

    @Test
    void a_refused_lease_does_not_stop_the_renewal_of_the_others() {
        acquire(colleague, ONE_SHOT, "orders/3");
        RenewRequest.Builder hold = RenewRequest.newBuilder().setOwnerId(ONE_SHOT.getId());

        RenewLeasesResponse renewed = sessions(colleague)
                .renewLeases(RenewLeasesRequest.newBuilder()
                        .addSessionIds(SESSION_ID)
                        .addHolds(hold.setName("orders/2"))
                        .addHolds(hold.setName("orders/3"))
                        .build());

        assertThat(renewed.getGoneSessionsCount()).isOne();
        assertThat(renewed.getGoneHoldsList()).containsExactly(0);
    }

    @Test
    void a_former_holder_with_the_same_owner_id_learns_that_it_holds_nothing() {
        ReleaseRequest stale = ReleaseRequest.newBuilder()
                .setOwner(ONE_SHOT)
                .setName("orders/2")
                .setToken(1)
                .setTag(tag())
                .build();

        assertThat(locks(colleague).release(stale).hasNotHeld()).isTrue();
    }

    private static boolean renewsSession(Channel client) {
        return sessions(client)
                        .renewSessions(RenewSessionsRequest.newBuilder()
                                .addSessionIds(SESSION_ID)
                                .build())
                        .getGoneCount()
                == 0;
    }

    private void allow(String... prefixes) {
        ChangeAccessRequest.SetPermissions.Builder rules =
                ChangeAccessRequest.SetPermissions.newBuilder().setName("p" + Permission.ACQUIRE_VALUE + "-orders");
        for (String prefix : prefixes) {
            rules.addPermissions(
                    AccessRule.newBuilder().setPermission(Permission.ACQUIRE).setPrefix(prefix));
        }
        PermissionCases.change(
                port,
                access,
                ChangeAccessRequest.newBuilder().setSetPermissions(rules).build());
    }

    /** The last one closes the session. */
    private List<Consumer<Channel>> usesOfSession() {
        return List.of(
                this::open,
                it -> sessions(it)
                        .closeSession(CloseSessionRequest.newBuilder()
                                .setSessionId(SESSION_ID)
                                .build()));
    }

    private List<Consumer<Channel>> usesOfHold(Owner owner, String name) {
        return List.of(
                it -> acquire(it, owner, name),
                it -> release(it, owner, name),
                it -> locks(it)
                        .releaseAll(ReleaseAllRequest.newBuilder()
                                .setOwner(owner)
                                .addNames(name)
                                .setTag(tag())
                                .build()),
                it -> locks(it)
                        .convert(ConvertRequest.newBuilder()
                                .setOwner(owner)
                                .setName(name)
                                .setTag(tag())
                                .setMode(Lock.Mode.SHARED)
                                .build()),
                it -> locks(it)
                        .proclaim(ProclaimRequest.newBuilder()
                                .setOwner(owner)
                                .setName(name)
                                .setTag(tag())
                                .setValue("v")
                                .build()),
                it -> locks(it)
                        .handOff(HandOffRequest.newBuilder()
                                .setOwner(owner)
                                .setName(name)
                                .setTag(tag())
                                .setTo(Owner.newBuilder().setId("thief"))
                                .setTtlMs(TTL_MILLIS)
                                .build()));
    }

    private static void renew(Channel client) {
        var unused = locks(client)
                .renew(RenewRequest.newBuilder()
                        .setOwnerId(ONE_SHOT.getId())
                        .setName("orders/2")
                        .build());
    }

    private void open(Channel client) {
        var unused = sessions(client)
                .openSession(OpenSessionRequest.newBuilder()
                        .setSessionId(SESSION_ID)
                        .setTtlMs(TTL_MILLIS)
                        .build());
    }

    private void acquire(Channel client, Owner owner, String name) {
        AcquireRequest.Builder request =
                AcquireRequest.newBuilder().setOwner(owner).setName(name).setTag(tag());
        assertThat(locks(client)
                        .acquire(request.setTtlMs(owner.hasSessionId() ? 0 : TTL_MILLIS)
                                .build())
                        .hasGranted())
                .isTrue();
    }

    private void release(Channel client, Owner owner, String name) {
        var unused = locks(client)
                .release(ReleaseRequest.newBuilder()
                        .setOwner(owner)
                        .setName(name)
                        .setTag(tag())
                        .build());
    }

    private boolean isHeld(String name) {
        return locks(colleague)
                .getLock(GetLockRequest.newBuilder().setName(name).build())
                .hasLock();
    }

    private RequestTag tag() {
        return RequestTag.newBuilder()
                .setId(ByteString.copyFromUtf8("request-" + (10_000_000 + ++tags)))
                .build();
    }

    private static LockServiceGrpc.LockServiceBlockingStub locks(Channel client) {
        return LockServiceGrpc.newBlockingStub(client);
    }

    private static SessionServiceGrpc.SessionServiceBlockingStub sessions(Channel client) {
        return SessionServiceGrpc.newBlockingStub(client);
    }
}
