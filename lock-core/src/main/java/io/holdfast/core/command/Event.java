package io.holdfast.core.command;

import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import java.util.Optional;

/**
 * A change of a lock or session, for watchers and for the history. Labels describe owners for people and may be empty.
 */
public sealed interface Event {
    /**
     * A lock was granted.
     *
     * @param name the lock
     * @param owner the new holder
     * @param label its label
     * @param token its fencing token
     * @param mode the mode of the hold
     * @param value the value that the holder publishes; may be empty
     */
    record Acquired(LockName name, LeaseOwner owner, String label, FencingToken token, HoldMode mode, String value)
            implements Event {}

    /**
     * A holder published another value.
     *
     * @param name the lock
     * @param owner the owner that holds the lock
     * @param label its label
     * @param token its token
     * @param value the value; may be empty
     */
    record ValueChanged(LockName name, LeaseOwner owner, String label, FencingToken token, String value)
            implements Event {}

    /**
     * A hold changed its mode, without a moment in which the lock was free.
     *
     * @param name the lock
     * @param owner the owner that holds the lock
     * @param label its label
     * @param before the previous token, which is no longer valid
     * @param token the new token
     * @param mode the new mode
     */
    record Converted(
            LockName name, LeaseOwner owner, String label, FencingToken before, FencingToken token, HoldMode mode)
            implements Event {}

    /**
     * A holder handed its lock off to another owner, without a moment in which the lock was free.
     *
     * @param name the lock
     * @param from the previous holder
     * @param fromLabel its label
     * @param before the previous token, which is no longer valid
     * @param to the new holder
     * @param toLabel its label
     * @param token the token of the new hold
     * @param mode the mode of the hold
     * @param value the value that the new holder publishes; may be empty
     */
    record HandedOff(
            LockName name,
            LeaseOwner from,
            String fromLabel,
            FencingToken before,
            LeaseOwner to,
            String toLabel,
            FencingToken token,
            HoldMode mode,
            String value)
            implements Event {}

    /**
     * A holder was told to release its lock, which will be revoked after a grace period.
     *
     * @param name the lock
     * @param owner the owner that holds the lock
     * @param label its label
     * @param token its token
     * @param deadlineNanos the lease time at which the hold ends at the latest, in ns
     * @param reason the reason, for people
     * @param by a description of the person or program that revokes it; may be empty
     */
    record Revoking(
            LockName name,
            LeaseOwner owner,
            String label,
            FencingToken token,
            long deadlineNanos,
            String reason,
            String by)
            implements Event {}

    /**
     * A hold ended.
     *
     * @param name the lock
     * @param owner the previous holder
     * @param label its label
     * @param token the token, which is no longer valid
     * @param how {@link EndReason#RELEASED}, {@link EndReason#EXPIRED} or {@link EndReason#REVOKED}
     */
    record HoldEnded(LockName name, LeaseOwner owner, String label, FencingToken token, EndReason how)
            implements Event {}

    /**
     * A holder released some of its permits and keeps the others.
     *
     * @param name the semaphore
     * @param owner the owner that holds the lock
     * @param label its label
     * @param token the token of the hold, which stays valid
     * @param permits the number of released permits
     * @param left the number of permits that the holder keeps
     */
    record PermitsReleased(LockName name, LeaseOwner owner, String label, FencingToken token, int permits, int left)
            implements Event {}

    /**
     * An owner joined the queue.
     *
     * @param name the lock
     * @param owner the waiting owner
     * @param label its label
     * @param mode the requested mode
     */
    record Queued(LockName name, LeaseOwner owner, String label, HoldMode mode) implements Event {}

    /**
     * An owner left the queue without getting the lock.
     *
     * @param name the lock
     * @param owner the owner that waited
     * @param label its label
     * @param how {@link EndReason#EXPIRED}, {@link EndReason#TIMED_OUT} or {@link EndReason#GAVE_UP}
     */
    record LeftQueue(LockName name, LeaseOwner owner, String label, EndReason how) implements Event {}

    /**
     * A session was opened.
     *
     * @param session the session
     * @param label its label
     */
    record SessionOpened(SessionId session, String label) implements Event {}

    /**
     * A session ended. Its holds and waiters ended with it.
     *
     * @param session the session
     * @param label its label
     * @param how {@link EndReason#RELEASED} if the client closed it, {@link EndReason#EXPIRED} if its lease expired
     */
    record SessionEnded(SessionId session, String label, EndReason how) implements Event {}

    /** {@return the lock; empty for events of sessions} */
    default Optional<LockName> lock() {
        return switch (this) {
            case Acquired it -> Optional.of(it.name);
            case ValueChanged it -> Optional.of(it.name);
            case Converted it -> Optional.of(it.name);
            case HandedOff it -> Optional.of(it.name);
            case Revoking it -> Optional.of(it.name);
            case HoldEnded it -> Optional.of(it.name);
            case PermitsReleased it -> Optional.of(it.name);
            case Queued it -> Optional.of(it.name);
            case LeftQueue it -> Optional.of(it.name);
            case SessionOpened it -> Optional.empty();
            case SessionEnded it -> Optional.empty();
        };
    }

    /**
     * Tells whether a watcher of a name prefix receives this event.
     *
     * @param prefix the prefix of the lock names; empty for all events, including those of sessions
     * @return whether the watcher receives it
     */
    default boolean isAbout(String prefix) {
        return prefix.isEmpty()
                || lock().filter(name -> name.value().startsWith(prefix)).isPresent();
    }
}
