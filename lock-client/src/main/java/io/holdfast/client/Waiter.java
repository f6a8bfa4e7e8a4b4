package io.holdfast.client;

import java.time.Duration;
import java.util.Optional;

/**
 * A client that waits for a lock, at the time of the response.
 *
 * @param owner the owner of a one-shot lease, or the session's id in hexadecimal
 * @param isSession whether {@code owner} is a session
 * @param ownerLabel the label that its client has set; can be empty
 * @param logIndex the log index of the entry that queued it
 * @param waited for how long, in lease time
 * @param waitRemaining how long it will continue to wait, in lease time; empty if it has no time limit
 * @param leaseRemaining the time until its lease expires, in lease time; each request renews it
 * @param terms mode, value and lock delay that it wants
 * @param ownerDescription describes the owner for people: the label; or, if a Java program has set none, its user,
 *     host, process id and name
 * @param origin the connection that requested the lock
 */
public record Waiter(
        String owner,
        boolean isSession,
        String ownerLabel,
        long logIndex,
        Duration waited,
        Optional<Duration> waitRemaining,
        Duration leaseRemaining,
        Terms terms,
        String ownerDescription,
        Optional<Origin> origin) {}
