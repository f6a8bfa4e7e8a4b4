package io.holdfast.jepsen.network;

/** What a firewall does with the connections to a port. */
public enum PortFilter {
    /** They work. */
    ACCEPT,
    /** They stay open, but no data passes. */
    DROP,
    /** They are reset. */
    REJECT
}
