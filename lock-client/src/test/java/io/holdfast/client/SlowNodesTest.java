package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.holdfast.client.internal.admin.ClusterSurvey;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.spi.Endpoints;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The status of a cluster waits for a slow node as long as the timeout of the client allows. The leader is n1. */
class SlowNodesTest {
    private static final Duration SLOW = Duration.ofSeconds(20);

    private final FakeClock clock = new FakeClock();
    private final FakeMembers nodes =
            new FakeMembers().node("n1", 4).node("n2", 4).node("n3", 4);

    @AfterEach
    void close() {
        nodes.close();
    }

    @Test
    void slow_nodes_answer_within_a_long_timeout() throws Exception {
        ClusterStatus status = status(Duration.ofSeconds(45), Map.of("n1:1", SLOW, "n2:1", SLOW, "n3:1", SLOW));

        assertThat(status.nodes()).hasSize(3).allMatch(ClusterStatus.Node::isReachable);
        assertThat(status.leader()).contains("n1");
    }

    @Test
    void a_leader_that_is_too_slow_is_known_from_the_followers_that_serve() throws Exception {
        ClusterStatus status = status(Duration.ofSeconds(10), Map.of("n1:1", SLOW));

        assertThat(status.nodes().get(0).health().troubles())
                .extracting(NodeTrouble::kind)
                .containsExactly("NO_ANSWER");
        assertThat(status.leader()).contains("n1");
    }

    @Test
    void a_backup_finds_a_node_although_all_are_slow() throws Exception {
        ClusterSurvey survey = survey(Duration.ofSeconds(45), Map.of("n1:1", SLOW, "n2:1", SLOW, "n3:1", SLOW));

        assertThat(survey.endpointForBackup()).isIn("n2:1", "n3:1");
    }

    private ClusterStatus status(Duration timeout, Map<String, Duration> needed) throws InterruptedException {
        return survey(timeout, needed).withDigests();
    }

    /** A call fails at once if its deadline is shorter than the time that its node needs. Others have no deadline. */
    private ClusterSurvey survey(Duration timeout, Map<String, Duration> needed) {
        Endpoints network = new Endpoints() {
            @Override
            public Channel to(String endpoint) {
                return ClientInterceptors.intercept(nodes.to(endpoint), new ClientInterceptor() {
                    @Override
                    public <Q, A> ClientCall<Q, A> interceptCall(
                            MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
                        long left =
                                Objects.requireNonNull(options.getDeadline()).timeRemaining(TimeUnit.SECONDS);
                        boolean isLate = needed.containsKey(endpoint)
                                && left < needed.get(endpoint).toSeconds();
                        return next.newCall(
                                method,
                                isLate ? options.withDeadlineAfter(-1, TimeUnit.SECONDS) : options.withDeadline(null));
                    }
                });
            }

            @Override
            public void close() {}
        };
        return new ClusterSurvey(new Router(List.of("n1:1", "n2:1", "n3:1"), network, clock, timeout), clock);
    }
}
