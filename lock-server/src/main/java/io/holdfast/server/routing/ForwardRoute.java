package io.holdfast.server.routing;

/**
 * The connections on which a follower sends a request to the leader. A connection delivers in order, so each route has
 * its own, with a thread of its own (invariant I11).
 */
public enum ForwardRoute {
    RENEWALS,

    /** Small requests of clients that have no others of their kind under way. */
    SPARSE,

    BULK
}
