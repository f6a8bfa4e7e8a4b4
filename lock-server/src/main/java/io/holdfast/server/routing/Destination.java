package io.holdfast.server.routing;

/** Where the next attempt of a request goes. Only {@link LeaderRouter#destination} decides this. */
public enum Destination {
    /** To the store of this node, which leads. */
    HERE,

    /** To the node of the leader. The attempt fails without an effect if no leader is known. */
    FORWARD
}
