package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Translates the steps of a {@link QuietClient} or a {@link Neighbour} into one protocol. Each client has its own. */
interface PortDriver {
    /** {@return a new connection} */
    PipelinedConnection open() throws IOException;

    /** {@return a connection of a quiet client, which still has the locks of its previous connection} */
    default PipelinedConnection reopen(Duration ttl) throws IOException {
        return open();
    }

    /** Acquires a free lock, or throws. */
    void acquire(PipelinedConnection connection, String name, Duration ttl) throws IOException;

    /** {@return whether the lock is still held} */
    boolean renew(PipelinedConnection connection, String name, Duration ttl) throws IOException;

    /** {@return whether the lock is still held} Renews it with a script that checks the owner. */
    default boolean renewByScript(PipelinedConnection connection, String name, Duration ttl) throws IOException {
        throw new UnsupportedOperationException("this protocol has no scripts");
    }

    /** {@return the cheap request with which an idle client keeps its connection} */
    WireRequest ping();

    void release(PipelinedConnection connection, String name) throws IOException;

    /**
     * Starts to wait in a queue, and returns without an answer. Makes {@link #prepare} unnecessary for watchers and for
     * {@link #acquireMany}. All that it stores ends by itself when the client is gone.
     */
    void startWaiting(PipelinedConnection connection, Duration ttl) throws IOException;

    /**
     * Renews the leases of {@link #startWaiting}. A client calls this after each third of the TTL.
     *
     * @param waiter the connection that waits
     * @param connection another connection, which has no open request
     */
    default void keepWaiting(PipelinedConnection waiter, PipelinedConnection connection, Duration ttl)
            throws IOException {}

    /** Stores what the other steps need, and acquires the locks of {@link Factor#HOLDERS}. */
    void prepare(PipelinedConnection connection) throws IOException;

    /** {@return a request that stores a key which is no lock, with a value of this size} */
    default WireRequest store(int number, int bytes) {
        throw new UnsupportedOperationException("this protocol stores only locks");
    }

    /**
     * {@return what a connection sends before it waits for answers}
     *
     * @param kind one of {@link Neighbour#REQUEST_KINDS}
     * @param variant 0 to 3; chooses among several requests of this kind
     */
    List<WireRequest> batch(Factor kind, int variant);

    /** {@return how many of {@link Factor#WATCHERS}, {@link Factor#IDLE_WATCHES} or waiters one connection gets} */
    int perConnection(Factor factor);

    /** {@return the requests that start these watches or waiters} */
    List<WireRequest> listeners(Factor factor, int first, int count);

    /** Acquires the locks of {@link Factor#EVENTS}, and returns the request that releases all of them. */
    WireRequest acquireMany(PipelinedConnection connection, int generation) throws IOException;

    /** Starts some leases of {@link Factor#EXPIRIES}. */
    void startExpiring(PipelinedConnection connection, int first, int count, Duration ttl) throws IOException;

    /**
     * Removes what would otherwise stay for more than a minute.
     *
     * @param stored how many keys {@link #store} was asked for
     */
    void cleanUp(PipelinedConnection connection, int stored) throws IOException;
}
