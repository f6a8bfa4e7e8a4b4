package io.holdfast.server.watch;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends events to watchers: each event once, in the order of the log.
 *
 * <p>A watcher only has a position in the buffer of the last events. A slow watcher therefore needs no memory, and is
 * disconnected when the buffer no longer contains its next event. Watchers with the same filter, position and view of
 * ids receive the same bytes.
 *
 * <p>One thread owns the watchers, and others send it tasks. The thread that applies log entries only adds events to
 * the buffer and never waits. Thread safe.
 */
public final class WatchHub implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WatchHub.class);
    private static final long CHECK_NANOS = Duration.ofMillis(250).toNanos();

    private final WatchConfig config;
    private final LongSupplier nanoTime;
    private final EventBuffer buffer;
    private final Fanout fanout;
    private final Thread thread;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger watchers = new AtomicInteger();

    // Why this node may not know the newest events; empty if it does.
    private volatile Optional<String> outOfTouch = Optional.of("this node has just started");
    private volatile boolean isClosed;

    // Only for the hub's own thread.
    private long checkedAtNanos;

    /**
     * Creates a hub. Call {@link #start} before the first watcher.
     *
     * @param config its limits
     * @param encoder encodes the messages
     * @param nanoTime the monotonic clock, in ns
     */
    public WatchHub(WatchConfig config, EventEncoder encoder, LongSupplier nanoTime) {
        this.config = config;
        this.nanoTime = nanoTime;
        this.buffer = new EventBuffer(config.bufferEvents());
        this.fanout = new Fanout(buffer, encoder, nanoTime);
        this.checkedAtNanos = nanoTime.getAsLong();
        this.thread = Thread.ofPlatform().daemon().name("holdfast-watch").unstarted(this::run);
    }

    /** Starts the thread that sends events. */
    public void start() {
        thread.start();
    }

    /** The handle of a watch. Thread safe. */
    public final class Watch {
        private final Watcher watcher;

        private Watch(Watcher watcher) {
            this.watcher = watcher;
        }

        /** Reports that the output accepts messages again. */
        public void ready() {
            run(() -> fanout.ready(watcher));
        }

        /** Ends the watch. Must be called exactly once for each watch, also after the hub has ended it. */
        public void close() {
            watchers.decrementAndGet();
            run(() -> fanout.leave(watcher));
        }
    }

    /**
     * Starts a watch.
     *
     * @param filter selects the events
     * @param start position of the first event, in the past or future; empty for events from now on
     * @param progress longest time without a message
     * @param output sends the messages; the first one follows at once and contains the start position
     * @return the watch; empty if there are too many
     */
    public Optional<Watch> watch(
            EventFilter filter, Optional<EventPosition> start, Duration progress, WatchOutput output) {
        if (watchers.incrementAndGet() > config.maxWatchers()) {
            watchers.decrementAndGet();
            return Optional.empty();
        }
        Watcher watcher = new Watcher(filter, start, progress.toNanos(), output);
        run(() -> begin(watcher));
        return Optional.of(new Watch(watcher));
    }

    private void begin(Watcher watcher) {
        if (isClosed) {
            watcher.output.end(new WatchEnd.Stopping());
            return;
        }
        outOfTouch.ifPresentOrElse(
                why -> watcher.output.end(new WatchEnd.Interrupted(why)), () -> fanout.begin(watcher));
    }

    /** {@return the number of watchers} */
    public int watcherCount() {
        return watchers.get();
    }

    /** {@return the limits} */
    public WatchConfig config() {
        return config;
    }

    /**
     * Adds the events of an entry. Called by the thread that applies it.
     *
     * @param applied the effects of the entry
     */
    public void onApplied(Applied applied) {
        buffer.append(applied.position(), applied.events());
        if (watchers.get() > 0) {
            wake();
        }
    }

    /**
     * Continues with the state of a snapshot. Called by the thread that applies entries.
     *
     * @param table the state; the hub keeps no reference to it
     */
    public void onReplaced(LockTable table) {
        buffer.replace(table);
        wake();
    }

    /**
     * Ends all watches if this node may not know the newest events, so that clients watch at another node.
     *
     * @param reason the reason in words; empty if the node is up to date
     */
    public void outOfTouch(Optional<String> reason) {
        boolean isNew = reason.isPresent() && outOfTouch.isEmpty();
        outOfTouch = reason;
        if (isNew) {
            String why = reason.orElseThrow();
            LOG.info("Ending all watches: {}", why);
            run(() -> fanout.endAll(new WatchEnd.Interrupted(why)));
        }
    }

    private void run(Runnable task) {
        tasks.add(task);
        wake();
    }

    private void wake() {
        LockSupport.unpark(thread);
    }

    private void run() {
        while (!isClosed) {
            boolean hasMore;
            try {
                hasMore = step();
            } catch (RuntimeException e) {
                LOG.error("Internal error: all watches end", e);
                fanout.endAll(new WatchEnd.Interrupted("internal error; see the log of the server"));
                hasMore = false;
            }
            if (!hasMore) {
                LockSupport.parkNanos(this, CHECK_NANOS);
            }
        }
        runTasks();
        fanout.endAll(new WatchEnd.Stopping());
    }

    /**
     * Sends what is ready. Only the hub's own thread calls this, or a test instead of it.
     *
     * @return whether there may be more to send at once
     */
    boolean step() {
        runTasks();
        fanout.round();
        long now = nanoTime.getAsLong();
        if (now - checkedAtNanos >= CHECK_NANOS) {
            checkedAtNanos = now;
            fanout.checkAll();
        }
        return !tasks.isEmpty() || !fanout.isAtEnd();
    }

    private void runTasks() {
        for (Runnable next = tasks.poll(); next != null; next = tasks.poll()) {
            next.run();
        }
    }

    /** Ends all watches. */
    @Override
    public void close() {
        isClosed = true;
        wake();
        try {
            thread.join(Duration.ofMillis(500));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
