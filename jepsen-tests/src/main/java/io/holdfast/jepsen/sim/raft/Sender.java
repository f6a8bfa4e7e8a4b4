package io.holdfast.jepsen.sim.raft;

import io.holdfast.statemachine.ratis.wire.AppendSequence;
import io.holdfast.statemachine.ratis.wire.AppendSequence.PieceReply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses what a leader sends to one follower. As in the product, one request is in flight at a time, and
 * {@link AppendSequence} decides which request is repeated and what a reply means.
 */
final class Sender implements AppendSequence.Follower {
    private final int other;
    private final Followers followers;
    private final AppendSequence<Message.Append> sequence = new AppendSequence<>(this);

    /** The number of the last request. Replies to earlier requests are ignored. */
    private long lastNumber;

    /** The number of the request without a reply; 0 if there is none. */
    private long awaited;

    private long snapshotIndex;

    Sender(int other, Followers followers) {
        this.other = other;
        this.followers = followers;
    }

    /**
     * Chooses the next request.
     *
     * @param isTimeout whether to repeat a request that has no reply yet
     * @return entries or a snapshot; null if there is nothing to send now
     */
    @Nullable
    Message next(long term, int leader, RaftLog log, long commit, boolean isTimeout) {
        if (awaited != 0 && !isTimeout) {
            return null;
        }
        Message.Append unanswered = sequence.unanswered();
        if (unanswered != null) {
            return unanswered;
        }
        long previous = followers.next(other) - 1;
        if (previous < log.base().index()) {
            awaited = ++lastNumber;
            snapshotIndex = log.base().index();
            return new Message.Install(term, leader, log.base(), awaited);
        }
        List<LogEntry> entries = log.after(previous);
        if (entries.isEmpty()) {
            return null;
        }
        awaited = ++lastNumber;
        Message.Append request =
                new Message.Append(term, leader, previous, log.termOf(previous), entries, commit, awaited);
        sequence.begin(request, previous + 1, log.lastIndex());
        return request;
    }

    /** {@return a request without entries, which is sent in addition to the request in flight} */
    Message heartbeat(long term, int leader, RaftLog log, long commit) {
        long previous = Math.max(followers.next(other) - 1, log.base().index());
        return new Message.Append(term, leader, previous, log.termOf(previous), List.of(), commit, 0);
    }

    /** The follower has answered a request with entries, or a heartbeat. */
    void take(Message.Appended reply) {
        if (reply.number() == 0) {
            if (!reply.isAccepted() && awaited == 0) {
                followers.lacks(other, reply.upTo());
            }
        } else if (reply.number() == awaited) {
            awaited = 0;
            if (reply.isAccepted()) {
                sequence.accepted();
            } else {
                sequence.inconsistent(reply.upTo() + 1);
            }
        }
    }

    /** The follower has answered a snapshot. In the simulation, a snapshot has only one piece. */
    void take(Message.Installed reply) {
        if (reply.number() == awaited) {
            awaited = 0;
            boolean unused = sequence.pieceAnswered(
                    reply.isStored() ? PieceReply.STORED : PieceReply.NOT_NEEDED, true, snapshotIndex);
        }
    }

    @Override
    public void confirm(long index) {
        followers.has(other, index);
    }

    @Override
    public void resumeAt(long firstIndex, long wantedIndex) {
        followers.lacks(other, wantedIndex - 1);
    }

    @Override
    public void installed(long index) {
        followers.has(other, index);
    }
}
