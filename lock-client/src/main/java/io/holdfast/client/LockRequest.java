package io.holdfast.client;

import java.time.Duration;
import java.util.Optional;

/**
 * A request for a lock. Create it with {@link #of}, and change it with the other methods, which return copies.
 *
 * @param name the lock, 1 to 512 bytes of UTF-8 without control characters
 * @param owner who will hold the lock
 * @param ttl how long the lease of a one-shot owner lasts without a renewal, 100 ms to 400 days; a session has its own
 * @param maxWait how long to wait in the queue; zero does not wait, {@link #FOREVER} has no limit
 * @param label describes the holder for people, up to 256 bytes; if empty, people see user, host, process id and name
 *     of this program
 * @param requestId an id with which another process can repeat the request and get the same grant; empty for a new
 *     request
 * @param terms mode, value and lock delay
 * @param allowsDeadlock whether a session waits even if it would wait for itself; otherwise the request is refused
 */
public record LockRequest(
        String name,
        Owner owner,
        Duration ttl,
        Duration maxWait,
        String label,
        Optional<String> requestId,
        Terms terms,
        boolean allowsDeadlock) {
    /** Waits without a time limit. */
    public static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

    /**
     * {@return a request for an exclusive lock that does not wait, with a new one-shot owner and a TTL of 10 s}
     *
     * @param name the lock
     */
    public static LockRequest of(String name) {
        return new LockRequest(
                name, Owner.random(), Duration.ofSeconds(10), Duration.ZERO, "", Optional.empty(), Terms.PLAIN, false);
    }

    /**
     * {@return a copy with another owner}
     *
     * @param other who will hold the lock
     */
    public LockRequest withOwner(Owner other) {
        return new LockRequest(name, other, ttl, maxWait, label, requestId, terms, allowsDeadlock);
    }

    /**
     * {@return a copy with another TTL}
     *
     * @param other 100 ms to 400 days
     */
    public LockRequest withTtl(Duration other) {
        return new LockRequest(name, owner, other, maxWait, label, requestId, terms, allowsDeadlock);
    }

    /**
     * {@return a copy that waits}
     *
     * @param other how long; zero does not wait, {@link #FOREVER} has no limit
     */
    public LockRequest withMaxWait(Duration other) {
        return new LockRequest(name, owner, ttl, other, label, requestId, terms, allowsDeadlock);
    }

    /**
     * {@return a copy with another label}
     *
     * @param other describes the holder for people
     */
    public LockRequest withLabel(String other) {
        return new LockRequest(name, owner, ttl, maxWait, other, requestId, terms, allowsDeadlock);
    }

    /**
     * {@return a copy with a request id}
     *
     * @param id 32 hexadecimal digits
     */
    public LockRequest withRequestId(String id) {
        return new LockRequest(name, owner, ttl, maxWait, label, Optional.of(id), terms, allowsDeadlock);
    }

    /**
     * {@return a copy with other terms}
     *
     * @param other mode, value and lock delay
     */
    public LockRequest withTerms(Terms other) {
        return new LockRequest(name, owner, ttl, maxWait, label, requestId, other, allowsDeadlock);
    }

    /** {@return a copy for a shared lock, which any number of clients can hold} */
    public LockRequest shared() {
        return withTerms(terms.withMode(Mode.SHARED));
    }

    /**
     * {@return a copy for permits of a semaphore}
     *
     * @param permits how many, 1 to {@code capacity}
     * @param capacity the total number of permits, 1 to 1,000,000; all clients must use the same number
     */
    public LockRequest withPermits(int permits, int capacity) {
        return withTerms(terms.withMode(new Mode.Permits(permits, capacity)));
    }

    /**
     * {@return a copy with a value that the holder publishes}
     *
     * @param value up to 4,096 bytes
     */
    public LockRequest withValue(String value) {
        return withTerms(terms.withValue(value));
    }

    /**
     * {@return a copy with a lock delay: if this hold expires, the lock is granted to others only after this time}
     *
     * @param lockDelay 0 to 1 h
     */
    public LockRequest withLockDelay(Duration lockDelay) {
        return withTerms(terms.withLockDelay(lockDelay));
    }

    /** {@return a copy with which a session waits even if it would wait for itself} */
    public LockRequest allowingDeadlock() {
        return new LockRequest(name, owner, ttl, maxWait, label, requestId, terms, true);
    }
}
