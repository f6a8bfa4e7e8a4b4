package io.holdfast.jepsen.sim.raft;

import io.holdfast.statemachine.ratis.flow.AppendSequence;
import io.holdfast.statemachine.ratis.flow.AppendSequence.PieceReply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses what a leader sends to one follower. As in the product, several requests can be under way, and
 * {@link AppendSequence} decides which request is repeated and what a reply means.
 */
final class Sender implements AppendSequence.Follower {
    private final int other;
    private final Followers followers;
    private final AppendSequence<Message.Append> sequence = new AppendSequence<>(this);

    /** The number of the last request. */
    private long lastNumber;

    /** The number of the snapshot without a reply; 0 if there is none. */
    private long awaitedSnapshot;

    /** The number of the request that was the oldest at the last tick. */
    private long oldestAtTick;

    private long snapshotIndex;

    Sender(int other, Followers followers) {
        this.other = other;
        this.followers = followers;
    }

    /** {@return the next entries or snapshot; null if there is nothing to send now} */
    @Nullable
    Message next(long term, int leader, RaftLog log, long commit) {
        if (sequence.mustRepeat()) {
            return sequence.repeat();
        }
        if (awaitedSnapshot != 0 || !sequence.hasRoom()) {
            return null;
        }
        long previous = followers.next(other) - 1;
        if (previous < log.base().index()) {
            if (sequence.oldest() != null) {
                return null;
            }
            awaitedSnapshot = ++lastNumber;
            snapshotIndex = log.base().index();
            return new Message.Install(term, leader, log.base(), awaitedSnapshot);
        }
        List<LogEntry> entries = log.after(previous);
        if (entries.isEmpty()) {
            return null;
        }
        Message.Append request =
                new Message.Append(term, leader, previous, log.termOf(previous), entries, commit, ++lastNumber);
        sequence.begin(request, previous + 1, log.lastIndex(), 0);
        return request;
    }

    /** Stops waiting for a snapshot, and for requests that have had no reply since the last tick. */
    void tick() {
        Message.Append oldest = sequence.oldest();
        if (oldest != null && oldest.number() == oldestAtTick) {
            sequence.interrupted();
        }
        oldestAtTick = oldest == null ? 0 : oldest.number();
        awaitedSnapshot = 0;
    }

    /** {@return a request without entries, which is sent in addition to those under way} */
    Message heartbeat(long term, int leader, RaftLog log, long commit) {
        long previous = Math.max(followers.next(other) - 1, log.base().index());
        return new Message.Append(term, leader, previous, log.termOf(previous), List.of(), commit, 0);
    }

    /** The follower has answered a request with entries, or a heartbeat. */
    void take(Message.Appended reply) {
        Message.Append oldest = sequence.oldest();
        if (reply.number() == 0) {
            if (!reply.isAccepted() && oldest == null) {
                followers.lacks(other, reply.upTo());
            }
        } else if (oldest != null && reply.number() == oldest.number()) {
            if (reply.isAccepted()) {
                sequence.accepted();
            } else {
                sequence.inconsistent(reply.upTo() + 1);
            }
        }
    }

    /** The follower has answered a snapshot. In the simulation, a snapshot has only one piece. */
    void take(Message.Installed reply) {
        if (reply.number() == awaitedSnapshot) {
            awaitedSnapshot = 0;
            boolean unused = sequence.pieceAnswered(
                    reply.isStored() ? PieceReply.STORED : PieceReply.NOT_NEEDED, true, snapshotIndex);
        }
    }

    @Override
    public void continueAt(long index) {
        followers.continueAt(other, index);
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
