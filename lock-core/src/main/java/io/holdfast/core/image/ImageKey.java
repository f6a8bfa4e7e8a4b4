package io.holdfast.core.image;

import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RecordChecks;
import io.holdfast.core.model.SessionId;

/**
 * The key of an {@link Image} in a snapshot.
 *
 * <p>Sorted as a restore needs the records: sessions, holds, lock-delays and waiters, finished requests, ended
 * sessions, events, records of keyspaces.
 */
public sealed interface ImageKey extends Comparable<ImageKey> {
    /**
     * The key of a session.
     *
     * @param session the session id
     */
    record OfSession(SessionId session) implements ImageKey {}

    /**
     * The key of an exclusive hold.
     *
     * @param name the lock
     */
    record OfLock(LockName name) implements ImageKey {}

    /**
     * The key of a shared hold or of a semaphore hold.
     *
     * @param name the lock
     * @param token the fencing token of the hold
     */
    record OfHold(LockName name, FencingToken token) implements ImageKey {}

    /**
     * The key of a waiter.
     *
     * @param name the lock; the first one if it waits for several
     * @param sequence the order of creation, ≥ 1
     */
    record OfWaiter(LockName name, long sequence) implements ImageKey {
        /** Refuses a sequence below 1. */
        public OfWaiter {
            RecordChecks.atLeast(1, sequence, "sequence");
        }
    }

    /**
     * The key of a lock-delay.
     *
     * @param name the lock
     */
    record OfDelay(LockName name) implements ImageKey {}

    /**
     * The key of a finished request.
     *
     * @param ordinal the order of finishing, ≥ 1
     */
    record OfFinished(long ordinal) implements ImageKey {
        /** Refuses an ordinal below 1. */
        public OfFinished {
            RecordChecks.atLeast(1, ordinal, "ordinal");
        }
    }

    /**
     * The key of an ended session.
     *
     * @param ordinal the order of ending, ≥ 1
     */
    record OfEnded(long ordinal) implements ImageKey {
        /** Refuses an ordinal below 1. */
        public OfEnded {
            RecordChecks.atLeast(1, ordinal, "ordinal");
        }
    }

    /**
     * The key of an event.
     *
     * @param ordinal the number of the event, ≥ 1
     */
    record OfEvent(long ordinal) implements ImageKey {
        /** Refuses an ordinal below 1. */
        public OfEvent {
            RecordChecks.atLeast(1, ordinal, "ordinal");
        }
    }

    /**
     * The key of a record of a keyspace.
     *
     * @param keyspace the id of the keyspace
     * @param id the id of the record in the keyspace, with one byte in each character
     */
    record OfKeyspace(String keyspace, String id) implements ImageKey {
        /** Refuses an invalid keyspace id, and characters that are not one byte. */
        public OfKeyspace {
            RecordChecks.keyspace(keyspace);
            RecordChecks.bytes(id, "record id");
        }
    }

    @Override
    default int compareTo(ImageKey other) {
        // The usual case comes first, because a switch with guards is slow.
        if (this instanceof OfLock one && other instanceof OfLock two) {
            return one.name.compareTo(two.name);
        }
        return switch (this) {
            case OfSession one when other instanceof OfSession two -> one.session.compareTo(two.session);
            case OfLock one when other instanceof OfHold two -> compare(one.name, 0, two.name, two.token.value());
            case OfHold one when other instanceof OfLock two -> compare(one.name, one.token.value(), two.name, 0);
            case OfHold one
            when other instanceof OfHold two -> compare(one.name, one.token.value(), two.name, two.token.value());
            case OfWaiter one
            when other instanceof OfWaiter two -> compare(one.name, one.sequence, two.name, two.sequence);
            case OfDelay one when other instanceof OfDelay two -> one.name.compareTo(two.name);
            case OfDelay one when other instanceof OfWaiter two -> compare(one.name, 0, two.name, two.sequence);
            case OfWaiter one when other instanceof OfDelay two -> compare(one.name, one.sequence, two.name, 0);
            case OfFinished one when other instanceof OfFinished two -> Long.compare(one.ordinal, two.ordinal);
            case OfEnded one when other instanceof OfEnded two -> Long.compare(one.ordinal, two.ordinal);
            case OfEvent one when other instanceof OfEvent two -> Long.compare(one.ordinal, two.ordinal);
            case OfKeyspace one
            when other instanceof OfKeyspace two -> {
                int byKeyspace = one.keyspace.compareTo(two.keyspace);
                yield byKeyspace != 0 ? byKeyspace : one.id.compareTo(two.id);
            }
            default -> Integer.compare(rank(this), rank(other));
        };
    }

    private static int compare(LockName one, long oneNumber, LockName two, long twoNumber) {
        int byName = one.compareTo(two);
        return byName != 0 ? byName : Long.compare(oneNumber, twoNumber);
    }

    private static int rank(ImageKey key) {
        return switch (key) {
            case OfSession session -> 1;
            case OfLock lock -> 2;
            case OfHold hold -> 2;
            case OfDelay delay -> 3;
            case OfWaiter waiter -> 3;
            case OfFinished finished -> 4;
            case OfEnded ended -> 5;
            case OfEvent event -> 6;
            case OfKeyspace record -> 7;
        };
    }
}
