package io.holdfast.server.watch;

import io.holdfast.core.command.Event;
import org.jspecify.annotations.Nullable;

/** An event with its position in the log, and its encoded forms for watchers. */
public final class PositionedEvent {
    final long sequence;
    final long logIndex;
    private final int number;
    private final long leaseTimeNanos;
    private final long wallTimeMillis;
    private final Event event;
    private byte @Nullable [] withIds;
    private byte @Nullable [] withPseudonyms;

    /**
     * Creates an event.
     *
     * @param sequence counts the events in {@link EventBuffer} without gaps
     * @param logIndex the log index of its entry
     * @param number its number among the events of the entry, from 0
     * @param leaseTimeNanos the lease time of the entry, in ns
     * @param wallTimeMillis the wall time of the entry, in ms since 1970; 0 if unknown
     * @param event the event
     */
    PositionedEvent(long sequence, long logIndex, int number, long leaseTimeNanos, long wallTimeMillis, Event event) {
        this.sequence = sequence;
        this.logIndex = logIndex;
        this.number = number;
        this.leaseTimeNanos = leaseTimeNanos;
        this.wallTimeMillis = wallTimeMillis;
        this.event = event;
    }

    public EventPosition position() {
        return new EventPosition(logIndex, number);
    }

    public long leaseTimeNanos() {
        return leaseTimeNanos;
    }

    public long wallTimeMillis() {
        return wallTimeMillis;
    }

    public Event event() {
        return event;
    }

    /** {@return the encoded event. Encodes it at the first call; only the thread of the hub calls this} */
    byte[] bytes(EventEncoder encoder, boolean showsIds) {
        if (showsIds) {
            withIds = withIds == null ? encoder.event(this, true) : withIds;
            return withIds;
        }
        withPseudonyms = withPseudonyms == null ? encoder.event(this, false) : withPseudonyms;
        return withPseudonyms;
    }
}
