package io.holdfast.door;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that a node holds for the connections of one port (invariant I8). Above the limit, the connection
 * that holds most is closed, so a client that does not read cannot push out the others. Thread safe.
 *
 * <p>An answer or event that passes from one thread to another travels as a {@link Counted}. It counts from the thread
 * that produces it. If its connection is closed, it is dropped at once, in whichever queue it waits.
 */
public final class ConnectionBuffers {
    /** {@link Account#offer} accepts content of this size without counting it. The number of requests limits it. */
    private static final int SMALL_BYTES = 2 << 10;

    /** A connection that holds at most this fraction of the limit gets its answers also while memory is scarce. */
    private static final int MODEST_DIVISOR = 64;

    /** The size of a message with several events. Large ones are faster, but each watcher can have one under way. */
    public static final int LARGE_EVENTS_BYTES = 32 << 10;

    /** That size while more than a quarter of the limit is used. */
    public static final int SMALL_EVENTS_BYTES = 2 << 10;

    private final long maxBytes;

    // This object's lock guards all fields, also those of the nested classes.
    private final Set<Account> open = new LinkedHashSet<>();
    private volatile long bytes;

    /** Creates an empty group with this limit. */
    public ConnectionBuffers(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** {@return an account of its own without a limit, for content that has no connection} */
    public static Account unlimited() {
        return new ConnectionBuffers(Long.MAX_VALUE).open(() -> {});
    }

    /**
     * Starts to count for a connection. {@link Account#close} must follow.
     *
     * @param evict closes the connection, on any thread; must not block
     * @return the account of the connection
     */
    public synchronized Account open(Runnable evict) {
        Account account = new Account(evict);
        open.add(account);
        return account;
    }

    /** {@return the bytes of all connections} */
    public long bytes() {
        return bytes;
    }

    private synchronized void addToTotal(long added) {
        bytes += added;
    }

    private Account largest() {
        return Collections.max(open, Comparator.comparingLong(it -> it.own + it.ofShared));
    }

    /**
     * {@return the accounts that it has closed to keep the limit} Their connections must be closed without the lock.
     */
    private List<Account> evictLargest() {
        List<Account> evicted = bytes > maxBytes ? new ArrayList<>() : List.of();
        while (bytes > maxBytes) {
            evicted.add(largest());
            evicted.getLast().close();
        }
        return evicted;
    }

    private static void closeConnections(List<Account> evicted) {
        evicted.forEach(account -> account.evict.run());
    }

    /**
     * The bytes of an event that several connections of one port receive. They count once, until the last has sent
     * them.
     */
    public static final class SharedBytes {
        private final long bytes;
        private int receivers;

        /** Creates it for an event of this size. */
        public SharedBytes(long bytes) {
            this.bytes = bytes;
        }
    }

    /** The memory of one connection. After it is closed, it counts nothing and keeps no content. */
    public final class Account implements AutoCloseable {
        private final Runnable evict;
        private long own;
        private long ofShared;
        private @Nullable Counted<?> newest;
        private volatile boolean isClosed;

        private Account(Runnable evict) {
            this.evict = evict;
        }

        /** Adds bytes that the thread of the connection holds, or frees them if the number is negative. */
        public void add(long added) {
            if (added == 0) {
                return;
            }
            List<Account> evicted;
            synchronized (ConnectionBuffers.this) {
                addOwn(isClosed ? 0 : added);
                evicted = evictLargest();
            }
            closeConnections(evicted);
        }

        private void addOwn(long added) {
            own += added;
            addToTotal(added);
        }

        /** {@return content that the connection must receive} It is empty if the connection is closed. */
        public <T> Counted<T> hold(T content, long contentBytes) {
            return count(new Counted<>(this, content, contentBytes, null), false);
        }

        /** {@return content that refers to an event for several connections} See {@link #hold(Object, long)}. */
        public <T> Counted<T> hold(T content, long ownBytes, SharedBytes event) {
            return count(new Counted<>(this, content, ownBytes, event), false);
        }

        /**
         * {@return an answer that can be replaced by an error} It is empty, and the connection stays open, if memory is
         * scarce and this connection holds much of it.
         */
        public <T> Counted<T> offer(T content, long contentBytes) {
            Counted<T> counted = new Counted<>(this, content, contentBytes, null);
            return contentBytes <= SMALL_BYTES ? counted : count(counted, true);
        }

        private <T> Counted<T> count(Counted<T> counted, boolean canRefuse) {
            List<Account> evicted = List.of();
            synchronized (ConnectionBuffers.this) {
                if (isClosed || (canRefuse && exceedsShare(counted.ownBytes))) {
                    counted.content = null;
                } else {
                    counted.link();
                    evicted = evictLargest();
                }
            }
            closeConnections(evicted);
            return counted;
        }

        private boolean exceedsShare(long added) {
            long held = own + ofShared;
            if (held > maxBytes / MODEST_DIVISOR && bytes + added > maxBytes / 2) {
                return true;
            }
            if (bytes + added <= maxBytes) {
                return false;
            }
            Account largest = largest();
            return held + added >= largest.own + largest.ofShared;
        }

        /** {@return the size of the next message with several events; 0 if it must wait until others have left} */
        public int roomForEvents() {
            if (bytes <= maxBytes / 4) {
                return LARGE_EVENTS_BYTES;
            }
            synchronized (ConnectionBuffers.this) {
                return isScarce() && own + ofShared > maxBytes / MODEST_DIVISOR ? 0 : SMALL_EVENTS_BYTES;
            }
        }

        /** {@return whether all connections together use more than half of the limit} */
        public boolean isScarce() {
            return bytes > maxBytes / 2;
        }

        /** {@return whether the connection has ended, or is being closed because of the limit} */
        public boolean isClosed() {
            return isClosed;
        }

        /** Frees all its bytes, and drops its content. */
        @Override
        public void close() {
            synchronized (ConnectionBuffers.this) {
                isClosed = true;
                open.remove(this);
                while (newest != null) {
                    newest.unlink();
                }
                addOwn(-own);
            }
        }
    }

    /**
     * Content on its way to a client. It counts until it is taken.
     *
     * @param <T> the type of the content
     */
    public final class Counted<T> {
        private final Account account;
        private final long ownBytes;
        private final @Nullable SharedBytes event;
        private volatile @Nullable T content;
        private volatile boolean isLinked;
        private @Nullable Counted<?> older;
        private @Nullable Counted<?> newer;

        private Counted(Account account, T content, long ownBytes, @Nullable SharedBytes event) {
            this.account = account;
            this.content = content;
            this.ownBytes = ownBytes;
            this.event = event;
        }

        /** {@return the content, which continues to count; empty if it was refused, dropped or taken} */
        public Optional<T> get() {
            return Optional.ofNullable(content);
        }

        /** {@return the content as {@link #get} does} It counts no longer. */
        public Optional<T> take() {
            Optional<T> taken = get();
            free();
            return taken;
        }

        /** Drops the content, which counts no longer. */
        public void free() {
            content = null;
            if (isLinked) {
                synchronized (ConnectionBuffers.this) {
                    unlink();
                }
            }
        }

        private void link() {
            isLinked = true;
            older = account.newest;
            if (older != null) {
                older.newer = this;
            }
            account.newest = this;
            account.addOwn(ownBytes);
            if (event != null) {
                account.ofShared += event.bytes;
                addToTotal(event.receivers++ == 0 ? event.bytes : 0);
            }
        }

        private void unlink() {
            if (!isLinked) {
                return;
            }
            isLinked = false;
            content = null;
            if (older != null) {
                older.newer = newer;
            }
            if (newer != null) {
                newer.older = older;
            } else {
                account.newest = older;
            }
            older = null;
            newer = null;
            account.addOwn(-ownBytes);
            if (event != null) {
                account.ofShared -= event.bytes;
                addToTotal(--event.receivers == 0 ? -event.bytes : 0);
            }
        }
    }
}
