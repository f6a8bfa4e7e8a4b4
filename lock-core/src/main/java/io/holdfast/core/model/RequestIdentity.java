package io.holdfast.core.model;

/**
 * Identifies a request, so that the store recognizes retries and late duplicates (invariant I6). All copies of one
 * request have the same identity.
 *
 * @see <a href="https://raft.github.io/raft.pdf">Raft, section 8</a> on repeated client requests
 */
public sealed interface RequestIdentity {
    /**
     * The number of a request in a session. The store needs to remember an answer only until the client confirms it.
     *
     * @param number 1, 2, 3 … in each session
     * @param seenUpTo the client has received the answers to all requests up to this number and never repeats them;
     *     below {@code number}
     */
    record Numbered(long number, long seenUpTo) implements RequestIdentity {
        /** Refuses a number below 1, and a request that is itself confirmed. */
        public Numbered {
            if (number < 1 || seenUpTo < 0 || seenUpTo >= number) {
                throw new IllegalArgumentException("request number is " + number + ", and answers are seen up to "
                        + seenUpTo + "; the number must be at least 1 and greater");
            }
        }
    }

    /**
     * The random id of a request outside a session. Contains the two halves of the {@link RequestId} instead of the
     * object, because the store keeps an identity for each hold.
     *
     * @param high the upper 64 bits of the id
     * @param low the lower 64 bits of the id
     * @param issuedAtNanos a lease time that the store had reached before the client first sent the request: the latest
     *     one that the client received, in ns. The store refuses a request that is older than its history. From
     *     {@link ReplayLevels#UNDATED_REQUESTS} on it can be {@link #UNDATED}
     */
    record Identified(long high, long low, long issuedAtNanos) implements RequestIdentity {
        /** The issue time of a request whose client has named none. */
        public static final long UNDATED = Long.MAX_VALUE;

        /** Refuses a negative time. */
        public Identified {
            if (issuedAtNanos < 0) {
                throw new IllegalArgumentException("issue time is " + issuedAtNanos + " ns; it must not be negative");
            }
        }

        /**
         * Creates the identity of a request.
         *
         * @param id the id of the request
         * @param issuedAtNanos as above
         */
        public Identified(RequestId id, long issuedAtNanos) {
            this(id.high(), id.low(), issuedAtNanos);
        }

        /** {@return the id of the request} */
        public RequestId id() {
            return new RequestId(high, low);
        }
    }

    /**
     * Tells whether two identities belong to the same request.
     *
     * @param other the identity of another request of the same owner
     * @return whether the numbers or ids are equal
     */
    default boolean isSameAs(RequestIdentity other) {
        return switch (this) {
            case Numbered one -> other instanceof Numbered two && one.number == two.number;
            case Identified one -> other instanceof Identified two && one.high == two.high && one.low == two.low;
        };
    }
}
