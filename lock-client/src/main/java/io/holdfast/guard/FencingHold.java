package io.holdfast.guard;

import java.util.Optional;

/**
 * A held lock, as a guard uses it. The locks and grants of the Java client and of the Spring starter implement this.
 *
 * <p>Give a guard the lock instead of its token. The guard then refuses to write for a lock that is known to be lost or
 * released, and the lock can {@linkplain UncommittedWrites last until the write is committed}.
 */
public interface FencingHold {
    /** {@return the fencing token, 1 or greater} */
    long token();

    /** Throws an unchecked exception unless this process may still rely on the lock. Needs no network. */
    void check();

    /**
     * Returns where guards record their writes in open transactions. Applications do not call this; a class that wraps
     * a lock returns the result of that lock.
     *
     * @return empty if the release of this lock does not depend on transactions
     */
    default Optional<UncommittedWrites> uncommittedWrites() {
        return Optional.empty();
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
