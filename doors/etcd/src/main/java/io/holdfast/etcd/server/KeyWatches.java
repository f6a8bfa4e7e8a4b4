package io.holdfast.etcd.server;

import io.holdfast.door.DoorContext;
import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Wakes the watches of a node when their keys change. A watch reads its events from the replicated history, so it has
 * only a position, however slow its client is. A watch that has read everything is <em>parked</em> here. Thread safe.
 */
final class KeyWatches {
    /** The most revisions of one read, which delays the next log entry. */
    private static final int PAGE = 256;

    private final DoorContext node;
    private final AtomicInteger open = new AtomicInteger();

    // This object's lock guards the fields below.
    private final Map<String, Set<KeyWatch>> parkedByKey = new HashMap<>();
    private final Set<KeyWatch> parkedRanges = new LinkedHashSet<>();

    /** No parked watch has an unsent event up to this revision. */
    private long checked;

    KeyWatches(DoorContext node) {
        this.node = node;
    }

    /** Counts a watch before its first read, so that the node announces all later revisions. */
    void add() {
        open.incrementAndGet();
    }

    synchronized void remove(KeyWatch watch) {
        open.decrementAndGet();
        unpark(watch);
    }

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
        return node.readHere(hosted -> {
            EtcdKeyspace keyspace = (EtcdKeyspace) hosted;
            return new Page(
                    keyspace.history(from, PAGE),
                    keyspace.revision(),
                    keyspace.find(range.start()).orElse(KeyValue.getDefaultInstance()));
        });
    }

    private EtcdKeyspace.History read(long from) {
        return node.readHere(keyspace -> ((EtcdKeyspace) keyspace).history(from, PAGE));
    }

    /**
     * Parks a watch that has read all revisions before its next one. Returns false if there are already later ones.
     *
     * @param newest the newest revision at the time of its last read
     */
    synchronized boolean park(KeyWatch watch, long newest) {
        if (watch.next() <= checked) {
            return false;
        }
        skipIfNoneIsParked(newest);
        KeyRange range = watch.range();
        (range.isOneKey() ? parkedByKey.computeIfAbsent(range.start(), it -> new LinkedHashSet<>()) : parkedRanges)
                .add(watch);
        return true;
    }

    private Set<KeyWatch> parkedLike(KeyWatch watch) {
        return watch.range().isOneKey() ? parkedByKey.getOrDefault(watch.range().start(), Set.of()) : parkedRanges;
    }

    private void unpark(KeyWatch watch) {
        Set<KeyWatch> parked = parkedLike(watch);
        if (parked.contains(watch)
                && parked.remove(watch)
                && parked.isEmpty()
                && watch.range().isOneKey()) {
            parkedByKey.remove(watch.range().start());
        }
    }

    /**
     * Returns a revision up to which these watches have sent all events, and no later one. It is empty if a watch is
     * behind, or if this node has not reached the start of a watch: its client would resume too early and see events
     * again.
     */
    OptionalLong progress(Collection<KeyWatch> watches) {
        catchUp();
        synchronized (this) {
            return watches.stream().allMatch(it -> parkedLike(it).contains(it) && it.next() - 1 <= checked)
                    ? OptionalLong.of(checked)
                    : OptionalLong.empty();
        }
    }

    /** Receives a revision that this node has applied. */
    void onRevision(long revision) {
        synchronized (this) {
            skipIfNoneIsParked(revision);
            if (revision <= checked) {
                return;
            }
        }
        catchUp();
    }

    /** The node announces no revisions while it has no watch, so {@link #checked} can be far behind. */
    private void skipIfNoneIsParked(long revision) {
        if (parkedByKey.isEmpty() && parkedRanges.isEmpty()) {
            checked = Math.max(checked, revision);
        }
    }

    /** Wakes the parked watches that have events in the revisions that were not checked yet. */
    void catchUp() {
        while (true) {
            long from;
            synchronized (this) {
                from = checked + 1;
            }
            EtcdKeyspace.History history = read(from);
            synchronized (this) {
                if (from == checked + 1) {
                    wake(from, history);
                    if (!history.hasMore()) {
                        return;
                    }
                }
            }
        }
    }

    private void wake(long from, EtcdKeyspace.History history) {
        if (from <= history.dropped()) {
            wakeAll(from);
        }
        for (HistoryRecord revision : history.revisions()) {
            if (!revision.getLastOmitted().isEmpty()) {
                wakeAll(revision.getRevision());
            }
            for (KeyEvent event : revision.getEventsList()) {
                String key = KeyRange.text(event.getKv().getKey());
                List<KeyWatch> affected = new ArrayList<>(parkedByKey.getOrDefault(key, Set.of()));
                for (KeyWatch watch : parkedRanges) {
                    if (watch.range().contains(key)) {
                        affected.add(watch);
                    }
                }
                wake(affected, revision.getRevision());
            }
        }
        checked = Math.max(checked, history.through());
    }

    private void wakeAll(long from) {
        List<KeyWatch> all = new ArrayList<>(parkedRanges);
        parkedByKey.values().forEach(all::addAll);
        wake(all, from);
    }

    private void wake(List<KeyWatch> watches, long from) {
        for (KeyWatch watch : watches) {
            unpark(watch);
            watch.wake(from);
        }
    }
}
