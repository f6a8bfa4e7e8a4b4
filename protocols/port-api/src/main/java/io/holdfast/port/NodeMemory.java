package io.holdfast.port;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The one account for the memory that a node holds for its clients (invariant I8). Thread safe.
 *
 * <p>Above half of the limit, connections that exceed their fair share are slowed down. Above the limit, the connection
 * that holds most is closed, so a client that does not read cannot push out the others. A port can have a lower limit
 * for its {@linkplain #part part}.
 *
 * <p>These rules apply only to <em>passing</em> memory: requests, answers and events, which are free again soon.
 * Waiters, watches and open streams are <em>lasting</em> memory. That has a {@link Ceiling}, so that it can neither use
 * up the passing memory nor look like load. At a ceiling, the client that holds most is refused. The others continue in
 * a reserve above it.
 *
 * <p>An answer or event that passes from one thread to another travels as a {@link Counted}. It counts from the thread
 * that produces it. If its connection is closed, it is dropped at once, in whichever queue it waits.
 */
@SuppressWarnings("NonAtomicVolatileUpdate") // the lock guards each change; volatile serves quick reads
public final class NodeMemory {
    /** Output of this size is small. {@link Account#offer} does not count it, because its request has reserved it. */
    public static final int SMALL_OUTPUT_BYTES = 2 << 10;

    /** If half of a limit is used, a connection that holds more than this fraction of it gets no large output. */
    private static final int OUTPUT_SHARE_DIVISOR = 64;

    /**
     * Output above this size is large, and is sent in a time slice. A message with several events has at most this
     * size.
     */
    public static final int LARGE_BYTES = 32 << 10;

    /** The name of the node's {@link Ceiling} in messages and in the manual. */
    private static final String NODE_CEILING = "waiting-memory";

    /** A client with at most this much lasting memory never counts as the one that holds most. */
    private static final int FEW_LASTING_BYTES = 8 << 10;

    /** The reserve is this fraction of its ceiling. */
    private static final int RESERVE_DIVISOR = 8;

    private final long maxBytes;
    private final Ceiling ceiling;

    /** The limits that apply: this one, and the node's if this is a part. The last one is the lock for all fields. */
    private final List<NodeMemory> limits;

    private final Set<Account> open = new LinkedHashSet<>();

    /** The bytes of {@link #makeLasting}, by client. */
    private final Map<Object, Long> waitingByClient = new HashMap<>();

    private volatile int openCount;
    private volatile long passingBytes;
    private volatile long lastingBytes;

    /**
     * A limit for lasting memory.
     *
     * @param name the name of the limit
     * @param bytes its value
     */
    public record Ceiling(String name, long bytes) {
        /** {@return the error for a waiter or watch that does not fit} */
        public String refusal() {
            return "limit reached: waiting requests and watches can use at most " + (bytes >> 20)
                    + " MiB at this node (" + name + "); try again later, or raise "
                    + (name.equals(NODE_CEILING) ? "the heap" : "that limit");
        }
    }

    /** Creates an empty account with this limit. Two thirds of it are the ceiling for lasting memory. */
    public NodeMemory(long maxBytes) {
        this.maxBytes = maxBytes;
        this.ceiling = new Ceiling(NODE_CEILING, maxBytes / 3 * 2);
        this.limits = List.of(this);
    }

    private NodeMemory(Ceiling limit, NodeMemory node) {
        this.maxBytes = limit.bytes;
        this.ceiling = limit;
        this.limits = List.of(this, node);
    }

    /**
     * {@return a part with a limit of its own} Its bytes count here too.
     *
     * @param name the name of the limit
     * @param maxPartBytes the limit for its passing memory, and also the ceiling for its lasting memory
     */
    public NodeMemory part(String name, long maxPartBytes) {
        return new NodeMemory(new Ceiling(name, maxPartBytes), this);
    }

    /** {@return an account of its own without a limit, for content that has no connection} */
    public static Account unlimited() {
        return new NodeMemory(Long.MAX_VALUE).open(() -> {});
    }

    /**
     * Starts to count for a connection. {@link Account#close} must follow.
     *
     * @param evict closes the connection, on any thread; must not block
     * @return the account of the connection
     */
    public Account open(Runnable evict) {
        return open(evict, ceiling -> evict.run());
    }

    /**
     * Like {@link #open(Runnable)}.
     *
     * @param evictAtCeiling closes the connection instead, if it holds most of the lasting memory at a ceiling
     */
    public Account open(Runnable evict, Consumer<Ceiling> evictAtCeiling) {
        Account account = new Account(evict, evictAtCeiling);
        synchronized (lock()) {
            for (NodeMemory limit : limits) {
                limit.open.add(account);
                limit.openCount = limit.open.size();
            }
        }
        return account;
    }

    public long maxBytes() {
        return maxBytes;
    }

    /** {@return the bytes in use} */
    public long bytes() {
        synchronized (lock()) {
            return passingBytes + lastingBytes;
        }
    }

    /** {@return the passing memory in use} */
    public long passingBytes() {
        return passingBytes;
    }

    /** {@return the limit for passing memory} That of the node is what its lasting memory leaves. */
    public long maxPassingBytes() {
        return limits.size() == 1 ? maxBytes - lastingBytes : maxBytes;
    }

    /** {@return the lasting memory in use, as a part of its ceiling} */
    public double lastingRatio() {
        return (double) lastingBytes / ceiling.bytes;
    }

    /** {@return whether further lasting memory exceeds the ceiling and this much of the reserve} */
    private boolean exceeds(long added, long reserveBytes) {
        return lastingBytes + added > ceiling.bytes + reserveBytes;
    }

    private long reserveBytes() {
        return ceiling.bytes / RESERVE_DIVISOR;
    }

    /** {@return whether a client with this much lasting memory may use the reserve} Needs the lock. */
    private boolean mayUseReserve(long ofClient) {
        return ofClient <= FEW_LASTING_BYTES
                || open.stream().anyMatch(it -> it.wantedLasting > ofClient)
                || waitingByClient.values().stream().anyMatch(bytes -> bytes > ofClient);
    }

    /**
     * Turns bytes that {@link #add} has counted into lasting memory, until {@link #freeLasting}. No closed connection
     * would free them, so they use only half of the reserve. The first waiters of a client can use a further quarter,
     * and the last quarter is for watches.
     *
     * @param client identifies the client
     * @param moved the bytes
     * @return the ceiling that prevents it, if any
     */
    public Optional<Ceiling> makeLasting(Object client, long moved) {
        synchronized (lock()) {
            long ofClient = waitingByClient.getOrDefault(client, 0L) + moved;
            long reserve = ofClient <= FEW_LASTING_BYTES ? reserveBytes() / 4 * 3 : reserveBytes() / 2;
            if (exceeds(moved, reserve) || (exceeds(moved, 0) && !mayUseReserve(ofClient))) {
                return Optional.of(ceiling);
            }
            waitingByClient.put(client, ofClient);
            change(-moved, moved);
            return Optional.empty();
        }
    }

    /** Frees bytes of {@link #makeLasting}. */
    public void freeLasting(Object client, long freed) {
        synchronized (lock()) {
            waitingByClient.computeIfPresent(client, (key, bytes) -> bytes == freed ? null : bytes - freed);
            change(0, -freed);
        }
    }

    /**
     * Returns one client's share of the passing bytes that are free below a watermark. The shares shrink as the memory
     * fills, so room remains for a further client.
     */
    public long fairShare(int clients, long watermarkBytes) {
        return (watermarkBytes - passingBytes) / (4L * Math.max(1, clients));
    }

    /** Counts bytes that the closing of a connection would not free, or frees them if the number is negative. */
    public void add(long added) {
        change(added, 0);
    }

    private void change(long passing, long lasting) {
        synchronized (lock()) {
            for (NodeMemory limit : limits) {
                limit.passingBytes += passing;
                limit.lastingBytes += lasting;
            }
        }
    }

    private Object lock() {
        return limits.getLast();
    }

    private Account largest() {
        return Collections.max(open, Comparator.comparingLong(Account::held));
    }

    /**
     * {@return the accounts that it has closed to keep the limits} Their connections must be closed without the lock.
     */
    private List<Account> evictLargest() {
        List<Account> evicted = new ArrayList<>(0);
        for (NodeMemory limit : limits) {
            while (limit.passingBytes > limit.maxPassingBytes() && !limit.open.isEmpty()) {
                evicted.add(limit.largest());
                evicted.getLast().close();
            }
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
        private final Consumer<Ceiling> evictAtCeiling;
        private volatile long own;
        private volatile long ofShared;

        /** The sum of {@link #addLasting}. What exceeds {@link #lasting} is part of {@link #own}. */
        private volatile long wantedLasting;

        private volatile long lasting;
        private @Nullable Counted<?> newest;
        private volatile boolean isClosed;

        private Account(Runnable evict, Consumer<Ceiling> evictAtCeiling) {
            this.evict = evict;
            this.evictAtCeiling = evictAtCeiling;
        }

        /** Adds bytes that the thread of the connection holds, or frees them if the number is negative. */
        public void add(long added) {
            if (added == 0) {
                return;
            }
            List<Account> evicted;
            synchronized (lock()) {
                addOwn(isClosed ? 0 : added);
                evicted = evictLargest();
            }
            closeConnections(evicted);
        }

        /** {@return the ceiling that further lasting memory of this size would exceed} It closes no connection. */
        public Optional<Ceiling> exceededCeiling(long added) {
            synchronized (lock()) {
                long wanted = wantedLasting + added;
                for (NodeMemory limit : limits) {
                    if (limit.exceeds(wanted - lasting, limit.reserveBytes())
                            || (limit.exceeds(wanted - lasting, 0) && !limit.mayUseReserve(wanted))) {
                        return Optional.of(limit.ceiling);
                    }
                }
                return Optional.empty();
            }
        }

        /**
         * Makes room for a further waiter or watch of this size. If the reserve is used up, connections that hold more
         * than this one are closed, the largest first.
         *
         * @return the ceiling at which the request must be refused, in a form that the library of the client repeats
         */
        public Optional<Ceiling> makeRoom(long added) {
            List<Runnable> evictions = new ArrayList<>(0);
            Optional<Ceiling> exceeded = Optional.empty();
            synchronized (lock()) {
                long wanted = wantedLasting + added;
                for (int i = 0; i < limits.size() && exceeded.isEmpty() && !isClosed; i++) {
                    NodeMemory limit = limits.get(i);
                    if (limit.exceeds(wanted - lasting, 0) && !useReserve(limit, wanted, evictions)) {
                        exceeded = Optional.of(limit.ceiling);
                    }
                }
            }
            evictions.forEach(Runnable::run);
            return exceeded;
        }

        /** {@return whether the wanted bytes fit} It adds what must run without the lock to the evictions. */
        private boolean useReserve(NodeMemory limit, long wanted, List<Runnable> evictions) {
            if (!limit.mayUseReserve(wanted)) {
                return false;
            }
            while (limit.exceeds(wanted - lasting, limit.reserveBytes())) {
                Account largest = Collections.max(limit.open, Comparator.comparingLong(it -> it.wantedLasting));
                if (largest.wantedLasting <= Math.max(wanted, FEW_LASTING_BYTES)) {
                    return false;
                }
                largest.close();
                evictions.add(() -> largest.evictAtCeiling.accept(limit.ceiling));
            }
            return true;
        }

        /** Refuses a waiter or watch by closing the connection, for a protocol whose libraries repeat no error. */
        public void closeAt(Ceiling exceeded) {
            close();
            evictAtCeiling.accept(exceeded);
        }

        /**
         * Adds bytes that stay as long as the client likes, or frees them if the number is negative. What cannot be
         * refused can exceed a ceiling. The excess counts as passing memory, so it can close the connection.
         */
        public void addLasting(long added) {
            if (added == 0) {
                return;
            }
            List<Account> evicted;
            synchronized (lock()) {
                if (isClosed) {
                    return;
                }
                wantedLasting += added;
                addOwn(added);
                long moved = wantedLasting - lasting;
                // A node that is nearly full would close other connections for it.
                NodeMemory node = limits.getLast();
                if (moved < 0
                        || (node.bytes() <= node.maxBytes / 12 * 11
                                && exceededCeiling(0).isEmpty())) {
                    lasting += moved;
                    own -= moved;
                    change(-moved, moved);
                }
                evicted = evictLargest();
            }
            closeConnections(evicted);
        }

        private void addOwn(long added) {
            own += added;
            NodeMemory.this.add(added);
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
         * above its watermark and this connection holds much of it.
         */
        public <T> Counted<T> offer(T content, long contentBytes) {
            Counted<T> counted = new Counted<>(this, content, contentBytes, null);
            return contentBytes <= SMALL_OUTPUT_BYTES ? counted : count(counted, true);
        }

        private <T> Counted<T> count(Counted<T> counted, boolean canRefuse) {
            List<Account> evicted = List.of();
            synchronized (lock()) {
                if (isClosed || (canRefuse && lacksRoomForAnswer(counted.ownBytes))) {
                    counted.content = null;
                } else {
                    counted.link();
                    evicted = evictLargest();
                }
            }
            closeConnections(evicted);
            return counted;
        }

        /** {@return the limit for all connections of its port} */
        public long portBytes() {
            return maxBytes;
        }

        /** {@return the passing memory of the connection} */
        public long held() {
            return own + ofShared;
        }

        private boolean lacksRoomForAnswer(long added) {
            for (NodeMemory limit : limits) {
                long used = limit.passingBytes + added;
                long max = limit.maxPassingBytes();
                if ((used > max / 2 && held() > max / OUTPUT_SHARE_DIVISOR)
                        || (used > max && held() + added >= limit.largest().held())) {
                    return true;
                }
            }
            return false;
        }

        /** {@return the size of the next message with several events; 0 if it must wait until others have left} */
        public int roomForEvents() {
            int room = LARGE_BYTES;
            for (NodeMemory limit : limits) {
                long max = limit.maxPassingBytes();
                if (limit.passingBytes > max / 2 && held() > max / OUTPUT_SHARE_DIVISOR) {
                    return 0;
                }
                room = limit.passingBytes > max / 4 ? SMALL_OUTPUT_BYTES : room;
            }
            return room;
        }

        /** {@return whether more than half of a limit is used, and this connection holds more than its fair share} */
        public boolean exceedsFairShare() {
            for (NodeMemory limit : limits) {
                long max = limit.maxPassingBytes();
                if (limit.passingBytes > max / 2 && held() > limit.fairShare(limit.openCount, max)) {
                    return true;
                }
            }
            return false;
        }

        /** {@return whether the connection has ended, or is being closed because of the limit} */
        public boolean isClosed() {
            return isClosed;
        }

        /** Frees all its bytes, and drops its content. */
        @Override
        public void close() {
            synchronized (lock()) {
                isClosed = true;
                for (NodeMemory limit : limits) {
                    limit.open.remove(this);
                    limit.openCount = limit.open.size();
                }
                while (newest != null) {
                    newest.unlink();
                }
                addOwn(-own);
                change(0, -lasting);
                lasting = 0;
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
                synchronized (lock()) {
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
                NodeMemory.this.add(event.receivers++ == 0 ? event.bytes : 0);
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
                NodeMemory.this.add(--event.receivers == 0 ? -event.bytes : 0);
            }
        }
    }
}
