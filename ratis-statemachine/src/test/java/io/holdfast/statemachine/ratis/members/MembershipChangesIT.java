package io.holdfast.statemachine.ratis.members;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.LockStateMachine;
import io.holdfast.statemachine.ratis.RaftNode;
import io.holdfast.statemachine.ratis.Recorder;
import io.holdfast.statemachine.ratis.Replicas;
import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.members.MembershipResult.Done;
import io.holdfast.statemachine.ratis.members.MembershipResult.Reason;
import io.holdfast.statemachine.ratis.members.MembershipResult.Refused;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds members to clusters of real nodes and removes them. */
@Tag("faults")
class MembershipChangesIT {
    @TempDir
    Path folder;

    // The common pool has only one thread on a machine with two cores, and Ratis needs it to answer requests.
    private static final Executor THREADS = task -> Thread.ofVirtual().start(task);

    private final List<Replicas> clusters = new ArrayList<>();

    @AfterEach
    void stop() {
        clusters.forEach(Replicas::close);
    }

    @Test
    void a_cluster_grows_to_five_members_and_shrinks_to_three_during_writes() throws Exception {
        Replicas replicas = start(1);
        replicas.leader();
        AtomicBoolean isFinished = new AtomicBoolean();
        AtomicInteger written = new AtomicInteger();
        CompletableFuture<Void> writing = write(replicas, written, isFinished);

        for (String id : List.of("n2", "n3", "n4", "n5")) {
            RaftNodeConfig.Member added = replicas.startNew(id);
            assertDone(replicas.leader().node().addMember(added, PATIENCE));
            assertThat(replicas.leader().node().members()).contains(added);
            writeSome(written);
        }
        assertThat(replicas.leader().node().members()).hasSize(5);
        removeFollower(replicas);
        writeSome(written);
        removeLeader(replicas);
        writeSome(written);

        assertThat(replicas.leader().node().members()).hasSize(3);
        isFinished.set(true);
        writing.join();
        replicas.agreement();
        assertThat(replicas.all()).hasSize(3).allSatisfy(replica -> {
            assertThat(replica.recorder().fatal).isEmpty();
            assertThat(replica.recorder().entries).hasSize(written.get());
        });
    }

    @Test
    void members_are_added_while_snapshots_are_taken_all_the_time() throws Exception {
        Replicas replicas = Replicas.of(folder, 1).withSnapshots(new SnapshotPolicy(1, 1, Duration.ZERO, 2));
        clusters.add(replicas);
        replicas.startAll();
        AtomicBoolean isFinished = new AtomicBoolean();
        AtomicInteger written = new AtomicInteger();
        CompletableFuture<Void> writing = write(replicas, written, isFinished);
        writeSome(written);

        for (String id : List.of("n2", "n3")) {
            assertDone(replicas.leader().node().addMember(replicas.startNew(id), PATIENCE));
            writeSome(written);
        }

        isFinished.set(true);
        writing.join();
        replicas.agreement();
    }

    private static void removeFollower(Replicas replicas) throws IOException {
        Replica removed = replicas.followers().get(0);
        assertDone(replicas.leader().node().removeMember(removed.id(), PATIENCE));
        replicas.stop(removed);
    }

    private static void removeLeader(Replicas replicas) throws IOException {
        Replica removed = replicas.leader();
        refused(
                removed.node().removeMember(removed.id(), PATIENCE),
                Reason.NOT_LEADER,
                "is the leader: transfer leadership");
        assertThat(removed.node().transferLeadership(PATIENCE).isDone()).isTrue();
        await().atMost(PATIENCE).until(() -> !replicas.leader().id().equals(removed.id()));
        assertDone(replicas.leader().node().removeMember(removed.id(), PATIENCE));
        replicas.stop(removed);
    }

    /** Commits one entry after the other until the flag is set. */
    private static CompletableFuture<Void> write(Replicas replicas, AtomicInteger written, AtomicBoolean isFinished) {
        return CompletableFuture.runAsync(
                () -> {
                    while (!isFinished.get()) {
                        replicas.commit(acquire("lock-" + written.incrementAndGet(), "x"));
                    }
                },
                THREADS);
    }

    private static void writeSome(AtomicInteger written) {
        int before = written.get();
        await().atMost(PATIENCE).until(() -> written.get() > before + 5);
    }

    @Test
    void an_added_member_is_still_a_member_after_a_restart() throws IOException {
        Replicas replicas = start(1);
        RaftNodeConfig.Member added = replicas.startNew("n2");
        assertDone(replicas.leader().node().addMember(added, PATIENCE));
        replicas.commit(acquire("a", "x"));
        replicas.agreement();
        replicas.stopAll();

        replicas.startAll();
        replicas.commit(acquire("b", "x"));

        replicas.agreement();
        assertThat(replicas.get("n2").node().members()).hasSize(2);
    }

    @Test
    void a_member_that_was_stopped_before_it_saved_its_membership_asks_the_others() throws IOException {
        Replicas replicas = start(1);
        RaftNodeConfig.Member added = replicas.startNew("n2");
        assertDone(replicas.leader().node().addMember(added, PATIENCE));
        replicas.commit(acquire("a", "x"));
        replicas.agreement();
        replicas.stopAll();
        SavedMembership.WAITING.write(replicas.config("n2").folder());

        // n1 has no majority without n2.
        replicas.startAll();
        replicas.commit(acquire("b", "x"));

        replicas.agreement();
        await().atMost(PATIENCE).until(() -> replicas.get("n2").node().waiting().isEmpty());
        assertThat(SavedMembership.read(replicas.config("n2").folder())).contains(SavedMembership.MEMBER);
    }

