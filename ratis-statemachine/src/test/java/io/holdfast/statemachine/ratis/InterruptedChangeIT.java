package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.PATIENCE;
import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.ratis.Replicas.Replica;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader loses its role while it adds or removes a node. The next leader can need the vote of that node. */
@Tag("faults")
class InterruptedChangeIT {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    @TempDir
    Path folder;

    private Replicas replicas;
    private RaftNode first;
    private RaftNodeConfig.Member second;
    private DistantPort port;
    private volatile Object lastResult = "no change was requested";

    @BeforeEach
    void start() throws IOException {
        replicas = Replicas.start(folder, 1);
        replicas.commit(acquire("before", "a"));
        first = replicas.get("n1").node();
        second = replicas.configureNew("n2", "127.0.0.1");
        port = new DistantPort(replicas.config("n2"));
        replicas.start(port.config(ELECTION_TIMEOUT), new Recorder());
        replicas.awaitWaiting("n2", "it waits to be added");
    }

    @AfterEach
    void stop() throws IOException {
        replicas.close();
        port.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_node_votes_before_it_has_the_entry_that_adds_it(boolean restarts) throws Exception {
        port.isLost = request -> setsMembers(request, 2);
        add(second);
        pollUntil(() -> ratis("n2").getInfo().getLifeCycleState() == LifeCycle.State.RUNNING);

        port.isLost = request -> true;
        // The first node can win one more election alone. Its first entry then completes the change.
        pollUntil(() -> ratis("n1").getRaftConf().getPreviousPeers().isEmpty());
        reconnectWithoutLeader(restarts);

        replicas.commit(acquire("after", "a"));
        replicas.agreement();
        assertThat(replicas.get("n2").recorder().fatal).isEmpty();
        pollUntil(() -> replicas.get("n2").recorder().leads()
                || first.transferLeadership("n2", PATIENCE).isDone());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_node_votes_until_its_removal_is_committed(boolean restarts) throws Exception {
        add(second);
        replicas.agreement();
        port.isLost = request -> {
            if (setsMembers(request, 1)) {
                port.toLose.set(Integer.MAX_VALUE);
                port.isLost = next -> true;
            }
            return false;
        };
        remove(second);

        reconnectWithoutLeader(restarts);

        pollUntil(() -> !replicas.get("n2").recorder().fatal.isEmpty());
        assertThat(replicas.get("n2").recorder().fatal.toString()).contains("was removed");
        replicas.stop(replicas.get("n2"));
        replicas.commit(acquire("after", "a"));

        replicas.wipe("n2");
        replicas.start(port.config(ELECTION_TIMEOUT), new Recorder());
        add(second);
        replicas.commit(acquire("again", "a"));
        replicas.agreement();
    }

    @Test
    void the_successor_of_a_dead_member_votes_after_a_restart() throws Exception {
        add(replicas.startNew("n3"));
        add(replicas.startNew("n4"));
        pollUntil(() -> replicas.get("n4").node().waiting().isEmpty());
        replicas.stop(replicas.get("n4"));
        port.isLost = request -> setsMembers(request, 4);
        add(second);
        pollUntil(() -> ratis("n2").getInfo().getLifeCycleState() == LifeCycle.State.RUNNING);

        port.isLost = request -> true;
        reconnectWithoutLeader(true);

        replicas.commit(acquire("after", "a"));
        replicas.agreement();
        assertThat(replicas.get("n2").tokenOf("before")).isPresent();
    }

    @Test
    void a_leaving_node_does_not_get_ahead_of_those_that_need_its_vote() throws Exception {
        add(second);
        RaftNodeConfig.Member third = replicas.startNew("n3");
        add(third);
        replicas.agreement();
        port.isLost = request -> setsMembers(request, 2);
        remove(third);

        replicas.stop(replicas.get("n1"));

        replicas.commit(acquire("after", "a"));
        assertThat(replicas.leader().node().members()).contains(third);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void no_node_believes_the_members_in_a_partly_copied_log(boolean restarts) throws Exception {
        add(second);
        // The list with both nodes and the removal now need separate requests.
        replicas.commitBytes(2_500_000);
        replicas.commitBytes(2_500_000);
        remove(second);
        pollUntil(() -> !replicas.get("n2").recorder().fatal.isEmpty());
        replicas.stop(replicas.get("n2"));
        replicas.wipe("n2");
        port.rewrite = request -> request.setInitializing(false);
        long removal = ratis("n1").getRaftConf().getLogEntryIndex();
        port.isLost = request -> request.getAppendEntriesRequest().getEntriesList().stream()
                .anyMatch(entry -> entry.getIndex() == removal);
        replicas.start(port.config(ELECTION_TIMEOUT), new Recorder());
        replicas.awaitWaiting("n2", "it waits to be added");
        pollUntil(() -> {
            lastResult = first.addMember(second, ELECTION_TIMEOUT);
            return ratis("n2").getRaftConf().getCurrentPeers().size() == 2;
        });
        assertThat(ratis("n2").getInfo().getLifeCycleState()).isEqualTo(LifeCycle.State.STARTING);
        replicas.stop(replicas.get("n1"));
        if (restarts) {
            replicas.stop(replicas.get("n2"));
            replicas.start(port.config(ELECTION_TIMEOUT), new Recorder());
            replicas.awaitWaiting("n2", "has no data and cannot tell yet whether it is a member");
        }

        // A leader refuses to add a node that reports itself as a member.
        port.isLost = request -> false;
        first = replicas.start("n1").node();
        add(second);
        replicas.agreement();
        assertThat(replicas.get("n2").tokenOf("before")).isPresent();
    }

    @Test
    void a_node_with_an_empty_log_does_not_follow_a_deposed_leader() throws Exception {
        AtomicInteger heartbeats = new AtomicInteger();
        port.rewrite = request -> {
            heartbeats.incrementAndGet();
            return request.setLeaderTerm(0).clearEntries();
        };
        pollUntil(() -> {
            lastResult = first.addMember(second, ELECTION_TIMEOUT);
            return heartbeats.get() > 3;
        });
        assertThat(ratis("n2").getInfo().getLeaderId()).isNull();

        port.rewrite = request -> request;
        add(second);
        replicas.agreement();
    }

    @Test
    void a_restart_keeps_a_copy_whose_confirmation_can_still_reach_the_leader() throws Exception {
        port.toLose.set(Integer.MAX_VALUE);
        pollUntil(() -> {
            lastResult = first.addMember(second, ELECTION_TIMEOUT);
            return Files.exists(replicas.config("n2").folder().resolve("copy-completed"));
        });
        port.isLost = RaftNettyServerRequestProto::hasAppendEntriesRequest;

        replicas.stop(replicas.get("n2"));
        replicas.start(port.config(ELECTION_TIMEOUT), new Recorder());
        replicas.awaitWaiting("n2", "it waits to be added");

        assertThat(ratis("n2").getRaftLog().getNextIndex()).isPositive();
        port.toLose.set(0);
        port.isLost = request -> false;
        port.reset();
        add(second);
        replicas.agreement();
    }

    @Test
    void a_node_is_added_although_it_has_committed_the_entries_whose_confirmation_was_lost() throws Exception {
        port.toLose.set(Integer.MAX_VALUE);
        // Heartbeats report the commit, after which the node refuses a repetition of the entries.
        pollUntil(() -> {
            lastResult = first.addMember(second, ELECTION_TIMEOUT);
            return replicas.get("n2").tokenOf("before").isPresent();
        });

        port.toLose.set(0);

        add(second);
        replicas.agreement();
    }

    @Test
    void a_node_is_not_added_while_it_lacks_a_few_large_entries() throws Exception {
        replicas.commitBytes(100_000);
        replicas.commitBytes(100_000);
        long last = ratis("n1").getRaftLog().getLastCommittedIndex();
        port.isLost = request ->
                request.getAppendEntriesRequest().getEntriesList().stream().anyMatch(entry -> entry.getIndex() == last);
        pollUntil(() -> {
            lastResult = first.addMember(second, ELECTION_TIMEOUT);
            return ratis("n2").getRaftLog().getNextIndex() == last;
        });
        var unused = first.addMember(second, ELECTION_TIMEOUT.multipliedBy(2));

        assertThat(first.members()).doesNotContain(second);
        replicas.commit(acquire("meanwhile", "a"));
        port.isLost = request -> false;
        add(second);
    }

    @Test
    void a_node_learns_the_members_from_entries_that_replace_its_own() throws Exception {
        add(second);
        add(replicas.startNew("n3"));
        replicas.agreement();
        pollUntil(() -> {
            makeFirstLead();
            return replicas.get("n1").recorder().leads();
        });
        port.isLost = request -> true;
        replicas.stop(replicas.get("n3"));
        long lost = ratis("n1").getRaftLog().getNextIndex();
        var unused = first.append(replicas.entry(acquire("lost", "a")));
        pollUntil(() -> ratis("n1").getRaftLog().getFlushIndex() >= lost
                || !ratis("n1").getInfo().isLeader());
        replicas.stop(replicas.get("n1"));
        port.reset();
        port.isLost = request -> false;
        replicas.start("n3");
        replicas.commit(acquire("after", "a"));
        // The first entry of each leader is a list of members.
        long members = ratis(replicas.leader().id()).getRaftConf().getLogEntryIndex();

        replicas.start("n1");
        replicas.agreement();

        assertThat(ratis("n1").getRaftConf().getLogEntryIndex()).isGreaterThanOrEqualTo(members);
    }

    private static boolean setsMembers(RaftNettyServerRequestProto request, int count) {
        return request.getAppendEntriesRequest().getEntriesList().stream()
                .anyMatch(entry -> entry.getConfigurationEntry().getPeersCount() == count);
    }

    private void add(RaftNodeConfig.Member member) {
        pollUntil(() -> {
            makeFirstLead();
            lastResult = first.addMember(member, ELECTION_TIMEOUT);
            return first.members().contains(member);
        });
    }

    private void remove(RaftNodeConfig.Member member) {
        pollUntil(() -> {
            makeFirstLead();
            lastResult = first.removeMember(member.nodeId(), ELECTION_TIMEOUT);
            return !first.members().contains(member);
        });
    }

    private void makeFirstLead() {
        Replica leader = replicas.leader();
        if (!leader.id().equals("n1")) {
            var unused = leader.node().transferLeadership("n1", ELECTION_TIMEOUT);
        }
    }

    private void reconnectWithoutLeader(boolean restarts) throws IOException {
        pollUntil(
                () -> !ratis("n1").getInfo().isLeader() && ratis("n2").getInfo().isCandidate());
        if (restarts) {
            replicas.stop(replicas.get("n2"));
            replicas.start(port.config(ELECTION_TIMEOUT), new Recorder());
        }
        port.toLose.set(0);
        port.isLost = request -> false;
        port.reset();
        pollUntil(() -> replicas.all().stream().anyMatch(it -> it.recorder().leads()));
    }

    private void pollUntil(Callable<Boolean> condition) {
        try {
            await().atMost(PATIENCE).until(() -> {
                replicas.all().stream().map(Replica::node).forEach(RaftNode::poll);
                return condition.call();
            });
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    replicas.all().stream()
                                    .map(it ->
                                            it.id() + " leads: " + it.recorder().leads() + ", "
                                                    + it.node().waiting() + ", " + it.recorder().fatal)
                                    .toList()
                            + "; " + lastResult,
                    e);
        }
    }

    private RaftServer.Division ratis(String id) throws IOException {
        return replicas.get(id).machine().getServer().join().getDivision(RaftSettings.groupId(replicas.config(id)));
    }
}
