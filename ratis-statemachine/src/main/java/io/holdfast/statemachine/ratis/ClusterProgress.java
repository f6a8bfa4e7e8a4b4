package io.holdfast.statemachine.ratis;

/**
 * How far the cluster and this node are in the log.
 *
 * @param commitIndex the log index that the leader has last named
 * @param appliedIndex log index of the last entry that this node has applied, including lists of members
 */
public record ClusterProgress(long commitIndex, long appliedIndex) {
    /** {@return whether this node has applied that index} */
    public boolean isCaughtUp() {
        return appliedIndex >= commitIndex;
    }
}
