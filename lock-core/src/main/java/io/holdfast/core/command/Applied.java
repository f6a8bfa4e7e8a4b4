package io.holdfast.core.command;

import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.Position;
import java.util.List;

/**
 * The result of one log entry.
 *
 * @param position the log index and lease time of the entry
 * @param outcomes one for each command, in the same order
 * @param events the changes, in the order in which they happened
 * @param messages the messages of keyspaces that are not part of a reply, in their order
 */
public record Applied(Position position, List<Outcome> outcomes, List<Event> events, List<Message> messages) {
    public Applied {
        outcomes = List.copyOf(outcomes);
        events = List.copyOf(events);
        messages = List.copyOf(messages);
    }

    /** Creates the result of an entry without messages. */
    public Applied(Position position, List<Outcome> outcomes, List<Event> events) {
        this(position, outcomes, events, List.of());
    }

    /**
     * A message for the clients of a keyspace.
     *
     * @param command the index of the command that has caused it; -1 if an expiry at the start of the entry has
     * @param keyspace the id of the keyspace
     * @param content the message as the keyspace encodes it
     */
    public record Message(int command, String keyspace, Bytes content) {}
}
