package io.holdfast.statemachine.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.ratis.snapshot.RatisSnapshots;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;

class RatisSnapshotsTest {
    private static final long LOG_START = 100;

    @Test
    void a_leader_sends_a_snapshot_only_if_a_follower_needs_a_deleted_entry() {
        assertThat(isSending(Map.of("isLeader", true, "getFollowerNextIndices", new long[] {120, LOG_START - 1})))
                .isTrue();
        assertThat(isSending(Map.of("isLeader", true, "getFollowerNextIndices", new long[] {120, LOG_START})))
                .isFalse();
    }

    /** Ratis changes the role and the followers one after the other, so a leader can have no list of them. */
    @Test
    void a_node_whose_role_is_changing_sends_no_snapshot() {
        assertThat(isSending(Map.of("isLeader", true))).isFalse();
    }

    private static boolean isSending(Map<String, Object> info) {
        RaftServer.Division division = answering(
                RaftServer.Division.class,
                Map.of(
                        "getInfo", answering(DivisionInfo.class, info),
                        "getRaftLog", answering(RaftLog.class, Map.of("getStartIndex", LOG_START))));
        return RatisSnapshots.isSending(
                answering(RaftServer.class, Map.of("getDivision", division)), RaftGroupId.randomId());
    }

    /** {@return an object whose methods return these values, or null} */
    private static <T> T answering(Class<T> type, Map<String, Object> values) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> values.get(method.getName())));
    }
}
