package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FencingToken;
import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Runs three real nodes in one JVM.
 *
 * <p>A node whose log is still empty does not count for an election, because it may have lost its data. So tests that
 * stop a node wait for the agreement of all nodes first.
 */
@Order(1) // it takes longest
@Execution(ExecutionMode.CONCURRENT) // each test has its own nodes
class RaftNodeIT {
    @TempDir
    Path folder;

    private Replicas replicas;

    @BeforeEach
    void startThree() throws IOException {
        replicas = Replicas.start(folder, 3);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    @Test
    void a_committed_acquire_gives_all_nodes_the_same_state() throws Exception {
        Replica leader = replicas.leader();

        assertThat(get(leader.node().append(replicas.entry(acquire("orders/42", "a")))))
                .isTrue();

        // The listener is called before the future completes.
        assertThat(leader.recorder().applied).hasSize(1);
        assertThat(leader.recorder().applied.get(0).outcomes()).singleElement().isInstanceOf(Outcome.Granted.class);
        replicas.agreement();
        long index = leader.appliedIndex();
        assertThat(replicas.all()).allSatisfy(replica -> {
            assertThat(replica.tokenOf("orders/42")).contains(new FencingToken(index * FencingToken.PER_ENTRY));
            assertThat(replica.recorder().entries).isEqualTo(leader.recorder().entries);
            assertThat(replica.recorder().applied).isEqualTo(leader.recorder().applied);
        });
    }

    @Test
    void only_a_leader_with_a_majority_confirms_its_leadership_and_writes_nothing_for_it() throws Exception {
        replicas.commit(acquire("a", "x"));
        replicas.agreement();
        // An election in between writes an entry.
        await().atMost(Replicas.PATIENCE).ignoreExceptions().until(() -> {
            RaftNode node = replicas.leader().node();
            long before = node.status().commitIndex();
            return node.confirmLeadership().get(5, TimeUnit.SECONDS)
                    && node.status().commitIndex() == before;
        });
        Replica leader = replicas.leader();
        List<Replica> followers =
                replicas.all().stream().filter(it -> !it.equals(leader)).toList();

        replicas.stopLater(followers).join();
        CompletableFuture<Boolean> alone = leader.node().confirmLeadership();
        await().atMost(Replicas.PATIENCE).until(() -> !leader.recorder().leads());

        assertThat(alone.getNow(false)).isFalse();
        assertThat(leader.node().confirmLeadership()).isCompletedWithValue(false);
    }

    @Test
    void only_another_member_in_the_term_of_the_leader_confirms_a_read_with_it() throws Exception {
        replicas.commit(acquire("a", "x"));
        replicas.agreement();
        // An election in between starts the check again.
        await().atMost(Replicas.PATIENCE).untilAsserted(() -> {
            RaftNode leader = replicas.leader().node();
            RaftStatus status = leader.status();
            String leaderId = status.leaderId().orElse("");
            String followerId = status.members().stream()
                    .map(it -> it.nodeId())
                    .filter(id -> !id.equals(leaderId))
                    .findFirst()
                    .orElseThrow();

            assertThat(leader.readIndexFor(followerId, status.term())).hasValue(status.commitIndex());
            assertThat(leader.readIndexFor(followerId, status.term() + 1)).isEmpty();
            assertThat(leader.readIndexFor(followerId, status.term() - 1)).isEmpty();
            assertThat(leader.readIndexFor(leaderId, status.term())).isEmpty();
            assertThat(leader.readIndexFor("stranger", status.term())).isEmpty();
            assertThat(replicas.all())
                    .filteredOn(it ->
                            it.node().readIndexFor(leaderId, status.term()).isPresent())
                    .isEmpty();
            assertThat(leader.status().term()).isEqualTo(status.term());
        });
    }

    /** Without it, a follower of version 0.5.0 or earlier never becomes ready. */
    @Test
    void each_follower_gets_the_commit_info_of_the_leader() throws Exception {
        replicas.commit(acquire("a", "x"));
        Replica leader = replicas.leader();
        long committed = leader.node().status().commitIndex();

        for (Replica replica : replicas.all()) {
            RaftServer.Division ratis = replica.machine()
                    .getServer()
                    .join()
                    .getDivision(RaftSettings.groupId(replicas.config(replica.id())));
            await().atMost(Replicas.PATIENCE)
                    .untilAsserted(() -> assertThat(ratis.getCommitInfos())
                            .anyMatch(
                                    it -> it.getServer().getId().toStringUtf8().equals(leader.id())
                                            && it.getCommitIndex() >= committed));
        }
    }

    @Test
    void after_a_leader_change_tokens_continue_to_grow() throws IOException {
        Replica first = replicas.leader();
        replicas.commit(acquire("a", "x"));
        FencingToken before = first.tokenOf("a").orElseThrow();

        replicas.agreement();
        replicas.stop(first);
        replicas.commit(acquire("b", "x"));

        Replica second = replicas.leader();
        assertThat(second.tokenOf("a")).contains(before);
        assertThat(second.tokenOf("b").orElseThrow()).isGreaterThan(before);
        assertThat(second.recorder().termsLed.get(0))
                .isGreaterThan(first.recorder().termsLed.get(0));
        replicas.agreement();
        assertThat(first.recorder().leads()).isFalse();
        assertThat(first.recorder().fatal).isEmpty();
    }

    @Test
    void a_restart_of_all_nodes_restores_the_state() throws IOException {
        for (int i = 0; i < 20; i++) {
            replicas.commit(acquire("lock-" + i, "x"), acquire("lock-" + i, "y"));
        }
        String before = replicas.agreement();
        List<Long> indexes = replicas.leader().recorder().indexes();

        replicas.stopAll();
        replicas.startAll();
        replicas.leader();

        assertThat(replicas.agreement()).isEqualTo(before);
        assertThat(replicas.all())
                .allSatisfy(replica -> assertThat(replica.recorder().indexes()).isEqualTo(indexes));
        replicas.commit(acquire("lock-20", "x"));
        replicas.agreement();
    }

    @Test
    void a_node_that_was_stopped_catches_up() throws IOException {
        replicas.commit(acquire("lock-0", "x"));
        replicas.agreement();
        Replica stopped = replicas.followers().get(0);
        replicas.stop(stopped);
        for (int i = 1; i < 10; i++) {
            replicas.commit(acquire("lock-" + i, "x"));
        }

        Replica back = replicas.start(stopped.id());
        replicas.agreement();

        assertThat(back.recorder().entries).hasSize(10);
    }

    @Test
    void the_leader_role_is_transferred_to_the_given_member() {
        Replica leader = replicas.leader();
        Replica successor = replicas.followers().get(1);

        assertThat(leader.node().transferLeadership(successor.id(), PATIENCE).isDone())
                .isTrue();

        await().atMost(PATIENCE).until(() -> successor.recorder().leads());
        assertThat(leader.recorder().leads()).isFalse();
        replicas.commit(acquire("a", "x"));
        assertThat(successor
                        .node()
                        .transferLeadership("n99", Duration.ofMillis(500))
                        .isDone())
                .isFalse();
        assertThat(leader.node().transferLeadership(PATIENCE).isDone()).isFalse(); // it is no longer the leader
    }

    @Test
    void the_leader_role_is_transferred_to_a_running_member() throws IOException {
        replicas.commit(acquire("first", "x"));
        replicas.agreement();
        replicas.stop(replicas.followers().get(0));
        Replica leader = replicas.leader();

        assertThat(leader.node().transferLeadership(PATIENCE).isDone()).isTrue();

        assertThat(replicas.leader()).isNotSameAs(leader);
        replicas.commit(acquire("a", "x"));
    }

    @Test
    void a_follower_does_not_append_entries() throws Exception {
        Replica follower = replicas.followers().get(0);

        assertThat(get(follower.node().append(replicas.entry(acquire("a", "x")))))
                .isFalse();

        replicas.commit();
        replicas.agreement();
        assertThat(follower.tokenOf("a")).isEmpty();
        assertThat(follower.recorder().entries).hasSize(1);
    }

    @Test
    void the_result_of_an_entry_without_a_majority_is_unknown() throws Exception {
        Replica leader = replicas.leader();
        CompletableFuture<Void> stopped = replicas.stopLater(replicas.followers());

        // There is always an entry in progress, so one of them gets no majority. Then the leader gives up its role.
        assertThatThrownBy(() -> appendUntilRefused(leader)).isInstanceOf(ExecutionException.class);
        stopped.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        int known = leader.recorder().entries.size();
        await().atMost(PATIENCE).until(() -> !leader.recorder().leads());
        assertThat(get(leader.node().append(replicas.entry()))).isFalse();
        assertThat(leader.recorder().entries).hasSize(known);

        // The next leader decides whether the entry is committed, for all nodes.
        replicas.startAllBut(leader.id());
        replicas.commit();
        replicas.agreement();
        assertThat(leader.recorder().entries).hasSizeBetween(known + 1, known + 2);
    }

    private void appendUntilRefused(Replica leader) throws Exception {
        boolean committed;
        do {
            committed = get(leader.node().append(replicas.entry()));
        } while (committed);
    }

    @Test
    void the_log_of_an_idle_cluster_does_not_grow() {
        replicas.commit(acquire("a", "x"));
        replicas.agreement();

        // On a busy machine there can be an election, which adds an entry. So this waits for two seconds without one.
        AtomicReference<List<Long>> last = new AtomicReference<>(List.of());
        await().during(Duration.ofSeconds(2)).atMost(PATIENCE).until(() -> {
            List<Long> now = commitIndexes();
            return last.getAndSet(now).equals(now);
        });
    }

    @Test
    void the_status_contains_the_leader_and_the_members_with_their_addresses() throws IOException {
        Replica leader = replicas.leader();
        replicas.commit(acquire("a", "x"));
        replicas.agreement();

        RaftStatus status = leader.node().status();

        assertThat(status.role()).isEqualTo(RaftStatus.Role.LEADER);
        assertThat(status.isLeaderReady()).isTrue();
        assertThat(status.leaderId()).contains(leader.id());
        assertThat(leader.recorder().termsLed).containsExactly(status.term());
        // An election during the test adds entries without commands, which the lock table does not see.
        await().atMost(PATIENCE).untilAsserted(() -> {
            RaftStatus now = leader.node().status();
            assertThat(now.appliedIndex()).isEqualTo(now.commitIndex()).isGreaterThanOrEqualTo(leader.appliedIndex());
        });
        assertThat(status.members()).isEqualTo(replicas.config("n1").members());
        RaftStatus followers = replicas.followers().get(0).node().status();
        assertThat(followers.role()).isEqualTo(RaftStatus.Role.FOLLOWER);
        assertThat(followers.isLeaderReady()).isFalse();
        assertThat(followers.leaderId()).isEqualTo(Optional.of(leader.id()));
    }

    private List<Long> commitIndexes() {
        return replicas.all().stream()
                .map(replica -> {
                    try {
                        return replica.node().status().commitIndex();
                    } catch (IOException e) {
                        throw new IllegalStateException(e);
                    }
                })
                .toList();
    }

    private static boolean get(CompletableFuture<Boolean> fate) throws Exception {
        return fate.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }
}
