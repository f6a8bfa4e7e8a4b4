package io.holdfast.guard;

/**
 * A held lock, as a guard uses it. The locks and grants of the Java client and of the Spring starter implement this.
 *
 * <p>Give a guard the lock instead of its token. The guard then refuses to write for a lock that is known to be lost or
 * released.
 */
public interface FencingHold {
    /** {@return the fencing token, 1 or greater} */
    long token();

    /** Throws an exception unless this process may still rely on the lock. Needs no network. */
    void check();

    /**
     * {@return whether no other client holds the lock at the same time} A guard accepts only exclusive locks. The
     * holders of a shared lock or a semaphore have different tokens, so the write of one would make the tokens of
     * others stale.
     */
    default boolean isExclusive() {
        return true;
    }

    /**
     * Wraps a token whose lock this process does not know, for example one from a request.
     *
     * @param token the fencing token
     * @return a hold whose {@link #check} never throws
     * @throws IllegalArgumentException if the token is below 1
     */
    static FencingHold unchecked(long token) {
        Tokens.requireToken(token);
        return new FencingHold() {
            @Override
            public long token() {
                return token;
            }

            @Override
            public void check() {}
        };
    }
}
