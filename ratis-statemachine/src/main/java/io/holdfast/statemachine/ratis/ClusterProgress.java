package io.holdfast.statemachine.ratis;

/**
 * What this node last learned from other nodes about the committed log entries. Reads without the leader use it to tell
 * how old their answer can be.
 *
 * @param millisAgo time since then by the monotonic clock, in ms, ≥ 0
 * @param commitIndex log index of the last entry that was committed then, as far as this node was told
 * @param appliedIndex log index of the last entry that this node has applied now, including lists of members
 * @param isFromMajority whether this node and the nodes that told it are a majority. If not, the leader can have lost
 *     its majority without knowing it
 */
public record ClusterProgress(long millisAgo, long commitIndex, long appliedIndex, boolean isFromMajority) {
    /** {@return whether this node has applied all entries that were committed then} */
    public boolean isCaughtUp() {
        return appliedIndex >= commitIndex;
    }
}
