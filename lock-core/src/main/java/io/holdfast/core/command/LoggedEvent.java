package io.holdfast.core.command;

import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RecordChecks;

/**
 * An event with its position in the log.
 *
 * @param ordinal the number of the event in the store: 1, 2, 3 … without gaps
 * @param logIndex the index of the entry that caused it; several events can have the same
 * @param leaseTimeNanos the lease time of that entry, in ns
 * @param wallTimeMillis the leader's wall clock in that entry, in ms since 1970-01-01T00:00Z; 0 if unknown
 * @param event the event
 */
public record LoggedEvent(long ordinal, long logIndex, long leaseTimeNanos, long wallTimeMillis, Event event) {
    /** Refuses numbers out of range. */
    public LoggedEvent {
        RecordChecks.atLeast(1, ordinal, "ordinal");
        RecordChecks.atLeast(1, logIndex, "log index");
        RecordChecks.atLeast(0, leaseTimeNanos, "lease time");
        RecordChecks.atLeast(0, wallTimeMillis, "wall time");
    }

    /** {@return the approximate memory size in bytes, the same on every node} */
    public int size() {
        return switch (event) {
            case Event.Acquired it -> size(it.name(), it.owner(), it.label(), it.value());
            case Event.ValueChanged it -> size(it.name(), it.owner(), it.label(), it.value());
            case Event.Converted it -> size(it.name(), it.owner(), it.label(), "");
            case Event.HandedOff it ->
                size(it.name(), it.from(), it.fromLabel(), it.value()) + size(it.name(), it.to(), it.toLabel(), "");
            case Event.Revoking it ->
                size(it.name(), it.owner(), it.label(), it.reason())
                        + 2 * it.by().length();
            case Event.HoldEnded it -> size(it.name(), it.owner(), it.label(), "");
            case Event.PermitsReleased it -> size(it.name(), it.owner(), it.label(), "");
            case Event.Queued it -> size(it.name(), it.owner(), it.label(), "");
            case Event.LeftQueue it -> size(it.name(), it.owner(), it.label(), "");
            case Event.SessionOpened it -> BASE + 2 * it.label().length();
            case Event.SessionEnded it -> BASE + 2 * it.label().length();
        };
    }

    private static final int BASE = 128;

    private static int size(LockName name, LeaseOwner owner, String label, String text) {
        int ofOwner = owner instanceof LeaseOwner.OneShot one ? one.id().length() : 0;
        return BASE + 2 * (name.value().length() + ofOwner + label.length() + text.length());
    }
}
