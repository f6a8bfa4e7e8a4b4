package io.holdfast.core.image;

import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RecordChecks;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One record of a snapshot. A restored table continues from these records as if it had never stopped.
 *
 * <p>The constructors throw {@link IllegalArgumentException} for values that no state can contain. The restore checks
 * whether the records agree with each other.
 */
public sealed interface Image {
    /** {@return the key of this record in the snapshot} */
    ImageKey key();

    /**
     * The answer to a finished request of a session that the client has not confirmed yet.
     *
     * @param number the number of the request, ≥ 1
     * @param answer the answer
     */
    record Answered(long number, FinishedRequest answer) {
        /** Refuses a number below 1. */
        public Answered {
            RecordChecks.atLeast(1, number, "request number");
        }
    }

    /**
     * A session with its lease.
     *
     * @param session the session id
     * @param sequence the order of creation among leases and waiters, ≥ 1
     * @param deadlineNanos the deadline of its lease, in ns of lease time, ≥ 0
     * @param ttlNanos the TTL of the lease, 100 ms to 400 days, in ns
     * @param label a description of the owner for people; may be empty
     * @param seenUpTo the client has received the answers to all requests up to this number, ≥ 0
     * @param answers the answers that the client has not confirmed, sorted by number, all above {@code seenUpTo}
     * @param metadata further information from the client; may be empty
     * @param namespace the namespace in whose limit the session counts; may be empty
     * @param principal the principal for whose limits the session and its locks count; may be empty
     */
    record OfSession(
            SessionId session,
            long sequence,
            long deadlineNanos,
            long ttlNanos,
            String label,
            long seenUpTo,
            List<Answered> answers,
            String metadata,
            String namespace,
            String principal)
            implements Image {
        /**
         * Copies the list. Refuses values that {@link Bounds} does not allow, negative numbers, and answers that are
         * not sorted.
         */
        public OfSession {
            RecordChecks.atLeast(1, sequence, "sequence");
            RecordChecks.atLeast(0, deadlineNanos, "deadline");
            RecordChecks.ttl(ttlNanos);
            RecordChecks.storedLabel(label);
            RecordChecks.metadata(metadata);
            RecordChecks.namespace(namespace);
            RecordChecks.atLeast(0, seenUpTo, "answers seen up to");
            answers = List.copyOf(answers);
            long last = seenUpTo;
            for (Answered answer : answers) {
                RecordChecks.atLeast(last + 1, answer.number(), "request number");
                last = answer.number();
            }
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfSession(session);
        }
    }

    /**
     * One hold of a lock.
     *
     * @param name the lock
     * @param owner the holder; for a one-shot owner with its lease
     * @param token the fencing token of the hold
     * @param logIndex the index of the entry that granted the lock, ≥ 1
     * @param grantedAtNanos the lease time of the grant, in ns, ≥ 0
     * @param requests the requests for this lock alone that the hold answers
     * @param terms the mode, value and lock-delay of the hold
     * @param setRequests the requests for a set that this hold answers together with the others of the same token;
     *     empty if the lock was granted alone
     * @param revocation the revocation notice, if the hold is being revoked
     * @param setHash a hash of all names in the last request for the set; 0 if it is unknown, or there is no set
     */
    record OfLock(
            LockName name,
            OwnerImage owner,
            FencingToken token,
            long logIndex,
            long grantedAtNanos,
            List<RequestIdentity> requests,
            HoldTerms terms,
            List<RequestIdentity> setRequests,
            Optional<Revocation> revocation,
            int setHash)
            implements Image {
        /** Copies the lists. Refuses numbers out of range. */
        public OfLock {
            RecordChecks.atLeast(1, logIndex, "log index");
            RecordChecks.atLeast(0, grantedAtNanos, "grant time");
            requests = List.copyOf(requests);
            setRequests = List.copyOf(setRequests);
        }

        /** Creates the record of a hold without the hash of a set. */
        public OfLock(
                LockName name,
                OwnerImage owner,
                FencingToken token,
                long logIndex,
                long grantedAtNanos,
                List<RequestIdentity> requests,
                HoldTerms terms,
                List<RequestIdentity> setRequests,
                Optional<Revocation> revocation) {
            this(name, owner, token, logIndex, grantedAtNanos, requests, terms, setRequests, revocation, 0);
        }

        @Override
        public ImageKey key() {
            return key(name, token, terms);
        }

        /** Returns the key of a hold. For an exclusive hold the name is enough, as in the format of feature level 1. */
        public static ImageKey key(LockName name, FencingToken token, HoldTerms terms) {
            return terms.mode() instanceof HoldMode.Exclusive
                    ? new ImageKey.OfLock(name)
                    : new ImageKey.OfHold(name, token);
        }
    }

    /**
     * The revocation notice of a hold.
     *
     * @param sequence the order of creation among leases, waiters, lock-delays and notices, ≥ 1
     * @param deadlineNanos the end of the grace period, in ns of lease time, ≥ 0
     * @param reason the reason, for people
     * @param by a description of the person or program that revokes it; may be empty
     */
    record Revocation(long sequence, long deadlineNanos, String reason, String by) {
        /** Refuses values that {@link Bounds} does not allow, and numbers out of range. */
        public Revocation {
            RecordChecks.atLeast(1, sequence, "sequence");
            RecordChecks.atLeast(0, deadlineNanos, "deadline");
            RecordChecks.reason(reason);
            RecordChecks.label(by);
        }
    }

