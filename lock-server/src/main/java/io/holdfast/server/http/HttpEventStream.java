package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.ServerMethodDefinition;
import io.holdfast.core.model.Bounds.Violation;
import io.holdfast.server.access.EncodedEvents;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.WatchEvent;
import io.holdfast.v1.WatchRequest;
import io.holdfast.v1.WatchResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Sends the events of a watch as server-sent events, until the client closes the connection. */
final class HttpEventStream extends ApiExchange {
    static final String LAST_EVENT_ID = "last-event-id";

    private static final Pattern EVENT_ID = Pattern.compile("(\\d{1,18})(?:\\.(\\d{1,9}))?");

    private final AtomicReference<@Nullable Converted> latest;
    private final WatchRequest request;
    private boolean hasBegun;

    /**
     * A message of a watch, and its events as text. Watches with the same filter get the same message, one after the
     * other.
     *
     * @param message the encoded message, which is compared by its identity
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Converted(byte[] message, ByteBuf text) {}

    /**
     * Creates a stream.
     *
     * @param latest the latest message that any stream of this port has sent
     */
    HttpEventStream(
            HttpConnection connection,
            Channel client,
            ServerMethodDefinition<?, ?> method,
            WatchRequest request,
            AtomicReference<@Nullable Converted> latest) {
        super(connection, client, method);
        this.latest = latest;
        this.request = request;
    }

    /**
     * Lets a watch continue after the last event that its client has received.
     *
     * @param id the id of the event, LOGINDEX.NUMBER; or LOGINDEX, if the client has received all events up to that
     *     index
     */
    static void resume(Message.Builder request, String id) {
        Matcher position = EVENT_ID.matcher(id);
        if (!position.matches()) {
            throw ApiException.invalid(
                    List.of(new Violation("Last-Event-ID", id, "the id of an event, such as 4711.0")));
        }
        long logIndex = Long.parseLong(position.group(1));
        WatchRequest.Builder watch = (WatchRequest.Builder) request;
        if (position.group(2) == null) {
            watch.setFromIndex(logIndex + 1).setFromNumber(0);
        } else {
            watch.setFromIndex(logIndex).setFromNumber(Integer.parseInt(position.group(2)) + 1);
        }
    }

    @Override
    void received(Object response) {
        if (!hasBegun) {
            hasBegun = true;
            HttpHeaders headers = new DefaultHttpHeaders()
                    .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
                    .set("x-accel-buffering", "no"); // otherwise nginx collects events before it sends them
            connection.begin("text/event-stream", headers);
            if (request.getFromIndex() > 0 && request.getFromNumber() > 0) {
                // The first message only says that the previous entry is complete. With that id, a client that resumes
                // again would receive the first events of this entry twice.
                StringBuilder text = new StringBuilder();
                appendProgress(
                        text, request.getFromIndex() + "." + (request.getFromNumber() - 1), request.getFromIndex() - 1);
                connection.send(Unpooled.copiedBuffer(text, UTF_8));
                return;
            }
        }
        byte[] message = ((EncodedEvents) response).bytes();
        Converted converted = latest.get();
        if (converted == null || converted.message() != message) {
            converted =
                    new Converted(message, Unpooled.unreleasableBuffer(Unpooled.copiedBuffer(text(message), UTF_8)));
            latest.set(converted);
        }
        connection.send(converted.text().duplicate());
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

    private static void appendProgress(StringBuilder text, String id, long completeTo) {
        append(text.append("id: ").append(id), "progress", "{\"completeTo\":\"" + completeTo + "\"}");
    }

    private static void append(StringBuilder text, String type, String data) {
        text.append("\nevent: ").append(type).append("\ndata: ").append(data).append("\n\n");
    }

    @Override
    void ended(Optional<ProblemDetails> error) {
        if (!hasBegun) {
            connection.respond(HttpConnection.response(error.orElseThrow()));
            return;
        }
        error.ifPresent(problem -> {
            StringBuilder text = new StringBuilder();
            append(text, "error", problem.json());
            connection.send(Unpooled.copiedBuffer(text.substring(1), UTF_8));
        });
        connection.finish();
    }
}
