package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.Replicas.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two real nodes with a round trip between them. Each entry needs the follower. */
class DistantFollowerIT {
    private final Map<String, DistantPort> ports = new HashMap<>();

    @TempDir
    Path folder;

    private Replicas replicas;
    private Replica leader;
    private DistantPort follower;
    private int locks;

    @BeforeEach
    void start() throws IOException {
        replicas = Replicas.of(folder, 2);
        for (String id : List.of("n1", "n2")) {
            DistantPort port = new DistantPort(replicas.config(id));
            ports.put(id, port);
            replicas.start(port.config(Duration.ofSeconds(2)), new Recorder());
        }
        replicas.commit(acquire("first", "a"));
        replicas.agreement();
        leader = replicas.leader();
        follower =
                Objects.requireNonNull(ports.get(replicas.followers().getFirst().id()));
    }

    @AfterEach
    void stop() throws IOException {
        replicas.close();
        for (DistantPort port : ports.values()) {
            port.close();
        }
    }

    /** Appends three entries, each when the follower has the one before. Repeats that until all are in flight. */
    private List<CompletableFuture<Boolean>> threeInFlight() {
        return await().atMost(PATIENCE)
                .until(
                        () -> {
                            List<CompletableFuture<Boolean>> results = new ArrayList<>();
                            for (int i = 0; i < 3; i++) {
                                int sent = follower.requests.get();
                                results.add(leader.node().append(replicas.entry(acquire("lock" + locks++, "a"))));
                                await().pollInterval(Duration.ofMillis(1))
                                        .atMost(PATIENCE)
                                        .until(() -> follower.requests.get() > sent);
                            }
                            return results;
                        },
                        results -> results.stream().noneMatch(CompletableFuture::isDone));
    }

    private void assertCommittedOnce(List<CompletableFuture<Boolean>> results) {
        assertThat(results)
                .allSatisfy(it -> assertThat(it).succeedsWithin(PATIENCE).isEqualTo(true));
        replicas.agreement();
        assertThat(replicas.followers().getFirst().recorder().entries).isEqualTo(leader.recorder().entries);
    }

    @Test
    void entries_and_rounds_of_heartbeats_do_not_wait_for_earlier_ones() {
        assertCommittedOnce(threeInFlight());

        assertThat(leader.node().roundTripNanos()).isGreaterThanOrEqualTo(DistantPort.ROUND_TRIP.toNanos());
        await().atMost(PATIENCE)
                .until(() -> replicas.followers().getFirst().node().forwardTripNanos()
                        >= 2 * DistantPort.ROUND_TRIP.toNanos());
        assertThat(List.of(leader.node().confirmLeadership(), leader.node().confirmLeadership()))
                .allSatisfy(it -> assertThat(it).succeedsWithin(PATIENCE).isEqualTo(true));
    }

    @Test
    void the_entries_in_flight_are_repeated_after_a_broken_connection() {
        List<CompletableFuture<Boolean>> results = threeInFlight();

        follower.reset();

        assertCommittedOnce(results);
    }

    @Test
    void the_reply_to_another_request_does_not_confirm_entries_whose_reply_was_lost() {
        follower.toLose.set(Integer.MAX_VALUE);
        int sent = follower.requests.get();
        CompletableFuture<Boolean> result = leader.node().append(replicas.entry(acquire("lost", "a")));

        // The replies to heartbeats still arrive.
        await().atMost(PATIENCE).until(() -> follower.requests.get() > sent + 1 || result.isDone());

        assertThat(result).isNotDone();
        follower.toLose.set(0);
        assertCommittedOnce(List.of(result));
    }
}
