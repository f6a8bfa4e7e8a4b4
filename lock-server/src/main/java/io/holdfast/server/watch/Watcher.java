package io.holdfast.server.watch;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The state of one watcher. For the thread of the hub. */
final class Watcher {
    final EventFilter filter;
    final Optional<EventPosition> start;
    final long progressNanos;
    final WatchOutput output;

    /** Null until the watch has reached its start. */
    WatcherGroups.@Nullable Group group;

    /** Sequence of the next event. Only kept up to date while the watcher is behind. */
    long cursor;

    /** Time of the last message, by the monotonic clock. */
    long sentAtNanos;

    boolean isOver;

    /**
     * Creates a watcher.
     *
     * @param start position of the first event; empty for events from now on
     * @param progressNanos time without a message after which the watcher is told how far it is up to date
     */
    Watcher(EventFilter filter, Optional<EventPosition> start, long progressNanos, WatchOutput output) {
        this.filter = filter;
        this.start = start;
        this.progressNanos = progressNanos;
        this.output = output;
    }
}
