package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.holdfast.client.FakeClock;
import io.holdfast.client.FakeMembers;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.admin.ClusterSurvey;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.TransferLeadershipRequest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client with endpoints of two clusters uses only one of them. */
class ClusterIdentityTest {
    private final FakeClock clock = new FakeClock();
    private final FakeMembers prod =
            new FakeMembers().node("n1", 40).node("n2", 40).alias("localhost:1", "n1");
    private final FakeMembers other = new FakeMembers().node("m1", 7);
    private final Endpoints both = new Endpoints() {
        @Override
        public Channel to(String endpoint) {
            return (endpoint.startsWith("m") ? other : prod)
                    .to(isDown && endpoint.equals("m1:1") ? "dead:1" : endpoint);
        }

        @Override
        public void close() {
            prod.close();
            other.close();
        }
    };
    private boolean isDown;

    ClusterIdentityTest() {
        prod.cluster = "prod";
        other.cluster = "local";
    }

    @AfterEach
    void close() {
        both.close();
    }

    private Router router(String... endpoints) {
        return new Router(List.of(endpoints), both, clock, Duration.ofSeconds(2));
    }

    private static void change(Router router) throws InterruptedException {
        var unused = router.call(
                ClusterServiceGrpc.getTransferLeadershipMethod(), TransferLeadershipRequest.getDefaultInstance());
    }

    @Test
    void endpoints_of_two_clusters_are_refused_before_the_first_request() {
        assertThatThrownBy(() -> change(router("n1:1", "m1:1")))
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessage("m1:1 belongs to cluster local, n1:1 to cluster prod: name the nodes of one cluster only");
        assertThatThrownBy(() -> change(router("m1:1", "n1:1")))
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessage("n1:1 belongs to cluster prod, m1:1 to cluster local: name the nodes of one cluster only");
        assertThat(prod.asked).isEmpty();
        assertThat(other.asked).isEmpty();
    }

    @Test
    void two_clusters_with_the_same_name_differ_by_their_members() {
        other.cluster = "prod";
        assertThatThrownBy(() -> change(router("n1:1", "m1:1")))
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessageStartingWith(
                        "m1:1 belongs to cluster prod with the members m1:1, n1:1 to cluster prod with");
    }

    @Test
    void the_status_of_two_clusters_is_refused() {
        assertThatThrownBy(() -> new ClusterSurvey(router("n1:1", "m1:1"), clock).withDigests())
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessageContaining("name the nodes of one cluster only");
    }

    @Test
    void an_endpoint_can_have_another_host_name_than_its_member() throws Exception {
        change(router("localhost:1", "n2:1"));
        change(router("n2:1", "localhost:1"));
        assertThat(prod.asked).hasSize(2);
    }

    @Test
    void a_node_of_another_cluster_that_starts_later_is_never_used() throws Exception {
        isDown = true;
        Router router = router("m1:1", "n1:1");
        change(router);
        isDown = false;
        for (int i = 0; i < 4; i++) {
            router.cluster().skip(router.cluster().target());
            change(router);
        }
        assertThat(other.asked).isEmpty();
        assertThat(router.cluster().endpoints()).doesNotContain("m1:1");
    }

    @Test
    void a_cluster_that_was_restored_under_another_name_is_accepted() throws Exception {
        Router router = router("n1:1", "n2:1");
        change(router);
        prod.cluster = "restored";
        for (int i = 0; i < 4; i++) {
            router.cluster().skip(router.cluster().target());
            change(router);
        }
        assertThat(prod.asked).hasSize(5);
    }
}
