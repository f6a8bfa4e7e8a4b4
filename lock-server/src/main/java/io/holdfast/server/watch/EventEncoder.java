package io.holdfast.server.watch;

/**
 * Encodes messages for watchers. A message consists of a head and events, each of which is encoded once for all
 * watchers that see the ids of owners, and once for all others. The thread of the hub calls it.
 */
public interface EventEncoder {
    /**
     * Encodes an event.
     *
     * @param event the event
     * @param showsIds whether it contains the ids of owners and sessions, or their pseudonyms
     * @return its part of a message
     */
    byte[] event(PositionedEvent event, boolean showsIds);

    /**
     * Encodes the head of a message.
     *
     * @param completeTo the log index up to which the watcher has all events after this message
     * @return the head, which is also a valid message without events
     */
    byte[] head(long completeTo);
}
