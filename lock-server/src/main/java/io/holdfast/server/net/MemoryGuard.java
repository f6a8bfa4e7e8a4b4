package io.holdfast.server.net;

import io.holdfast.port.UnlessStopped;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last protection of a node's memory against its clients (invariant I8). Thread safe.
 *
 * <p>The accounts of the ports estimate, and can miss memory that a library keeps. This class measures. While memory is
 * nearly full and still grows, it stops reading the connections that have sent most, at whichever port, and starts a
 * garbage collection. If that frees enough, they continue. Otherwise it closes them. Their clients keep their locks if
 * they connect again.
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
    private final Executor afterCollection;
    private final LongSupplier nanoTime;
    private final Set<Sender> senders = ConcurrentHashMap.newKeySet();
    private final AtomicLong checkedNanos;

    // Guarded by this object.
    private long halvedNanos;
    private double pausesFrom = NEARLY_FULL;

    /** The connections that wait for the result of a collection. Each collection has a list of its own. */
    private List<Sender> paused = new ArrayList<>();

    /**
     * Creates a guard without connections.
     *
     * @param usedShare measures the memory, from 0 to 1
     * @param afterCollection collects garbage, and then runs its task on another thread
     * @param nanoTime the monotonic clock
     */
    MemoryGuard(DoubleSupplier usedShare, Executor afterCollection, LongSupplier nanoTime) {
        this.afterCollection = afterCollection;
        this.usedShare = usedShare;
        this.nanoTime = nanoTime;
        this.halvedNanos = nanoTime.getAsLong();
        this.checkedNanos = new AtomicLong(halvedNanos);
    }

    /** {@return what counts the bytes from a connection, until it is closed} The actions run on its thread. */
    Sender watch(Channel connection, Runnable pause, Runnable resume) {
        Sender sender = new Sender(connection, pause, resume);
        senders.add(sender);
        var unused = connection.closeFuture().addListener(closed -> senders.remove(sender));
        return sender;
    }

    /** One connection. */
    final class Sender {
        private final Channel connection;
        private final Runnable pause;
        private final Runnable resume;
        private final AtomicLong recentBytes = new AtomicLong();

        private Sender(Channel connection, Runnable pause, Runnable resume) {
            this.connection = connection;
            this.pause = pause;
            this.resume = resume;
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
        double used = measure();
        if (used >= pausesFrom && pauseLargestSenders(used)) {
            pausesFrom = used + GROWTH;
        } else {
            pausesFrom = Math.max(NEARLY_FULL, Math.min(pausesFrom, used + GROWTH));
        }
        if (nowNanos - halvedNanos >= HALF_LIFE.toNanos()) {
            halvedNanos = nowNanos;
            senders.forEach(it -> it.recentBytes.updateAndGet(bytes -> bytes / 2));
        }
    }

    /** {@return the used share of the memory} If that is low enough, the paused connections continue. */
    private double measure() {
        double used = usedShare.getAsDouble();
        if (used < NEARLY_FULL && !paused.isEmpty()) {
            paused.forEach(it -> runOnThreadOf(it.connection, it.resume));
            endPause();
        }
        return used;
    }

    /**
     * Pauses the largest senders that together have sent half of the recent bytes. A few rounds then reach the cause.
     *
     * @return false if all connections are quiet
     */
    private boolean pauseLargestSenders(double used) {
        record Sent(Sender sender, long bytes) {}
        List<Sent> busy = senders.stream()
                .filter(Predicate.not(Set.copyOf(paused)::contains))
                .map(it -> new Sent(it, it.recentBytes.get() + it.unsentBytes()))
                .filter(it -> it.bytes >= (used < CRITICAL ? QUIET_BYTES : QUIET_BYTES / 16))
                .sorted(Comparator.comparingLong(Sent::bytes).reversed())
                .toList();
        if (busy.isEmpty()) {
            return false;
        }
        List<Sender> ofCollection = paused;
        if (paused.isEmpty()) {
            afterCollection.execute(() -> closeIfStillFull(ofCollection));
        }
        long rest = busy.stream().mapToLong(Sent::bytes).sum() / 2;
        for (int i = 0; rest > 0; i++) {
            Sender sender = busy.get(i).sender;
            rest -= busy.get(i).bytes;
            paused.add(sender);
            runOnThreadOf(sender.connection, sender.pause);
        }
        return true;
    }

    private synchronized void closeIfStillFull(List<Sender> ofCollection) {
        double used = measure();
        if (!ofCollection.isEmpty()) {
            LOG.warn(
                    "The memory of this node is {} % full: it closes the connections that have sent most, first {}",
                    Math.round(100 * used), paused.getFirst().connection.remoteAddress());
            paused.forEach(senders::remove);
            paused.forEach(it -> abort(it.connection));
            endPause();
        }
    }

    private void endPause() {
        paused.clear();
        paused = new ArrayList<>();
    }

    /** Closes a socket at once. The handlers for HTTP/2 and TLS would wait for its calls, or until its client reads. */
    static void abort(Channel connection) {
        runOnThreadOf(connection, () -> connection.unsafe().close(connection.voidPromise()));
    }

    private static void runOnThreadOf(Channel connection, Runnable action) {
        if (connection.isRegistered()) {
            UnlessStopped.execute(connection.eventLoop(), action);
        }
    }
}
