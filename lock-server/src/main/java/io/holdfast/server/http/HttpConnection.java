package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.StatusRuntimeException;
import io.holdfast.door.NodeMemory;
import io.holdfast.door.NodeMemory.Counted;
import io.holdfast.door.UnlessStopped;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.http.ApiExchange.CallOrigin;
import io.holdfast.server.http.StaticFiles.StaticFile;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.server.net.ClientChannel;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.net.PortCounts;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.WatchRequest;
import io.holdfast.v1.WatchServiceGrpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the requests of one connection, one after the other. Used only by the thread of the connection. */
@SuppressWarnings("FutureReturnValueIgnored") // the connection closes after a failed write, and channelInactive reacts
final class HttpConnection extends SimpleChannelInboundHandler<FullHttpRequest> {
    static final AttributeKey<ConnectionMemory> MEMORY = AttributeKey.valueOf("holdfast-memory");

    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

    private static final int CLOSE_SECONDS = 2;

    /** The heap of a decoded request that waits, without its bytes. */
    private static final int REQUEST_BYTES = 1 << 10;

    /** Requests up to this size are never refused while they arrive, because they can be lists of renewals. */
    private static final int MAX_RENEWALS_BYTES = 128 << 10;

    /** How long a request can wait for a lock or for events after the client has closed its sending side. */
    private static final int HALF_CLOSED_MILLIS = 500;

    private static final ProblemDetails NO_CERTIFICATE = ProblemDetails.refusal(
            HttpResponseStatus.FORBIDDEN,
            "CERTIFICATE_REQUIRED",
            "this node requires a client certificate, and the connection has none; set HOLDFAST_TLS_CERTIFICATE and"
                    + " HOLDFAST_TLS_KEY for a client of Holdfast, use curl with --cert and --key, or"
                    + " import the certificate into the browser");

    private static final List<Metadata.Key<String>> CALL_HEADERS = List.of(
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
            Metadata.Key.of("holdfast-cluster-id", Metadata.ASCII_STRING_MARSHALLER));

    private final HttpSite site;
    private final Duration timeout;

    /** Requests that arrived before the response to the previous one. */
    private final Queue<FullHttpRequest> next = new ArrayDeque<>();

    private @Nullable ChannelHandlerContext context;
    private boolean hasSentRequest;
    private boolean isBusy;
    private boolean isClosing;

    /** Whether a request has said that it is the last one. Later ones are not executed (RFC 9112, section 9.6). */
    private boolean hasLastRequest;

    private boolean isInputClosed;

    /** Whether the next request waits until the client has read the previous response. */
    private boolean waitsForReader;

    // About the request that is being answered.
    private boolean isHead;
    private boolean canBeChunked;
    private boolean canWait;

    /** The part of {@link #heldBytes} that belongs to a request that is not complete. */
    private int partBytes;

    /** Size of the requests that have arrived and are not answered yet. */
    private int heldBytes;

    private @Nullable ApiExchange exchange;
    private @Nullable ScheduledFuture<?> requestTimeout;

    HttpConnection(HttpSite site, Duration timeout) {
        this.site = site;
        this.timeout = timeout;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
    }

    /** {@return whether a request is being answered} */
    boolean isBusy() {
        return isBusy;
    }

    /** {@return whether the response that is being written must have no body} */
    boolean isAnsweringHead() {
        return isHead;
    }

    /** {@return whether further requests can follow on this connection} */
    boolean acceptsRequests() {
        return !hasLastRequest && !isClosing;
    }

    /** Reports that a part of a request has arrived. The rest must follow in time. */
    void partArrived(int bytes) {
        partBytes += bytes;
        hold(bytes);
        // The requests that need no certificate have no body. Such a client must not use up the memory for bodies.
        if (partBytes > HttpDoor.MAX_LINE_BYTES + HttpDoor.MAX_HEADER_BYTES && lacksCertificate()) {
            refuseAndClose(NO_CERTIFICATE);
        }
        startTimeout();
    }

