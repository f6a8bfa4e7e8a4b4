package io.holdfast.etcd.server;

import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the events of a range to a call, revision by revision, while its client reads. Used only by the thread of the
 * connection.
 *
 * <p>The history is short, and a waiter for a lock resumes its watch at the revision at which it began to wait. A watch
 * of one key therefore continues across revisions that are not stored, if the mod revision of the key proves that they
 * did not change it.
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

    /** Revisions whose events are not stored, and which may have changed the key. */
    private record Gap(long first, long last) {}

    private @Nullable Gap gap;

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
        call.countLasting(bytes(range));
        watches.add(this);
    }

    /** {@return the memory of a watch of this range} */
    static long bytes(KeyRange range) {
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

    EtcdCall call() {
        return call;
    }

    /** Notes that the watch has no unsent event before this revision. */
    void skipTo(long revision) {
        next = Math.max(next, revision);
    }

    /** Passes on the events of one page of the history. Unless the watch ends, it is then parked or woken again. */
    void read() {
        KeyWatches.Page page = watches.read(next, range);
        EtcdKeyspace.History history = page.history();
        if (next <= history.dropped() && !enterGap(history.dropped())) {
            return;
        }
        // An unchanged key needs no search of the history.
        if (isUnchangedSinceGap(page.key())) {
            if (leaveGap(page.key())) {
                continueAfter(page.revision(), page);
            }
            return;
        }
        for (HistoryRecord revision : history.revisions()) {
            if (range.lacksEventsOf(revision) && !enterGap(revision.getRevision())) {
                return;
            }
            List<KeyEvent> events = watches.find(revision, range);
            if (!events.isEmpty()
                    && !(leaveGap(events.getFirst().getPrevKv()) && pass(revision.getRevision(), events))) {
                return;
            }
            next = revision.getRevision() + 1;
        }
        if (history.hasMore() || leaveGap(page.key())) {
            continueAfter(history.through(), page);
        }
    }

    private void continueAfter(long revision, KeyWatches.Page page) {
        next = Math.max(next, revision + 1);
        if (revision < page.revision()) {
            watches.wake(this);
        } else {
            watches.park(this, revision);
        }
    }

    /** Passes events on if the client reads. Returns whether the watch can continue now. */
    private boolean pass(long revision, List<KeyEvent> events) {
        if (!call.canSend()) {
            watches.wake(this);
            return false;
        }
        onEvents.accept(revision, events);
        return !isClosed;
    }

    /** Notes that the events from {@link #next} to a revision are not stored. Returns whether the watch continues. */
    private boolean enterGap(long last) {
        gap = new Gap(gap == null ? next : gap.first(), last);
        next = last + 1;
        if (!range.isOneKey()) {
            endAsCompacted(gap); // a deleted key leaves no trace
        }
        return !isClosed;
    }

    private boolean isUnchangedSinceGap(KeyValue key) {
        return gap != null && key.getModRevision() != 0 && key.getModRevision() <= gap.first();
    }

    /**
     * Ends the watch if it can have missed an event. Returns whether it can continue now.
     *
     * @param key the first known state of the key after the gap; the default instance if it does not exist
     */
    private boolean leaveGap(KeyValue key) {
        Gap open = gap;
        if (open == null) {
            return true;
        }
        if (!isUnchangedSinceGap(key)) {
            endAsCompacted(open);
            return false;
        }
        // The Go client resumes a watch at the revision that confirmed it, which can be that of the last put.
        if (key.getModRevision() == open.first()
                && !pass(open.first(), List.of(KeyEvent.newBuilder().setKv(key).build()))) {
            return false;
        }
        // Only a gate changes without a new mod revision. Its waiters must continue, so they get its current value.
        if (key.getVersion() > 1 && key.getModRevision() == key.getCreateRevision()) {
            KeyEvent.Builder put = KeyEvent.newBuilder().setKv(key.toBuilder().setModRevision(open.last()));
            if (!pass(open.last(), List.of(put.build()))) {
                return false;
            }
        }
        gap = null;
        return true;
    }

    private void endAsCompacted(Gap missed) {
        close();
        onCompacted.accept(missed.last() + 1);
    }

    void close() {
        if (!isClosed) {
            isClosed = true;
            call.countLasting(-bytes(range));
            watches.remove(this);
        }
    }
}
