package io.holdfast.statemachine.codec;

import io.holdfast.core.command.Command;
import java.util.List;

/**
 * The content of one log entry: commands for the lock table, and the time at which the leader created the entry.
 *
 * @param proposalId number by which the leader recognizes its own entry after it is applied. It starts at a random
 *     number and has no effect on the state
 * @param leaseTimeNanos lease time at which the leader created the entry, in ns, 0 or more
 * @param wallTimeMillis wall clock of the leader at that moment, in ms since 1970-01-01T00:00Z; 0 if unknown, as always
 *     below feature level {@link io.holdfast.core.model.ReplayLevels#WALL_TIMES}
 * @param commands the commands, in the order in which they take effect; a tick has none
 */
public record Entry(long proposalId, long leaseTimeNanos, long wallTimeMillis, List<Command> commands) {
    /** Copies the list and rejects negative times. */
    public Entry {
        if (leaseTimeNanos < 0) {
            throw new IllegalArgumentException("lease time " + leaseTimeNanos + " is negative");
        }
        if (wallTimeMillis < 0) {
            throw new IllegalArgumentException("wall time " + wallTimeMillis + " is negative");
        }
        commands = List.copyOf(commands);
    }

    /**
     * Creates an entry without a wall time.
     *
     * @param proposalId number by which the leader recognizes the entry
     * @param leaseTimeNanos lease time at which the leader created the entry, in ns, 0 or more
     * @param commands the commands, in the order in which they take effect
     */
    public Entry(long proposalId, long leaseTimeNanos, List<Command> commands) {
        this(proposalId, leaseTimeNanos, 0, commands);
    }
}
