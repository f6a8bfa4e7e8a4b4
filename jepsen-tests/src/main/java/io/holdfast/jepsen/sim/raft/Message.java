package io.holdfast.jepsen.sim.raft;

import java.util.List;

/** A message between peers. */
sealed interface Message {
    /** The term of the sender. */
    long term();

    /** The sender. */
    int from();

    /**
     * Requests a vote.
     *
     * @param isPreVote whether it only asks if the peer would vote for the sender in the next term (Ongaro's thesis,
     *     9.6)
     */
    record RequestVote(long term, int from, long lastIndex, long lastTerm, boolean isPreVote) implements Message {}

    /** Answers {@link RequestVote}; {@code askedTerm} is the term of the vote. */
    record Vote(long term, int from, long askedTerm, boolean isPreVote, boolean isGiven) implements Message {}

    /**
     * The entries of the leader after one that the follower should have; a heartbeat has none.
     *
     * @param number of the request; 0 for a heartbeat
     */
    record Append(
            long term,
            int from,
            long previousIndex,
            long previousTerm,
            List<LogEntry> entries,
            long commit,
            long number)
            implements Message {}

    /** The snapshot of the leader, for a follower that needs entries which the leader no longer has. */
    record Install(long term, int from, Snapshot snapshot, long number) implements Message {}

    /**
     * Answers {@link Append}.
     *
     * @param upTo if the entries were refused, the last entry that may be the same in both logs
     * @param number of the request
     */
    record Appended(long term, int from, boolean isAccepted, long upTo, long number) implements Message {}

    /**
     * Answers {@link Install}.
     *
     * @param isStored false if the follower did not need it
     * @param number of the request
     */
    record Installed(long term, int from, boolean isStored, long number) implements Message {}

    /** The leader asks whether it still leads. In the product, any request does this. */
    record Confirm(long term, int from, long round) implements Message {}

    /** Answers {@link Confirm}. */
    record Confirmed(long term, int from, long askedTerm, long round) implements Message {}

    /** The leader asks a follower to start an election now. */
    record TakeOver(long term, int from) implements Message {}
}
