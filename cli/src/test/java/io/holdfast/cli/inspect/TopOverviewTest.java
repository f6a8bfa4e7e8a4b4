package io.holdfast.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.output.TextTable;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.Holder;
import io.holdfast.client.LimitInfo;
import io.holdfast.client.LockInfo;
import io.holdfast.client.NodeHealth;
import io.holdfast.client.NodeTrouble;
import io.holdfast.client.Terms;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TopOverviewTest {
    private static final Terminal.Size SMALL = new Terminal.Size(80, 24);

    @Test
    void the_overview_fits_a_small_terminal_with_any_names() {
        List<LockInfo> locks = IntStream.rangeClosed(1, 50)
                .mapToObj(i -> lock("漢字/" + "long".repeat(i), "worker-" + "7".repeat(i), i, i))
                .toList();
        TopOverview overview = overview(status(true), locks, 0);

        assertThat(overview.text(Optional.empty(), SMALL).lines())
                .hasSizeBetween(20, 24)
                .allSatisfy(line -> assertThat(TextTable.width(line)).isLessThanOrEqualTo(80));
    }

    @Test
    void a_node_that_does_not_answer_is_named_with_what_to_do() {
        TopOverview overview = overview(status(false), List.of(), 0);

        assertThat(overview.text(Optional.empty(), SMALL))
                .contains("n2: connection refused", "n2 does not answer.", "unreachable", "no lock is held");
    }

    @Test
    void the_rate_follows_from_the_previous_overview() {
        TopOverview before = overview(status(true), List.of(), 0);
        TopOverview overview = overview(status(true, 6_000), List.of(), 2);

        assertThat(overview.text(Optional.of(before), SMALL)).contains(", 2,500 log entries per second");
    }

    @Test
    void locks_that_cannot_be_read_are_not_shown_as_none() {
        TopOverview refused = new TopOverview(
                status(true), List.of(), List.of(), List.of(), Optional.empty(), "denied", Instant.EPOCH);

        assertThat(refused.text(Optional.empty(), SMALL))
                .contains("denied", "not known")
                .doesNotContain("no lock is held", "no client waits");
        assertThat(refused.json().toString()).contains("\"longestHeld\":null,\"locksProblem\":\"denied\"");
    }

    @Test
    void one_entry_per_second_is_singular() {
        assertThat(overview(status(true, 1_001), List.of(), 1)
                        .text(Optional.of(overview(status(true), List.of(), 0)), SMALL))
                .contains(", 1 log entry per second");
    }

    @Test
    void a_python_holder_is_shown_by_its_host_instead_of_its_random_id() {
        Duration ttl = Duration.ofMinutes(1);
        Holder holder = new Holder(
                "a",
                "1IzKk+BzPdR0Yw5q3/8xTg==",
                false,
                "Python process batch-7 4242",
                1,
                1,
                ttl,
                ttl,
                ttl,
                Terms.PLAIN,
                Optional.empty(),
                "Python process batch-7 4242",
                Optional.empty(),
                false);
        LockInfo lock = new LockInfo("a", "EXCLUSIVE", List.of(holder), 1, List.of(), 0, 0, 0, Duration.ZERO);

        assertThat(overview(status(true), List.of(lock), 0).text(Optional.empty(), SMALL))
                .contains("batch-7 4242");
    }

    private static TopOverview overview(ClusterStatus status, List<LockInfo> locks, int second) {
        List<LimitInfo> limits = List.of(new LimitInfo(
                "locks", 100, 100, 100, OptionalInt.of(locks.size()), Optional.empty(), Optional.empty()));
        return new TopOverview(status, limits, locks, locks, Optional.empty(), "", Instant.ofEpochSecond(second));
    }

    private static LockInfo lock(String name, String owner, int waiters, int heldSeconds) {
        Duration held = Duration.ofSeconds(heldSeconds);
        Duration ttl = Duration.ofMinutes(1);
        Holder holder = new Holder(
                name,
                owner,
                false,
                "",
                1,
                1,
                ttl,
                held,
                ttl,
                Terms.PLAIN,
                Optional.empty(),
                "",
                Optional.empty(),
                false);
        return new LockInfo(name, "EXCLUSIVE", List.of(holder), 1, List.of(), waiters, 0, 0, Duration.ZERO);
    }

    private static ClusterStatus status(boolean isComplete) {
        return status(isComplete, 1_000);
    }

    private static ClusterStatus status(boolean isComplete, long index) {
        NodeHealth down = new NodeHealth(false, List.of(new NodeTrouble("CONNECTION_REFUSED", "connection refused")));
        String second = "10.0.0.2:7401";
        return new ClusterStatus(
                "test",
                Optional.of("n1"),
                3,
                List.of(
                        node("n1", "LEADER", index),
                        isComplete
                                ? node("n2", "FOLLOWER", index)
                                : new ClusterStatus.Node(
                                        "n2",
                                        second,
                                        "UNKNOWN",
                                        false,
                                        -1,
                                        "",
                                        0,
                                        "",
                                        0,
                                        0,
                                        "",
                                        down,
                                        Optional.empty()),
                        node("n3", "FOLLOWER", index)),
                "",
                0);
    }

    private static ClusterStatus.Node node(String id, String role, long index) {
        return new ClusterStatus.Node(
                id,
                "10.0.0.1:7401",
                role,
                true,
                index,
                "",
                3,
                "",
                4,
                4,
                "",
                new NodeHealth(true, List.of()),
                Optional.empty());
    }
}
