package io.holdfast.statemachine.ratis.election;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Keeps a node that is being removed from getting ahead of the remaining members. Thread safe.
 *
 * <p>Once that node has the entry that begins its removal, Ratis does not let it become the leader. If it had the
 * longest log after a failure of the leader, it would also refuse its vote to all others. So it gets this entry and
 * later ones only when a majority of the remaining members have stored them.
 */
public final class LeavingNodeLimit {
    private final Map<RaftPeerId, FollowerInfo> followers = new ConcurrentHashMap<>();

    /** Replaces what an earlier sender knew about this follower. */
    public void add(FollowerInfo follower) {
        followers.put(follower.getId(), follower);
    }

    /** {@return the request with only those entries that the follower may get now, which can be none} */
    public AppendEntriesRequestProto trim(
            RaftServer.Division leader, RaftPeerId follower, AppendEntriesRequestProto request) {
        RaftConfiguration members = leader.getRaftConf();
        long last = isLeaving(members, follower)
                ? Math.max(members.getLogEntryIndex() - 1, storedByMajority(leader, members))
                : Long.MAX_VALUE;
        for (int i = 0; i < request.getEntriesCount(); i++) {
            LogEntryProto entry = request.getEntries(i);
            // Ratis appends a list of members to its log a moment before it uses that list.
            boolean isUnknownChange = entry.hasConfigurationEntry() && entry.getIndex() > members.getLogEntryIndex();
            // The commit index of a request must not be beyond its entries.
            if (entry.getIndex() > request.getLeaderCommit() && (entry.getIndex() > last || isUnknownChange)) {
                return request.toBuilder()
                        .clearEntries()
                        .addAllEntries(request.getEntriesList().subList(0, i))
                        .build();
            }
        }
        return request;
    }

    private static boolean isLeaving(RaftConfiguration members, RaftPeerId node) {
        return !members.getPreviousPeers().isEmpty()
                && members.getCurrentPeers().stream().noneMatch(it -> it.getId().equals(node));
    }

    private long storedByMajority(RaftServer.Division leader, RaftConfiguration members) {
        long[] stored = members.getCurrentPeers().stream()
                .mapToLong(it -> storedBy(leader, it.getId()))
                .sorted()
                .toArray();
        return stored[(stored.length - 1) / 2];
    }

    private long storedBy(RaftServer.Division leader, RaftPeerId node) {
        if (node.equals(leader.getId())) {
            return leader.getRaftLog().getFlushIndex();
        }
        FollowerInfo follower = followers.get(node);
        return follower == null ? RaftLog.INVALID_LOG_INDEX : follower.getMatchIndex();
    }
}
