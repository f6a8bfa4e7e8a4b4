package io.holdfast.etcd.server;

import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * Passes the events of a range to a call, revision by revision, while its client reads. Used only by the thread of the
 * connection, except {@link #wake}.
 */
final class KeyWatch {
    private static final long BYTES = 512;

    private final EtcdCall call;
    private final KeyWatches watches;
    private final KeyRange range;
    private final BiConsumer<Long, List<KeyEvent>> onEvents;
    private final LongConsumer onCompacted;

    /** The first revision that was not passed on. */
    private long next;

    private boolean waitsForClient;
    private boolean isClosed;

    /**
     * Starts a watch, which its creator must close. Neither function is called before this returns.
     *
     * @param from the first revision
     * @param onEvents receives a revision and its events in the range
     * @param onCompacted receives the oldest stored revision if the watch has ended, because it needs an older one
     */
    KeyWatch(
            EtcdCall call,
            KeyRange range,
            long from,
            BiConsumer<Long, List<KeyEvent>> onEvents,
            LongConsumer onCompacted) {
        this.call = call;
        this.watches = call.connection().watches();
        this.range = range;
        this.next = from;
        this.onEvents = onEvents;
        this.onCompacted = onCompacted;
        call.count(bytes());
        watches.add();
        wake(from);
    }

    private long bytes() {
        String end = range.end();
        return BYTES + range.start().length() + (end == null ? 0 : end.length());
    }

    KeyRange range() {
        return range;
    }

    /** {@return the first revision that was not passed on} */
    long next() {
        return next;
    }

    /** Continues soon. The watch has no unsent event before this revision. Any thread can call this. */
    void wake(long from) {
        try {
            call.connection().thread().execute(() -> call.runIfOpen(() -> read(from)));
        } catch (RejectedExecutionException e) {
            // The node stops.
        }
    }

    void onWritable() {
        if (waitsForClient) {
            waitsForClient = false;
            wake(next);
        }
    }

    private void read(long from) {
        if (isClosed) {
            return;
        }
        next = Math.max(next, from);
        EtcdKeyspace.History history = watches.read(next);
        if (next <= history.dropped()) {
            close();
            onCompacted.accept(history.dropped() + 1);
            return;
        }
        for (HistoryRecord revision : history.revisions()) {
            if (range.lacksEventsOf(revision)) {
                close();
                onCompacted.accept(revision.getRevision() + 1);
                return;
            }
            List<KeyEvent> events = revision.getEventsList().stream()
                    .filter(it -> range.contains(KeyRange.text(it.getKv().getKey())))
                    .toList();
            if (!events.isEmpty()) {
                // A call with one response holds nothing back, and is not told when its client has read.
                if (call.method().streamsResponses() && !call.isWritable()) {
                    waitsForClient = true;
                    return;
                }
                onEvents.accept(revision.getRevision(), events);
                if (isClosed) {
                    return;
                }
            }
            next = revision.getRevision() + 1;
        }
        next = Math.max(next, history.through() + 1);
        if (history.hasMore() || !watches.park(this, next)) {
            wake(next);
        }
    }

    void close() {
        if (!isClosed) {
            isClosed = true;
            call.count(-bytes());
            watches.remove(this);
        }
    }
}
