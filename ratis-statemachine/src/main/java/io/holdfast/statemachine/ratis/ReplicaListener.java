package io.holdfast.statemachine.ratis;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.statemachine.codec.Entry;

/**
 * Is informed about applied log entries and about leadership of this node.
 *
 * <p>All calls come one after the other, and nothing else uses the lock table meanwhile. So they must be quick and must
 * not block.
 */
public interface ReplicaListener {
    /** Precedes each {@link #onApplied} on the same thread, just before the lock table executes the entry. */
    default void beforeApply() {}

    /**
     * A log entry was applied.
     *
     * @param entry the entry
     * @param applied its results
     * @param table the lock table after the entry, which must not be used after this call
     */
    void onApplied(Entry entry, Applied applied, LockTable table);

    /**
     * {@return whether a client of this node waits for entries to be applied here} The leader then reports commits at
     * once. Unlike the other methods, any thread can call this at any time.
     */
    default boolean awaitsCommits() {
        return false;
    }

    /**
     * The lock table was replaced by that of a snapshot: when the node starts, or when the leader has sent a snapshot
     * because this node was too far behind. There are no calls for the entries that led to this state.
     *
     * @param table the new lock table, which must not be used after this call
     */
    default void onReplaced(LockTable table) {}

    /**
     * This node is the leader and has applied all entries of earlier terms.
     *
     * @param term the current term
     * @param table the lock table, which must not be used after this call
     */
    void onLeaderReady(long term, LockTable table);

    /**
     * This node is not the leader, or no longer. This method can be called on another thread than the others, and
     * several times in a row.
     */
    void onNotLeader();
}
