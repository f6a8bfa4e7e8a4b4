package io.holdfast.core;

import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import java.util.Map;

/** Limits for tests. Those that are not named have their usual values. */
final class TestLimits {
    private TestLimits() {}

    static Limits of(
            int leases,
            int waitersPerLock,
            int locksPerSession,
            int openRequestsPerSession,
            int finishedRequests,
            long dedupeWindowNanos,
            int expiryBatch,
            int events,
            long eventBytes) {
        return new Limits(
                Map.of(
                        Limit.LEASES,
                        leases,
                        Limit.WAITERS_PER_LOCK,
                        waitersPerLock,
                        Limit.LOCKS_PER_SESSION,
                        locksPerSession),
                openRequestsPerSession,
                finishedRequests,
                dedupeWindowNanos,
                expiryBatch,
                events,
                eventBytes);
    }
}
