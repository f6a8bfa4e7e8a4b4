package io.holdfast.server.net;

import io.netty.channel.Channel;
import io.netty.util.internal.PlatformDependent;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last protection of a node's memory against its clients (invariant I8). Thread safe.
 *
 * <p>The accounts of the ports estimate, and can miss memory that a library keeps. This class measures. While memory is
 * nearly full and still grows, it closes the connections that have sent most, at whichever port. Their clients keep
 * their locks if they connect again.
 */
final class MemoryGuard {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryGuard.class);

    /**
     * G1 collects old objects before garbage fills this share of the heap, because the launcher raises its reserve.
     * With the default reserve, garbage alone reaches 79 %.
     */
    static final double NEARLY_FULL = 0.8;

    /** Closed connections leave garbage. So further ones are closed only if memory has grown by this much. */
    static final double GROWTH = 0.01;

    /** A connection that has sent less is not closed, unless memory is {@link #CRITICAL}. */
    static final int QUIET_BYTES = 256 << 10;

    /** From this share on, the threshold is 16 times lower, because a few compressed headers can use much memory. */
    static final double CRITICAL = 0.86;

    static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

    /** After this time, the bytes that a connection has sent count half. */
    static final Duration HALF_LIFE = Duration.ofSeconds(30);

    private final DoubleSupplier usedShare;
    private final LongSupplier nanoTime;
    private final Set<Sender> senders = ConcurrentHashMap.newKeySet();
    private final AtomicLong checkedNanos;

    // Guarded by this object.
    private long halvedNanos;
    private double closesFrom = NEARLY_FULL;

    /**
     * Creates a guard without connections.
     *
     * @param usedShare measures the memory, from 0 to 1
     * @param nanoTime the monotonic clock
     */
    MemoryGuard(DoubleSupplier usedShare, LongSupplier nanoTime) {
        this.usedShare = usedShare;
        this.nanoTime = nanoTime;
        this.halvedNanos = nanoTime.getAsLong();
        this.checkedNanos = new AtomicLong(halvedNanos);
    }

    /** {@return what measures the heap or the direct memory of this JVM, whichever is fuller} */
    static DoubleSupplier ofThisJvm() {
        // Only the pools for old objects support a threshold.
        List<MemoryPoolMXBean> heap = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(it -> it.getType() == MemoryType.HEAP && it.isUsageThresholdSupported())
                .toList();
        List<BufferPoolMXBean> direct = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(it -> it.getName().equals("direct"))
                .toList();
        List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans();
        DoubleSupplier liveHeap = withoutNewGarbage(
                () -> heap.stream().mapToDouble(MemoryGuard::usedShareOf).max().orElse(0),
                () -> collectors.stream()
                        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                        .sum());
        return () -> Math.max(
                liveHeap.getAsDouble(),
                (double) direct.stream()
                                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                                .sum()
                        / PlatformDependent.maxDirectMemory());
    }

    /**
     * {@return what counts only the objects that have survived a collection} G1 allocates large arrays, such as large
     * answers, among the old objects, and frees them with the next collection. Not thread safe.
     */
    static DoubleSupplier withoutNewGarbage(DoubleSupplier usedShare, LongSupplier collections) {
        return new DoubleSupplier() {
            private long seenCollections = -1;
            private double survivedShare;

            @Override
            public double getAsDouble() {
                long count = collections.getAsLong();
                double used = usedShare.getAsDouble();
                survivedShare = count == seenCollections ? Math.min(survivedShare, used) : used;
                seenCollections = count;
                return survivedShare;
            }
        };
    }

    /** Other collectors than G1 let garbage fill the pool, so only what a collection has left can count. */
    private static double usedShareOf(MemoryPoolMXBean pool) {
        MemoryUsage usage = pool.getName().startsWith("G1") ? pool.getUsage() : pool.getCollectionUsage();
        return usage == null || usage.getMax() <= 0 ? 0 : (double) usage.getUsed() / usage.getMax();
    }

    /** {@return what counts the bytes from a connection, until it is closed} */
    Sender watch(Channel connection) {
        Sender sender = new Sender(connection);
        senders.add(sender);
        var unused = connection.closeFuture().addListener(closed -> senders.remove(sender));
        return sender;
    }

    /** One connection. */
    final class Sender {
        private final Channel connection;
        private final AtomicLong recentBytes = new AtomicLong();

        private Sender(Channel connection) {
            this.connection = connection;
        }

        /** Output that the client has not read counts too, because a small request can cause much of it. */
        private long unsentBytes() {
            long bytes = connection.bytesBeforeWritable();
            return bytes == Long.MAX_VALUE ? 0 : bytes; // it is closed
        }

        /** Reports bytes that the node has read. Each read can start a check, so the guard needs no thread. */
        void received(int bytes) {
            recentBytes.addAndGet(bytes);
            long now = nanoTime.getAsLong();
            long checked = checkedNanos.get();
            if (now - checked >= CHECK_INTERVAL.toNanos() && checkedNanos.compareAndSet(checked, now)) {
                check(now);
            }
        }
    }

    private synchronized void check(long nowNanos) {
        double used = usedShare.getAsDouble();
        if (used >= closesFrom && closeLargestSenders(used)) {
            closesFrom = used + GROWTH;
        } else {
            closesFrom = Math.max(NEARLY_FULL, Math.min(closesFrom, used + GROWTH));
        }
        if (nowNanos - halvedNanos >= HALF_LIFE.toNanos()) {
            halvedNanos = nowNanos;
            senders.forEach(it -> it.recentBytes.updateAndGet(bytes -> bytes / 2));
        }
    }

    /**
     * Closes the largest senders that together have sent half of the recent bytes. A few rounds then reach the cause.
     *
     * @return false if all connections are quiet
     */
    private boolean closeLargestSenders(double used) {
        record Sent(Sender sender, long bytes) {}
        List<Sent> busy = senders.stream()
                .map(it -> new Sent(it, it.recentBytes.get() + it.unsentBytes()))
                .filter(it -> it.bytes >= (used < CRITICAL ? QUIET_BYTES : QUIET_BYTES / 16))
                .sorted(Comparator.comparingLong(Sent::bytes).reversed())
                .toList();
        if (busy.isEmpty()) {
            return false;
        }
        LOG.warn(
                "The memory of this node is {} % full: it closes the connections that have sent most, first {}",
                Math.round(100 * used), busy.getFirst().sender.connection.remoteAddress());
        long rest = busy.stream().mapToLong(Sent::bytes).sum() / 2;
        for (int i = 0; rest > 0; i++) {
            Sender sender = busy.get(i).sender;
            rest -= busy.get(i).bytes;
            senders.remove(sender);
            abort(sender.connection);
        }
        return true;
    }

    /** Closes a socket at once. The handlers for HTTP/2 and TLS would wait for its calls, or until its client reads. */
    static void abort(Channel connection) {
        if (connection.isRegistered()) {
            connection.eventLoop().execute(() -> connection.unsafe().close(connection.voidPromise()));
        }
    }
}
