package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.Status;
import io.holdfast.client.FakeClock;
import io.holdfast.client.FakeMembers;
import io.holdfast.client.HoldfastException;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ListMembersRequest;
import io.holdfast.v1.TransferLeadershipRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The members change while a client is in use. */
class RouterMembersTest {
    private final FakeClock clock = new FakeClock();
    private final FakeMembers nodes =
            new FakeMembers().node("n1", 40).node("n2", 42).node("n3", 41);
    private final Router router = new Router(List.of("n1:1"), nodes, clock, Duration.ofSeconds(2));

    @AfterEach
    void close() {
        router.close();
    }

    @Test
    void a_busy_client_notices_new_and_removed_members() throws Exception {
        call();
        assertThat(router.cluster().addresses().endpoints()).containsExactly("n1:1", "n2:1", "n3:1");

        nodes.members.removeIf(member -> member.getNodeId().equals("n2"));
        call();
        assertThat(router.cluster().addresses().endpoints()).contains("n2:1");
        clock.passMillis(5_000);
        call();
        await().untilAsserted(() ->
                assertThat(router.cluster().addresses().endpoints()).containsExactly("n1:1", "n3:1"));
    }

    @Test
    void the_lease_time_does_not_come_from_a_node_that_is_catching_up() throws Exception {
        nodes.isCatchingUp = true;

        assertThat(router.leaseTime(router.timeout())).isEqualTo(FakeMembers.LEASE_TIME_OF_LEADER);
    }

    @Test
    void configured_endpoints_stay_even_if_they_are_not_members() throws Exception {
        nodes.members.removeIf(member -> member.getNodeId().equals("n1"));
        clock.passMillis(5_000);
        call();

        await().untilAsserted(() ->
                assertThat(router.cluster().addresses().endpoints()).containsExactly("n1:1", "n2:1", "n3:1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"dead:1 n1:1", "n1:1 dead:1"})
    void calls_with_time_for_one_attempt_do_not_all_use_the_same_dead_node(String given) throws Exception {
        try (Router router = new Router(List.of(given.split(" ")), nodes, clock, Duration.ofSeconds(2))) {
            await().until(() -> isAnswered(router));
        }
    }

    @Test
    void a_process_that_was_frozen_during_a_call_repeats_it() throws Exception {
        nodes.onAsked = what -> clock.passMillis(nodes.asked.size() == 1 ? 15_000 : 0);
        nodes.failures.add(Status.DEADLINE_EXCEEDED.asRuntimeException());

        var unused = router.call(
                ClusterServiceGrpc.getTransferLeadershipMethod(), TransferLeadershipRequest.getDefaultInstance());

        assertThat(nodes.asked).hasSize(2);
    }

    @Test
    void a_node_that_is_slow_for_a_while_is_given_more_time() throws Exception {
        List<Long> limits = new ArrayList<>();
        nodes.onAsked = what -> {
            limits.add(Context.current().getDeadline().timeRemaining(TimeUnit.MILLISECONDS));
            clock.passMillis(1_000);
        };
        try (Router router = new Router(List.of("n1:1"), nodes, clock, Duration.ofMinutes(1))) {
            for (int i = 0; i < 50; i++) {
                var unused = router.call(
                        ClusterServiceGrpc.getTransferLeadershipMethod(),
                        TransferLeadershipRequest.getDefaultInstance());
            }
        }
        assertThat(limits.get(0)).isLessThanOrEqualTo(1_000);
        assertThat(limits.get(limits.size() - 1)).isBetween(2_000L, 4_000L);
    }

    private static boolean isAnswered(Router router) throws InterruptedException {
        try {
            var unused = router.call(
                    ClusterServiceGrpc.getListMembersMethod(),
                    ListMembersRequest.getDefaultInstance(),
                    0,
                    Duration.ofNanos(1));
            return true;
        } catch (HoldfastException.Unavailable e) {
            return false;
        }
    }

    private void call() throws InterruptedException {
        var unused = router.call(ClusterServiceGrpc.getListMembersMethod(), ListMembersRequest.getDefaultInstance());
    }
}
