package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.WatchRequest;
import io.holdfast.v1.WatchResponse;
import io.holdfast.v1.WatchServiceGrpc;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node whose permissions can be outdated lets nobody do more than the current ones allow (invariant I9). */
class OutdatedPermissionsTest {
    private static final String TOKEN = new PermissionCases.Row(Permission.ACQUIRE, false).token();
    private static final ChangeAccessRequest REQUIRE =
            ChangeAccessRequest.newBuilder().setIsRequired(true).build();
    private static final ChangeAccessRequest REMOVE_TOKEN = ChangeAccessRequest.newBuilder()
            .setRemoveToken(PermissionCases.token("p3-orders", TOKEN))
            .build();

    private final AccessControl ofLeader = new AccessControl(Optional.empty(), AuditLog.NONE);
    private final AccessControl ofFollower = new AccessControl(Optional.empty(), AuditLog.NONE);
    private final TestPort leader = TestPort.leading(PortSecurity.plain(ofLeader));
    private final TestPort follower = TestPort.following(leader, PortSecurity.plain(ofFollower));

    @BeforeEach
    void createPrincipalsWithoutRequiringThem() {
        PermissionCases.create(leader, ofLeader);
        PermissionCases.create(follower, ofFollower);
        ChangeAccessRequest optional =
                ChangeAccessRequest.newBuilder().setIsRequired(false).build();
        PermissionCases.change(leader, ofLeader, optional);
        PermissionCases.change(follower, ofFollower, optional);
    }

    @AfterEach
    void close() {
        follower.close();
        leader.close();
    }

