package io.holdfast.statemachine.ratis.flow;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log entries that a follower needs next. The rules are those of {@code LogAppenderBase} in Ratis 3.3.1,
 * which has one size limit for all requests.
 */
public final class MissingEntries {
    private MissingEntries() {}

    /** {@return whether the follower needs a snapshot, because the leader has deleted its next entry} */
    public static boolean areDeleted(LogAppender sender) {
        long next = sender.getFollower().getNextIndex();
        long start = sender.getRaftLog().getStartIndex();
        return next < sender.getRaftLog().getNextIndex()
                && (next < start
                        || start == RaftLog.INVALID_LOG_INDEX
                        || (next == start && next > RaftLog.LEAST_VALID_LOG_INDEX && sender.getPrevious(next) == null));
    }

    /**
     * Creates a request with at least one entry.
     *
     * @param maxBytes limits the size of all entries together, unless the first one is larger
     * @return null if the log has just lost the next entry, or the one before it
     */
    public static @Nullable AppendEntriesRequestProto request(LogAppender sender, long callId, int maxBytes)
            throws RaftLogIOException {
        FollowerInfo follower = sender.getFollower();
        long first = follower.getNextIndex();
        TermIndex previous = sender.getPrevious(first);
        if (previous == null && first > RaftLog.LEAST_VALID_LOG_INDEX && first != follower.getSnapshotIndex() + 1) {
            return null;
        }
        List<LogEntryProto> entries = new ArrayList<>();
        long end = sender.getRaftLog().getNextIndex();
        long bytes = 0;
        for (long index = first; index < end; index++) {
            LogEntryProto entry = sender.getRaftLog().get(index);
            if (entry == null) {
                break;
            }
            bytes += entry.getSerializedSize();
            if (bytes > maxBytes && !entries.isEmpty()) {
                break;
            }
            entries.add(entry);
        }
        return entries.isEmpty()
                ? null
                : sender.getLeaderState().newAppendEntriesRequestProto(follower, entries, previous, callId);
    }
}
