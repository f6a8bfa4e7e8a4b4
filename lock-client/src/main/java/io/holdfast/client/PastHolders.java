package io.holdfast.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The holders of a lock at a certain time. The cluster records only the latest events. */
public sealed interface PastHolders {
    /**
     * The holders are known.
     *
     * @param holds the holders, sorted by token; empty if the lock was free
     * @param isAmbiguous whether the clocks of the leaders showed this time more than once, with different holders;
     *     then {@code holds} contains all of them
     * @param time the requested time, by the leader's clock; empty if the request has a log index, or the cluster does
     *     not record wall times yet
     */
    record Known(List<PastHold> holds, boolean isAmbiguous, Optional<Instant> time) implements PastHolders {
        /** Copies the list. */
        public Known {
            holds = List.copyOf(holds);
        }
    }

    /**
     * The time is too long ago, or before the cluster recorded wall times.
     *
     * @param firstIndex the holders since this log index are known
     * @param firstTime the holders since this time are known; empty if no stored event has a wall time
     */
    record TooOld(long firstIndex, Optional<Instant> firstTime) implements PastHolders {}

    /** The time is in the future. */
    record NotYet() implements PastHolders {}

    /**
     * An earlier or present holder.
     *
     * @param owner the owner of a one-shot lease, or the session's id in hexadecimal
     * @param isSession whether {@code owner} is a session
     * @param ownerLabel the label that its client has set; can be empty
     * @param token the token of the hold; divided by 65,536 it is the log index of the entry that granted it
     * @param ending how it ended; empty while it is held
     * @param acquiredAt when it was granted, by the leader's clock; empty if unknown
     * @param ownerDescription describes the owner for people: the label; or, if a Java program has set none, its user,
     *     host, process id and name
     * @param origin the connection that requested the lock
     */
    record PastHold(
            String owner,
            boolean isSession,
            String ownerLabel,
            long token,
            Optional<Ending> ending,
            Optional<Instant> acquiredAt,
            String ownerDescription,
            Optional<Origin> origin) {}

    /**
     * How a hold ended.
     *
     * @param how RELEASED, EXPIRED, REVOKED, CONVERTED or HANDED_OFF
     * @param logIndex the log index of the entry that ended it
     * @param ago how long ago that was; in lease time if {@code time} is empty
     * @param time when, by the leader's clock; empty if unknown
     */
    record Ending(String how, long logIndex, Duration ago, Optional<Instant> time) {}
}
