package io.holdfast.statemachine.ratis.flow;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the requests of a leader that one follower has not answered. It decides whether there is room for another one,
 * which one is repeated, and what each reply says about the follower's log. It has no thread, clock or network, so that
 * the fault simulation can run the same class. Not thread safe.
 *
 * <p>The follower answers the requests of a connection in their order. Several can be under way while it accepts them.
 * After any other reply or a lost connection, only one is under way at a time, until the follower has accepted it.
 *
 * <p>A request with entries is repeated unchanged until the follower has answered it, and no other request with one of
 * its entries is created meanwhile. Ratis recognizes a repeated request by the index of its first entry alone (Ratis
 * 3.3.1, {@code NavigableIndices.alreadyExists}): while the first request still waits for the disk, a longer one with
 * the same first entry is confirmed although the follower has not stored the additional entries.
 *
 * @param <Q> the type of the requests
 */
public final class AppendSequence<Q> {
    /** Leaves room for a report of its commit and a round of heartbeats beside each entry in flight. */
    static final int MAX_REQUESTS = 4 * Pace.MAX_IN_FLIGHT;

    /** No further request is created while those under way have this size, because all stay in memory. */
    static final int MAX_BYTES = 1 << 20;

    private static final long NO_ENTRY = -1;

    private final Follower follower;
    private final Deque<Unanswered<Q>> underWay = new ArrayDeque<>();
    private final Queue<Unanswered<Q>> toRepeat = new PriorityQueue<>(Comparator.comparingLong(Unanswered::firstIndex));

    /** Whether the follower has accepted a request that was under way alone, and all requests since. */
    private boolean isAccepting;

    private record Unanswered<Q>(Q request, long firstIndex, long lastIndex, int bytes) {
        boolean hasEntries() {
            return firstIndex != NO_ENTRY;
        }
    }

    /** What the leader knows about the follower's log. */
    public interface Follower {
        /**
         * Sets where the next new request begins.
         *
         * @param index log index of its first entry
         */
        void continueAt(long index);

        /**
         * The follower has the leader's entries up to this index on its disk.
         *
         * @param index log index of the last entry that it has
         */
        void confirm(long index);

        /**
         * The follower lacks an entry before those in the request, or has some of them already.
         *
         * @param firstIndex index of the first entry in the request; −1 for a heartbeat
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

    /** {@return the request that the next reply answers; null if none is under way} */
    public @Nullable Q oldest() {
        return underWay.isEmpty() ? null : underWay.element().request;
    }

    /** {@return the number of requests with entries that are under way} */
    public int withEntries() {
        int count = 0;
        for (Unanswered<Q> request : underWay) {
            count += request.hasEntries() ? 1 : 0;
        }
        return count;
    }

    /** {@return whether a new request can be sent} */
    public boolean hasRoom() {
        long bytes = 0;
        for (Unanswered<Q> request : underWay) {
            bytes += request.bytes;
        }
        return toRepeat.isEmpty()
                && (underWay.isEmpty() || (isAccepting && underWay.size() < MAX_REQUESTS && bytes < MAX_BYTES));
    }

    /** {@return whether {@link #repeat} has a request} */
    public boolean mustRepeat() {
        return underWay.isEmpty() && !toRepeat.isEmpty();
    }

    /** {@return the request that must be sent again now} It is under way from then on. */
    public Q repeat() {
        underWay.add(toRepeat.remove());
        return underWay.getLast().request;
    }

    /**
     * Registers a new request with entries that is about to be sent.
     *
     * @param first index of its first entry
     * @param last index of its last entry
     * @param bytes its size
     * @throws IllegalStateException if there is no {@linkplain #hasRoom room}
     */
    public void begin(Q request, long first, long last, int bytes) {
        add(new Unanswered<>(request, first, last, bytes));
        follower.continueAt(last + 1);
    }

    /** Does the same for a request without entries. It is never repeated. */
    public void beginHeartbeat(Q request) {
        add(new Unanswered<>(request, NO_ENTRY, NO_ENTRY, 0));
    }

    private void add(Unanswered<Q> request) {
        if (!hasRoom()) {
            throw new IllegalStateException("the follower must answer earlier requests first");
        }
        underWay.add(request);
    }

    /** The follower has stored all entries of the oldest request. */
    public void accepted() {
        Unanswered<Q> request = takeAnswered();
        isAccepting |= underWay.isEmpty();
        if (request.hasEntries()) {
            follower.confirm(request.lastIndex);
        }
    }

    /**
     * The follower has stored none of them, because they do not continue its log.
     *
     * @param wantedIndex index of the entry that it asks for
     */
    public void inconsistent(long wantedIndex) {
        isAccepting = false;
        follower.resumeAt(takeAnswered().firstIndex, wantedIndex);
    }

    /**
     * The follower has rejected the oldest request and no longer works on it, because it knows a newer leader or is not
     * ready.
     */
    public void rejected() {
        withdraw(takeAnswered(), /* isRepeated= */ false);
    }

    /** The follower has not finished the oldest request, or an earlier one. */
    public void busy() {
        withdraw(takeAnswered(), /* isRepeated= */ true);
    }

    /** No request under way will be answered, because the connection has ended. The follower can still work on them. */
    public void interrupted() {
        isAccepting = false;
        while (!underWay.isEmpty()) {
            withdraw(underWay.removeLast(), /* isRepeated= */ true);
        }
    }

    private void withdraw(Unanswered<Q> request, boolean isRepeated) {
        isAccepting = false;
        if (request.hasEntries() && isRepeated) {
            toRepeat.add(request);
        } else if (request.hasEntries()) {
            follower.continueAt(request.firstIndex);
        }
    }

    private Unanswered<Q> takeAnswered() {
        if (underWay.isEmpty()) {
            throw new IllegalStateException("there is no request for this reply");
        }
        return underWay.removeFirst();
    }

    /**
     * The follower has answered a piece of a snapshot.
     *
     * @param reply the reply of the follower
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
