package io.holdfast.statemachine.ratis.members;

import java.util.Comparator;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The last entry that a node has stored, and the last one that it has applied.
 *
 * @param lastEntry the end of its log
 * @param appliedIndex the log index of its lock table
 */
public record LogProgress(TermIndex lastEntry, long appliedIndex) {
    /**
     * The better candidate for an election is greater. A node with an older log would not get the vote of the other
     * one. A node that still replays its log after a restart would win, but could not answer for seconds.
     */
    public static final Comparator<LogProgress> AS_CANDIDATE =
            Comparator.comparing(LogProgress::lastEntry).thenComparing(LogProgress::hasCaughtUp);

    /** Smaller differences do not count. They change so quickly that two nodes would not agree on their order. */
    private static final long MAX_UNAPPLIED_ENTRIES = 256;

    private boolean hasCaughtUp() {
        return lastEntry.getIndex() - appliedIndex <= MAX_UNAPPLIED_ENTRIES;
    }
}
