package io.holdfast.server.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.health.Trouble;
import io.holdfast.server.health.Trouble.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The leader n2 examines n1. The other follower is n3. */
class SuccessorsTest implements Successors.Questions {
    private static final long APPLIED = 100;
    private static final MemberState READY = new MemberState(APPLIED, true, List.of(), false);

    private final Map<String, MemberState> states = new HashMap<>(Map.of("n1", READY, "n3", READY));

    /** The ports that a member cannot reach, such as "n1 raft n3". */
    private final List<String> blocked = new ArrayList<>();

    private long now;
    private boolean isLeaderServing = true;
    private int memberCount = 3;

    /** What n1 applies between two questions, each of which takes 300 ms. */
    private long progress;

    @Override
    public CompletionStage<MemberState> stateOf(String nodeId) {
        MemberState state = states.get(nodeId);
        now += 300_000_000;
        if (state == null) {
            return CompletableFuture.failedFuture(new IOException("connection refused"));
        }
        if (progress > 0) {
            states.put(nodeId, behind(state.appliedIndex() + progress));
        }
        return CompletableFuture.completedFuture(state);
    }

    @Override
    public CompletionStage<List<String>> tryRaftPorts(String nodeId, Set<String> members) {
        return tryPorts(nodeId, members.stream().map(it -> nodeId + " raft " + it));
    }

    @Override
    public CompletionStage<List<String>> tryClientPort(String nodeId, String member) {
        return tryPorts(nodeId, Stream.of(nodeId + " client " + member));
    }

    private CompletionStage<List<String>> tryPorts(String nodeId, Stream<String> ports) {
        MemberState state = states.get(nodeId);
        return state != null
                ? CompletableFuture.completedFuture(
                        ports.filter(blocked::contains).toList())
                : CompletableFuture.failedFuture(new IOException("no answer"));
    }

    private static MemberState behind(long appliedIndex) {
        return new MemberState(appliedIndex, true, List.of(), false);
    }

    private static MemberState unready(Kind... kinds) {
        List<Trouble> troubles =
                Stream.of(kinds).map(it -> new Trouble(it, it.name())).toList();
        return new MemberState(APPLIED, false, troubles, false);
    }

    private Optional<String> objection(String... otherFollowers) throws InterruptedException {
        return new Successors("n2", () -> APPLIED, () -> isLeaderServing, () -> memberCount, this, () -> now)
                .objection("n1", Set.of(otherFollowers));
    }

    @Test
    void the_leader_must_reach_its_client_port() throws Exception {
        assertThat(objection("n3")).isEmpty();

        states.remove("n1");

        assertThat(objection("n3"))
                .contains("the leader n2 gets no answer at the client port of n1: connection refused");
    }

    @Test
    void it_must_be_ready() throws Exception {
        states.put("n1", unready(Kind.CATCHING_UP));

        assertThat(objection()).contains("n1 is not ready: CATCHING_UP");
    }

    @Test
    void it_must_apply_within_a_second_what_the_leader_had_applied() throws Exception {
        progress = 10;
        states.put("n1", behind(10));
        assertThat(objection("n3")).contains("n1 has applied only log index 40 of 100");

        states.put("n1", behind(80));
        assertThat(objection("n3")).isEmpty();
    }

    @Test
    void it_must_reach_the_leader_and_the_members_that_the_leader_reaches() throws Exception {
        blocked.add("n1 raft n3");
        assertThat(objection("n3")).contains("n1 raft n3");
        assertThat(objection()).as("n3 is down").isEmpty();

        blocked.add("n1 raft n2");
        assertThat(objection()).contains("n1 raft n2");
    }

    @Test
    void it_must_reach_a_leader_that_is_not_ready_only_for_a_majority() throws Exception {
        blocked.add("n1 raft n2");
        assertThat(objection("n3")).as("the leader is ready").contains("n1 raft n2");

        isLeaderServing = false;
        assertThat(objection("n3")).isEmpty();
        assertThat(objection()).as("n3 is down").contains("n1 raft n2");

        memberCount = 4;
        assertThat(objection("n3")).as("two of four").contains("n1 raft n2");
    }

    @Test
    void the_other_followers_must_reach_its_client_port_if_they_can_tell() throws Exception {
        blocked.add("n3 client n1");
        assertThat(objection("n3")).contains("n3 client n1");

        states.remove("n3");
        assertThat(objection("n3")).isEmpty();
    }

    @Test
    void the_leadership_can_leave_a_leader_that_no_follower_reaches() throws Exception {
        states.put("n1", unready(Kind.REQUESTS_FAIL));
        assertThat(objection("n3")).as("n3 serves, so the fault is that of n1").isPresent();

        states.put("n3", unready(Kind.REQUESTS_FAIL));
        assertThat(objection("n3")).isEmpty();

        states.put("n1", unready(Kind.REQUESTS_FAIL, Kind.PORT_STALLED));
        assertThat(objection("n3")).isPresent();
    }
}
