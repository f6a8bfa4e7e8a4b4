package io.holdfast.bench.system;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * A lock service: its servers on this machine, and its own client library. Thread safe, except for start and stop.
 *
 * <p>The nested interfaces are for features that only some lock services have. All methods can throw the exceptions of
 * the client library.
 */
public interface LockSystem {
    /** {@return the program that has to be installed first; empty if nothing is missing} */
    default Optional<String> missing() {
        return Optional.empty();
    }

    /** {@return whether callers that use the same name exclude each other} */
    default boolean hasLocks() {
        return true;
    }

    /** Starts the servers without data, waits until they serve, and connects. */
    void start() throws Exception;

    /** {@return a new caller; callers are numbered from 0} */
    BenchCaller caller(int number) throws Exception;

    /** {@return the processes of the servers that run now} */
    List<ProcessHandle> servers();

    /** Disconnects and stops the servers. */
    void stop() throws Exception;

    /** Stops the servers, and reports a failure on stderr. */
    default void stopOrWarn() {
        try {
            stop();
        } catch (Exception e) {
            System.err.println("holdfast-bench: cannot stop the servers: " + e);
        }
    }

    /** A lock service whose locks belong to leases with a TTL. */
    interface Leases {
        /**
         * Acquires locks, each with its own lease, and renews the leases until the service is stopped.
         *
         * @return the counter of the leases that were lost
         */
        Lost keep(int count, int ttlSeconds) throws Exception;

        /**
         * Acquires a lock whose lease is never renewed.
         *
         * @return the TTL that the service granted, in ms
         */
        long abandon(String name, int ttlSeconds) throws Exception;

        /** Counts leases that were lost. */
        @FunctionalInterface
        interface Lost {
            /** {@return the number until now} */
            long count();
        }
    }

    /** A lock service that tells who holds a lock. */
    interface Reads {
        /** Reads a lock. The result includes all changes that were confirmed before. */
        void read(String name) throws Exception;

        /** Reads a lock from any server. The result can be out of date. */
        void readStale(String name) throws Exception;
    }

    /** A lock service that lists what it stores. */
    interface Listing {
        /** Stores locks or keys for at least an hour. Each name is the prefix and a number. */
        void store(String prefix, int count) throws Exception;

        /** {@return the number of names with a prefix, after all were read} */
        int list(String prefix) throws Exception;
    }

    /** A lock service that has a leader. */
    interface Leader {
        /** {@return the present leader} */
        Leadership leadership() throws Exception;

        /**
         * Creates a lease that nothing renews by itself.
         *
         * @return an attempt to renew it, which returns false if the lease has ended, and throws without an answer
         */
        Callable<Boolean> newLease(Duration ttl) throws Exception;

        /** Starts the servers that do not run, and waits until all servers serve. */
        void revive() throws Exception;
    }

    /**
     * The server that leads.
     *
     * @param process its process
     * @param isReplaced asks the other servers whether one of them leads now
     */
    record Leadership(ProcessHandle process, Callable<Boolean> isReplaced) {
        /** Kills the process, and waits until it has ended. */
        public void kill() {
            process.destroyForcibly();
            var _ = process.onExit().join();
        }
    }

    /** A lock service that writes its changes to a replicated log. */
    interface Replicated {
        /** {@return the number of log entries until now} */
        long entries();
    }

    /** A lock service that can hold many leases without renewals. */
    interface Filling {
        /**
         * Acquires locks whose leases all expire at the same time.
         *
         * @param prefix the beginning of all names
         * @param endNanos the time at which the leases expire, as a value of {@link System#nanoTime()}
         */
        void fill(String prefix, int count, long endNanos) throws Exception;

        /** {@return the number of live leases on the leader} */
        long leases() throws Exception;

        /**
         * {@return the time of the slowest server in ms, after all servers have taken a snapshot, one after another}
         */
        double snapshot() throws Exception;
    }

    /** A lock service whose clients are measured beside thousands of useless connections. */
    interface Crowded extends Leases {
        /** {@return the ports that are crowded, one after the other} */
        List<CrowdedPort> ports();
    }

    /**
     * A port, and how to disturb it.
     *
     * @param name tells the results for different ports apart
     * @param address of the port
     * @param endlessRequest the beginning of a request, a character for each byte; the last one can be repeated without
     *     an end
     * @param largestRequest sends the largest request that the server accepts, and waits for the answer
     */
    record CrowdedPort(String name, InetSocketAddress address, String endlessRequest, Request largestRequest) {
        /** A request to a server. */
        @FunctionalInterface
        public interface Request {
            /** Sends it, and waits for the answer. */
            void run() throws Exception;
        }
    }
}
