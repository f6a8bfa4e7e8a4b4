package io.holdfast.client.internal.lease;

import com.google.protobuf.ByteString;
import io.holdfast.client.Loss;
import io.holdfast.client.Notice;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.RenewRequest;

/** Sends renewals. Called on the thread of the {@link Watchdog}. */
public interface RenewalSender {
    /**
     * Sends a renewal soon, and does not wait for the response. If it succeeds, the lease is extended before the result
     * is reported.
     */
    void renew(Due due);

    /**
     * A renewal that is due.
     *
     * @param deadlineNanos when the lease ends without a renewal: leases that end soon go first
     * @param limitNanos after which time without a response the lease is at risk: a quarter of its TTL
     * @param result receives the result, once
     */
    record Due(Subject subject, LocalLease lease, long deadlineNanos, long limitNanos, Result result) {}

    /** What has the lease. */
    interface Subject {
        /** A lock of a one-shot owner, as the request that renews it. */
        record Hold(RenewRequest renewal) implements Subject {}

        /** A session. */
        record Session(ByteString id) implements Subject {}

        /** A lock of a session. */
        record SessionHold(ByteString session, String name, long token) implements Subject {}
    }

    /** Receives the result of a renewal, on the thread of the watchdog. */
    interface Result {
        /**
         * Reports that the lock is being revoked, before its lease is extended. The renewal does not prevent its end.
         *
         * @param sent when the request was sent
         */
        default void revoking(Notice notice, ClientClock.Reading sent) {}

        /** Reports success. */
        void renewed();

        /** Reports that the lease has ended, or cannot be renewed. */
        void refused(Loss loss, String why);

        /** Reports that no node has renewed the lease in time. The sender is still trying. */
        default void delayed(String why) {}

        /** Reports that there was no response, or an error that says nothing about the lease. A retry can succeed. */
        void failed(String why);
    }
}
