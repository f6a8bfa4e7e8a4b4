package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The calls of a lock client that a load needs. Each is retried where that is allowed. Used by one thread. */
public interface LockCaller {
    /** The note of a grant whose acquire needed several requests to reach the lock, and then found it free. */
    String NEVER_WAITED = "never waited";

    /**
     * How a call ended.
     *
     * @param answer what the client knows
     * @param lease the lease of a successful acquire or renewal, in terms of {@link System#nanoTime()}
     * @param note the error or refusal, or what checkers should know about a success
     */
    record Result(Answer answer, Optional<RecordedLease> lease, String note) {
        /** {@return success with a lease} */
        static Result granted(RecordedLease lease) {
            return new Result(Answer.YES, Optional.of(lease), "");
        }

        /** {@return an end without a lease} */
        static Result ended(Answer answer, String note) {
            return new Result(answer, Optional.empty(), note);
        }
    }

    /**
     * What to acquire.
     *
     * @param lock the name
     * @param mode how to hold it
     * @param ttl of the lease
     * @param maxWait how long to wait in the queue; zero to try once
     * @param value what the holder publishes; may be empty
     */
    record Request(String lock, RecordedMode mode, Duration ttl, Duration maxWait, String value) {}

    /**
     * Who holds a lock.
     *
     * @param answer what the client knows
     * @param tokens of all holders, if the answer is yes
     * @param note the values that the holders publish, or the error
     */
    record Holders(Answer answer, List<Long> tokens, String note) {}

    /** Acquires a lock. */
    Result acquire(Request request);

    /** Reads who holds a lock. */
    Holders read(String lock);

    /** Renews the lock that was acquired last. */
    Result renew();

    /** Releases the lock that was acquired last. */
    Result release();
}
