package io.holdfast.core.history;

import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import java.util.List;
import java.util.Optional;

/** The holders of a lock at a moment in the past. */
public sealed interface HeldAt {
    /**
     * The holders are known.
     *
     * @param holds the holds at that moment, in the order of their tokens; may be empty
     * @param isAmbiguous whether the leaders' wall clocks showed the requested time more than once, with different
     *     holders. {@code holds} then contains all of them
     */
    record Known(List<PastHold> holds, boolean isAmbiguous) implements HeldAt {
        public Known {
            holds = List.copyOf(holds);
        }
    }

    /**
     * The events of that time are no longer stored, or the store did not record wall times yet.
     *
     * @param firstIndex holders are known from just before this log index on
     * @param firstWallTimeMillis holders are known from this wall time on, in ms since 1970-01-01T00:00Z; 0 if no entry
     *     has a wall time yet
     */
    record TooOld(long firstIndex, long firstWallTimeMillis) implements HeldAt {}

    /** The requested moment is in the future. */
    record NotYet() implements HeldAt {}

    /**
     * One hold in the past. Its token contains the log index of the entry that granted it.
     *
     * @param owner the previous holder
     * @param label who that is, for people; may be empty
     * @param token the token of the hold
     * @param grantedWallTimeMillis the leader's wall clock when it was granted, in ms since 1970-01-01T00:00Z; 0 if
     *     unknown
     * @param ending how the hold ended; empty if it has not
     */
    record PastHold(
            LeaseOwner owner, String label, FencingToken token, long grantedWallTimeMillis, Optional<Ending> ending) {}

    /**
     * How a hold ended.
     *
     * @param how the reason
     * @param logIndex the index of the entry that ended it
     * @param leaseTimeNanos the lease time of that entry, in ns
     * @param wallTimeMillis the leader's wall clock in that entry, in ms since 1970-01-01T00:00Z; 0 if unknown
     */
    record Ending(EndReason how, long logIndex, long leaseTimeNanos, long wallTimeMillis) {}
}
