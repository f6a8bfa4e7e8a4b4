package io.holdfast.core.keyspace;

import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.util.Optional;

/**
 * The queues of the lock table as a keyspace sees them, for protocols whose clients wait.
 *
 * <p>A <em>request</em> is a place in the queue of a lock, and later a hold. Its owner names it: the keyspace chooses a
 * name that is unique among its requests for that lock. No command of another client matches a request, whatever its
 * owner is called. A request has no deadline; the keyspace keeps the lease and withdraws the request when that ends.
 */
public interface KeyspaceQueues {
    /**
     * A waiter, a holder or the lock-delay of a lock.
     *
     * @param keyspace the id of the keyspace of its request or key; empty for all others
     * @param owner its owner; empty for a lock-delay
     * @param value what it publishes; empty unless it is a holder
     */
    record Participant(String keyspace, Optional<LeaseOwner> owner, String value) {
        /** {@return the id of the client, or {@code lock-delay}} */
        public String name() {
            return owner.map(LeaseOwner::toString).orElse("lock-delay");
        }
    }

    /**
     * Returns everything that is ahead of a new request: the waiters from last to first, the lock-delay, and the
     * holders from newest to oldest. Each is created when the iterator reaches it, so charge the budget for each step.
     *
     * @param name the lock
     * @return the participants; must not be used after a change of the lock table
     */
    Iterable<Participant> ahead(LockName name);

    /**
     * Returns what all waiters of a lock wait for: its oldest holder, else its lock-delay, else its first waiter.
     * Expires nothing, so it can be called for a {@link LockChange}.
     *
     * @param name the lock
     * @return the participant; empty if the lock is free
     */
    Optional<Participant> leader(LockName name);

    /**
     * Tells whether a new request would be granted at once.
     *
     * @param name the lock
     * @param mode exclusive or shared
     * @return whether it would
     */
    boolean isOpenTo(LockName name, HoldMode mode);

    /**
     * Tells whether a name is in use as a semaphore, so that it cannot be requested.
     *
     * @param name the lock
     * @return whether it is
     */
    boolean isSemaphore(LockName name);

    /**
     * Checks that no client of another protocol uses a name {@linkplain HostedKeyspace#lockSpelled for another lock}.
     * Call it before a request.
     *
     * @param name the lock
     * @return the reason for a refusal, for people; empty if the request is possible
     */
    Optional<String> otherSpelling(LockName name);

    /**
     * Checks the limits of the store before a request, and that the name is no semaphore.
     *
     * @param name the lock
     * @param principal the principal of the client; empty if there is none
     * @return the reason for a refusal, for people; empty if the request is possible
     */
    Optional<String> refusal(LockName name, String principal);

    /**
     * Grants a lock, or puts the request at the end of its queue. Call {@link #refusal} first.
     *
     * @param name the lock
     * @param owner the name of the request, which this keyspace does not use for this lock yet
     * @param mode exclusive or shared
     * @param label a description of the client for people; must satisfy {@link io.holdfast.core.model.Bounds#label}
     * @param principal the principal for whose limit the request counts; empty if there is none
     * @return the token; empty if the request waits for {@link LockChange.Granted}
     */
    Optional<FencingToken> request(
            LockName name, LeaseOwner.OneShot owner, HoldMode mode, String label, String principal);

    /**
     * The same, with the token for a grant at once. A protocol can thus give the request and the hold one number.
     *
     * @param name the lock
     * @param owner the name of the request, which this keyspace does not use for this lock yet
     * @param mode exclusive or shared
     * @param label a description of the client for people
     * @param principal the principal for whose limit the request counts; empty if there is none
     * @param token from {@link KeyspaceLocks#nextToken} in this command, after {@link #refusal} for this lock, and
     *     without a {@link #withdraw} since
     * @return that token; empty if the request waits, and later gets a greater one
     */
    Optional<FencingToken> request(
            LockName name, LeaseOwner.OneShot owner, HoldMode mode, String label, String principal, FencingToken token);

    /**
     * Ends a request, and grants the lock to the next waiters. Does nothing if it has already ended. To end several
     * requests, start with the youngest, so that none of them is granted in between.
     *
     * @param name the lock
     * @param owner the name of the request
     * @param isExpired whether its lease has expired; otherwise its client has ended it
     */
    void withdraw(LockName name, LeaseOwner.OneShot owner, boolean isExpired);

    /**
     * Passes a hold to another request without a moment in which the lock is free, or gives it a new token.
     *
     * @param name the lock
     * @param from the name of the request that holds it
     * @param to the name of the new request: {@code from}, or one that this keyspace does not use for this lock yet
     * @param principal the principal for whose limit the new request counts; empty if there is none
     * @param token from {@link KeyspaceLocks#nextToken} in this command, and greater than the token of the hold
     * @return whether {@code from} has held the lock; otherwise nothing has changed
     */
    boolean handOver(
            LockName name, LeaseOwner.OneShot from, LeaseOwner.OneShot to, String principal, FencingToken token);

    /**
     * Publishes the current {@link HostedKeyspace#valueOf} of a request. Does nothing unless it holds the lock and the
     * value has changed.
     *
     * @param name the lock
     * @param owner the name of the request
     */
    void publish(LockName name, LeaseOwner.OneShot owner);

    /**
     * Converts an exclusive hold to a shared one, without a moment in which the lock is free.
     *
     * @param name the lock
     * @param owner the name of the request
     * @return the new token; empty if the request is no exclusive hold
     */
    Optional<FencingToken> convertToShared(LockName name, LeaseOwner.OneShot owner);
}
