package io.holdfast.server.proposer;

import io.holdfast.statemachine.codec.Entry;
import java.util.concurrent.CompletableFuture;

/** The replicated log. */
public interface EntryLog {
    /**
     * Appends an entry if this node leads.
     *
     * <p>{@link Proposer#onApplied} is called for a committed entry before the future ends.
     *
     * @param entry the entry
     * @return the fate of the entry; a failure means the same as {@link Fate#UNKNOWN}
     */
    CompletableFuture<Fate> append(Entry entry);

    /**
     * Asks the other nodes whether this one still leads, without writing anything.
     *
     * @return true if no other leader has committed an entry that this node had not applied at the time of this call;
     *     false or a failure if that is not certain. It need not complete without a majority
     */
    CompletableFuture<Boolean> confirmLeadership();

    /** {@return the round trip to a majority, in ns; 0 if it is not known} It must not wait. */
    default long roundTripNanos() {
        return 0;
    }

    /** The fate of an entry. */
    enum Fate {
        /** The entry is in the logs of a majority, and applied on this node. */
        COMMITTED,
        /** The entry is in no log and never will be. */
        REFUSED,
        /** The leader changed or the node stopped while the entry was under way. It may still be committed. */
        UNKNOWN
    }
}
