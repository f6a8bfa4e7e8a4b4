package io.holdfast.core.model;

/**
 * A number that increases with each grant (invariant I2). A resource refuses a token that is lower than the highest one
 * it has seen.
 *
 * @param value the number, > 0
 */
public record FencingToken(long value) implements Comparable<FencingToken> {
    /** The number of tokens reserved for each log entry. */
    public static final long PER_ENTRY = 65_536;

    /** Refuses numbers below 1. */
    public FencingToken {
        if (value <= 0) {
            throw new IllegalArgumentException("fencing token is " + value + "; it must be at least 1");
        }
    }

    /**
     * Returns the token of the next grant. It is derived from the log index of the entry that <em>grants</em> the lock,
     * not of the one that requested it, because locks are not granted in the order of the requests.
     *
     * @param last the last token of the store; 0 if there was none
     * @param logIndex the index of the entry that grants the lock
     * @return the greater of {@code last + 1} and {@code logIndex × 65 536}
     */
    public static FencingToken next(long last, long logIndex) {
        return new FencingToken(Math.max(last + 1, Math.multiplyExact(logIndex, PER_ENTRY)));
    }

    @Override
    public int compareTo(FencingToken other) {
        return Long.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Long.toString(value);
    }
}
