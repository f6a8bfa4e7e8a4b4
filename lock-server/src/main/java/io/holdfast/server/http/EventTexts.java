package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.v1.WatchEvent;
import io.holdfast.v1.WatchResponse;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** Converts the messages of watches to server-sent events, once for all watches that get the same one. Thread safe. */
final class EventTexts {
    private static final int MAX_KEPT_BYTES = 2 << 20;

    // This object's lock guards the two. Arrays are compared by their identity.
    @SuppressWarnings("ArrayAsKeyOfSetOrMap")
    private final SequencedMap<byte[], byte[]> latest = new LinkedHashMap<>();

    private long keptBytes;

    /** {@return the text of an encoded message, which must not be changed} */
    byte[] of(byte[] message) {
        synchronized (this) {
            byte[] known = latest.get(message);
            if (known != null) {
                return known;
            }
        }
        byte[] text = text(message).toString().getBytes(UTF_8);
        keep(message, text);
        return text;
    }

    private synchronized void keep(byte[] message, byte[] text) {
        keptBytes += latest.putIfAbsent(message, text) == null ? text.length : 0;
        while (keptBytes > MAX_KEPT_BYTES) {
            keptBytes -= latest.pollFirstEntry().getValue().length;
        }
    }

    private static CharSequence text(byte[] encoded) {
        WatchResponse message;
        try {
            message = WatchResponse.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("this node has encoded the message itself", e);
        }
        StringBuilder text = new StringBuilder();
        for (WatchEvent event : message.getEventsList()) {
            text.append("id: ").append(event.getLogIndex()).append('.').append(event.getNumber());
            String type = event.getKind().name().startsWith("SESSION_") ? "session" : "lock";
            append(text, type, MessageJson.write(event));
        }
        if (message.getEventsCount() == 0) {
            appendProgress(text, Long.toString(message.getCompleteTo()), message.getCompleteTo());
        }
        return text;
    }

    static void appendProgress(StringBuilder text, String id, long completeTo) {
        append(text.append("id: ").append(id), "progress", "{\"completeTo\":\"" + completeTo + "\"}");
    }

    static void append(StringBuilder text, String type, String data) {
        text.append("\nevent: ").append(type).append("\ndata: ").append(data).append("\n\n");
    }
}
