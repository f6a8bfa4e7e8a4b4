package io.holdfast.statemachine.ratis.flow;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * What the leader knows about the progress of one follower.
 *
 * @param nodeId id of the follower
 * @param storedIndex log index up to which it has the leader's entries; negative if it has confirmed none
 * @param acceptedNanos when the leader sent the last request that it has accepted, by {@link System#nanoTime}
 * @param roundTripNanos 0 if it is not known
 * @param hasBadDisk whether its disk is nearly full or stalled, as it has last said
 * @param linkProblem see {@link LinkMeter#problem}
 * @param neededIndex the last entry that it has, or will have with the snapshot that it receives; empty unless it has
 *     lately answered. The leader needs that entry to send the next one
 */
public record FollowerReport(
        String nodeId,
        long storedIndex,
        long acceptedNanos,
        long roundTripNanos,
        boolean hasBadDisk,
        Optional<String> linkProblem,
        OptionalLong neededIndex) {
    /** {@return how far the follower is behind this commit index, as a clause} */
    public String describeLag(long commitIndex) {
        long entries = Math.max(0, commitIndex - storedIndex);
        return nodeId + " is " + entries + (entries == 1 ? " log entry behind" : " log entries behind");
    }
}
