package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.ServerMethodDefinition;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.http.ApiExchange.CallOrigin;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.WatchRequest;
import io.holdfast.v1.WatchServiceGrpc;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Turns the requests of a connection into calls of the API. */
record ApiRequests(HttpSite site, HttpConnection connection) {
    /** The name of the HTTP header for tracing, and of the request field into which that header is copied. */
    private static final String TRACEPARENT = "traceparent";

    void answer(FullHttpRequest request, QueryStringDecoder uri, HttpRoute route) {
        if (!request.method().equals(route.method())) {
            connection.refuseMethod(request, route.method());
            return;
        }
        Optional<ProblemDetails> refusal = BrowserGuard.checkSite(request);
        if (refusal.isPresent()) {
            connection.respond(refusal.get());
            return;
        }
        if (route.method().equals(HttpMethod.GET)) {
            start(request.headers(), route, MessageJson.read(route.request(), parameters(uri)));
            return;
        }
        byte[] body = ByteBufUtil.getBytes(request.content());
        if (body.length <= MessageJson.MAX_QUICK_BYTES) {
            start(request.headers(), route, parse(route, body, uri));
        } else {
            parseAndStart(request.headers(), route, body, uri);
        }
    }

    private static RequestForm parse(HttpRoute route, byte[] body, QueryStringDecoder uri) {
        RequestForm.refuseQueryOfPost(uri.rawQuery());
        return MessageJson.read(route.request(), body);
    }

    /**
     * Parses a large body and starts its call on another thread, so that the other connections of this thread do not
     * wait for it (invariant I11). It is one task, because a parsed request that waited would need too much memory.
     */
    private void parseAndStart(HttpHeaders headers, HttpRoute route, byte[] body, QueryStringDecoder uri) {
        // The body counts already, and is dropped with the connection.
        Counted<byte[]> waiting = connection.buffers().hold(body, 0);
        String client = ClientEntry.of(connection.channel()).key();
        CallOrigin origin = new CallOrigin(
                HttpConnection.attributes(connection.channel()),
                task -> site.largeBodies(route).execute(client, ApiExchange.class, task));
        var unused = CompletableFuture.runAsync(
                        () -> waiting.take()
                                .ifPresent(it -> start(headers, route, parse(route, it, uri), origin, connection::run)),
                        task -> site.largeBodies(route).execute(client, Integer.highestOneBit(body.length), task))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        connection.run(() -> connection.respond(HttpConnection.problem(failure, route.path())));
                    }
                });
    }

    private void start(HttpHeaders headers, HttpRoute route, RequestForm form) {
        start(headers, route, form, CallOrigin.onThreadOf(connection, connection.channel()), Runnable::run);
    }

    /**
     * Starts a call. Must be called on the thread of its origin.
     *
     * @param connectionThread runs a task on the thread of the connection
     */
    private void start(
            HttpHeaders headers, HttpRoute route, RequestForm form, CallOrigin origin, Executor connectionThread) {
        Message.Builder message = form.message();
        ApiExchange started = exchange(connection.channel(), headers, route, form, origin);
        FieldDescriptor wait = message.getDescriptorForType().findFieldByName("wait_ms");
        boolean waits = started instanceof HttpEventStream || (wait != null && message.hasField(wait));
        Message request = message.build();
        connectionThread.execute(() -> connection.adopt(started, waits));
        started.start(ClientChecks.headers(headers), request, form.fieldNames());
    }

    /**
     * Decodes the query as UTF-8.
     *
     * @param uri returns each byte as one character, whether the client has sent it with or without an escape
     */
    private static Map<String, List<String>> parameters(QueryStringDecoder uri) {
        Map<String, List<String>> decoded = new LinkedHashMap<>();
        try {
            uri.parameters()
                    .forEach((name, values) -> decoded.put(
                            utf8(name), values.stream().map(ApiRequests::utf8).toList()));
        } catch (IllegalArgumentException e) {
            throw ApiException.because(
                    ErrorReason.INVALID_FIELD, "the query of the URL is not valid: " + e.getMessage());
        }
        return decoded;
    }

    private static String utf8(String bytes) {
        return MessageJson.utf8(bytes.getBytes(ISO_8859_1), "the query of the URL");
    }

    private ApiExchange exchange(
            Channel client, HttpHeaders headers, HttpRoute route, RequestForm form, CallOrigin origin) {
        Message.Builder message = form.message();
        ServerMethodDefinition<?, ?> method =
                Objects.requireNonNull(site.methods().get(route.rpc().getFullMethodName()));
        if (route.rpc() == WatchServiceGrpc.getWatchMethod()) {
            Optional.ofNullable(headers.get(HttpEventStream.LAST_EVENT_ID))
                    .ifPresent(id -> HttpEventStream.resume(message, id));
            return new HttpEventStream(connection, client, method, (WatchRequest) message.build(), site.eventTexts());
        }
        if (route.rpc() == ClusterServiceGrpc.getBackupMethod()) {
            return new BackupDownload(connection, client, method);
        }
        FieldDescriptor span = message.getDescriptorForType().findFieldByName(TRACEPARENT);
        if (span != null && !message.hasField(span) && headers.contains(TRACEPARENT)) {
            message.setField(span, headers.get(TRACEPARENT));
        }
        Optional<String> key = IdempotencyKey.apply(route.path(), message, headers.get(IdempotencyKey.HEADER, ""));
        return new ApiExchange.Single(
                connection, client, method, key, Refusals.of(message), site.largeBodies(route), origin);
    }
}
