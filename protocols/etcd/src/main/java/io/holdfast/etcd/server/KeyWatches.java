package io.holdfast.etcd.server;

import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.port.PortContext;
import io.holdfast.port.UnlessStopped;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs the watches of the connections of one thread. Only that thread uses it, except where stated.
 *
 * <p>A watch reads its events from the replicated history, so it has only a position, however slow its client is. A
 * watch that has read everything is <em>parked</em> in an index until one of its keys changes. The others are served
 * round robin, call by call. All work proceeds in slices, between which the thread serves requests (invariant I8).
 */
final class KeyWatches {
    /** The most revisions of one read, which delays the next log entry. */
    private static final int PAGE = 256;

    /** The work of one slice, in events. A slice does not end within a revision or a page. */
    private static final int SLICE = 1_024;

    /** The work for a read of the history, and for sending a response. */
    private static final int STEP = 16;

    private static final KeyRange ALL_KEYS = KeyRange.prefix("");

    final EventBytes eventBytes = new EventBytes();

    private final PortContext node;
    private final ScheduledExecutorService thread;
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicBoolean hasNewRevisions = new AtomicBoolean();
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    private final RangeIndex<KeyWatch> parked = new RangeIndex<>();
    private final EventSearch search = new EventSearch();

    /** The watches that have something to read. Their call is in the queue, unless its client does not read. */
    private final Map<EtcdCall, SequencedSet<KeyWatch>> awake = new HashMap<>();

    private final SequencedSet<EtcdCall> readyCalls = new LinkedHashSet<>();

    /** No parked watch has an unsent event up to this revision. */
    private long checked;

    private int work;

    KeyWatches(PortContext node, ScheduledExecutorService thread) {
        this.node = node;
        this.thread = thread;
    }

    /** Counts a watch before its first read, so that the node announces all later revisions. */
    void add(KeyWatch watch) {
        open.incrementAndGet();
        wake(watch);
    }

    void remove(KeyWatch watch) {
        open.decrementAndGet();
        parked.remove(watch.range(), watch);
        SequencedSet<KeyWatch> ofCall = awake.get(watch.call());
        if (ofCall != null && ofCall.remove(watch) && ofCall.isEmpty()) {
            awake.remove(watch.call());
            readyCalls.remove(watch.call());
        }
    }

    /** {@return whether it needs {@link #onRevision}} Any thread can call this. */
    boolean hasWatches() {
        return open.get() > 0;
    }

    /**
     * A part of the history, and the state at the time at which it was read.
     *
     * @param revision the newest revision
     * @param key the first key of the range; the default instance if it does not exist
     */
    record Page(EtcdKeyspace.History history, long revision, KeyValue key) {}

    Page read(long from, KeyRange range) {
        Page page = node.readHere(hosted -> {
            EtcdKeyspace keyspace = (EtcdKeyspace) hosted;
            return new Page(
                    keyspace.history(from, PAGE),
                    keyspace.revision(),
                    keyspace.find(range.start()).orElse(KeyValue.getDefaultInstance()));
        });
        search.forget(page.history.dropped());
        work += STEP;
        return page;
    }

    /** {@return the events of a revision in a range} */
    List<KeyEvent> find(HistoryRecord revision, KeyRange range) {
        List<KeyEvent> events = search.find(revision, range);
        work += Math.min(revision.getEventsCount(), STEP) + (events.isEmpty() ? 0 : STEP + events.size());
        return events;
    }

    /**
     * Parks a watch that has read all revisions before its next one, or wakes it if there are already later ones.
     *
     * @param newest the newest revision at the time of its last read
     */
    void park(KeyWatch watch, long newest) {
        if (watch.next() <= checked) {
            wake(watch);
            return;
        }
        skipIfNoneIsParked(newest);
        parked.add(watch.range(), watch);
    }

    /** The node announces no revisions while it has no watch, so {@link #checked} can be far behind. */
    private void skipIfNoneIsParked(long revision) {
        if (parked.isEmpty()) {
            checked = Math.max(checked, revision);
        }
    }

    /** Lets a watch that is not parked read soon. */
    void wake(KeyWatch watch) {
        awake.computeIfAbsent(watch.call(), it -> new LinkedHashSet<>()).add(watch);
        resume(watch.call());
    }

    /** Returns a call to the queue, because its client has read responses. */
    void resume(EtcdCall call) {
        if (awake.containsKey(call) && readyCalls.add(call)) {
            schedule();
        }
    }

    /**
     * Returns a revision up to which these watches have sent all events, and no later one. It is empty if a watch is
     * behind, or if this node has not reached the start of a watch: its client would resume too early and see events
     * again. It is only recent after {@link #checkRevisions}.
     */
    OptionalLong progress(Collection<KeyWatch> watches) {
        return watches.stream().allMatch(it -> it.next() - 1 <= checked && parked.contains(it.range(), it))
                ? OptionalLong.of(checked)
                : OptionalLong.empty();
    }

    /** Reports that this node has applied revisions. Any thread can call this. */
    void onRevision() {
        if (hasWatches()) {
            hasNewRevisions.set(true);
            schedule();
        }
    }

    /** Netty runs a scheduled task only after it has looked at the sockets, unlike one that a task executes. */
    private void schedule() {
        if (!isScheduled.getAndSet(true)) {
            var unused = UnlessStopped.schedule(thread, Duration.ZERO, this::runSlice);
        }
    }

    private void runSlice() {
        isScheduled.set(false);
        if (hasNewRevisions.getAndSet(false)) {
            checkRevisions();
        }
        work = 0;
        while (work < SLICE && !readyCalls.isEmpty()) {
            serve(readyCalls.removeFirst());
        }
        if (!readyCalls.isEmpty()) {
            schedule();
        }
    }

    private void serve(EtcdCall call) {
        SequencedSet<KeyWatch> ofCall = awake.get(call);
        if (ofCall == null || !call.canSend()) {
            return;
        }
        KeyWatch watch = ofCall.removeFirst();
        if (ofCall.isEmpty()) {
            awake.remove(call);
        } else {
            readyCalls.add(call);
        }
        call.runIfOpen(watch::read);
    }

    /** Wakes the parked watches that have events in the next revisions that were not checked yet. */
    void checkRevisions() {
        work = 0;
        Page page = read(checked + 1, ALL_KEYS);
        if (checked < page.history.dropped()) {
            wakeParked(ALL_KEYS, checked + 1);
        }
        for (HistoryRecord revision : page.history.revisions()) {
            if (work >= SLICE || parked.isEmpty()) {
                break;
            }
            check(revision);
        }
        if (work < SLICE) {
            checked = Math.max(checked, page.history.through());
        }
        skipIfNoneIsParked(page.revision);
        if (checked < page.revision) {
            onRevision();
        }
    }

    private void check(HistoryRecord revision) {
        if (!revision.getLastOmitted().isEmpty()) {
            wakeParked(
                    new KeyRange(
                            KeyRange.latin1(revision.getFirstOmitted()),
                            KeyRange.latin1(revision.getLastOmitted()) + '\0'),
                    revision.getRevision());
        }
        for (KeyEvent event : revision.getEventsList()) {
            wakeParked(KeyRange.only(EventSearch.keyOf(event)), revision.getRevision());
        }
        checked = revision.getRevision();
    }

    private void wakeParked(KeyRange changed, long revision) {
        work++;
        for (KeyWatch watch : parked.takeOverlapping(changed)) {
            work++;
            watch.skipTo(revision);
            wake(watch);
        }
    }
}
