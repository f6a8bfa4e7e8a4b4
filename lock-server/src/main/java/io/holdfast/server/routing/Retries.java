package io.holdfast.server.routing;

import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.proposer.RequestTimer;
import io.holdfast.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Decides whether a request of any port gets another attempt, and starts that attempt after a pause. Thread safe.
 *
 * <p>While there is no leader, each request is tried again for {@code requests.leader-wait}. What happens after an
 * unknown outcome depends on the {@link Repetition} of the request.
 */
public final class Retries {
    /** Time between two attempts. An election takes some hundred milliseconds. */
    public static final Duration PAUSE = Duration.ofMillis(25);

    /** How long {@link Repetition#PERSISTENT} lasts after the first unknown outcome. Longer than an election takes. */
    public static final Duration PERSISTENCE = Duration.ofSeconds(5);

    private static final int MAX_WAITING = 10_000;

    private final Duration leaderWait;
    private final LongSupplier nanoTime;
    private final RequestTimer timer;
    private final AtomicInteger waiting = new AtomicInteger();

    /** When a request can be sent again. */
    public enum Repetition {
        /** Only if it certainly had no effect, because only its client knows whether it still wants it. */
        WITHOUT_EFFECT,

        /** Also after an unknown outcome, because it changes nothing. */
        READ,

        /**
         * After an unknown outcome for {@link #PERSISTENCE}, because the client of a port would lose its connection.
         * The request must have a request id, or change nothing.
         */
        PERSISTENT
    }

    /**
     * Creates it.
     *
     * @param leaderWait how long a request waits for the election of a leader
     * @param nanoTime the monotonic clock
     * @param timer starts the next attempts
     */
    public Retries(Duration leaderWait, LongSupplier nanoTime, RequestTimer timer) {
        this.leaderWait = leaderWait;
        this.nanoTime = nanoTime;
        this.timer = timer;
    }

    /** {@return the record of a request whose first attempt begins now} */
    public Attempts begin(Repetition repetition) {
        return new Attempts(repetition);
    }

    /** Starts the next attempt after the pause. {@link Attempts} must have allowed it. */
    public void later(Runnable attempt) {
        waiting.incrementAndGet();
        var unused = timer.after(PAUSE, () -> {
            waiting.decrementAndGet();
            attempt.run();
        });
    }

    Duration leaderWait() {
        return leaderWait;
    }

    /** The attempts of one request. Not thread safe. */
    public final class Attempts {
        private final Repetition repetition;
        private final long firstNanos = nanoTime.getAsLong();
        private boolean mayHaveHadEffect;
        private boolean hasFailed;
        private long firstFailureNanos;
        private boolean isPersisting;
        private long persistsSinceNanos;

        private Attempts(Repetition repetition) {
            this.repetition = repetition;
        }

        /** {@return whether a failed attempt has an unknown outcome} */
        public boolean mayHaveHadEffect() {
            return mayHaveHadEffect;
        }

        /** {@return the time since the first attempt began} */
        Duration age() {
            return Duration.ofNanos(nanoTime.getAsLong() - firstNanos);
        }

        /** Restarts {@link #PERSISTENCE} at the time when this node last applied a command of the same client. */
        public void sawProgress(long atNanos) {
            if (isPersisting && atNanos - persistsSinceNanos > 0) {
                persistsSinceNanos = atNanos;
            }
        }

        /** Records a failed attempt, and returns whether another one follows. */
        public boolean continueAfter(Throwable failure) {
            ErrorReason reason = StatusMapper.reason(failure).orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
            boolean lacksLeader = reason == ErrorReason.NO_LEADER || reason == ErrorReason.SHUTTING_DOWN;
            mayHaveHadEffect |= !lacksLeader && reason != ErrorReason.OVERLOADED && reason != ErrorReason.ACCESS_DENIED;
            if (repetition == Repetition.PERSISTENT && mayHaveHadEffect) {
                return reason != ErrorReason.ACCESS_DENIED && persists(lacksLeader ? leaderWait : Duration.ZERO);
            }
            return (lacksLeader || (repetition == Repetition.READ && reason == ErrorReason.OUTCOME_UNKNOWN))
                    && waitsForLeader()
                    && hasRoom();
        }

        /** The wait begins with the first failure, because a frozen node can make the first attempt very long. */
        private boolean waitsForLeader() {
            long now = nanoTime.getAsLong();
            if (!hasFailed) {
                hasFailed = true;
                firstFailureNanos = now;
            }
            return leaderWait.minusNanos(now - firstFailureNanos).compareTo(PAUSE) > 0;
        }

        /**
         * Records that the store has refused a command that came out of its order, and returns whether it is repeated.
         */
        public boolean continueAfterWrongOrder() {
            return repetition == Repetition.PERSISTENT && persists(Duration.ZERO);
        }

        private boolean persists(Duration extension) {
            long now = nanoTime.getAsLong();
            if (!isPersisting) {
                isPersisting = true;
                persistsSinceNanos = now;
            }
            return now - persistsSinceNanos < PERSISTENCE.plus(extension).toNanos();
        }

        /** Requests that persist need no limit, because a connection of a port has few of them. */
        private boolean hasRoom() {
            return waiting.get() < MAX_WAITING;
        }
    }
}
