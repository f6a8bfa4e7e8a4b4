package io.holdfast.core.history;

import io.holdfast.core.command.LoggedEvent;
import java.util.List;

/**
 * The latest events of one lock.
 *
 * @param events the events, oldest first
 * @param firstIndex all events of entries from this log index on are stored. If all events of the lock are newer, the
 *     list is complete
 */
public record HistoryView(List<LoggedEvent> events, long firstIndex) {
    public HistoryView {
        events = List.copyOf(events);
    }
}
