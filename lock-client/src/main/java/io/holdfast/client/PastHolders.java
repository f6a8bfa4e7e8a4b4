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

        /**
         * Creates a result for a log index.
         *
         * @param holds the holders, sorted by token
         */
        public Known(List<PastHold> holds) {
            this(holds, false, Optional.empty());
        }
    }

    /**
     * The time is too long ago, or before the cluster recorded wall times.
     *
     * @param firstIndex the holders since this log index are known
     * @param firstTime the holders since this time are known; empty if the cluster does not record wall times yet
     */
    record TooOld(long firstIndex, Optional<Instant> firstTime) implements PastHolders {
        /**
         * Creates a result without a time.
         *
         * @param firstIndex the holders since this log index are known
         */
        public TooOld(long firstIndex) {
            this(firstIndex, Optional.empty());
        }
    }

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
            Optional<Origin> origin) {
        /**
         * Creates a value without an origin.
         *
         * @param owner see the record
         * @param isSession see the record
         * @param ownerLabel see the record
         * @param token see the record
         * @param ending see the record
         * @param acquiredAt see the record
         * @param ownerDescription see the record
         */
        public PastHold(
                String owner,
                boolean isSession,
                String ownerLabel,
                long token,
                Optional<Ending> ending,
                Optional<Instant> acquiredAt,
                String ownerDescription) {
            this(owner, isSession, ownerLabel, token, ending, acquiredAt, ownerDescription, Optional.empty());
        }

        /**
         * Creates a value that is described by its label.
         *
         * @param owner see the record
         * @param isSession see the record
         * @param ownerLabel see the record
         * @param token see the record
         * @param ending see the record
         * @param acquiredAt see the record
         */
        public PastHold(
                String owner,
                boolean isSession,
                String ownerLabel,
                long token,
                Optional<Ending> ending,
                Optional<Instant> acquiredAt) {
            this(owner, isSession, ownerLabel, token, ending, acquiredAt, ownerLabel);
        }

        /**
         * Creates a hold that was granted at an unknown time.
         *
         * @param owner see the record
         * @param isSession see the record
         * @param ownerLabel see the record
         * @param token see the record
         * @param ending see the record
         */
        public PastHold(String owner, boolean isSession, String ownerLabel, long token, Optional<Ending> ending) {
            this(owner, isSession, ownerLabel, token, ending, Optional.empty());
        }
    }

    /**
     * How a hold ended.
     *
     * @param how RELEASED, EXPIRED, REVOKED, CONVERTED or HANDED_OFF
     * @param logIndex the log index of the entry that ended it
     * @param ago how long ago that was; in lease time if {@code time} is empty
     * @param time when, by the leader's clock; empty if unknown
     */
    record Ending(String how, long logIndex, Duration ago, Optional<Instant> time) {
        /**
         * Creates an ending at an unknown time.
         *
         * @param how see the record
         * @param logIndex see the record
         * @param ago how long ago that was, in lease time
         */
        public Ending(String how, long logIndex, Duration ago) {
            this(how, logIndex, ago, Optional.empty());
        }
    }
}
