package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.UnlessStopped;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.net.ClientChannel;
import io.holdfast.server.net.ClientEntry;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.net.ConnectionMemory;
import io.holdfast.server.net.PortCounts;
import io.holdfast.v1.ErrorReason;
import io.netty.buffer.ByteBuf;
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
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the requests of one connection, limits their time and memory, and writes their responses in order.
 * {@link ApiRequests} and {@link PageRequests} make the responses. Used only by the thread of the connection.
 */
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

    private final HttpSite site;
    private final Duration timeout;
    private final ClientChecks checks;
    private final PageRequests pages;
    private final ApiRequests calls;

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
        this.checks = new ClientChecks(site, this);
        this.pages = new PageRequests(site, checks, this);
        this.calls = new ApiRequests(site, this);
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
        if (partBytes > HttpPort.MAX_LINE_BYTES + HttpPort.MAX_HEADER_BYTES && checks.lacksCertificate()) {
            refuseAndClose(ClientChecks.NO_CERTIFICATE);
        }
        startTimeout();
    }

    NodeMemory.Account buffers() {
        return channel().attr(MEMORY).get().buffers();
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
            Optional<ProblemDetails> refusal = checks.checkClient(request, uri.rawPath());
            if (refusal.isPresent()) {
                respond(refusal.get());
                return;
            }
            HttpRoute route = HttpRoute.BY_PATH.get(uri.rawPath());
            if (route == null) {
                pages.answer(request, uri.rawPath());
            } else {
                calls.answer(request, uri, route);
            }
        } catch (RuntimeException e) {
            respond(problem(e, request.uri()));
        }
    }

    static ProblemDetails problem(Throwable failure, String uri) {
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
                        "the first line of the request must have at most " + HttpPort.MAX_LINE_BYTES + " bytes");
            case TooLongHttpHeaderException it ->
                ProblemDetails.refusal(
                        HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
                        "REQUEST_TOO_LARGE",
                        "the headers must have at most " + HttpPort.MAX_HEADER_BYTES + " bytes");
            case Throwable it ->
                ProblemDetails.refusal(
                        HttpResponseStatus.BAD_REQUEST,
                        "INVALID_REQUEST",
                        "this is not an HTTP request: " + it.getMessage());
        };
    }

    /**
     * Takes over a call that has begun, to cancel it if the client goes.
     *
     * @param waits whether it can wait for a lock or for events
     */
    void adopt(ApiExchange started, boolean waits) {
        if (channel().isActive()) {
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

    void refuseMethod(FullHttpRequest request, HttpMethod allowed) {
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
        SSLSession tls = ClientChecks.tls(client);
        return (tls == null ? attributes : attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls)).build();
    }

    static FullHttpResponse response(ProblemDetails problem) {
        return response(problem.status(), ProblemDetails.CONTENT_TYPE, problem.json() + "\n");
    }

    static FullHttpResponse response(HttpResponseStatus status, String type, String body) {
        return response(status, type, Unpooled.wrappedBuffer(body.getBytes(UTF_8)));
    }

    static FullHttpResponse response(HttpResponseStatus status, String type, ByteBuf body) {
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

    void respond(ProblemDetails problem) {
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

    Channel channel() {
        return client().channel();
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
        waitsForReader = !channel().isWritable();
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
            channel().config().setAutoRead(true);
            return;
        }
        // Later, because many requests can wait that are answered at once.
        ClientChannel.requestSlices(channel()).execute(() -> {
            try {
                if (channel().isActive()) {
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
