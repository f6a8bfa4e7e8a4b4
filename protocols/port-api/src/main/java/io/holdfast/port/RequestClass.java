package io.holdfast.port;

/** What a port has decided about a request, from its syntax alone (invariant I11). */
public enum RequestClass {
    /** Extends a lease, at a constant cost. It has its own memory, its own way to the leader, and the first places. */
    RENEWAL,

    /** Returns a lock or keeps a place in a queue. It waits like any other request, but has no rate limit. */
    RELEASE,

    /** The second attempt to answer a request that the rate limit has counted already. */
    COUNTED,

    OTHER;

    /** {@return whether the limit of requests per second applies} A client at its limit must not lose its locks. */
    public boolean isRateLimited() {
        return this == OTHER;
    }
}
