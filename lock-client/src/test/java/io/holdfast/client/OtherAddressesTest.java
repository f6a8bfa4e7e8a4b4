package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.holdfast.client.internal.admin.ClusterSurvey;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ListMembersRequest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client reaches the nodes at other addresses than the members announce. The leader is n1. */
class OtherAddressesTest {
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    private final FakeClock clock = new FakeClock();
    private final FakeMembers nodes = new FakeMembers()
            .node("n1", 4)
            .node("n2", 4)
            .node("n3", 4)
            .alias("outside:1", "n1")
            .alias("outside:2", "n2")
            .alias("outside:3", "n3");
    private final Set<String> unreachable = ConcurrentHashMap.newKeySet();
    private final List<String> used = new CopyOnWriteArrayList<>();
    private final Endpoints network = new Endpoints() {
        @Override
        public Channel to(String endpoint) {
            used.add(endpoint);
            return nodes.to(unreachable.contains(endpoint) ? FakeMembers.DEAD : endpoint);
        }

        @Override
        public void close() {}
    };

    /** On a busy machine, the first call takes longer than the client waits for a status. */
    @BeforeEach
    void loadGrpcClasses() {
        var unused = router("n1:1").search().statusOf("n1:1", true, MAX_WAIT);
        used.clear();
    }

    @AfterEach
    void close() {
        nodes.close();
    }

    @Test
    void each_node_has_one_row_with_the_endpoint_that_answers() throws Exception {
        unreachable.addAll(List.of("n1:1", "n2:1", "n3:1"));
        Router router = router("outside:1", "outside:2", "outside:3");

        assertThat(rows(router)).containsExactly("n1 outside:1 []", "n2 outside:2 []", "n3 outside:3 []");
        assertThat(router.cluster().addresses().first()).isEqualTo("outside:1");
        assertThat(used).noneMatch(unreachable::contains);
    }

    @Test
    void members_without_an_endpoint_are_unknown_and_not_down() throws Exception {
        unreachable.addAll(List.of("n1:1", "n2:1", "n3:1"));
        Router router = router("outside:2");

        assertThat(rows(router))
                .containsExactly("n1 n1:1 [OTHER_ADDRESS]", "n2 outside:2 []", "n3 n3:1 [OTHER_ADDRESS]");
        assertThat(new ClusterSurvey(router, clock).withoutDigests().leader()).contains("n1");
    }

    @Test
    void members_are_down_if_a_running_one_answers_at_its_announced_address() throws Exception {
        unreachable.addAll(List.of("n1:1", "n3:1"));
        Router router = router("outside:2");

        assertThat(rows(router)).containsExactly("n1 n1:1 [UNREACHABLE]", "n2 outside:2 []", "n3 n3:1 [UNREACHABLE]");
        assertThat(new ClusterSurvey(router, clock).withoutDigests().leader()).isEmpty();
    }

    @Test
    void a_member_at_whose_address_another_one_answers_has_a_row() throws Exception {
        nodes.alias("n3:1", "n1");

        assertThat(rows(router("n1:1"))).containsExactly("n1 n1:1 []", "n2 n2:1 []", "n3 n3:1 [OTHER_ADDRESS]");
    }

    @Test
    void calls_move_to_the_leader_only_when_its_announced_address_has_answered() throws Exception {
        unreachable.addAll(List.of("n1:1", "n3:1"));
        Router router = router("outside:2");
        assertThat(addressAfterCall(router)).isIn("outside:2", "n2:1");

        unreachable.clear();

        await().until(() -> addressAfterCall(router), "n1:1"::equals);
    }

    @Test
    void the_announced_address_is_used_when_a_load_balancer_fails() throws Exception {
        Router router = router("outside:1");
        assertThat(addressAfterCall(router)).isEqualTo("outside:1");

        unreachable.add("outside:1");

        assertThat(addressAfterCall(router)).startsWith("n");
    }

    private String addressAfterCall(Router router) throws InterruptedException {
        clock.passMillis(5_000);
        var _ = router.call(ClusterServiceGrpc.getListMembersMethod(), ListMembersRequest.getDefaultInstance());
        return router.cluster().addresses().first();
    }

    private Router router(String... endpoints) {
        return new Router(List.of(endpoints), network, clock, Duration.ofSeconds(10));
    }

    private List<String> rows(Router router) throws InterruptedException {
        return new ClusterSurvey(router, clock)
                .withDigests().nodes().stream()
                        .map(node -> node.id() + " " + node.endpoint() + " "
                                + node.health().troubles().stream()
                                        .map(NodeTrouble::kind)
                                        .toList())
                        .toList();
    }
}
