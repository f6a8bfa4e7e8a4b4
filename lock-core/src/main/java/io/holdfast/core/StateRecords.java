package io.holdfast.core;

import io.holdfast.core.image.Changes;
import io.holdfast.core.image.ComputedList;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.SnapshotRecord;
import io.holdfast.core.keyspace.HostedKeyspace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Turns a {@link State} into the records of a snapshot: all of them, or those that have changed. */
final class StateRecords {
    private final State state;

    StateRecords(State state) {
        this.state = state;
    }

    /** The number of records that {@link #takeChanges} returns. */
    int changeCount() {
        int ofKeyspaces = 0;
        for (HostedKeyspace keyspace : state.keyspaces.values()) {
            ofKeyspaces += keyspace.changeCount();
        }
        return state.dirty.size() + historyChangeCount() + ofKeyspaces;
    }

    long deletedBytes() {
        long bytes = state.dirty.deletedBytes();
        for (HostedKeyspace keyspace : state.keyspaces.values()) {
            bytes += keyspace.deletedBytes();
        }
        return bytes;
    }

    int historyChangeCount() {
        return state.finished.changeCount() + state.endedSessions.changeCount() + state.events.changeCount();
    }

    /** Returns what has changed since the last call, and marks it as saved. */
    Changes takeChanges() {
        List<Image> ofLocks = new ArrayList<>(state.dirty.size());
        List<Image> ofKeyspaces = new ArrayList<>();
        List<ImageKey> removed = new ArrayList<>();
        List<ImageKey> removedOfLocks = new ArrayList<>();
        state.dirty.take(ofLocks, removedOfLocks);
        List<Image> ofRequests = state.finished.take(removed);
        List<Image> ofEndedSessions = state.endedSessions.take(removed);
        List<Image> ofEvents = state.events.take();
        state.keyspaces.forEach((keyspace, it) -> it.takeChanges()
                .forEach((id, content) -> content.ifPresentOrElse(
                        text -> ofKeyspaces.add(new Image.OfKeyspace(keyspace, id, text)),
                        () -> removed.add(new ImageKey.OfKeyspace(keyspace, id)))));
        List<Changes.Range> forgotten = new ArrayList<>(state.finished.forgotten());
        forgotten.add(
                new Changes.Range(new ImageKey.OfEnded(1), new ImageKey.OfEnded(state.endedSessions.firstOrdinal())));
        forgotten.add(new Changes.Range(new ImageKey.OfEvent(1), new ImageKey.OfEvent(state.events.firstOrdinal())));
        return new Changes(
                state.image(),
                // Leave the sorting to the thread that writes the snapshot. No log entry can be applied while this
                // method runs, so it must be fast.
                ComputedList.concat(List.of(
                        ComputedList.sortedLater(ofLocks, Comparator.comparing(Image::key)),
                        ofRequests,
                        ofEndedSessions,
                        ofEvents,
                        ofKeyspaces)),
                ComputedList.concat(
                        List.of(ComputedList.sortedLater(removedOfLocks, Comparator.naturalOrder()), removed)),
                forgotten);
    }

    /** All records in the order of their keys. Each record is created when the iterator reaches it. */
    Iterable<Image> images() {
        return () -> {
            Stream<Image> sessionImages =
                    state.sessions.sorted().values().stream().map(SnapshotRecord::image);
            Stream<Image> holds = state.locks.sorted().values().stream()
                    .flatMap(lock -> lock.holders.all().stream())
                    .map(SnapshotRecord::image);
            Stream<Image> waiters = state.locks.sorted().values().stream()
                    .flatMap(StateRecords::delayAndWaiters)
                    .map(SnapshotRecord::image);
            Stream<Image> histories = Stream.of(
                            state.finished.images(), state.endedSessions.images(), state.events.images())
                    .flatMap(it -> it);
            // Use concat instead of one flatMap over all streams. The iterator of a flatMap would create all records of
            // an inner stream at once.
            Stream<Image> all = Stream.concat(sessionImages, Stream.concat(holds, Stream.concat(waiters, histories)));
            for (Map.Entry<String, HostedKeyspace> keyspace : state.keyspaces.entrySet()) {
                all = Stream.concat(
                        all, images(keyspace.getKey(), keyspace.getValue().records()));
            }
            return all.iterator();
        };
    }

    private static Stream<Image> images(String keyspace, Iterable<Map.Entry<String, String>> records) {
        return StreamSupport.stream(records.spliterator(), false)
                .map(it -> new Image.OfKeyspace(keyspace, it.getKey(), it.getValue()));
    }

    /**
     * Returns the records of a lock's delay and waiters. A waiter for several locks is in several queues, but has only
     * one record, which is returned for its first lock.
     */
    private static Stream<? extends SnapshotRecord> delayAndWaiters(Lock lock) {
        Stream<QueuedWaiter> waiters =
                lock.queue.all().stream().filter(waiter -> waiter.firstName().equals(lock.name));
        return lock.delay == null ? waiters : Stream.concat(Stream.of(lock.delay), waiters);
    }
}
