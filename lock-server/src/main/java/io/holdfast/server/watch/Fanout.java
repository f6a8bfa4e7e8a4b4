package io.holdfast.server.watch;

import io.holdfast.server.watch.EventBuffer.Extent;
import io.holdfast.server.watch.WatcherGroups.Group;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distributes events from the buffer to the watchers, in rounds. A round contains all events since the previous one, so
 * the messages become larger when there is more to do. For the thread of the hub.
 */
final class Fanout {
    private static final Logger LOG = LoggerFactory.getLogger(Fanout.class);
    private static final int MAX_ROUND = 4_096;

    private final EventBuffer buffer;
    private final EventEncoder encoder;
    private final WatchMessages messages;
    private final LongSupplier nanoTime;
    private final WatcherGroups groups = new WatcherGroups();
    private final Set<Watcher> all = new LinkedHashSet<>();

    /** Watchers whose start position is in the future. */
    private final Set<Watcher> notStarted = new LinkedHashSet<>();

    /** Watchers that did not accept their last message. */
    private final Set<Watcher> behind = new LinkedHashSet<>();

    /** Those of them for which their port had no memory. */
    private final SequencedSet<Watcher> postponed = new LinkedHashSet<>();

    // All events before this sequence are distributed. They are complete up to the log index.
    private long seen;
    private long completeTo;
    private int restarts;

    Fanout(EventBuffer buffer, EventEncoder encoder, LongSupplier nanoTime) {
        this.buffer = buffer;
        this.encoder = encoder;
        this.messages = new WatchMessages(buffer, encoder);
        this.nanoTime = nanoTime;
        goTo(buffer.extent());
    }

    /** {@return whether there are no new events since the last round} */
    boolean isAtEnd() {
        Extent extent = buffer.extent();
        return extent.restarts() == restarts && extent.next() == seen && extent.appliedIndex() == completeTo;
    }

    /** Starts a watch, or ends it if its start position is no longer in the buffer. */
    void begin(Watcher watcher) {
        if (watcher.isOver) {
            return;
        }
        Extent extent = buffer.extent();
        if (all.isEmpty()) {
            goTo(extent);
        }
        if (extent.restarts() != restarts) {
            round(); // ends the existing watches
        }
        all.add(watcher);
        if (watcher.start.isEmpty()) {
            watcher.cursor = seen;
            sendHead(watcher, completeTo);
            join(watcher);
            return;
        }
        EventPosition start = watcher.start.get();
        if (start.logIndex() <= extent.completeAfter()) {
            end(watcher, new WatchEnd.TooOld(extent.completeAfter() + 1));
            return;
        }
        sendHead(watcher, start.logIndex() - 1);
        notStarted.add(watcher);
        beginIfDue(watcher);
    }

    private void beginIfDue(Watcher watcher) {
        EventPosition start = watcher.start.orElseThrow();
        if (start.logIndex() > completeTo) {
            return;
        }
        notStarted.remove(watcher);
        OptionalLong sequence = buffer.sequenceOf(start);
        if (sequence.isEmpty()) {
            end(watcher, new WatchEnd.TooOld(buffer.extent().completeAfter() + 1));
            return;
        }
        watcher.cursor = Math.min(seen, sequence.getAsLong());
        join(watcher);
        pump(watcher);
    }

    private void join(Watcher watcher) {
        watcher.group = groups.join(watcher);
    }

    /** Continues a watcher that accepts messages again. */
    void ready(Watcher watcher) {
        if (behind.contains(watcher) && !postponed.contains(watcher)) {
            pump(watcher);
        }
        while (!postponed.isEmpty()) {
            Watcher next = postponed.removeFirst();
            pump(next);
            if (postponed.contains(next)) {
                return; // the memory that the connection has freed is used again
            }
        }
    }

    /** Removes a watcher. */
    void leave(Watcher watcher) {
        watcher.isOver = true;
        postponed.remove(watcher);
        all.remove(watcher);
        notStarted.remove(watcher);
        behind.remove(watcher);
        if (watcher.group != null) {
            groups.leave(watcher.group, watcher);
        }
    }

    void endAll(WatchEnd why) {
        List.copyOf(all).forEach(watcher -> end(watcher, why));
    }

    private void end(Watcher watcher, WatchEnd why) {
        leave(watcher);
        try {
            watcher.output.end(why);
        } catch (RuntimeException e) {
            LOG.debug("A watcher had left before it could be told that its watch ends", e);
        }
    }

