package io.holdfast.guard;

import java.util.OptionalLong;

/**
 * A write was refused because its token is stale. The lock has a newer holder, or the token was used already, or it is
 * from another cluster than the tokens that the resource has seen. Do not repeat the write.
 */
public final class StaleTokenException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String resource;
    private final long token;
    private final long newest; // 0 if it is not known

    StaleTokenException(WriteResult.Stale result) {
        super(message(result));
        this.resource = result.resource();
        this.token = result.token();
        this.newest = result.newest().orElse(0);
    }

    /** {@return the name of the resource, as the guard uses it} */
    public String resource() {
        return resource;
    }

    /** {@return the stale token of the write} */
    public long token() {
        return token;
    }

    /** {@return the newest token that the resource has seen; empty if the isolation of the transaction hides it} */
    public OptionalLong newest() {
        return newest == 0 ? OptionalLong.empty() : OptionalLong.of(newest);
    }

    static String message(WriteResult.Stale it) {
        String refused = "write to " + it.resource() + " refused: token " + it.token();
        if (it.newest().isEmpty()) {
            return refused
                    + " is stale, or the row has changed since the snapshot or the entity of this transaction was read. Roll back, and claim the row before you read it";
        }
        long newest = it.newest().getAsLong();
        return newest == it.token()
                ? refused + " has claimed it or has written already (WritesPerGrant.MANY allows several writes)"
                : refused + " is stale, token " + newest
                        + " is newer; the lock has another holder, or the token is from another cluster";
    }
}
