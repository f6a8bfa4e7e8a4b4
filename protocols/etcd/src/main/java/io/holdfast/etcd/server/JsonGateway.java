package io.holdfast.etcd.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.v1.TxnRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Serves the JSON gateway, {@code /version} and the health checks on an HTTP/1.1 connection or an HTTP/2 stream. */
final class JsonGateway extends SimpleChannelInboundHandler<HttpObject> {
    /** A connection without a request under way is closed after this time. */
    private static final int IDLE_SECONDS = 120;

    /** Base64 and field names make a request larger than its message. */
    private static final int JSON_BYTES_PER_BYTE = 2;

    private final EtcdConnection connection;
    private final boolean isHttp2;
    private @Nullable Exchange exchange;
    private @Nullable Future<?> idleTimeout;

    /** Whether the client has sent a request before the response to the previous one. It must repeat that request. */
    private boolean isPipelined;

    JsonGateway(EtcdConnection connection, boolean isHttp2) {
        this.connection = connection;
        this.isHttp2 = isHttp2;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        closeIfIdle(context.channel());
        // HTTP/1.1 has no GOAWAY with which a stopping node could send its clients to another one.
        if (!isHttp2) {
            var unused = connection.whenStopping(() -> closeAfterResponse(context));
        }
    }

    private void closeAfterResponse(ChannelHandlerContext context) {
        if (exchange != null && !exchange.isAnswered) {
            exchange.keepsAlive = false;
        } else {
            var unused = context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    private void closeIfIdle(Channel channel) {
        stopIdleTimeout();
        if (channel.isActive() && !isHttp2) {
            Runnable close = () -> {
                var unused = channel.close();
            };
            idleTimeout = connection.thread().schedule(close, IDLE_SECONDS, TimeUnit.SECONDS);
        }
    }

    private void stopIdleTimeout() {
        if (idleTimeout != null) {
            idleTimeout.cancel(false);
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        if (part instanceof HttpRequest request) {
            isPipelined |= exchange != null && !exchange.isAnswered;
            if (!isPipelined) {
                stopIdleTimeout();
                exchange = new Exchange(context.channel(), request);
                exchange.start(request);
            }
        }
        if (part instanceof HttpContent content && exchange != null && !isPipelined) {
            exchange.read(content);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (exchange != null && exchange.call != null) {
            exchange.call.onBuffered(2 * exchange.body.buffered());
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (exchange != null && exchange.call != null && context.channel().isWritable()) {
            exchange.call.onWritable();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        stopIdleTimeout();
        if (exchange != null && exchange.call != null) {
            exchange.call.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var unused = context.close();
    }

    /** One request and its response. */
    private final class Exchange implements EtcdCall.Transport {
        private final Channel channel;
        private JsonSplitter body = new JsonSplitter();
        private @Nullable EtcdCall call;

        /** The request of a unary call. It starts when the whole body has proved to be valid. */
        private @Nullable Message onlyRequest;

        private boolean keepsAlive;
        private boolean hasSentHeaders;
        private boolean isAnswered;

        Exchange(Channel channel, HttpRequest request) {
            this.channel = channel;
            this.keepsAlive =
                    HttpUtil.isKeepAlive(request) && request.decoderResult().isSuccess();
        }

        void start(HttpRequest request) {
            try {
                route(request);
            } catch (EtcdError.Thrown e) {
                end(e.error());
            }
        }

        private void route(HttpRequest request) {
            String path = new QueryStringDecoder(request.uri()).rawPath();
            if (request.decoderResult().isFailure()) {
                throw GatewayJson.invalid("the request is no valid HTTP; this port serves etcd clients");
            }
            if (request.headers().contains(HttpHeaderNames.ORIGIN)) {
                // Any content type is accepted, so a page of any site could otherwise send requests to a local node.
                throw EtcdError.own(
                                EtcdCode.PERMISSION_DENIED, "web pages cannot use this port; remove the header Origin")
                        .exception();
            }
            JsonObject json = new JsonObject();
            if (path.equals("/version")) {
                json.addProperty("etcdserver", ClusterAnswers.VERSION);
                json.addProperty("etcdcluster", ClusterAnswers.CLUSTER_VERSION);
                answer(HttpResponseStatus.OK, json);
            } else if (path.equals("/health")) {
                boolean isServing = connection.node().cluster().isReady();
                json.addProperty("health", Boolean.toString(isServing));
                answer(isServing ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE, json);
            } else if (path.equals("/livez")) {
                answerCheck(true);
            } else if (path.equals("/readyz")) {
                answerCheck(connection.node().cluster().isReady());
            } else {
                startCall(EtcdMethods.json(path, connection.limits().activity()), request);
            }
        }

        private void answerCheck(boolean isFine) {
            answer(
                    isFine ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
                    Unpooled.copiedBuffer(
                            isFine ? "ok\n" : "[-]linearizable_read failed: this node cannot serve\n", UTF_8),
                    HttpHeaderValues.TEXT_PLAIN);
        }

        private void startCall(EtcdMethod method, HttpRequest request) {
            if (!request.method().equals(HttpMethod.POST)) {
                answer(
                        HttpResponseStatus.METHOD_NOT_ALLOWED,
                        unaryError(EtcdError.own(EtcdCode.UNIMPLEMENTED, "this path needs the method POST")));
                return;
            }
            connection.calledBy(() -> request.headers().get(HttpHeaderNames.USER_AGENT, ""));
            call = new EtcdCall(
                    connection,
                    method,
                    this,
                    request.headers().get(HttpHeaderNames.AUTHORIZATION, ""),
                    request.headers().contains("Grpc-Metadata-hasleader", "true", true));
            call.start(request.headers().get(GrpcTimeout.HEADER, ""));
        }

        void read(HttpContent content) {
            EtcdCall open = call;
            if (open == null) {
                return;
            }
            open.runIfOpen(() -> {
                if (content.decoderResult().isFailure()) {
                    keepsAlive = false;
                    throw GatewayJson.invalid("the body of the request is no valid HTTP");
                }
                for (Optional<String> next = body.next(content.content());
                        next.isPresent() && !open.isClosed();
                        next = body.next(content.content())) {
                    onObject(open, next.get());
                }
                open.checkSize(body.buffered() / JSON_BYTES_PER_BYTE);
                if (content instanceof LastHttpContent && !open.isClosed()) {
                    onBodyEnded(open);
                }
            });
        }

        private void onObject(EtcdCall open, String json) {
            Message request = GatewayJson.parse(json, open.method().request());
            open.checkSize(request.getSerializedSize());
            if (open.method().streamsRequests()) {
                open.onRequest(request);
            } else if (onlyRequest == null) {
                open.count(2L * json.length() + (request instanceof TxnRequest txn ? EtcdCall.bytesOfItems(txn) : 0));
                onlyRequest = request;
            } else {
                throw GatewayJson.invalid("the body has more than one JSON object");
            }
        }

        private void onBodyEnded(EtcdCall open) {
            if (body.buffered() > 0) {
                throw GatewayJson.invalid("the body ends inside a JSON object");
            }
            if (!open.method().streamsRequests()) {
                open.onRequest(onlyRequest != null ? onlyRequest : open.method().request());
            }
            open.onRequestsEnded();
        }

        private boolean isStream() {
            return call != null && call.method().streamsResponses();
        }

        @Override
        public void send(ByteString encoded) {
            if (call == null) {
                return;
            }
            Message response = EtcdCall.parse(call.method().response().getParserForType(), encoded);
            ByteBuf json = Unpooled.buffer();
            if (isStream()) {
                json.writeCharSequence("{\"result\":", UTF_8);
                sendChunk(GatewayJson.print(response, json).writeByte('}'));
            } else {
                answer(HttpResponseStatus.OK, GatewayJson.print(response, json));
            }
        }

        private void sendChunk(ByteBuf json) {
            startChunks();
            ByteBuf line = json.writeByte('\n');
            var unused = write(new DefaultHttpContent(line), line.readableBytes());
        }

        private void startChunks() {
            if (!hasSentHeaders) {
                hasSentHeaders = true;
                HttpResponse head = withHeaders(
                        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK),
                        HttpHeaderValues.APPLICATION_JSON);
                HttpUtil.setTransferEncodingChunked(head, true);
                var unused = channel.write(head);
            }
        }

        @Override
        public void end(@Nullable EtcdError error) {
            body = new JsonSplitter();
            onlyRequest = null;
            if (isAnswered) {
                return;
            }
            // Once a stream has begun with the status 200, an error can only be its last message.
            if (error != null && !hasSentHeaders) {
                answer(
                        HttpResponseStatus.valueOf(error.code().httpStatus()),
                        isStream() ? streamError(error) : unaryError(error));
                return;
            }
            if (error != null) {
                sendChunk(bytes(streamError(error)));
            }
            startChunks();
            finish(LastHttpContent.EMPTY_LAST_CONTENT, 0);
        }

        private void answer(HttpResponseStatus status, JsonObject json) {
            answer(status, bytes(json));
        }

        private void answer(HttpResponseStatus status, ByteBuf json) {
            answer(status, json, HttpHeaderValues.APPLICATION_JSON);
        }

        private void answer(HttpResponseStatus status, ByteBuf text, CharSequence type) {
            HttpResponse response = withHeaders(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, text), type);
            HttpUtil.setContentLength(response, text.readableBytes());
            finish(response, text.readableBytes());
        }

        private HttpResponse withHeaders(HttpResponse response, CharSequence type) {
            response.headers().set(HttpHeaderNames.CONTENT_TYPE, type);
            HttpUtil.setKeepAlive(response, keepsAlive && !isPipelined);
            return response;
        }

        private void finish(HttpObject last, int bytes) {
            isAnswered = true;
            closeIfIdle(channel);
            var unused = write(last, bytes).addListener(sent -> {
                if (isHttp2 && call != null) {
                    // The client can leave its side of the stream open, and nothing counts the call any more.
                    call.close();
                    exchange = null;
                } else if (!isHttp2 && (!keepsAlive || isPipelined)) {
                    var unusedToo = channel.close();
                }
            });
        }

        private ChannelFuture write(HttpObject part, int bytes) {
            connection.limits().add(EtcdCall.MESSAGE_BYTES + bytes);
            return channel.writeAndFlush(part)
                    .addListener(sent -> connection.limits().add(-(EtcdCall.MESSAGE_BYTES + bytes)));
        }

        @Override
        public boolean isWritable() {
            return channel.isWritable();
        }
    }

    private static ByteBuf bytes(JsonObject json) {
        return Unpooled.buffer().writeBytes(json.toString().getBytes(UTF_8));
    }

    private static JsonObject wrapped(String name, JsonObject content) {
        JsonObject json = new JsonObject();
        json.add(name, content);
        return json;
    }

    /** Clients read either of the two texts. */
    private static JsonObject unaryError(EtcdError error) {
        JsonObject json = new JsonObject();
        json.addProperty("error", error.text());
        json.addProperty("code", error.code().number());
        json.addProperty("message", error.text());
        return json;
    }

    private static JsonObject streamError(EtcdError error) {
        JsonObject json = new JsonObject();
        json.addProperty("grpc_code", error.code().number());
        json.addProperty("http_code", error.code().httpStatus());
        json.addProperty("message", error.text());
        json.addProperty(
                "http_status",
                HttpResponseStatus.valueOf(error.code().httpStatus()).reasonPhrase());
        return wrapped("error", json);
    }
}
