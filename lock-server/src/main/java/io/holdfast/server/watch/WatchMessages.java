package io.holdfast.server.watch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Creates the messages for watchers, once for all watchers with the same filter, position and view of ids. For the
 * thread of the hub.
 */
final class WatchMessages {
    private static final int READ_EVENTS = 128;
    private static final int MAX_SHARED = 256;
    private static final long NO_ROUND = -1;

    private final EventBuffer buffer;
    private final EventEncoder encoder;
    private final Map<Key, Message> shared = new LinkedHashMap<>();

    // The round delivers the events from roundStart to end. After it, the watchers have all events up to completeTo.
    private long roundStart = NO_ROUND;
    private long end;
    private long completeTo;

    WatchMessages(EventBuffer buffer, EventEncoder encoder) {
        this.buffer = buffer;
        this.encoder = encoder;
    }

    private record Key(EventFilter filter, long cursor, int maxBytes, boolean showsIds) {}

    /**
     * A message.
     *
     * @param bytes its content, which must not be changed; empty if there are no events for the watcher
     * @param next sequence of the first event after the message
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Message(byte[] bytes, long next) {
        boolean isEmpty() {
            return bytes.length == 0;
        }
    }

    /** Starts a round. The messages of earlier rounds stay valid. */
    void beginRound(long from, long to, long completeIndex) {
        roundStart = from;
        end = to;
        completeTo = completeIndex;
    }

    /** Ends a round: from now on, the groups no longer contain their new events. */
    void endRound() {
        roundStart = NO_ROUND;
    }

    /**
     * Returns the next message for a watcher.
     *
     * @param cursor sequence of the next event for the watcher
     * @param maxBytes maximum size of a message with several events
     * @param showsIds whether the watcher may see the ids of owners and sessions
     * @return the message; null if the event is no longer in the buffer
     */
    @Nullable
    Message next(WatcherGroups.Group group, long cursor, int maxBytes, boolean showsIds) {
        Key key = new Key(group.filter, cursor, maxBytes, showsIds);
        Message known = shared.get(key);
        if (known != null) {
            return known;
        }
        Message created = create(group, cursor, maxBytes, showsIds);
        if (created != null && group.members.size() > 1) {
            if (shared.size() >= MAX_SHARED) {
                shared.remove(shared.keySet().iterator().next());
            }
            shared.put(key, created);
        }
        return created;
    }

    private @Nullable Message create(WatcherGroups.Group group, long cursor, int maxBytes, boolean showsIds) {
        List<byte[]> parts = new ArrayList<>();
        int bytes = 0;
        for (long from = cursor; from < end; ) {
            boolean isRound = cursor == roundStart;
            List<PositionedEvent> events = isRound ? group.newEvents : buffer.read(from, end, READ_EVENTS);
            if (events == null) {
                return null;
            }
            for (PositionedEvent event : events) {
                if (!isRound && !group.filter.shows(event.event())) {
                    continue;
                }
                byte[] part = event.bytes(encoder, showsIds);
                if (bytes > 0 && bytes + part.length > maxBytes) {
                    // Other events of the same entry may follow, so only the entries before it are complete.
                    return new Message(join(event.logIndex - 1, parts, bytes), event.sequence);
                }
                parts.add(part);
                bytes += part.length;
            }
            from = isRound ? end : from + events.size();
        }
        return new Message(parts.isEmpty() ? new byte[0] : join(completeTo, parts, bytes), end);
    }

    private byte[] join(long completeIndex, List<byte[]> parts, int bytes) {
        byte[] head = encoder.head(completeIndex);
        ByteBuffer message = ByteBuffer.allocate(head.length + bytes).put(head);
        parts.forEach(message::put);
        return message.array();
    }
}
