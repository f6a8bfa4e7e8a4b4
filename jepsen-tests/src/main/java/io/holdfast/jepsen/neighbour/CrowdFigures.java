package io.holdfast.jepsen.neighbour;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What the clients of one port have seen during one restart. Thread safe. */
public final class CrowdFigures {
    private int reconnects;
    private long longestReconnectNanos;
    private long longestHolderReconnectNanos;
    private long longestRenewalNanos;
    private int mostHandshakes;
    private int overdueRenewals;
    private final List<Loss> losses = new ArrayList<>();

    /** What had happened to the connection of a holder that lost its lock. */
    public enum Connection {
        /** The node had not closed it. */
        STAYED,
        /** The node had closed it, and the holder had a new one before its lease ended. */
        REPLACED_IN_TIME,
        /** The node had closed it, and the holder had a new one only after its lease had ended. */
        REPLACED_LATE
    }

    /**
     * A lost lock.
     *
     * @param connection what had happened to the holder's connection
     * @param description for people, with the times
     */
    public record Loss(Connection connection, String description) {}

    synchronized void recordReconnect(boolean isHolder, long nanos) {
        reconnects++;
        longestReconnectNanos = Math.max(longestReconnectNanos, nanos);
        if (isHolder) {
            longestHolderReconnectNanos = Math.max(longestHolderReconnectNanos, nanos);
        }
    }

    synchronized void recordRenewal(long nanos, int handshakes) {
        longestRenewalNanos = Math.max(longestRenewalNanos, nanos);
        mostHandshakes = Math.max(mostHandshakes, handshakes);
    }

    synchronized void recordOverdueRenewal() {
        overdueRenewals++;
    }

    synchronized void recordLoss(Loss loss) {
        losses.add(loss);
    }

    /** {@return how often a client has replaced its connection} */
    public synchronized int reconnects() {
        return reconnects;
    }

    /** {@return the longest time that any client was without a connection} */
    public synchronized Duration longestReconnect() {
        return Duration.ofNanos(longestReconnectNanos);
    }

    /** {@return the longest time that a holder was without a connection} */
    public synchronized Duration longestHolderReconnect() {
        return Duration.ofNanos(longestHolderReconnectNanos);
    }

    /** {@return the longest time that a holder tried to renew on one connection, with or without success} */
    public synchronized Duration longestRenewal() {
        return Duration.ofNanos(longestRenewalNanos);
    }

    /** {@return the most new connections that a node has set up, at all its ports, while one renewal waited there} */
    public synchronized int mostHandshakes() {
        return mostHandshakes;
    }

    /**
     * {@return how often a holder kept its lock, but had no confirmation for a TTL, so that it had to stop its work}
     */
    public synchronized int overdueRenewals() {
        return overdueRenewals;
    }

    /** {@return the lost locks} */
    public synchronized List<Loss> losses() {
        return List.copyOf(losses);
    }
}
