package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.health.Trouble.Kind;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.disk.DiskState;
import io.holdfast.statemachine.ratis.ClusterProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests when a node is healthy, and how it describes its problems. */
class HealthRuleTest {
    private static final DiskState GOOD_DISK = new DiskState(1L << 40, 64 << 20, Duration.ZERO, Duration.ZERO);
    private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

    private boolean isStopping;
    private Cluster.View view = follower(Optional.of("n2"));
    private OptionalLong ageMillis = OptionalLong.of(40);
    private Optional<ClusterProgress> heard = Optional.of(new ClusterProgress(900, 900));
    private Optional<String> leaderFailure = Optional.empty();
    private Optional<Trouble> path = Optional.empty();
    private DiskState disk = GOOD_DISK;
    private Optional<String> snapshotFailure = Optional.empty();
    private Optional<Instant> certificateExpires = Optional.empty();
    private Duration certificateLifetime = Duration.ofDays(90);
    private List<Trouble> others = List.of();

    @Test
    void a_node_with_a_stalled_port_does_not_serve() {
        others = List.of(new Trouble(Kind.PORT_STALLED, "the etcd port"));

        assertNotServing(Kind.PORT_STALLED, "the etcd port");
    }

    @Test
    void a_follower_that_has_the_log_and_contact_with_its_leader_serves() {
        assertThat(health()).satisfies(it -> {
            assertThat(it.isServing()).isTrue();
            assertThat(it.leader()).hasValue("n2");
            assertThat(it.troubles()).isEmpty();
        });
    }

    @Test
    void a_node_that_is_stuck_at_the_beginning_of_the_log_does_not_serve() {
        ageMillis = OptionalLong.empty();
        heard = Optional.of(new ClusterProgress(900, -1));

        assertNotServing(Kind.CATCHING_UP, "the node is still catching up: it has applied log index 0 of 900");
    }

    @Test
    void a_node_that_is_far_behind_does_not_serve() {
        heard = Optional.of(new ClusterProgress(900, 700));
        assertThat(health().isServing()).as("a moment behind").isTrue();

        ageMillis = OptionalLong.of(5_001);
        assertNotServing(Kind.CATCHING_UP, "the node is still catching up: it has applied log index 700 of 900");
    }

    @Test
    void a_node_without_contact_to_the_cluster_does_not_serve() {
        ageMillis = OptionalLong.of(7_900);
        assertNotServing(Kind.OUT_OF_TOUCH, "the node has heard nothing from the cluster for 7 s");
        leaderFailure = Optional.of("the leader refuses");
        assertNotServing(Kind.OUT_OF_TOUCH, "the node has heard nothing from the cluster for 7 s: the leader refuses");

        view = follower(Optional.empty());
        assertNotServing(Kind.NO_LEADER, "no leader is known");
    }

    @Test
    void a_leader_serves_once_it_has_applied_the_log() {
        view = leader(false);
        assertNotServing(Kind.CATCHING_UP, "the node is still catching up");

        view = leader(true);
        assertThat(health().isServing()).isTrue();
    }

    @Test
    void a_node_that_stops_or_is_not_a_member_does_not_serve() {
        view = new Cluster.View(
                Cluster.Role.CANDIDATE, 0, Optional.empty(), false, List.of(), Optional.of("waits to be added"));
        assertNotServing(Kind.WAITING, "waits to be added");

        isStopping = true;
        assertNotServing(Kind.STOPPING, "the node is stopping");
    }

    @Test
    void a_disk_problem_is_described_in_words() {
        disk = new DiskState(0, 64 << 20, Duration.ZERO, Duration.ZERO);
        snapshotFailure = Optional.of("No space left on device");
        assertThat(health().isServing()).isTrue();
        assertThat(health().troubles())
                .containsExactly(
                        new Trouble(Kind.DISK_FULL, "the disk is full: 0 MiB are free"),
                        new Trouble(Kind.SNAPSHOT_FAILED, "the last snapshot failed: No space left on device"));

        disk = new DiskState(20 << 20, 64 << 20, Duration.ZERO, Duration.ZERO);
        assertThat(messages()).contains("the disk is nearly full: 20 MiB are free, and disk.reserve is 64 MiB");

        disk = new DiskState(1L << 40, 64 << 20, Duration.ZERO, Duration.ofMillis(2_345));
        assertThat(messages())
                .contains("the disk is slow: it took 2.345 s to write a log entry within the last minute");
    }

