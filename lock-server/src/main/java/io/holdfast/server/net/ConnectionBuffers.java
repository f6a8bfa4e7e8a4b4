package io.holdfast.server.net;

import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Limits the memory that a node holds for a group of connections (invariant I8). Above the limit, the connection that
 * holds most is closed, so a client that does not read cannot push out the others. Thread safe.
 */
public final class ConnectionBuffers {
    /** The limit for the connections of the HTTP port. Each door has a setting. */
    public static final long MAX_BYTES = 32L << 20;

    private final long maxBytes;

    // This object's lock guards all fields, also those of the accounts.
    private final Set<Account> open = new LinkedHashSet<>();
    private volatile long bytes;

    /** Creates an empty group with this limit. */
    public ConnectionBuffers(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Starts to count for a connection. {@link Account#close} must follow.
     *
     * @param evict closes the connection, on any thread; must not block
     */
    public synchronized Account open(Runnable evict) {
        Account account = new Account(evict);
        open.add(account);
        return account;
    }

    /**
     * Starts to count for a connection, until it is closed.
     *
     * @param counts counts the connection as too slow if it is closed because of the limit
     */
    public Account open(Channel client, PortCounts counts) {
        Account account = open(() -> {
            counts.tooSlow().increment();
            var unused = client.close();
        });
        var unused = client.closeFuture().addListener(closed -> account.close());
        return account;
    }

    /** {@return whether more than half of the limit is in use} */
    public boolean isScarce() {
        return bytes > maxBytes / 2;
    }

    private synchronized List<Account> change(Account account, long added) {
        if (account.isClosed) {
            return List.of();
        }
        account.held += added;
        bytes += added;
        List<Account> evicted = new ArrayList<>(0);
        while (bytes > maxBytes) {
            Account largest = Collections.max(open, Comparator.comparingLong(it -> it.held));
            remove(largest);
            evicted.add(largest);
        }
        return evicted;
    }

    private synchronized void remove(Account account) {
        if (open.remove(account)) {
            account.isClosed = true;
            bytes -= account.held;
        }
    }

    /** The memory of one connection. */
    public final class Account implements AutoCloseable {
        private final Runnable evict;
        private long held;
        private boolean isClosed;

        private Account(Runnable evict) {
            this.evict = evict;
        }

        /** Adds bytes, or frees them if the number is negative. Does nothing after the account was closed. */
        public void add(long added) {
            if (added != 0) {
                change(this, added).forEach(account -> account.evict.run());
            }
        }

        /** Frees all its bytes. */
        @Override
        public void close() {
            remove(this);
        }
    }
}