    private NodeMemory.Account buffers() {
        return client().channel().attr(MEMORY).get().buffers();
    }

    private void hold(int bytes) {
        heldBytes += bytes;
        buffers().add(bytes);
        if (heldBytes > MAX_RENEWALS_BYTES && buffers().exceedsFairShare()) {
            refuseAndClose(new ProblemDetails(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    ErrorReason.OVERLOADED.name(),
                    "requests and responses under way fill the memory that this node has for them; try again later",
                    false,
                    true,
                    List.of(),
                    Map.of()));
        }
    }

    private void startTimeout() {
        if (!isBusy && !isClosing && requestTimeout == null) {
            requestTimeout =
                    client().executor().schedule(this::refuseAsSlow, timeout.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void refuseAsSlow() {
        counts().tooSlow().increment();
        refuseAndClose(ProblemDetails.refusal(
                HttpResponseStatus.REQUEST_TIMEOUT,
                "REQUEST_TOO_SLOW",
                "the request did not arrive within " + timeout.toMillis() + " ms"));
    }

    /** {@return how often the clients of this port have reached its limits} */
    PortCounts counts() {
        return site.security().limits().counts(ClientLimits.Port.HTTP);
    }

    /** Refuses a request that is not complete or not readable. Whatever follows on the connection is ignored. */
    void refuseAndClose(ProblemDetails problem) {
        ChannelHandlerContext client = client();
        stopTimeout();
        if (!acceptsRequests()) {
            return;
        }
        if (isBusy) {
            isClosing = true;
            client.close(); // the client would take this for the answer to its previous request
            return;
        }
        isClosing = true;
        FullHttpResponse response = response(problem);
        response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        // Closing at once would discard the response while the client still sends. So the output ends now, and the rest
        // a little later.
        client.pipeline()
                .context(HttpServerKeepAliveHandler.class)
                .writeAndFlush(response)
                .addListener(sent -> ((DuplexChannel) client.channel()).shutdownOutput());
        client.executor().schedule(() -> client.close(), CLOSE_SECONDS, TimeUnit.SECONDS);
    }

    private void stopTimeout() {
        if (requestTimeout != null) {
            requestTimeout.cancel(false);
            requestTimeout = null;
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext client, FullHttpRequest request) {
        if (!acceptsRequests()) {
            return;
        }
        stopTimeout();
        partBytes = 0;
        if (!hasSentRequest) {
            ClientEntry.of(client.channel()).setName(request.headers().get(HttpHeaderNames.USER_AGENT, ""));
        }
        hasSentRequest = true;
        if (request.decoderResult().isFailure()) {
            if (request.decoderResult().cause() instanceof TooLongFrameException) {
                counts().tooLarge().increment();
            }
            refuseAndClose(unreadable(request.decoderResult().cause()));
        } else if (request.protocolVersion().majorVersion() != 1) {
            refuseAndClose(ProblemDetails.refusal(
                    HttpResponseStatus.HTTP_VERSION_NOT_SUPPORTED,
                    "WRONG_PROTOCOL",
                    "this port serves HTTP/1.1; gRPC clients need the client port"));
        } else if (isBusy) {
            next.add(request.retain());
            hold(REQUEST_BYTES);
            hasLastRequest = !HttpUtil.isKeepAlive(request);
            client.channel().config().setAutoRead(false);
        } else {
            isBusy = true;
            hasLastRequest = !HttpUtil.isKeepAlive(request);
            answer(request);
        }
    }

    private void answer(FullHttpRequest request) {
        isHead = request.method().equals(HttpMethod.HEAD);
        canBeChunked = !request.protocolVersion().equals(HttpVersion.HTTP_1_0);
        try {
            QueryStringDecoder uri = new QueryStringDecoder(request.uri(), ISO_8859_1);
            Optional<ProblemDetails> refusal = checkClient(request, uri.rawPath());
            if (refusal.isPresent()) {
                respond(refusal.get());
                return;
            }
            HttpRoute route = HttpRoute.BY_PATH.get(uri.rawPath());
            if (route == null) {
                page(request, uri.rawPath());
            } else {
                call(request, uri, route);
            }
        } catch (RuntimeException e) {
            respond(problem(e, request.uri()));
        }
    }

    /** Decides whether this client may ask for a path at all. Access tokens and permissions are checked later. */
    private Optional<ProblemDetails> checkClient(FullHttpRequest request, String path) {
        // Probes and proxies have no certificate, and use any name of this machine.
        if (StatusPages.isHealth(path)) {
            return Optional.empty();
        }
        if (lacksCertificate() && site.files().find(path).isEmpty()) {
            return Optional.of(NO_CERTIFICATE);
        }
        return checkHost(request);
    }

    private Optional<ProblemDetails> checkHost(FullHttpRequest request) {
        InetAddress local = ((InetSocketAddress) client().channel().localAddress()).getAddress();
        return BrowserGuard.checkHost(request, local);
    }

    /** {@return whether the node requires client certificates, and the handshake has not verified one} */
    private boolean lacksCertificate() {
        if (site.security()
                .certificates()
                .filter(NodeCertificates::requiresClientCertificates)
                .isEmpty()) {
            return false;
        }
        SSLSession tls = tls(client().channel());
        try {
            return tls == null || tls.getPeerCertificates().length == 0;
        } catch (SSLPeerUnverifiedException e) {
            return true;
        }
    }

    private static ProblemDetails problem(Throwable failure, String uri) {
        StatusRuntimeException error = StatusMapper.of(failure, uri);
        return ProblemDetails.of(
                error.getStatus(), Optional.ofNullable(error.getTrailers()).orElseGet(Metadata::new));
    }

    private static ProblemDetails unreadable(Throwable failure) {
        return switch (failure) {
            case TooLongHttpLineException it ->
                ProblemDetails.refusal(
                        HttpResponseStatus.REQUEST_URI_TOO_LONG,
                        "REQUEST_TOO_LARGE",
                        "the first line of the request must have at most " + HttpDoor.MAX_LINE_BYTES + " bytes");
            case TooLongHttpHeaderException it ->
                ProblemDetails.refusal(
                        HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                        "REQUEST_TOO_LARGE",
                        "the headers must have at most " + HttpDoor.MAX_HEADER_BYTES + " bytes");
            case Throwable it ->
                ProblemDetails.refusal(
                        HttpResponseStatus.BAD_REQUEST,
                        "INVALID_REQUEST",
                        "this is not an HTTP request: " + it.getMessage());
        };
    }

    private void call(FullHttpRequest request, QueryStringDecoder uri, HttpRoute route) {
        if (!request.method().equals(route.method())) {
            refuseMethod(request, route.method());
            return;
        }
        Optional<ProblemDetails> refusal = BrowserGuard.checkSite(request);
        if (refusal.isPresent()) {
            respond(refusal.get());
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
        RequestForm form = MessageJson.read(route.request(), body);
        form.readQueryOfPost(uri.rawQuery());
        return form;
    }

    /**
     * Parses a large body and starts its call on another thread, so that the other connections of this thread do not
     * wait for it (invariant I11). It is one task, because a parsed request that waited would need too much memory.
     */
    private void parseAndStart(HttpHeaders headers, HttpRoute route, byte[] body, QueryStringDecoder uri) {
        Counted<byte[]> waiting = buffers().hold(body, 0); // it counts already, and is dropped with the connection
        String client = ClientEntry.of(client().channel()).key();
        CallOrigin origin = new CallOrigin(
                attributes(client().channel()),
                task -> site.largeBodies(route).execute(client, ApiExchange.class, task));
        CompletableFuture.runAsync(
                        () -> waiting.take()
                                .ifPresent(it -> start(headers, route, parse(route, it, uri), origin, this::run)),
                        task -> site.largeBodies(route).execute(client, Integer.highestOneBit(body.length), task))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        run(() -> respond(problem(failure, route.path())));
                    }
                });
    }

    private void start(HttpHeaders headers, HttpRoute route, RequestForm form) {
        start(headers, route, form, CallOrigin.onThreadOf(this, client().channel()), Runnable::run);
    }

    /**
     * Starts a call. Must be called on the thread of its origin.
     *
     * @param connectionThread runs a task on the thread of the connection
     */
    private void start(
            HttpHeaders headers, HttpRoute route, RequestForm form, CallOrigin origin, Executor connectionThread) {
        Message.Builder message = form.message();
        ApiExchange started = exchange(client().channel(), headers, route, form, origin);
        FieldDescriptor wait = JsonMapping.field(message.getDescriptorForType(), "wait_ms");
        boolean waits = started instanceof HttpEventStream || (wait != null && message.hasField(wait));
        Message request = message.build();
        connectionThread.execute(() -> adopt(started, waits));
        started.start(headers(headers), request, form.fieldNames());
    }

    private void adopt(ApiExchange started, boolean waits) {
        if (client().channel().isActive()) {
            exchange = started;
            canWait = waits;
            endWaitIfInputIsClosed();
        } else {
            started.cancel();
        }
    }

    /**
     * Limits a wait after the client has closed its sending side. That looks the same as a client that has gone, which
     * must not keep waiting for a lock. All other requests are answered.
     */
    private void endWaitIfInputIsClosed() {
        ApiExchange waiting = exchange;
        if (isInputClosed && canWait && waiting != null) {
            Runnable end = () -> {
                if (waiting.equals(exchange)) {
                    client().close();
                }
            };
            client().executor().schedule(end, HALF_CLOSED_MILLIS, TimeUnit.MILLISECONDS);
        }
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
                            utf8(name),
                            values.stream().map(HttpConnection::utf8).toList()));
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
            return new HttpEventStream(this, client, method, (WatchRequest) message.build(), site.eventTexts());
        }
        if (route.rpc() == ClusterServiceGrpc.getBackupMethod()) {
            return new BackupDownload(this, client, method);
        }
        Optional<String> key = IdempotencyKey.apply(route.path(), message, headers.get(IdempotencyKey.HEADER, ""));
        return new ApiExchange.Single(this, client, method, key, Refusals.of(message), site.largeBodies(route), origin);
    }

    private void refuseMethod(FullHttpRequest request, HttpMethod allowed) {
        HttpResponse response = response(ProblemDetails.refusal(
                HttpResponseStatus.METHOD_NOT_ALLOWED,
                "WRONG_METHOD",
                "the method is " + request.method() + "; it must be " + allowed));
        response.headers().set(HttpHeaderNames.ALLOW, allowed);
        respond(response);
    }

    /** {@return the address and the TLS session of a client} */
    static Attributes attributes(Channel client) {
        Attributes.Builder attributes = Attributes.newBuilder()
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, client.remoteAddress())
                .set(ClientEntry.OF_CALL, ClientEntry.of(client))
                .set(ConnectionMemory.KEY, client.attr(MEMORY).get());
        SSLSession tls = tls(client);
        return (tls == null ? attributes : attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls)).build();
    }

    private static @Nullable SSLSession tls(Channel client) {
        if (!client.eventLoop().inEventLoop()) {
            // Netty empties the pipeline of a closed connection, which would then look like one without a certificate.
            throw new IllegalStateException("only the thread of a connection can read its TLS session");
        }
        SslHandler encryption = client.pipeline().get(SslHandler.class);
        return encryption == null ? null : encryption.engine().getSession();
    }

    /** {@return the only headers that gRPC calls of HTTP clients have} */
    private static Metadata headers(HttpHeaders from) {
        Metadata headers = new Metadata();
        for (Metadata.Key<String> key : CALL_HEADERS) {
            String value = from.get(key.name());
            if (value != null) {
                headers.put(key, value);
            }
        }
        return headers;
    }

    private void page(FullHttpRequest request, String path) {
        if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
            refuseMethod(request, HttpMethod.GET);
            return;
        }
        Optional<StaticFile> file = site.files().find(path);
        if (file.isPresent()) {
            respond(response(file.get(), request.headers()));
            return;
        }
        // The health needs no token, like the health checks of gRPC.
        boolean needsToken = path.equals("/metrics");
        Optional<ProblemDetails> refusal = BrowserGuard.checkSite(request);
        if (refusal.isPresent()) {
            respond(refusal.get());
        } else {
            boolean isCallerUnknown = needsToken
                    && !site.security().access().hasMetricsToken(headers(request.headers()))
                    && !identify(request);
            boolean withMessages = !lacksCertificate() && checkHost(request).isEmpty();
            site.workers().execute(() -> {
                Optional<StatusPages.Page> page = isCallerUnknown
                        ? Optional.of(site.statusPages().healthMetrics())
                        : site.statusPages().page(path, withMessages);
                HttpResponse response = page.<HttpResponse>map(
                                it -> response(HttpResponseStatus.valueOf(it.status()), it.type(), it.body()))
                        .orElseGet(() -> response(ProblemDetails.refusal(
                                HttpResponseStatus.NOT_FOUND,
                                "NO_SUCH_PAGE",
                                "there is nothing at " + path + "; /openapi.json lists all paths")));
                run(() -> respond(response));
            });
        }
    }

    /**
     * Checks the credentials of a request.
     *
     * @return false if this node does not know the permissions yet
     * @throws ApiException if they are not valid
     */
    private boolean identify(FullHttpRequest request) {
        Metadata headers = headers(request.headers());
        SSLSession tls = tls(client().channel());
        boolean canIdentify = site.security().access().canIdentify(headers, tls);
        if (canIdentify) {
            ClientEntry.of(client().channel())
                    .setPrincipal(
                            site.security().access().identify(headers, tls).name());
        }
        return canIdentify;
    }

    private static FullHttpResponse response(StaticFile file, HttpHeaders request) {
        boolean isKnown = file.tag().equals(request.get(HttpHeaderNames.IF_NONE_MATCH));
        boolean isCompressed = request.containsValue(HttpHeaderNames.ACCEPT_ENCODING, HttpHeaderValues.GZIP, true);
        FullHttpResponse response = response(
                isKnown ? HttpResponseStatus.NOT_MODIFIED : HttpResponseStatus.OK,
                file.type(),
                isKnown ? Unpooled.EMPTY_BUFFER : (isCompressed ? file.compressed() : file.content()).duplicate());
        response.headers()
                .set(HttpHeaderNames.ETAG, file.tag())
                .set(HttpHeaderNames.CACHE_CONTROL, "no-cache")
                .set(HttpHeaderNames.VARY, HttpHeaderNames.ACCEPT_ENCODING)
                .set("content-security-policy", "default-src 'self'; frame-ancestors 'none'; base-uri 'none'")
                .set("x-frame-options", "DENY")
                .set("referrer-policy", "no-referrer");
        if (isCompressed && !isKnown) {
            response.headers().set(HttpHeaderNames.CONTENT_ENCODING, HttpHeaderValues.GZIP);
        }
        return response;
    }

    static FullHttpResponse response(ProblemDetails problem) {
        return response(problem.status(), ProblemDetails.CONTENT_TYPE, problem.json() + "\n");
    }

    static FullHttpResponse response(HttpResponseStatus status, String type, String body) {
        return response(status, type, Unpooled.wrappedBuffer(body.getBytes(UTF_8)));
    }

    private static FullHttpResponse response(HttpResponseStatus status, String type, ByteBuf body) {
        FullHttpResponse response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, body);
        setHeaders(response, type);
        HttpUtil.setContentLength(response, body.readableBytes());
        return response;
    }

    private static void setHeaders(HttpResponse response, String type) {
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, type)
                .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
                .set("x-content-type-options", "nosniff")
                .set("cross-origin-resource-policy", "same-origin");
    }

    private void respond(ProblemDetails problem) {
        respond(response(problem));
    }

    /** Sends a complete response, and continues with the next request. */
    void respond(HttpResponse response) {
        client().writeAndFlush(response);
        finished();
    }

    /** Starts a response of unknown length. {@link #send} and {@link #finish} or {@link #abort} follow. */
    void begin(String type, HttpHeaders more) {
        HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        setHeaders(response, type);
        response.headers().add(more);
        // HTTP/1.0 has no chunks: the end of the connection is the end of the response.
        HttpUtil.setTransferEncodingChunked(response, canBeChunked);
        client().write(response);
    }

    void send(ByteBuf part) {
        client().writeAndFlush(new DefaultHttpContent(part));
    }

    void finish() {
        client().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
        finished();
    }

    /** Closes the connection in the middle of a response, so that the client does not take it for complete. */
    void abort() {
        client().close();
    }

    private ChannelHandlerContext client() {
        if (context == null) {
            throw new IllegalStateException("this handler is not part of a pipeline yet");
        }
        return context;
    }

    /** Runs a task on the thread of this connection. Ignores it if the node has stopped meanwhile. */
    void run(Runnable task) {
        UnlessStopped.execute(client().executor(), task);
    }

    private void closeAfterWriting() {
        client().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }

    private void finished() {
        exchange = null;
        isHead = false;
        waitsForReader = !client().channel().isWritable();
        if (waitsForReader) {
            return;
        }
        FullHttpRequest request = next.poll();
        if (request == null) {
            isBusy = false;
            buffers().add(partBytes - heldBytes);
            heldBytes = partBytes;
            if (isInputClosed) {
                closeAfterWriting();
            } else if (partBytes > 0) {
                startTimeout();
            }
            client().channel().config().setAutoRead(true);
            return;
        }
        // Later, because many requests can wait that are answered at once.
        ClientChannel.requestSlices(client().channel()).execute(() -> {
            try {
                if (client().channel().isActive()) {
                    answer(request);
                }
            } finally {
                request.release();
            }
        });
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext client) {
        if (exchange != null && client.channel().isWritable()) {
            exchange.ready();
        } else if (waitsForReader && client.channel().isWritable()) {
            finished();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext client) {
        if (exchange != null) {
            exchange.cancel();
            exchange = null;
        }
        next.forEach(FullHttpRequest::release);
        next.clear();
        stopTimeout();
    }

    /** Closes a connection that nobody uses, or on which nothing more arrives. */
    @Override
    public void userEventTriggered(ChannelHandlerContext client, Object event) {
        // Netty sends the first event also while a large response is being written, and later ones only if that has
        // stopped.
        if (event instanceof IdleStateEvent idle
                && !isBusy
                && (!idle.isFirst() || client.channel().isWritable())) {
            if (!hasSentRequest) {
                counts().tooSlow().increment();
            }
            client.close();
        } else if (event instanceof ChannelInputShutdownEvent) {
            isInputClosed = true;
            if (isBusy) {
                endWaitIfInputIsClosed();
            } else if (hasSentRequest || isClosing) {
                closeAfterWriting();
            } else {
                client.close(); // a write would wait for a TLS handshake
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext client, Throwable failure) {
        if (failure instanceof IOException) {
            LOG.debug("An HTTP client has closed its connection: {}", failure.toString());
        } else {
            LOG.info("Closing the connection of an HTTP client: {}", failure.toString());
        }
        client.close();
    }
}
