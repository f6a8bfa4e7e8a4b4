package io.holdfast.guard;

/**
 * Whether a guard accepts a token that is equal to the newest one that it has seen. An older token is always refused.
 */
public enum WritesPerGrant {
    /**
     * Refuses an equal token. A grant writes to a resource once, and a write that is sent or delivered twice has one
     * effect. Choose it for writes that must not be repeated, such as {@code stock = stock - 1}.
     */
    ONE {
        @Override
        public boolean accepts(long newest, long token) {
            return token > newest;
        }
    },
    /**
     * Accepts an equal token. A grant may write to a resource many times, such as {@code RUNNING} and then
     * {@code DONE}. A write that is sent or delivered twice has its effect twice. The default.
     */
    MANY {
        @Override
        public boolean accepts(long newest, long token) {
            return token >= newest;
        }
    };

    /**
     * The rule.
     *
     * @param newest the newest token that the resource has seen; 0 if none
     * @param token the token of the write
     * @return whether the write may be done
     */
    public abstract boolean accepts(long newest, long token);
}