    /**
     * An owner that waits for one or several locks.
     *
     * @param name the lock
     * @param sequence the order of creation among leases and waiters, ≥ 1; also the order of the queue
     * @param owner the waiting owner; for a one-shot owner with its lease
     * @param logIndex the index of the entry that queued it, ≥ 1
     * @param queuedAtNanos the lease time of that entry, in ns, ≥ 0
     * @param deadlineNanos the lease time at which it leaves the queue, in ns, ≥ 0; {@link Bounds#WAIT_FOREVER} for no
     *     limit
     * @param requests the requests that wait here, at least one
     * @param terms the requested mode, value and lock-delay
     * @param others the other locks that it gets at the same time, sorted by name, all after {@code name}
     */
    record OfWaiter(
            LockName name,
            long sequence,
            OwnerImage owner,
            long logIndex,
            long queuedAtNanos,
            long deadlineNanos,
            List<RequestIdentity> requests,
            HoldTerms terms,
            List<RequestedLock> others)
            implements Image {
        /**
         * Copies the lists. Refuses numbers out of range, a waiter without a request, and locks that are not sorted.
         */
        public OfWaiter {
            RecordChecks.atLeast(1, sequence, "sequence");
            RecordChecks.atLeast(1, logIndex, "log index");
            RecordChecks.atLeast(0, queuedAtNanos, "queue time");
            RecordChecks.atLeast(0, deadlineNanos, "deadline");
            requests = owner instanceof OwnerImage.OfKey ? List.copyOf(requests) : RecordChecks.notEmpty(requests);
            others = List.copyOf(others);
            LockName last = name;
            for (RequestedLock other : others) {
                if (other.name().compareTo(last) <= 0) {
                    throw new IllegalArgumentException(
                            "lock " + other.name() + " follows " + last + "; locks must be sorted by name");
                }
                last = other.name();
            }
        }

        /** {@return all locks that it waits for, sorted by name} */
        public List<RequestedLock> locks() {
            return Stream.concat(Stream.of(new RequestedLock(name, terms)), others.stream())
                    .toList();
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfWaiter(name, sequence);
        }
    }

    /**
     * A lock-delay, during which nobody is granted the lock.
     *
     * @param name the lock
     * @param sequence the order of creation among leases, waiters and lock-delays, ≥ 1
     * @param deadlineNanos the end of the lock-delay, in ns of lease time, ≥ 0
     * @param capacity the number of permits of a semaphore; 0 for a lock
     */
    record OfDelay(LockName name, long sequence, long deadlineNanos, int capacity) implements Image {
        /** Refuses numbers out of range. */
        public OfDelay {
            RecordChecks.atLeast(1, sequence, "sequence");
            RecordChecks.atLeast(0, deadlineNanos, "deadline");
            RecordChecks.atLeast(0, capacity, "capacity");
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfDelay(name);
        }
    }

    /**
     * A finished request with an id.
     *
     * @param ordinal the order of finishing, ≥ 1
     * @param request the id of the request
     * @param answer the answer
     * @param atNanos the lease time at which it finished, in ns, ≥ 0
     */
    record OfFinished(long ordinal, RequestId request, FinishedRequest answer, long atNanos) implements Image {
        /** Refuses numbers out of range. */
        public OfFinished {
            RecordChecks.atLeast(1, ordinal, "ordinal");
            RecordChecks.atLeast(0, atNanos, "finish time");
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfFinished(ordinal);
        }
    }

    /**
     * An event. Stored from feature level 2 on.
     *
     * @param event the event with its position
     */
    record OfEvent(LoggedEvent event) implements Image {
        @Override
        public ImageKey key() {
            return new ImageKey.OfEvent(event.ordinal());
        }
    }

    /**
     * A record of a keyspace. Stored from feature level {@link ReplayLevels#KEYSPACES} on.
     *
     * @param keyspace the id of the keyspace
     * @param id the id of the record in the keyspace, with one byte in each character
     * @param content the content as the keyspace encodes it, with one byte in each character
     */
    record OfKeyspace(String keyspace, String id, String content) implements Image {
        /** Refuses an invalid keyspace id, and characters that are not one byte. */
        public OfKeyspace {
            RecordChecks.keyspace(keyspace);
            RecordChecks.bytes(id, "record id");
            RecordChecks.bytes(content, "record");
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfKeyspace(keyspace, id);
        }
    }

    /**
     * A session that ended.
     *
     * @param ordinal the order of ending, ≥ 1
     * @param session the session id
     * @param how {@link EndReason#RELEASED} if the client closed it, {@link EndReason#EXPIRED} if its lease expired
     * @param atNanos the lease time at which it ended, in ns, ≥ 0
     */
    record OfEnded(long ordinal, SessionId session, EndReason how, long atNanos) implements Image {
        /** Refuses numbers out of range, and reasons that a session cannot have. */
        public OfEnded {
            RecordChecks.atLeast(1, ordinal, "ordinal");
            RecordChecks.atLeast(0, atNanos, "end time");
            if (how != EndReason.RELEASED && how != EndReason.EXPIRED) {
                throw new IllegalArgumentException("a session cannot end with reason " + how);
            }
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfEnded(ordinal);
        }
    }
}
