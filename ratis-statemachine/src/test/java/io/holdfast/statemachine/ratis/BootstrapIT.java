package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.members.MembershipResult;
import io.holdfast.statemachine.ratis.members.RemovedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts nodes without data, and removes nodes from a cluster. */
@Tag("faults")
class BootstrapIT {
    @TempDir
    Path folder;

    private final List<Replicas> clusters = new ArrayList<>();

    @AfterEach
    void stop() {
        clusters.forEach(Replicas::close);
    }

    @Test
    void the_members_can_be_corrected_before_the_first_election() throws IOException {
        Replicas replicas = of(1);
        RaftNodeConfig alone = replicas.config("n1");
        RaftNodeConfig wrong = Replicas.config(
                alone.cluster(), "n1", List.of(alone.self(), Replicas.members(2).getLast()), alone.folder());
        RaftNode.startUnchecked(wrong, new LockStateMachine(new Recorder(), new Recorder()), RaftSettings.group(wrong))
                .close();

        replicas.start("n1");

        replicas.commit(acquire("a", "x"));
        assertThat(replicas.leader().node().members()).hasSize(1);
    }

    @Test
    void a_new_cluster_starts_only_when_all_members_run() throws IOException {
        Replicas replicas = of(3);

        replicas.start("n1");
        replicas.start("n2");
        replicas.awaitWaiting("n1", "missing: n3 (n3 does not answer: Connection refused");
        replicas.awaitWaiting("n2", "missing: n3");
        replicas.start("n3");

        replicas.commit(acquire("a", "x"));
        replicas.agreement();
        assertThat(replicas.all()).allSatisfy(replica -> {
            assertThat(replica.node().waiting()).isEmpty();
            assertThat(replica.node().members()).hasSize(3);
        });
    }

    @Test
    void a_data_folder_with_a_comma_in_its_path_is_refused() {
        try (Replicas replicas = Replicas.of(folder.resolve("a,b"), 1)) {
            assertThatThrownBy(() -> replicas.start("n1")).hasMessageContaining("must not contain a comma");
        }
    }

    @Test
    void a_member_that_lost_its_disk_rejoins_by_itself_with_the_same_state() throws IOException {
        Replicas replicas = of(3);
        replicas.startAll();
        replicas.commit(acquire("a", "x"));
        Replica lost = replicas.followers().get(0);
        replicas.stop(lost);
        replicas.wipe(lost.id());

        replicas.start(lost.id());
        replicas.commit(acquire("b", "x"));

        await().atMost(PATIENCE)
                .until(() -> replicas.get(lost.id()).node().waiting().isEmpty());
        replicas.agreement();
        assertThat(replicas.leader().node().members()).hasSize(3);
        assertThat(replicas.get(lost.id()).recorder().fatal).isEmpty();
    }

    /**
     * One of the two others was stopped when the entry was committed. With the vote of the node that lost the entry it
     * could become the leader without it.
     */
    @Test
    void a_member_that_lost_its_disk_does_not_vote_for_one_that_is_behind() throws IOException {
        Replicas replicas = of(3);
        replicas.startAll();
        replicas.commit(acquire("z", "x"));
        replicas.agreement();
        Replica leader = replicas.leader();
        Replica behind = replicas.followers().get(0);
        Replica lost = replicas.followers().get(1);
        replicas.stop(behind);
        replicas.commit(acquire("a", "x"));
        replicas.stopAll();
        replicas.wipe(lost.id());

        replicas.start(lost.id());
        replicas.start(behind.id());
        replicas.awaitWaiting(lost.id(), "though it is a member: it waits for a leader");
        assertThat(replicas.all()).noneMatch(replica -> replica.recorder().leads());
        replicas.start(leader.id());

        await().atMost(PATIENCE)
                .until(() -> replicas.get(lost.id()).node().waiting().isEmpty());
        replicas.agreement();
        assertThat(replicas.all())
                .allSatisfy(replica -> assertThat(replica.tokenOf("a")).isPresent());
    }

    @Test
    void a_removed_member_reports_its_removal_and_does_not_start_again() throws IOException {
        Replicas replicas = of(3);
        replicas.startAll();
        Replica removed = replicas.followers().get(0);

        assertThat(replicas.leader().node().removeMember(removed.id(), PATIENCE))
                .isInstanceOf(MembershipResult.Done.class);

        assertReportsRemoval(removed);
        replicas.stop(removed);
        assertThatThrownBy(() -> replicas.start(removed.id()))
                .isInstanceOf(RemovedException.class)
                .hasMessageStartingWith("Node " + removed.id() + " was removed from cluster test. ");
    }

    @Test
    void a_member_that_was_removed_while_it_was_stopped_reports_its_removal() throws IOException {
        Replicas replicas = of(3);
        replicas.startAll();
        replicas.commit(acquire("z", "x"));
        replicas.agreement();
        Replica removed = replicas.followers().get(0);
        replicas.stop(removed);
        assertThat(replicas.leader().node().removeMember(removed.id(), PATIENCE))
                .isInstanceOf(MembershipResult.Done.class);

        assertReportsRemoval(replicas.start(removed.id()));

        // Without its data it can be added again.
        replicas.stop(replicas.get(removed.id()));
        replicas.wipe(removed.id());
        replicas.start(removed.id());
        replicas.awaitWaiting(removed.id(), "it waits to be added");
        assertThat(replicas.leader().node().addMember(replicas.member(removed.id()), PATIENCE))
                .isInstanceOf(MembershipResult.Done.class);
        await().atMost(PATIENCE)
                .until(() -> replicas.get(removed.id()).node().waiting().isEmpty());
        replicas.agreement();
    }

    private static void assertReportsRemoval(Replica removed) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            removed.node().poll();
            assertThat(removed.recorder().fatal)
                    .singleElement()
                    .asString()
                    .startsWith("This node was removed from cluster test: node " + removed.id());
        });
    }

    private Replicas of(int size) {
        Replicas replicas = Replicas.of(folder, size);
        clusters.add(replicas);
        return replicas;
    }
}
