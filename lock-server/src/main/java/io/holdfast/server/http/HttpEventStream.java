package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Message;
import io.grpc.ServerMethodDefinition;
import io.holdfast.core.model.Bounds.Violation;
import io.holdfast.server.access.EncodedEvents;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.WatchRequest;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Sends the events of a watch as server-sent events, until the client closes the connection. */
final class HttpEventStream extends ApiExchange {
    static final String LAST_EVENT_ID = "last-event-id";

    private static final Pattern EVENT_ID = Pattern.compile("(\\d{1,18})(?:\\.(\\d{1,9}))?");

    private final EventTexts texts;
    private final WatchRequest request;
    private boolean hasBegun;

    HttpEventStream(
            HttpConnection connection,
            Channel client,
            ServerMethodDefinition<?, ?> method,
            WatchRequest request,
            EventTexts texts) {
        super(connection, client, method);
        this.texts = texts;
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
                EventTexts.appendProgress(
                        text, request.getFromIndex() + "." + (request.getFromNumber() - 1), request.getFromIndex() - 1);
                connection.send(Unpooled.copiedBuffer(text, UTF_8));
                return;
            }
        }
        connection.send(Unpooled.wrappedBuffer(texts.of(((EncodedEvents) response).bytes())));
    }

    @Override
    void ended(Optional<ProblemDetails> error) {
        if (!hasBegun) {
            connection.respond(HttpConnection.response(error.orElseThrow()));
            return;
        }
        error.ifPresent(problem -> {
            StringBuilder text = new StringBuilder();
            EventTexts.append(text, "error", problem.json());
            connection.send(Unpooled.copiedBuffer(text.substring(1), UTF_8));
        });
        connection.finish();
    }
}
