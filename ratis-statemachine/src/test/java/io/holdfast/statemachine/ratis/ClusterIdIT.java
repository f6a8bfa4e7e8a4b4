package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftPeers;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.folder.GroupFolder;
import io.holdfast.statemachine.ratis.folder.NewClusterMark;
import io.holdfast.statemachine.ratis.folder.RaftSeed;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.members.MembershipResult;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerHeader;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.statemachine.snapshot.PinnedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real nodes get the id of their cluster, and refuse nodes of other clusters with the same name. */
@Tag("faults")
class ClusterIdIT {
    private static final Command RAISE = new Command.RaiseFeatureLevel(ReplayLevels.CLUSTER_ID);

    @TempDir
    Path folder;

    @Test
    void all_members_get_the_same_id_also_one_that_was_down_and_one_that_lost_its_disk() throws IOException {
        try (Replicas replicas = Replicas.start(folder, 3)) {
            replicas.commit(new Command.RaiseFeatureLevel(ReplayLevels.CLUSTER_ID - 1));
            replicas.agreement();
            assertThat(replicas.all()).allMatch(it -> it.node().clusterId().isEmpty());
            Replica down = replicas.followers().get(0);
            replicas.stop(down);

            replicas.commit(RAISE);
            ClusterId id = replicas.leader().node().clusterId().orElseThrow();
            replicas.start(down.id());
            replicas.agreement();
            assertAllHave(replicas, id);

            Replica lost = replicas.followers().get(0);
            long indexBefore = membersIndex(replicas, replicas.leader());
            replicas.stop(lost);
            replicas.wipe(lost.id());
            replicas.start(lost.id());
            replicas.agreement();
            assertAllHave(replicas, id);

            // A late copy of its request to be removed: the members are the same again.
            assertThatThrownBy(() -> askForRemoval(replicas, lost.id(), id, indexBefore))
                    .hasMessageContaining("meant for the members of log entry " + indexBefore);
            assertThat(replicas.leader().node().members()).hasSize(3);
        }
    }

    @Test
    void a_node_is_added_again_if_the_cluster_gets_its_id_while_the_node_rejoins() throws IOException {
        try (Replicas replicas = Replicas.start(folder, 3)) {
            replicas.commit(acquire("a", "x"));
            replicas.agreement();
            Replica lost = replicas.followers().get(0);
            replicas.stop(lost);
            replicas.wipe(lost.id());
            GroupFolder log = GroupFolder.of(replicas.config(lost.id()));
            replicas.start(lost.id());
            // The node opens its log after its removal, and asks for its addition half a second later.
            await().pollInterval(Duration.ofMillis(5)).atMost(PATIENCE).until(() -> Files.exists(log.current()));

            replicas.commit(RAISE);

            replicas.agreement();
            assertAllHave(replicas, replicas.leader().node().clusterId().orElseThrow());
        }
    }