    @Test
    void a_node_that_waits_to_be_added_still_waits_after_a_restart() throws IOException {
        Replicas replicas = start(1);
        RaftNodeConfig.Member added = replicas.startNew("n2");
        replicas.stop(replicas.get("n2"));

        replicas.start("n2");

        replicas.awaitWaiting("n2", "it waits to be added");
        assertThat(replicas.get("n2").node().members()).isEmpty();
        assertDone(replicas.leader().node().addMember(added, PATIENCE));
        replicas.commit(acquire("a", "x"));
        replicas.agreement();
    }

    @Test
    void a_change_that_cannot_succeed_is_refused_at_once() throws IOException {
        Replicas replicas = start(2);
        Replica leader = replicas.leader();
        RaftNode node = leader.node();
        RaftNodeConfig.Member n1 = replicas.member("n1");

        RaftNode follower = replicas.followers().get(0).node();
        refused(follower.addMember(n1, PATIENCE), Reason.NOT_LEADER, "is not the leader");
        refused(follower.removeMember("n1", PATIENCE), Reason.NOT_LEADER, "is not the leader");
        refused(node.removeMember("n9", PATIENCE), Reason.UNKNOWN_MEMBER, "there is no member n9");
        refused(node.addMember(n1, PATIENCE), Reason.ALREADY_MEMBER, "node n1 is already a member");
        refused(
                node.addMember(new RaftNodeConfig.Member("n1", "a:1", "a:2"), PATIENCE),
                Reason.ALREADY_MEMBER,
                "node n1 is already a member, with client " + n1.clientAddress() + " and raft " + n1.raftAddress());
        refused(
                node.addMember(new RaftNodeConfig.Member("n4", n1.raftAddress(), "a:2"), PATIENCE),
                Reason.ADDRESS_TAKEN,
                "node n1 has one of these addresses");
        RaftNodeConfig.Member nobody = Replicas.members(1).get(0);
        refused(
                node.addMember(new RaftNodeConfig.Member("n4", nobody.raftAddress(), "a:2"), PATIENCE),
                Reason.NO_ANSWER,
                "node n4 does not answer at " + nobody.raftAddress());
        assertThat(node.members()).hasSize(2);
        assertThat(follower.members()).hasSize(2);
    }

    @Test
    void a_node_of_another_cluster_is_not_added() throws IOException {
        Replicas replicas = start(1);
        RaftNodeConfig.Member added = replicas.startNew("n2");
        replicas.stop(replicas.get("n2"));
        Recorder recorder = new Recorder();
        List<RaftNodeConfig.Member> never =
                List.of(added, Replicas.named("n9", Replicas.members(1).get(0)));
        RaftNodeConfig other = Replicas.config("other", "n2", never, folder.resolve("other"));

        try (RaftNode stranger = RaftNode.start(other, new LockStateMachine(recorder, recorder))) {
            assertThat(stranger.transferLeadership(PATIENCE).isDone()).isFalse();
            refused(
                    replicas.leader().node().addMember(added, PATIENCE),
                    Reason.NOT_WAITING,
                    "does not wait to be added to cluster test");
        }
    }

    @Test
    void a_change_that_would_leave_no_running_majority_is_refused() throws IOException {
        Replicas replicas = start(3);
        Replica dead = replicas.followers().get(0);
        Replica alive = replicas.followers().get(1);
        replicas.stop(dead);
        RaftNode leader = replicas.leader().node();

        // Raft has not noticed yet that this member is stopped.
        refused(leader.removeMember(alive.id(), PATIENCE), Reason.NO_MAJORITY, "this is not a majority");

        assertDone(leader.removeMember(dead.id(), PATIENCE));
        replicas.commit(acquire("a", "x"));
    }

    @Test
    void the_only_member_cannot_be_removed() throws IOException {
        Replicas replicas = start(1);

        refused(
                replicas.leader().node().removeMember("n1", PATIENCE),
                Reason.LAST_MEMBER,
                "node n1 is the only member");
    }

    @Test
    void only_one_change_is_made_at_a_time() throws IOException {
        Replicas replicas = start(1);
        RaftNode leader = replicas.leader().node();
        List<RaftNodeConfig.Member> added = List.of(replicas.startNew("n4"), replicas.startNew("n5"));

        List<MembershipResult> results = added.stream()
                .map(member -> CompletableFuture.supplyAsync(() -> leader.addMember(member, PATIENCE), THREADS))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();

        // Both can succeed if they did not overlap.
        assertThat(results).anySatisfy(MembershipChangesIT::assertDone).allSatisfy(result -> {
            if (result instanceof Refused refused) {
                assertThat(refused.reason()).isEqualTo(Reason.BUSY);
            }
        });
    }

    private Replicas start(int size) throws IOException {
        Replicas replicas = Replicas.start(folder, size);
        clusters.add(replicas);
        return replicas;
    }

    private static void assertDone(MembershipResult result) {
        assertThat(result).isInstanceOf(Done.class);
    }

    private static void refused(MembershipResult result, Reason reason, String why) {
        assertThat(result).isInstanceOfSatisfying(Refused.class, refused -> {
            assertThat(refused.reason()).as(refused.why()).isEqualTo(reason);
            assertThat(refused.why()).contains(why);
        });
    }
}
