package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.members.LogProgress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderWatchIT {
    @TempDir
    Path folder;

    @Test
    void an_election_starts_without_a_timeout_when_the_process_of_the_leader_has_ended() throws Exception {
        try (Replicas replicas = Replicas.of(folder, 3).withLongElectionTimeout("n2", "n3")) {
            replicas.startAll();
            replicas.lead("n1");
            Replica first = replicas.get("n1");
            replicas.commit();
            replicas.agreement();
            replicas.all().forEach(it -> it.node().poll());

            replicas.stop(first);

            await().pollInterval(Duration.ofMillis(50)).atMost(PATIENCE).until(() -> {
                replicas.all().forEach(it -> it.node().poll());
                return replicas.all().stream().anyMatch(it -> it.recorder().leads());
            });
        }
    }

    @Test
    void a_failed_election_is_repeated_without_a_timeout() throws Exception {
        try (Replicas replicas = Replicas.of(folder, 3).withLongElectionTimeout("n2", "n3")) {
            replicas.startAll();
            replicas.lead("n1");
            replicas.commit();
            replicas.agreement();
            Replica survivor = replicas.get("n2");
            long term = survivor.node().status().term();

            replicas.stopLater(List.of(replicas.get("n1"), replicas.get("n3"))).join();
            await("the first election has failed").atMost(PATIENCE).until(() -> {
                survivor.node().poll();
                RaftStatus status = survivor.node().status();
                return status.term() > term && status.role() == RaftStatus.Role.FOLLOWER;
            });
            replicas.start("n3");

            await().atMost(PATIENCE).until(() -> survivor.recorder().leads());
        }
    }

    @Test
    void an_election_gets_more_time_if_the_election_timeout_is_longer() {
        assertThat(LeaderWatch.retryDelayMillis(Duration.ofMillis(50))).isBetween(150L, 300L);
        assertThat(LeaderWatch.retryDelayMillis(Duration.ofMillis(500))).isBetween(150L, 300L);
        assertThat(LeaderWatch.retryDelayMillis(Duration.ofSeconds(3))).isBetween(900L, 1_800L);
    }

    @Test
    void the_follower_with_the_newer_log_is_the_first_candidate() {
        LogProgress older = caughtUp(2, 7);

        assertThat(LeaderWatch.isEarlierCandidate("n3", caughtUp(2, 8), "n2", older))
                .isTrue();
        assertThat(LeaderWatch.isEarlierCandidate("n3", caughtUp(3, 5), "n2", older))
                .isTrue();
        assertThat(LeaderWatch.isEarlierCandidate("n2", older, "n3", caughtUp(2, 8)))
                .isFalse();
    }

    @Test
    void the_ids_decide_if_the_logs_are_equal_or_unknown() {
        LogProgress entry = caughtUp(2, 7);

        assertThat(LeaderWatch.isEarlierCandidate("n2", entry, "n3", entry)).isTrue();
        assertThat(LeaderWatch.isEarlierCandidate("n3", entry, "n2", entry)).isFalse();
        assertThat(LeaderWatch.isEarlierCandidate("n2", null, "n3", entry)).isTrue();
        assertThat(LeaderWatch.isEarlierCandidate("n3", null, "n2", entry)).isFalse();
    }

    @Test
    void followers_report_their_last_log_entry_without_a_leader() throws Exception {
        try (Replicas replicas = Replicas.of(folder, 3).withLongElectionTimeout("n2", "n3")) {
            replicas.startAll();
            replicas.lead("n1");
            replicas.commit();
            replicas.commit();
            long committed = replicas.leader().appliedIndex();
            replicas.agreement();
            replicas.stop(replicas.get("n1"));

            Map<String, LogProgress> entries = replicas.get("n2")
                    .node()
                    .newProbe()
                    .progress(RaftSettings.group(replicas.config("n2")).getPeers(), PATIENCE);

            assertThat(entries).containsOnlyKeys("n2", "n3");
            assertThat(entries.values())
                    .allMatch(it -> it.lastEntry().getIndex() >= committed && it.appliedIndex() >= committed - 1);
        }
    }

    @Test
    void a_follower_that_still_replays_its_log_comes_last_unless_its_log_is_newer() {
        LogProgress replaying = new LogProgress(TermIndex.valueOf(2, 9_000), 100);

        assertThat(LeaderWatch.isEarlierCandidate("n2", replaying, "n3", caughtUp(2, 9_000)))
                .isFalse();
        assertThat(LeaderWatch.isEarlierCandidate("n3", caughtUp(2, 9_000), "n2", replaying))
                .isTrue();
        assertThat(LeaderWatch.isEarlierCandidate("n3", replaying, "n2", caughtUp(2, 8_999)))
                .isTrue();
    }

    private static LogProgress caughtUp(long term, long index) {
        return new LogProgress(TermIndex.valueOf(term, index), index - 1);
    }
}