    private static Future<AcquireResponse> acquire(TestPort node, Metadata headers) {
        return LockServiceGrpc.newFutureStub(node.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .acquire(Requests.acquire("orders/1", "A").build());
    }

    private static String outcome(Future<AcquireResponse> answer) throws InterruptedException {
        try {
            return answer.get().hasGranted() ? "granted" : "refused";
        } catch (ExecutionException e) {
            return StatusMapper.reason(Objects.requireNonNull(e.getCause()))
                    .orElseThrow()
                    .name();
        }
    }

    /** {@return a condition that counts down when a request has asked for it} */
    private static BooleanSupplier reporting(CountDownLatch asked, BooleanSupplier condition) {
        return () -> {
            asked.countDown();
            return condition.getAsBoolean();
        };
    }

    @Test
    void a_follower_that_is_behind_does_not_bring_an_anonymous_request_past_the_leader() throws Exception {
        PermissionCases.change(leader, ofLeader, REQUIRE);

        assertThat(outcome(acquire(follower, new Metadata()))).isEqualTo("NO_LEADER");

        PermissionCases.change(follower, ofFollower, REQUIRE);
        assertThat(outcome(acquire(follower, new Metadata()))).isEqualTo("ACCESS_DENIED");
        assertThat(outcome(acquire(follower, AccessControl.headers(TOKEN)))).isEqualTo("granted");
    }

    @Test
    void a_follower_that_is_behind_does_not_bring_a_removed_token_past_the_leader() throws Exception {
        PermissionCases.change(leader, ofLeader, REMOVE_TOKEN);

        assertThat(outcome(acquire(follower, AccessControl.headers(TOKEN)))).isEqualTo("NO_LEADER");
    }

    @Test
    void a_request_that_waits_for_a_leader_is_checked_again() throws Exception {
        follower.cluster.hasNoLeader();
        CountDownLatch asked = new CountDownLatch(3);
        ofFollower.closeUntil(reporting(asked, () -> true), Duration.ZERO);
        Future<AcquireResponse> answer = acquire(follower, new Metadata());
        asked.await();

        PermissionCases.change(leader, ofLeader, REQUIRE);
        PermissionCases.change(follower, ofFollower, REQUIRE);
        follower.cluster.isLedBy("n1");

        assertThat(outcome(answer)).isEqualTo("ACCESS_DENIED");
    }

    @Test
    void a_request_waits_until_the_node_knows_the_permissions_and_is_then_judged_by_them() throws Exception {
        AtomicBoolean isKnown = new AtomicBoolean();
        CountDownLatch asked = new CountDownLatch(4);
        ofLeader.closeUntil(reporting(asked, isKnown::get), Duration.ofMinutes(1));
        Future<AcquireResponse> anonymous = acquire(leader, new Metadata());
        Future<AcquireResponse> allowed = acquire(leader, AccessControl.headers(TOKEN));
        asked.await();

        PermissionCases.change(leader, ofLeader, REQUIRE);
        isKnown.set(true);

        assertThat(outcome(anonymous)).isEqualTo("ACCESS_DENIED");
        assertThat(outcome(allowed)).isEqualTo("granted");
    }

    @Test
    void a_client_that_tries_other_nodes_does_not_wait_until_the_node_knows_the_permissions() throws Exception {
        ofLeader.closeUntil(() -> false, Duration.ofHours(1));
        Metadata headers = new Metadata();
        headers.put(PermissionCheck.TRIES_OTHER_NODES, "true");

        Future<AcquireResponse> answer = acquire(leader, headers);

        await().atMost(Duration.ofSeconds(30)).until(answer::isDone);
        assertThat(outcome(answer)).isEqualTo("NO_LEADER");
    }

    @Test
    void a_node_in_doubt_refuses_stale_reads_but_reports_its_state_without_data() throws Exception {
        assertThat(outcome(acquire(leader, new Metadata()))).isEqualTo("granted");
        ofLeader.closeUntil(() -> false, Duration.ZERO);

        assertThatThrownBy(() -> leader.locks()
                        .listLocks(ListLocksRequest.newBuilder().setStale(true).build()))
                .hasMessageContaining("UNAVAILABLE")
                .hasMessageContaining("does not know the permissions");
        GetNodeStatusResponse status = ClusterServiceGrpc.newBlockingStub(leader.channel)
                .getNodeStatus(GetNodeStatusRequest.newBuilder().setDigest(true).build());
        assertThat(status.getNodeId()).isEqualTo("n1");
        assertThat(status.getDigest()).isEmpty();
        assertThat(status.getLeases()).isZero();
    }

    @Test
    void a_stale_read_is_judged_by_the_permissions_of_the_state_that_it_reads() throws Exception {
        Future<?> answer;
        // Keeps readers waiting, as the installation of a snapshot does.
        synchronized (follower.store) {
            answer = LockServiceGrpc.newFutureStub(follower.channel)
                    .listLocks(ListLocksRequest.newBuilder().setStale(true).build());
            await().until(() -> Thread.getAllStackTraces().keySet().stream()
                    .anyMatch(it -> it.getName().startsWith("holdfast-read") && it.getState() == Thread.State.BLOCKED));
            PermissionCases.change(follower, ofFollower, REQUIRE);
        }

        assertThatThrownBy(answer::get).hasMessageContaining("requires an access token");
    }

    @Test
    void a_call_that_was_opened_early_does_not_keep_a_removed_token() throws Exception {
        String token = new PermissionCases.Row(Permission.WATCH, false).token();
        CompletableFuture<String> outcome = new CompletableFuture<>();
        ClientCall<WatchRequest, WatchResponse> watch =
                leader.channel.newCall(WatchServiceGrpc.getWatchMethod(), CallOptions.DEFAULT);
        watch.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse message) {
                        outcome.complete("served");
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        outcome.complete(status.getDescription());
                    }
                },
                AccessControl.headers(token));
        watch.request(1);
        // The headers leave with the next call, which the node handles after them.
        assertThat(outcome(acquire(leader, new Metadata()))).isEqualTo("granted");

        PermissionCases.change(
                leader,
                ofLeader,
                ChangeAccessRequest.newBuilder()
                        .setRemoveToken(PermissionCases.token("p" + Permission.WATCH_VALUE + "-orders", token))
                        .build());
        ofLeader.recheckStreams();
        watch.sendMessage(WatchRequest.newBuilder().setPrefix("orders/").build());
        watch.halfClose();

        assertThat(outcome.get()).contains("the access token of the request is not valid");
    }
}
