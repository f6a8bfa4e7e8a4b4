package io.holdfast.server.overload;

/**
 * What the port has decided about a request. It travels with the request to the leader's proposer (invariant I11).
 *
 * @param client identifies the connection that has sent the request
 * @param isRenewal whether the request is a renewal that waits for no other kind of request of its client
 * @param memory the memory that is reserved for the request at this node
 */
public record Classification(String client, boolean isRenewal, Reservation memory) {
    /** The classification of the requests that the node makes itself. */
    public static final Classification NODE = new Classification("node", false, Reservation.NONE);

    /** The classification of the requests with which the node renews the sessions of many clients. */
    public static final Classification NODE_RENEWAL = new Classification(NODE.client, true, Reservation.NONE);
}
