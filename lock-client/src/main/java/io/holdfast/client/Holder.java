package io.holdfast.client;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * The holder of a lock, at the time of the response.
 *
 * @param name the lock
 * @param owner the owner of a one-shot lease, or the session's id in hexadecimal
 * @param isSession whether {@code owner} is a session
 * @param ownerLabel the label that its client has set; can be empty
 * @param token the fencing token of the grant
 * @param logIndex the log index of the entry that granted it
 * @param ttl the TTL of the lease
 * @param held for how long, in lease time
 * @param remaining the time until the lease expires, in lease time
 * @param terms mode, value and lock delay
 * @param notice present if the lock is being revoked
 * @param ownerDescription describes the holder for people: the label; or, if a Java program has set none, its user,
 *     host, process id and name
 * @param origin the connection that requested the lock; only in a {@link LockInfo}
 * @param isFromBackup whether the lock was granted before the cluster was restored from a backup. Such a hold keeps
 *     others out, but its token is not current
 */
public record Holder(
        String name,
        String owner,
        boolean isSession,
        String ownerLabel,
        long token,
        long logIndex,
        Duration ttl,
        Duration held,
        Duration remaining,
        Terms terms,
        Optional<Notice> notice,
        String ownerDescription,
        Optional<Origin> origin,
        boolean isFromBackup) {

    /** {@code remaining} of a hold that does not expire: the most ms that fit into 2^63 − 1 ns. */
    private static final Duration NO_EXPIRY = Duration.ofMillis(Long.MAX_VALUE / 1_000_000);

    /**
     * {@return whether the hold ends unless it is renewed. False only for a key without expiry that a Redis client has
     * created}
     */
    public boolean canExpire() {
        return remaining.compareTo(NO_EXPIRY) < 0;
    }

    /** Describes the holder in an error message. */
    String description() {
        String id = (isSession ? "session " : "owner ") + owner;
        return (ownerDescription.isEmpty() ? id : ownerDescription + " (" + id + ")") + " for " + seconds(held)
                + (canExpire() ? ", expires in " + seconds(remaining) + " unless renewed" : ", does not expire")
                + ", token " + token;
    }

    private static String seconds(Duration duration) {
        if (duration.toMinutes() < 1) {
            return String.format(Locale.ROOT, "%.1fs", duration.toMillis() / 1_000.0);
        }
        return duration.toHours() < 1
                ? duration.toMinutes() + "m " + duration.toSecondsPart() + "s"
                : duration.toHours() + "h " + duration.toMinutesPart() + "m";
    }
}
