package io.holdfast.acceptance.ports;

import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * A program that uses one port in the usual way of its protocol. It reports what it believes, and never asks another
 * port. Thread safe.
 */
interface PortProgram extends AutoCloseable {
    /** A lock that the program has got, and renews. */
    interface Holding {
        long token();

        /** {@return whether the program has learnt that it no longer has the lock} */
        boolean isLost();

        /** Changes the value of the hold. */
        void proclaim(String value) throws Exception;

        void release() throws Exception;

        /** Ends the session or the hold through another connection, as a tool does that knows its secret. */
        void closeElsewhere(PortAdapter.Login tool) throws Exception;
    }

    /** The tokens that the holders before and after a takeover have seen. */
    record Takeover(long before, long after) {}

    /** Asks for a lock once. An error in a reply is thrown, and the request is not repeated. */
    Optional<Holding> tryLock(String name) throws Exception;

    /** Waits for a lock, also while its node restarts. */
    Holding lock(String name, String value) throws Exception;

    /** Takes a lock, and then sends nothing but renewals. The program does not watch its key or node. */
    default Holding lockAndOnlyRenew(String name) throws Exception {
        return lock(name, "");
    }

    /**
     * Waits for a lock as the usual library of the protocol does, without a loop of the program. Returns its release.
     */
    default AutoCloseable lockWithLibrary(String name) throws Exception {
        return lock(name, "")::release;
    }

    /** {@return the value of the holder of a lock for which this program waits} */
    String leader(String name) throws Exception;

    /** Takes a free lock, and passes it to another owner in one step. */
    Takeover takeOver(String name) throws Exception;

    /** Sends each kind of request whose reply can name the holder of a lock that the program does not have. */
    void probe(String name) throws Exception;

    /** Stores 60 KB under a name, and returns a call that requests them without waiting for the reply. */
    Callable<?> storeLargeValue(String name) throws Exception;

    /** Asks for the events of a name, on the stream of its other subscriptions if possible. Ignores a refusal. */
    void subscribe(String name) throws Exception;

    /** {@return the number of events of all subscriptions so far} */
    int events();

    /** Causes an event for the subscribers of a name. */
    default void signal(String name) throws Exception {
        Optional<Holding> held = tryLock(name);
        if (held.isPresent()) {
            held.get().release();
        }
    }

    @Override
    void close();
}
