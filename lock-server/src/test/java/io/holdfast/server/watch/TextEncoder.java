package io.holdfast.server.watch;

import io.holdfast.core.command.Event;
import java.nio.charset.StandardCharsets;

/** Writes events as text, and counts how often it does. */
final class TextEncoder implements EventEncoder {
    int eventsWritten;

    @Override
    public byte[] event(PositionedEvent event, boolean showsIds) {
        eventsWritten++;
        return (" " + event.position().logIndex() + "." + event.position().number() + ":"
                        + event.event().lock().map(Object::toString).orElse("session")
                        + (event.event() instanceof Event.HoldEnded ? "-" : "+"))
                .getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] head(long completeTo) {
        return ("[" + completeTo + "]").getBytes(StandardCharsets.UTF_8);
    }
}
