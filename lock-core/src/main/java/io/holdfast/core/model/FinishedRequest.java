package io.holdfast.core.model;

import java.util.Optional;

/**
 * The remembered answer to a finished request, with all that is needed to answer a retry.
 *
 * @param answer the type of the answer
 * @param token the token in the answer; 0 if it has none
 * @param content a hash of what the request asked for, 1 to {@link #MAX_CONTENT}; 0 if any request with its id gets
 *     this answer
 */
public record FinishedRequest(Answer answer, long token, int content) {
    /** The highest hash of a request's content. */
    public static final int MAX_CONTENT = (1 << 24) - 1;

    /** Refuses a negative token, and a missing token if the answer needs one. */
    public FinishedRequest {
        boolean hasToken = switch (answer) {
            case RELEASED, PERMITS_RELEASED, PROCLAIMED, HANDED_OFF, REVOKED -> true;
            default -> false;
        };
        RecordChecks.atLeast(hasToken ? 1 : 0, token, "token");
        if (content < 0 || content > MAX_CONTENT) {
            throw new IllegalArgumentException("content is " + content + "; it must be 0 to " + MAX_CONTENT);
        }
    }

    /** Creates an answer for any request with its id. */
    public FinishedRequest(Answer answer, long token) {
        this(answer, token, 0);
    }

    /** The type of an answer. */
    public enum Answer {
        /** Acquire: the lock was granted, and the owner released it. */
        WAS_RELEASED,
        /** Acquire: the lease expired, before or after the grant. */
        HAS_EXPIRED,
        /** Acquire: the wait deadline passed. */
        TIMED_OUT,
        /** Acquire or give-up: the owner gave up. */
        GAVE_UP,
        /** Acquire without waiting: another owner holds the lock. */
        HELD,
        /** Acquire: the same one-shot owner holds the lock or waits for it through another request. */
        OWNER_BUSY,
        /** Release: the lock was released. */
        RELEASED,
        /** Release, conversion and others: the owner does not hold the lock, or not with this token. */
        NOT_HELD,
        /** Acquire or conversion: the lock was granted, and the hold was converted later. */
        WAS_CONVERTED,
        /** Acquire: the owner holds the lock or waits for it in another mode. */
        OTHER_MODE,
        /** Conversion: other owners share the lock. */
        NOT_ALONE,
        /** The name is in use as another kind of lock, or as a semaphore of another capacity. */
        OTHER_KIND,
        /** Release: the hold has fewer permits. */
        FEWER_PERMITS,
        /** Release: some of the permits were released. */
        PERMITS_RELEASED,
        /** The request mixes a single lock with a set. */
        PART_OF_SET,
        /** Proclaim: the value was published. */
        PROCLAIMED,
        /** Acquire or conversion: the lock was granted, and the owner handed it off later. */
        WAS_HANDED_OFF,
        /** Acquire or conversion: the lock was granted, and the hold was revoked later. */
        WAS_REVOKED,
        /** Hand-off: the lock was handed off. The token is that of the new holder. */
        HANDED_OFF,
        /** Hand-off: the session does not exist. */
        NO_SUCH_TARGET,
        /** Hand-off: the new owner already holds the lock, or waits for it in another way. */
        TARGET_BUSY,
        /** Revocation: the hold was revoked. */
        REVOKED,
        /** Acquire: waiting would cause a deadlock. */
        DEADLOCK,
        /** Set limit: the limit was set. */
        LIMIT_SET,
        /** Command of a keyspace: it was executed. */
        EXECUTED
    }

    public static FinishedRequest ended(EndReason how, Optional<FencingToken> token) {
        Answer answer = switch (how) {
            case RELEASED -> Answer.WAS_RELEASED;
            case EXPIRED -> Answer.HAS_EXPIRED;
            case TIMED_OUT -> Answer.TIMED_OUT;
            case GAVE_UP -> Answer.GAVE_UP;
            case CONVERTED -> Answer.WAS_CONVERTED;
            case HANDED_OFF -> Answer.WAS_HANDED_OFF;
            case REVOKED -> Answer.WAS_REVOKED;
        };
        return new FinishedRequest(answer, token.map(FencingToken::value).orElse(0L));
    }

    public static FinishedRequest of(Answer answer) {
        return new FinishedRequest(answer, 0);
    }

    public static FinishedRequest released(FencingToken token) {
        return new FinishedRequest(Answer.RELEASED, token.value());
    }

    /** {@return the token in the answer, if it has one} */
    public Optional<FencingToken> knownToken() {
        return token == 0 ? Optional.empty() : Optional.of(new FencingToken(token));
    }
}
