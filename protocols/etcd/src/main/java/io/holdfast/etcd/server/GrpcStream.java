package io.holdfast.etcd.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.RequestTurns;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2ResetFrame;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Carries one gRPC call over an HTTP/2 stream. Each message follows a flag byte and its length in four bytes. */
final class GrpcStream extends ChannelInboundHandlerAdapter {
    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString OK = AsciiString.cached("200");
    private static final AsciiString STATUS = AsciiString.cached("grpc-status");
    private static final AsciiString TOKEN = AsciiString.cached("token");
    private static final AsciiString HAS_LEADER = AsciiString.cached("hasleader");
    private static final int PREFIX_BYTES = 5;

    /** Leaves room for the command around a request within the limit of 100 of the keyspace's parser. */
    private static final int MAX_DEPTH = 90;

    /** Trailers that have not left keep their stream in memory, also after the client has reset it. */
    private static final int ENDED_STREAM_BYTES = 2048;

    /** A large request keeps its turn for at most this time, so that a slow client does not stop the others. */
    private static final int MAX_TURN_MILLIS = 5_000;

    /** After this wait, a request still has half of the 30 s in which it must arrive. */
    private static final int MAX_WAIT_MILLIS = 15_000;

    private final EtcdConnection connection;
    private final RequestTurns largeRequests;
    private @Nullable EtcdCall call;

    /** What has arrived of the next requests. On the heap, so that it needs no release. */
    private ByteBuf unread = Unpooled.EMPTY_BUFFER;

    private boolean hasStarted;
    private boolean haveRequestsEnded;
    private boolean hasAskedForTurn;

    GrpcStream(EtcdConnection connection, RequestTurns largeRequests) {
        this.connection = connection;
        this.largeRequests = largeRequests;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object frame) {
        // The JSON gateway shares the port, and its clients can use HTTP/2 too.
        if (frame instanceof Http2HeadersFrame first && !hasStarted && !isGrpc(first.headers())) {
            context.pipeline().addLast(new Http2StreamFrameToHttpObjectCodec(true), new JsonGateway(connection, true));
            context.fireChannelRead(frame).pipeline().remove(this);
            return;
        }
        try {
            if (frame instanceof Http2HeadersFrame headers) {
                haveRequestsEnded = headers.isEndStream();
                if (!hasStarted) {
                    start(context.channel(), headers.headers());
                }
                read(context.channel(), Unpooled.EMPTY_BUFFER);
            } else if (frame instanceof Http2DataFrame data) {
                haveRequestsEnded = data.isEndStream();
                read(context.channel(), data.content());
            }
        } finally {
            ReferenceCountUtil.release(frame);
        }
    }

    private static boolean isGrpc(Http2Headers headers) {
        return AsciiString.of(headers.get(HttpHeaderNames.CONTENT_TYPE, "")).startsWith(GRPC);
    }

    private void start(Channel stream, Http2Headers headers) {
        hasStarted = true;
        Responses responses = new Responses(stream);
        try {
            connection.calledBy(() -> headers.get(HttpHeaderNames.USER_AGENT, ""));
            call = new EtcdCall(
                    connection,
                    EtcdMethods.grpc(
                            String.valueOf(headers.path()), connection.limits().activity()),
                    responses,
                    headers.get(TOKEN, headers.get(HttpHeaderNames.AUTHORIZATION, ""))
                            .toString(),
                    headers.contains(HAS_LEADER, "true", false));
            call.start(headers.get(GrpcTimeout.HEADER, "").toString());
        } catch (EtcdError.Thrown e) {
            responses.end(e.error());
        }
    }

    private void read(Channel stream, ByteBuf content) {
        EtcdCall open = call;
        if (open == null) {
            return;
        }
        open.runIfOpen(() -> {
            // A frame usually contains whole requests, which are parsed without passing through the buffer.
            ByteBuf input = unread.isReadable() ? unread.writeBytes(content) : content;
            while (!open.isClosed() && hasRequest(stream, open, input)) {
                int length = input.skipBytes(1).readInt();
                open.onRequest(parse(open.method(), ByteBufUtil.getBytes(input.readSlice(length))));
            }
            if (!input.isReadable()) {
                unread = Unpooled.EMPTY_BUFFER;
            } else if (!unread.isReadable() || unread.readerIndex() > 0) {
                unread = Unpooled.buffer(input.readableBytes()).writeBytes(input);
            }
            if (haveRequestsEnded && !open.isClosed()) {
                if (unread.isReadable()) {
                    throw EtcdError.own(EtcdCode.INTERNAL, "the stream ends inside a request")
                            .exception();
                }
                open.onRequestsEnded();
            }
        });
    }

    private boolean hasRequest(Channel stream, EtcdCall call, ByteBuf input) {
        if (input.readableBytes() < PREFIX_BYTES) {
            return false;
        }
        if (input.getByte(input.readerIndex()) != 0) {
            connection.recordUnsupported("compression");
            throw EtcdError.own(EtcdCode.UNIMPLEMENTED, "compressed requests are not supported; switch compression off")
                    .exception();
        }
        long length = input.getUnsignedInt(input.readerIndex() + 1);
        // Checked before the request has arrived, so that an oversized one is never buffered.
        call.checkSize(length);
        if (length > NodeMemory.LARGE_BYTES
                && !hasAskedForTurn
                && !call.method().streamsRequests()) {
            hasAskedForTurn = true;
            readInTurn(stream, call, length);
        }
        return input.readableBytes() - PREFIX_BYTES >= length;
    }

