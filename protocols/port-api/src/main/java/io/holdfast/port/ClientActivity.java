package io.holdfast.port;

import java.util.OptionalLong;

/** Receives what a port knows about one connection, for {@code holdfast clients} and the metrics. Thread safe. */
public interface ClientActivity {
    /** Ignores everything. */
    ClientActivity NONE = new ClientActivity() {};

    /** {@return the number of the connection at this node, if the node lists it} */
    default OptionalLong id() {
        return OptionalLong.empty();
    }

    /** Counts a request. */
    default void request() {}

    /** Records that the client has sent a renewal. Its socket then waits in a separate queue to be read. */
    default void recordRenewal() {}

    /**
     * Sets how the connection is sent to another node before a stop. Otherwise it is closed at once.
     *
     * @param leave runs on the thread of the connection
     */
    default void leaveWith(Runnable leave) {}

    /** Counts an error in a reply. The usual "no" of a lock recipe is none. */
    default void error() {}

    /**
     * Records a request that the original server has, and this port does not.
     *
     * @param kind names the request for the log and for {@code doctor}; must contain no key, value or secret
     */
    default void recordUnsupported(String kind) {}

    /** Records what the client calls itself. Any text is allowed. */
    default void setName(String name) {}

    /** Records that the client has renewed or resumed a lease or session, whose locks are therefore its own. */
    default void recordLease(long lease) {}

    /** Records the lock for which the client waits outside the queue; empty when that ends. */
    default void setAwaitedLock(String lock) {}
}
