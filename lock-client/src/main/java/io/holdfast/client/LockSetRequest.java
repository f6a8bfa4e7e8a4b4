package io.holdfast.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A request for several locks, all or none. Create it with {@link #of}, and change it with the other methods, which
 * return copies.
 *
 * @param wants the locks, 2 to 128, each once, in any order
 * @param owner who will hold the locks
 * @param ttl how long the lease of a one-shot owner lasts without a renewal, 100 ms to 400 days; a session has its own
 * @param maxWait how long to wait in the queues; zero does not wait, {@link LockRequest#FOREVER} has no limit
 * @param label describes the holder for people, up to 256 bytes; if empty, people see user, host, process id and name
 *     of this program
 * @param requestId as in {@link LockRequest}
 * @param allowsDeadlock as in {@link LockRequest}
 */
public record LockSetRequest(
        List<Want> wants,
        Owner owner,
        Duration ttl,
        Duration maxWait,
        String label,
        Optional<String> requestId,
        boolean allowsDeadlock) {
    /** Copies the list. */
    public LockSetRequest {
        wants = List.copyOf(wants);
    }

    /**
     * One of the locks.
     *
     * @param name the lock
     * @param terms mode, value and lock delay
     */
    public record Want(String name, Terms terms) {}

    /**
     * {@return a request for exclusive locks that does not wait, with a new one-shot owner and a TTL of 10 s}
     *
     * @param names the locks
     */
    public static LockSetRequest of(String... names) {
        return new LockSetRequest(
                Arrays.stream(names).map(name -> new Want(name, Terms.PLAIN)).toList(),
                Owner.random(),
                Duration.ofSeconds(10),
                Duration.ZERO,
                "",
                Optional.empty(),
                false);
    }

    /**
     * {@return a copy with one more lock}
     *
     * @param name the lock
     * @param terms mode, value and lock delay
     */
    public LockSetRequest and(String name, Terms terms) {
        List<Want> more = new ArrayList<>(wants);
        more.add(new Want(name, terms));
        return new LockSetRequest(more, owner, ttl, maxWait, label, requestId, allowsDeadlock);
    }

    /**
     * {@return a copy with another owner}
     *
     * @param other who will hold the locks
     */
    public LockSetRequest withOwner(Owner other) {
        return new LockSetRequest(wants, other, ttl, maxWait, label, requestId, allowsDeadlock);
    }

    /**
     * {@return a copy with another TTL}
     *
     * @param other 100 ms to 400 days
     */
    public LockSetRequest withTtl(Duration other) {
        return new LockSetRequest(wants, owner, other, maxWait, label, requestId, allowsDeadlock);
    }

    /**
     * {@return a copy that waits}
     *
     * @param other how long; zero does not wait, {@link LockRequest#FOREVER} has no limit
     */
    public LockSetRequest withMaxWait(Duration other) {
        return new LockSetRequest(wants, owner, ttl, other, label, requestId, allowsDeadlock);
    }

    /**
     * {@return a copy with another label}
     *
     * @param other describes the holder for people
     */
    public LockSetRequest withLabel(String other) {
        return new LockSetRequest(wants, owner, ttl, maxWait, other, requestId, allowsDeadlock);
    }

    /**
     * {@return a copy with a request id}
     *
     * @param id 32 hexadecimal digits
     */
    public LockSetRequest withRequestId(String id) {
        return new LockSetRequest(wants, owner, ttl, maxWait, label, Optional.of(id), allowsDeadlock);
    }

    /** {@return a copy with which a session waits even if it would wait for itself} */
    public LockSetRequest allowingDeadlock() {
        return new LockSetRequest(wants, owner, ttl, maxWait, label, requestId, true);
    }
}
