package io.holdfast.client.internal.shared;

import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the last known addresses of host names, so that nobody waits for a name server to reach a node that it already
 * knows. The clients for Python, Node.js and Go have the same rules. Thread safe.
 */
public final class KnownAddresses {
    /** A working name server answers within this time. */
    private static final long MAX_REFRESH_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Lookup lookup;
    private final Map<String, Host> hosts = new ConcurrentHashMap<>();

    /** Asks the name server. */
    public interface Lookup {
        /**
         * Looks up a name, and can block for long.
         *
         * @param name the name
         * @return its addresses, at least one
         * @throws UnknownHostException if it has none
         */
        List<InetAddress> addressesOf(String name) throws UnknownHostException;
    }

    /**
     * Creates an empty memory.
     *
     * @param lookup runs in threads of its own
     */
    public KnownAddresses(Lookup lookup) {
        this.lookup = lookup;
    }

    /**
     * Begins the first lookup of a name that will be needed.
     *
     * @param name the name
     */
    public void prepare(String name) {
        host(name).prepare();
    }

    /**
     * Looks up a name. If the name server is slow or fails, the result is that of the last lookup.
     *
     * @param name the name
     * @return its addresses, in the order in which to try them
     * @throws UnknownHostException if the name has never had an address
     * @throws InterruptedIOException if the thread is interrupted during the first lookup
     */
    public List<InetAddress> of(String name) throws UnknownHostException, InterruptedIOException {
        try {
            return host(name).find();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted during the lookup of " + name);
        }
    }

    /**
     * Tells whether the first lookup of a name is still under way.
     *
     * @param name the name
     * @return whether it is
     */
    public boolean isAwaited(String name) {
        return host(name).isAwaited();
    }

    /**
     * Counts the known addresses of a name, without a lookup.
     *
     * @param name the name
     * @return their number. An address keeps its position while the name has it
     */
    public int count(String name) {
        return host(name).count();
    }

    private Host host(String name) {
        return hosts.computeIfAbsent(name, Host::new);
    }

    /** One name. Its monitor guards its fields. */
    private final class Host {
        private final String name;
        private final List<InetAddress> addresses = new ArrayList<>();
        private boolean isAsking;
        private long askedNanos;

        // Volatile, so that the calls of a client can read the count without the monitor.
        private volatile int count;

        Host(String name) {
            this.name = name;
        }

        synchronized void prepare() {
            if (addresses.isEmpty()) {
                ask();
            }
        }

        synchronized List<InetAddress> find() throws UnknownHostException, InterruptedException {
            ask();
            while (isAsking) {
                long left = askedNanos + MAX_REFRESH_WAIT_NANOS - System.nanoTime();
                if (addresses.isEmpty()) {
                    wait();
                } else if (left > 0) {
                    TimeUnit.NANOSECONDS.timedWait(this, left);
                } else {
                    break;
                }
            }
            if (addresses.isEmpty()) {
                throw new UnknownHostException("the host name " + name + " cannot be resolved");
            }
            return List.copyOf(addresses);
        }

        synchronized boolean isAwaited() {
            return isAsking && addresses.isEmpty();
        }

        int count() {
            return count;
        }

        private void ask() {
            if (!isAsking) {
                Thread asking = new Thread(this::lookUp, "holdfast-lookup");
                asking.setDaemon(true);
                asking.start();
                isAsking = true;
                askedNanos = System.nanoTime();
            }
        }

        private void lookUp() {
            List<InetAddress> found = List.of();
            try {
                found = lookup.addressesOf(name);
            } catch (UnknownHostException e) {
                // The known addresses stay. Without any, the callers report it.
            } finally {
                take(found);
            }
        }

        private synchronized void take(List<InetAddress> found) {
            if (!found.isEmpty()) {
                addresses.retainAll(found);
                found.stream().filter(it -> !addresses.contains(it)).forEachOrdered(addresses::add);
                count = addresses.size();
            }
            isAsking = false;
            notifyAll();
        }
    }
}
