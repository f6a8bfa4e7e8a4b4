package io.holdfast.statemachine.ratis.wire;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether a leader repeats its last request to a follower, and what each reply says about the follower's log.
 * It has no thread, clock or network, so that the fault simulation can run the same class.
 *
 * <p>A request with entries is repeated unchanged until the follower has answered it. Followers of the first release
 * recognize a repeated request by the index of its first entry alone (Ratis 3.3.0,
 * {@code NavigableIndices.alreadyExists}): while the first request still waits for the disk, a longer one with the same
 * first entry is confirmed although the follower has not stored the additional entries.
 *
 * <p>Only one thread may use it.
 *
 * @param <Q> a request with at least one log entry
 */
public final class AppendSequence<Q> {
    private final Follower follower;
    private @Nullable Q unanswered;
    private long firstIndex;
    private long lastIndex;

    /** What the leader knows about the follower's log. */
    public interface Follower {
        /**
         * The follower has the leader's entries up to this index on its disk.
         *
         * @param index log index of the last entry that it has
         */
        void confirm(long index);

        /**
         * The follower lacks an entry before those in the request, or has some of them already.
         *
         * @param firstIndex index of the first entry in the request
         * @param wantedIndex index of the entry that the follower asks for
         */
        void resumeAt(long firstIndex, long wantedIndex);

        /**
         * The follower has the state of a snapshot, or a later one. Whatever it confirmed before no longer counts.
         *
         * @param index log index of the last entry in the snapshot
         */
        void installed(long index);
    }

    /** What a follower answers to a piece of a snapshot. */
    public enum PieceReply {
        /** It has stored the piece; after the last piece, the whole snapshot. */
        STORED,
        /** It has committed all entries that the snapshot contains. The reply does not say up to which index. */
        NOT_NEEDED
    }

    /**
     * Starts without a request.
     *
     * @param follower is informed about what the replies say
     */
    public AppendSequence(Follower follower) {
        this.follower = follower;
    }

    /**
     * {@return the request that the follower has not answered yet, which must be sent again before any other; null if
     * there is none}
     */
    public @Nullable Q unanswered() {
        return unanswered;
    }

    /**
     * Registers a new request that is about to be sent.
     *
     * @param request the request
     * @param first index of its first entry
     * @param last index of its last entry
     * @throws IllegalStateException if the request before it has no answer yet
     */
    public void begin(Q request, long first, long last) {
        if (unanswered != null) {
            throw new IllegalStateException(
                    "the follower has not answered entries " + firstIndex + " to " + lastIndex + " yet");
        }
        unanswered = request;
        firstIndex = first;
        lastIndex = last;
    }

    /** The follower has stored all entries of the request. */
    public void accepted() {
        end();
        follower.confirm(lastIndex);
    }

    /**
     * The follower has stored none of them, because they do not continue its log.
     *
     * @param wantedIndex index of the entry that it asks for
     */
    public void inconsistent(long wantedIndex) {
        end();
        follower.resumeAt(firstIndex, wantedIndex);
    }

    /**
     * The follower has rejected the request and no longer works on it, because it knows a newer leader or is not ready.
     */
    public void rejected() {
        end();
    }

    private void end() {
        if (unanswered == null) {
            throw new IllegalStateException("there is no request for this reply");
        }
        unanswered = null;
    }

    /**
     * The follower has answered a piece of a snapshot.
     *
     * @param reply its answer
     * @param isLast whether this was the last piece
     * @param snapshotIndex log index of the last entry in the snapshot
     * @return whether the transfer is complete
     */
    public boolean pieceAnswered(PieceReply reply, boolean isLast, long snapshotIndex) {
        boolean isComplete = isLast || reply == PieceReply.NOT_NEEDED;
        if (isComplete) {
            follower.installed(snapshotIndex);
        }
        return isComplete;
    }
}
