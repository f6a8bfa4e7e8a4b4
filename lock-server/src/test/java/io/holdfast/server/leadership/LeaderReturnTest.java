package io.holdfast.server.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderReturnTest {
    private static final Map<String, Integer> PRIORITIES = Map.of("near", 2, "also-near", 2, "nearer", 3, "far", 0);

    @TempDir
    Path folder;

    private long now;
    private int requests;
    private String leader = "far";
    private boolean isServing = true;
    private List<Trouble> troubles = List.of();
    private Optional<String> refusal = Optional.empty();
    private LeaderReturn node;

    @BeforeEach
    void startProcess() {
        node = new LeaderReturn(
                folder,
                Duration.ofMinutes(1),
                id -> PRIORITIES.getOrDefault(id, 0),
                () -> {
                    requests++;
                    leader = refusal.isEmpty() ? "near" : leader;
                    return CompletableFuture.completedFuture(refusal);
                },
                Runnable::run,
                () -> now);
    }

    @Test
    void a_node_asks_after_it_has_been_healthy_for_the_whole_delay() {
        pass(59);
        isServing = false;
        pass(1);
        isServing = true;
        pass(59);
        assertThat(requests).isZero();

        pass(1);

        assertThat(requests).isEqualTo(1);
    }

    @Test
    void it_leaves_a_leader_with_the_same_or_a_higher_priority_alone() {
        for (String other : List.of("also-near", "nearer")) {
            leader = other;
            pass(600);
        }

        assertThat(requests).isZero();
    }

    @Test
    void a_node_with_a_bad_disk_does_not_ask() {
        troubles = List.of(new Trouble(Trouble.Kind.DISK_NEARLY_FULL, "full"));

        pass(600);

        assertThat(requests).isZero();
    }

    @Test
    void a_node_that_crashes_every_ten_minutes_gets_the_leadership_twice_in_a_day() {
        for (int i = 0; i < 144; i++) {
            pass(600);
            crash();
        }

        assertThat(requests).isEqualTo(2);
    }

    @Test
    void a_long_leadership_and_a_planned_stop_each_restore_the_first_delay() {
        pass(61 + LeaderReturn.STABLE_LEADER.toSeconds());
        crash();
        pass(60);
        assertThat(requests).isEqualTo(2);

        node.forget();
        crash();
        pass(60);
        assertThat(requests).isEqualTo(3);
    }

    @Test
    void a_refused_request_does_not_lengthen_the_delay_also_after_a_crash() {
        refusal = Optional.of("near cannot reach the Raft port of other");
        pass(180);
        assertThat(requests).isEqualTo(3);

        crash();
        pass(60);

        assertThat(requests).isEqualTo(4);
    }

    @Test
    void the_status_has_the_next_attempt_and_what_stands_in_its_way() {
        refusal = Optional.of("a cause");
        pass(15);
        assertThat(node.status(health()))
                .isEqualTo(new PriorityStatus(2, Optional.of(Duration.ofSeconds(45)), Optional.empty()));

        pass(55);
        assertThat(node.status(health()).nextAttempt()).contains(Duration.ofSeconds(50));
        assertThat(node.status(health()).obstacle()).contains("its last attempt has failed: a cause");

        troubles = List.of(new Trouble(Trouble.Kind.DISK_SLOW, "the disk is slow"));
        pass(1);
        assertThat(node.status(health()).obstacle()).contains("it is not healthy: the disk is slow");

        troubles = List.of();
        refusal = Optional.empty();
        pass(61);
        assertThat(node.status(health())).isEqualTo(new PriorityStatus(2, Optional.empty(), Optional.empty()));

        leader = "far";
        assertThat(node.status(health()).nextAttempt()).contains(Duration.ofMinutes(4));
    }

    private Health health() {
        return new Health("near", isServing, Optional.of(leader), troubles);
    }

    private void crash() {
        leader = "far";
        startProcess();
    }

    private void pass(long seconds) {
        for (long i = 0; i < seconds; i++) {
            now += 1_000_000_000L;
            node.poll(health());
        }
    }
}