    /** The node with the id never becomes a candidate, so only the other one can be the leader. */
    @Test
    void a_member_that_has_stored_the_entry_with_the_id_but_not_applied_it_can_be_elected() throws IOException {
        try (Replicas replicas = Replicas.of(folder, 2).withLongElectionTimeout("n2")) {
            replicas.startAll();
            replicas.commit(RAISE);
            replicas.agreement();
            ClusterId id = replicas.leader().node().clusterId().orElseThrow();
            replicas.stopAll();
            NodeIdentity.delete(folder.resolve("n1"));

            replicas.startAll();
            replicas.commit(acquire("a", "x"));

            assertAllHave(replicas, id);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void only_marked_folders_begin_a_cluster_and_only_once(int size) throws IOException {
        List<String> ids = List.of("n1", "n2", "n3").subList(0, size);
        try (Replicas replicas = Replicas.of(folder, size)) {
            startNeedingMark(replicas, ids);
            ids.forEach(id -> replicas.awaitWaiting(id, "begins no cluster by itself"));
            for (String id : ids) {
                NewClusterMark.write(folder.resolve(id));
            }
            replicas.commit(RAISE, acquire("a", "x"));
            String state = replicas.agreement();
            assertThat(ids).noneMatch(id -> NewClusterMark.isIn(folder.resolve(id)));

            if (size > 1) {
                replicas.stop(replicas.get("n2"));
                replicas.wipe("n2");
                startNeedingMark(replicas, List.of("n2"));
                assertThat(replicas.agreement())
                        .as("a lost disk is replaced, after %s", state)
                        .isNotEmpty();
            }

            replicas.stopAll();
            for (String id : ids) {
                replicas.wipe(id);
            }
            startNeedingMark(replicas, ids);
            ids.forEach(id -> replicas.awaitWaiting(id, "begins no cluster by itself"));
        }
    }

    private static void startNeedingMark(Replicas replicas, List<String> ids) throws IOException {
        for (String id : ids) {
            Folders.create(replicas.config(id).folder());
            replicas.start(Replicas.needingMark(replicas.config(id)), new Recorder());
        }
    }

    @Test
    void a_single_node_with_an_id_and_without_a_log_does_not_start() throws IOException {
        try (Replicas replicas = Replicas.start(folder, 1)) {
            replicas.commit(RAISE, acquire("a", "x"));
            String id = replicas.leader().node().clusterId().orElseThrow().value();
            replicas.stopAll();
            Folders.delete(folder.resolve("n1/raft"));

            for (int start = 0; start < 2; start++) {
                assertThatThrownBy(() -> replicas.start("n1"))
                        .isInstanceOf(IOException.class)
                        .hasMessageContainingAll("has lost its log", id, "new-cluster");
            }
        }
    }

    @Test
    void members_with_an_id_and_without_a_log_start_no_new_cluster_also_after_a_restart() throws IOException {
        try (Replicas replicas = Replicas.start(folder, 2)) {
            replicas.commit(RAISE, acquire("a", "x"));
            replicas.agreement();
            replicas.stopAll();
            Folders.delete(folder.resolve("n1/raft"));
            Folders.delete(folder.resolve("n2/raft"));

            for (int start = 0; start < 2; start++) {
                replicas.start("n1");
                replicas.start("n2");
                replicas.awaitWaiting("n1", "cannot tell yet whether it is a member");
                replicas.awaitWaiting("n2", "cannot tell yet whether it is a member");
                replicas.stopAll();
            }
        }
    }

    @Test
    void a_member_with_an_id_and_without_a_log_rejoins_by_itself() throws IOException {
        try (Replicas replicas = Replicas.start(folder, 3)) {
            replicas.commit(RAISE, acquire("a", "x"));
            replicas.agreement();
            ClusterId id = replicas.leader().node().clusterId().orElseThrow();
            Replica lost = replicas.followers().getFirst();
            replicas.stop(lost);
            Folders.delete(folder.resolve(lost.id()).resolve("raft"));

            Replica again = replicas.start(lost.id());

            await().atMost(PATIENCE).until(() -> again.node().waiting().isEmpty());
            replicas.agreement();
            assertAllHave(replicas, id);
        }
    }

    @Test
    void a_cluster_that_an_emptied_node_has_started_is_refused_and_both_sides_report_it() throws IOException {
        try (Replicas replicas = Replicas.start(folder, 2)) {
            replicas.commit(RAISE, acquire("a", "x"));
            replicas.agreement();
            ClusterId id = replicas.leader().node().clusterId().orElseThrow();
            replicas.stopAll();
            replicas.wipe("n1");
            Recorder recorder = new Recorder();
            RaftNodeConfig alone = Replicas.config("test", "n1", List.of(replicas.member("n1")), folder.resolve("n1"));

            try (RaftNode second = RaftNode.start(alone, new LockStateMachine(recorder, recorder))) {
                await().atMost(PATIENCE).until(recorder::leads);
                assertThat(second.append(replicas.entry(RAISE)).join()).isTrue();
                String other = second.clusterId().orElseThrow().value();
                Replica first = replicas.start("n2");

                await().atMost(PATIENCE).until(() -> !first.node().wrongPeers().isEmpty());
                assertThat(first.node().wrongPeers())
                        .containsExactly(
                                "node n1 belongs to the cluster " + other + ", but n2 to the cluster " + id.value());
                assertThat(second.wrongPeers())
                        .containsExactly(
                                "node n2 belongs to the cluster " + id.value() + ", but n1 to the cluster " + other);
            }
        }
    }

    @Test
    void a_restored_node_with_another_name_and_identity_replaces_no_cluster() {
        ClusterId own = ClusterId.ofEntry(1, new byte[0]);
        ClusterId foreign = ClusterId.ofRestore(1L << 34, 1, new byte[0]);

        assertThat(own.isReplacedBy(foreign, false)).isFalse();
        assertThat(own.isReplacedBy(foreign, true)).isTrue();
        assertThat(own.isReplacedBy(foreign.withIdentity(own.identity()), false))
                .isTrue();
    }

    @Test
    void old_nodes_stop_when_they_meet_the_restored_cluster_and_join_it_without_their_data() throws Exception {
        try (Replicas replicas = Replicas.start(folder, 3)) {
            replicas.commit(acquire("a", "x"));
            replicas.agreement();
            Path backup = backup(replicas.leader().node());
            replicas.commit(acquire("lost", "x"));
            replicas.agreement();
            replicas.stopAll();
            ClusterId old = ClusterId.ofEntry(1, new byte[0]);
            for (String id : List.of("n2", "n3")) {
                NodeIdentity.write(replicas.config(id).folder(), old);
            }
            replicas.wipe("n1");
            // A backup of 0.8.0 has no identity, so its restore chooses another one.
            RaftSeed.plant(replicas.config("n1"), backup, 1L << 34, "0".repeat(16), _ -> List.of());

            Replica restored = replicas.start("n1");
            for (String id : List.of("n2", "n3")) {
                Replica outdated = replicas.start(id);
                await().atMost(PATIENCE)
                        .until(() -> SavedMembership.read(replicas.config(id).folder())
                                .equals(Optional.of(SavedMembership.REPLACED)));
                replicas.stop(outdated);
                assertThatThrownBy(() -> replicas.start(id)).hasMessageContaining("holdfast restore --join");
            }

            replicas.wipe("n3");
            replicas.start("n3");
            await().atMost(PATIENCE).until(() -> restored.node().isWaiting(replicas.member("n3")));
            assertThat(replicas.leader().node().addMember(replicas.member("n3"), PATIENCE))
                    .isInstanceOf(MembershipResult.Done.class);
            replicas.agreement();
            assertThat(replicas.get("n3").node().clusterId())
                    .isEqualTo(restored.node().clusterId());
            assertThat(replicas.get("n3").tokenOf("lost")).isEmpty();
        }
    }

    @Test
    void of_two_restored_nodes_the_earlier_one_does_not_start_beside_the_later_one() throws Exception {
        try (Replicas replicas = Replicas.start(folder, 3)) {
            replicas.commit(acquire("a", "x"));
            Path backup = backup(replicas.leader().node());
            replicas.stopAll();
            for (int node : List.of(1, 2)) {
                replicas.wipe("n" + node);
                RaftSeed.plant(replicas.config("n" + node), backup, (long) node << 34, "0".repeat(16), _ -> List.of());
            }
            replicas.start("n2");
            replicas.leader();

            assertThatThrownBy(() -> replicas.start("n1")).hasMessageContaining("was restored on another host");
        }
    }

    @Test
    void a_node_with_a_damaged_id_does_not_start() throws IOException {
        NodeIdentity.write(folder, ClusterId.ofEntry(7, new byte[0]));
        Path file = folder.resolve("cluster-id");
        Files.writeString(file, Files.readString(file).replace("entry 7", "entry 6"));

        assertThatThrownBy(() -> NodeIdentity.read("n1", folder))
                .isInstanceOf(DamagedDataException.class)
                .hasMessageContaining(file.toString());
    }

    private static void assertAllHave(Replicas replicas, ClusterId id) {
        assertThat(replicas.all()).allSatisfy(replica -> {
            assertThat(replica.node().clusterId()).contains(id);
            assertThat(replica.node().wrongPeers()).isEmpty();
        });
    }

    private static long membersIndex(Replicas replicas, Replica replica) throws IOException {
        return replica.machine()
                .getServer()
                .join()
                .getDivision(RaftSettings.groupId(replicas.config(replica.id())))
                .getRaftConf()
                .getLogEntryIndex();
    }

    private static void askForRemoval(Replicas replicas, String nodeId, ClusterId id, long membersIndex)
            throws IOException {
        RaftNodeConfig leader = replicas.config(replicas.leader().id());
        List<RaftNodeConfig.Member> others = leader.members().stream()
                .filter(it -> !it.nodeId().equals(nodeId))
                .toList();
        RaftNettyServerRequestProto request = RaftNettyServerRequestProto.newBuilder()
                .setSetConfigurationRequest(ClientProtoUtils.toSetConfigurationRequestProto(RaftPeers.change(
                        RaftPeerId.valueOf(leader.nodeId()), RaftSettings.groupId(leader), leader.members(), others)))
                .setUnknownFields(new PeerHeader(nodeId, Optional.of(id), OptionalLong.of(membersIndex)).fields())
                .build();
        try (PeerConnection connection = PeerConnection.open(leader.bindAddress(), PeerTls.none(), PATIENCE)) {
            connection.ask(request, PATIENCE, reply -> {});
        }
    }

    private Path backup(RaftNode node) throws Exception {
        Path copy = Files.createDirectories(folder.resolve("backup"));
        var unused = node.takeSnapshot().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        try (PinnedState pin = node.pinSnapshot().get()) {
            for (Path file : pin.checkpoint().files()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        return copy;
    }
}