    private void readInTurn(Channel stream, EtcdCall call, long length) {
        RequestTurns.Turn turn = largeRequests
        .new Turn(
                length,
                connection.limits().buffers().portBytes(),
                started -> connection
                        .thread()
                        .execute(() -> call.runIfOpen(() -> {
                            call.count(-started.bytesWhileWaiting());
                            limitTime(call, started);
                            stream.config().setAutoRead(true);
                        })));
        call.whenClosed(turn::end);
        RequestTurns.Admission admission = turn.begin();
        if (admission == RequestTurns.Admission.REFUSED) {
            throw EtcdError.OVERLOADED.exception();
        } else if (admission == RequestTurns.Admission.RUNS) {
            limitTime(call, turn);
        } else {
            call.count(turn.bytesWhileWaiting());
            stream.config().setAutoRead(false);
            Future<?> limit = call.after(MAX_WAIT_MILLIS, () -> {
                if (!stream.config().isAutoRead()) {
                    throw EtcdError.OVERLOADED.exception();
                }
            });
            call.whenClosed(() -> {
                limit.cancel(false);
                // Netty frees a stream only after its frames were read.
                connection.thread().execute(() -> stream.config().setAutoRead(true));
            });
        }
    }

    /** A stream that is not read gets no other notice that its client has cancelled the call. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof Http2ResetFrame
                && call != null
                && !context.channel().config().isAutoRead()) {
            call.close();
        }
    }

    private static void limitTime(EtcdCall call, RequestTurns.Turn turn) {
        Future<?> limit = call.after(MAX_TURN_MILLIS, turn::end);
        call.whenClosed(() -> limit.cancel(false));
    }

    /** Drops unknown fields, because a later version could find a meaning in them when it replays the log. */
    private static Message parse(EtcdMethod method, byte[] request) {
        CodedInputStream input = CodedInputStream.newInstance(request);
        input.setRecursionLimit(MAX_DEPTH);
        try {
            return DiscardUnknownFieldsParser.wrap(method.request().getParserForType())
                    .parseFrom(input);
        } catch (InvalidProtocolBufferException e) {
            throw EtcdError.own(
                            EtcdCode.INVALID_ARGUMENT,
                            "the request is no valid "
                                    + method.request().getDescriptorForType().getName() + ": " + e.getMessage())
                    .exception();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (call != null) {
            call.onBuffered(unread.capacity());
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (call != null && context.channel().isWritable()) {
            call.onWritable();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (call != null) {
            call.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var unused = context.close();
    }

    private final class Responses implements EtcdCall.Transport {
        private final Channel stream;
        private boolean hasSentHeaders;

        Responses(Channel stream) {
            this.stream = stream;
        }

        @Override
        public void send(ByteString response) {
            if (!hasSentHeaders) {
                var unused = stream.write(new DefaultHttp2HeadersFrame(headers()));
                hasSentHeaders = true;
            }
            ByteBuf data = stream.alloc().buffer(PREFIX_BYTES + response.size());
            data.writeByte(0).writeInt(response.size());
            response.asReadOnlyByteBufferList().forEach(data::writeBytes);
            int bytes = EtcdCall.MESSAGE_BYTES + response.size();
            connection.limits().add(bytes);
            var unused = stream.write(new DefaultHttp2DataFrame(data))
                    .addListener(sent -> connection.limits().add(-bytes));
            // A single response leaves together with its trailers, in one write.
            if (Objects.requireNonNull(call).method().streamsResponses()) {
                stream.flush();
            }
        }

        private static Http2Headers headers() {
            return new DefaultHttp2Headers(false, 2).status(OK).set(HttpHeaderNames.CONTENT_TYPE, GRPC);
        }

        @Override
        public void end(@Nullable EtcdError error) {
            unread = Unpooled.EMPTY_BUFFER;
            call = null;
            Http2Headers trailers = hasSentHeaders ? new DefaultHttp2Headers(false, 2) : headers();
            trailers.setInt(STATUS, error == null ? 0 : error.code().number());
            String message = error == null ? "" : percentEncoded(error.text());
            if (error != null) {
                trailers.set("grpc-message", message);
            }
            int bytes = ENDED_STREAM_BYTES + 2 * message.length();
            connection.limits().add(bytes);
            var unused = stream.writeAndFlush(new DefaultHttp2HeadersFrame(trailers, true))
                    .addListener(sent -> {
                        connection.limits().add(-bytes);
                        // The stream would stay open until the client ends its half (RFC 9113, section 8.1).
                        if (!haveRequestsEnded && stream.isActive()) {
                            var unusedToo = stream.writeAndFlush(new DefaultHttp2ResetFrame(Http2Error.NO_ERROR));
                        }
                    });
        }

        /** gRPC allows only printable ASCII in {@code grpc-message}, and an error can quote a key. */
        private static String percentEncoded(String text) {
            StringBuilder encoded = new StringBuilder();
            for (byte it : text.getBytes(UTF_8)) {
                if (it >= ' ' && it <= '~' && it != '%') {
                    encoded.append((char) it);
                } else {
                    encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits(it));
                }
            }
            return encoded.toString();
        }

        @Override
        public boolean isWritable() {
            return stream.isWritable();
        }

        @Override
        public int streamBytes() {
            return ProtocolDetector.STREAM_BYTES;
        }
    }
}