    /** Distributes the new events. */
    void round() {
        Extent extent = buffer.extent();
        if (all.isEmpty()) {
            goTo(extent);
            return;
        }
        if (extent.restarts() != restarts) {
            endAll(new WatchEnd.Interrupted("this node continues from a snapshot of the leader"));
            goTo(extent);
            return;
        }
        List<PositionedEvent> events = buffer.read(seen, extent.next(), MAX_ROUND);
        long from = seen;
        if (events == null) {
            bufferOverrun(extent);
            return;
        }
        seen += events.size();
        completeTo = completeAt(seen, extent);
        messages.beginRound(from, seen, completeTo);
        Set<Group> groupsWithEvents = new LinkedHashSet<>();
        for (PositionedEvent event : events) {
            for (Group group : groups.of(event.event())) {
                group.newEvents.add(event);
                groupsWithEvents.add(group);
            }
        }
        for (Group group : groupsWithEvents) {
            deliver(group, from);
            group.newEvents.clear();
        }
        messages.endRound();
        if (!notStarted.isEmpty()) {
            List.copyOf(notStarted).forEach(this::beginIfDue);
        }
    }

    private void deliver(Group group, long from) {
        // A copy, because watchers that have disconnected leave the group.
        for (Watcher watcher : List.copyOf(group.members)) {
            if (!behind.contains(watcher)) {
                watcher.cursor = from;
                pump(watcher);
            }
        }
    }

    /** Sends the next messages to a watcher as long as it accepts them. */
    private void pump(Watcher watcher) {
        Group group = watcher.group;
        while (group != null && !watcher.isOver && watcher.cursor < seen) {
            int room = watcher.output.room();
            if (room == 0) {
                behind.add(watcher);
                postponed.add(watcher);
                return;
            }
            WatchMessages.Message message = messages.next(group, watcher.cursor, room, watcher.output.showsIds());
            if (message == null) {
                end(watcher, tooSlow());
                return;
            }
            if (!message.isEmpty() && !watcher.output.isReady()) {
                behind.add(watcher);
                return;
            }
            if (!message.isEmpty()) {
                send(watcher, message.bytes());
            }
            watcher.cursor = message.next();
        }
        behind.remove(watcher);
    }

    private void sendHead(Watcher watcher, long index) {
        send(watcher, encoder.head(index));
    }

    private void send(Watcher watcher, byte[] message) {
        try {
            watcher.output.send(message);
            watcher.sentAtNanos = nanoTime.getAsLong();
        } catch (RuntimeException e) {
            LOG.debug("A watcher has disconnected", e);
            leave(watcher);
        }
    }

    /** Ends watches that are too far behind, and tells idle watchers how far they are up to date. */
    void checkAll() {
        for (int left = postponed.size(); left > 0 && !postponed.isEmpty(); left--) {
            pump(postponed.removeFirst()); // answers and closed connections free memory too
        }
        long first = buffer.extent().first();
        for (Watcher watcher : List.copyOf(behind)) {
            if (watcher.cursor < first) {
                end(watcher, tooSlow());
            }
        }
        long now = nanoTime.getAsLong();
        byte @Nullable [] progress = null;
        for (Watcher watcher : List.copyOf(all)) {
            boolean isDue = now - watcher.sentAtNanos >= watcher.progressNanos;
            if (isDue && watcher.group != null && !behind.contains(watcher) && watcher.output.isReady()) {
                progress = progress == null ? encoder.head(completeTo) : progress;
                send(watcher, progress);
            }
        }
    }

    private WatchEnd tooSlow() {
        return new WatchEnd.TooSlow(buffer.capacity());
    }

    /** Ends all watches because this thread was too slow and the buffer has lost events. */
    private void bufferOverrun(Extent extent) {
        LOG.warn("Ending all watches: more than {} events arrived before they could be sent", buffer.capacity());
        endAll(tooSlow());
        goTo(extent);
    }

    private void goTo(Extent extent) {
        restarts = extent.restarts();
        seen = extent.next();
        completeTo = extent.appliedIndex();
        messages.beginRound(seen, seen, completeTo);
        messages.endRound();
    }

    private long completeAt(long sequence, Extent extent) {
        List<PositionedEvent> next = buffer.read(sequence, extent.next(), 1);
        return next == null || next.isEmpty() ? extent.appliedIndex() : next.get(0).logIndex - 1;
    }
}