    @Test
    void a_leader_whose_disk_does_not_respond_does_not_serve() {
        disk = new DiskState(1L << 40, 0, Duration.ofSeconds(6), Duration.ofSeconds(6));
        assertThat(health().isServing()).as("others can commit").isTrue();

        view = leader(true);
        assertThat(health().isServing()).isFalse();
        assertThat(messages()).containsExactly("the disk has accepted no log entry for 6 s");
    }

    @Test
    void access_tokens_that_expire_soon_are_one_problem() {
        Instant end = NOW.plus(Duration.ofDays(3));

        assertThat(HealthRule.tokens(List.of(), NOW)).isEmpty();
        assertThat(HealthRule.tokens(List.of(end, end.plusSeconds(1)), NOW).map(Trouble::message))
                .contains("the first of 2 access tokens expires in 3 days, on 2026-03-04T12:00:00Z");
    }

    @Test
    void a_certificate_for_a_year_or_longer_is_reported_months_ahead() {
        certificateLifetime = Duration.ofDays(365);
        certificateExpires = Optional.of(NOW.plus(Duration.ofDays(92)));
        assertThat(messages()).isEmpty();
        certificateExpires = Optional.of(NOW.plus(Duration.ofDays(90)));
        assertThat(messages()).singleElement().asString().contains("expires in 90 days");

        certificateLifetime = Duration.ofDays(10_000);
        certificateExpires = Optional.of(NOW.plus(Duration.ofDays(181)));
        assertThat(messages()).isEmpty();
        certificateExpires = Optional.of(NOW.plus(Duration.ofDays(179)));
        assertThat(messages()).singleElement().asString().contains("expires in 179 days");
    }

    @Test
    void a_certificate_that_expires_soon_is_reported_as_a_problem() {
        certificateExpires = Optional.of(NOW.plus(Duration.ofDays(31)));
        assertThat(messages()).isEmpty();

        certificateExpires = Optional.of(NOW.plus(Duration.ofDays(3)));
        assertThat(messages()).containsExactly("the certificate expires in 3 days, on 2026-03-04T12:00:00Z");

        certificateExpires = Optional.of(NOW.minusSeconds(1));
        assertNotServing(Kind.CERTIFICATE_EXPIRES, "the certificate expired on 2026-03-01T11:59:59Z");
    }

    @Test
    void a_node_whose_requests_fail_does_not_serve_and_raft_explains_that_first() {
        path = Optional.of(new Trouble(Kind.REQUESTS_FAIL, "requests have failed"));
        assertNotServing(Kind.REQUESTS_FAIL, "requests have failed");

        view = follower(Optional.empty());
        assertNotServing(Kind.NO_LEADER, "no leader is known");
    }

    private void assertNotServing(Kind kind, String message) {
        assertThat(health().isServing()).isFalse();
        assertThat(health().troubles()).first().isEqualTo(new Trouble(kind, message));
    }

    private List<String> messages() {
        return health().troubles().stream().map(Trouble::message).toList();
    }

    private Health health() {
        return HealthRule.judge(
                "n1",
                new HealthRule.Observation(
                        isStopping,
                        view,
                        ageMillis,
                        heard,
                        leaderFailure,
                        path,
                        "/data",
                        disk,
                        snapshotFailure,
                        certificateExpires,
                        certificateLifetime,
                        others,
                        NOW));
    }

    private static Cluster.View follower(Optional<String> leader) {
        return new Cluster.View(Cluster.Role.FOLLOWER, 3, leader, false, List.of(), Optional.empty());
    }

    private static Cluster.View leader(boolean isReady) {
        return new Cluster.View(Cluster.Role.LEADER, 3, Optional.of("n1"), isReady, List.of(), Optional.empty());
    }
}
