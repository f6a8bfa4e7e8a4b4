package io.holdfast.guard;

import io.holdfast.guard.internal.GuardRefusals;
import java.util.OptionalLong;

/**
 * A write was refused because its token is stale. The lock has a newer holder, or the token was used already, or it is
 * from another cluster than the tokens that the resource has seen. Do not repeat the write.
 */
public final class StaleTokenException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String resource;
    private final long token;
    private final long newest;

    StaleTokenException(String resource, long token, long newest) {
        super(message(resource, token, newest));
        this.resource = resource;
        this.token = token;
        this.newest = newest;
        GuardRefusals.report(resource, token, newest);
    }

    /** {@return the name of the resource, as the guard uses it} */
    public String resource() {
        return resource;
    }

    /** {@return the stale token of the write} */
    public long token() {
        return token;
    }

    /** {@return the newest token that the resource has seen} */
    public OptionalLong newest() {
        return newest == 0 ? OptionalLong.empty() : OptionalLong.of(newest);
    }

    static String message(String resource, long token, long newest) {
        String refused = "write to " + resource + " refused: token " + token;
        return newest == token
                ? refused + " has claimed it or has written already (WritesPerGrant.MANY allows several writes)"
                : refused + " is stale, token " + newest
                        + " is newer; the lock has another holder, or the token is from another cluster";
    }
}
