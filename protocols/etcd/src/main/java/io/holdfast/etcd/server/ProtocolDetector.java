package io.holdfast.etcd.server;

import io.holdfast.port.RequestTurns;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerExpectContinueHandler;
import io.netty.handler.codec.http2.DefaultHttp2GoAwayFrame;
import io.netty.handler.codec.http2.DefaultHttp2PingFrame;
import io.netty.handler.codec.http2.DefaultHttp2WindowUpdateFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2PingFrame;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Tells HTTP/2 from HTTP/1.1 by the first bytes of a connection, and adds the handlers for it. */
final class ProtocolDetector extends ByteToMessageDecoder {
    /** The time for the first bytes, for authentication, for the rest of a request, and for the answer to a ping. */
    static final int TIMEOUT_SECONDS = 30;

    private static final ByteBuf HTTP2_START =
            Unpooled.unreleasableBuffer(Unpooled.copiedBuffer("PRI ", StandardCharsets.US_ASCII));

    /** Each waiting Lock call is a stream. */
    private static final int MAX_STREAMS = 10_000;

    /** A client can keep a stream open after its call has ended. */
    static final int STREAM_BYTES = 1024;

    private static final int MAX_UNFLUSHED = 256;

    /** The content of the ping that follows a GOAWAY. */
    private static final long LAST_PING = 1;

    /** The window is so large that a paused stream cannot use it up and block the other streams. */
    private static final int CONNECTION_WINDOW_BYTES = 1 << 30;

    private final EtcdConnection connection;
    private final RequestTurns largeRequests;

    ProtocolDetector(EtcdConnection connection, RequestTurns largeRequests) {
        this.connection = connection;
        this.largeRequests = largeRequests;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        closeLaterUnless(context.channel(), context::isRemoved);
        var unused = connection.whenStopping(() -> {
            if (!context.isRemoved()) {
                var unusedToo = context.close();
            }
        });
    }

    private void closeLaterUnless(Channel channel, BooleanSupplier isFine) {
        Future<?> check = channel.eventLoop()
                .schedule(
                        () -> {
                            if (!isFine.getAsBoolean()) {
                                connection.limits().tooSlow();
                                var unused = channel.close();
                            }
                        },
                        TIMEOUT_SECONDS,
                        TimeUnit.SECONDS);
        var unused = channel.closeFuture().addListener(closed -> check.cancel(false));
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        int length = HTTP2_START.readableBytes();
        if (in.readableBytes() < length) {
            return;
        }
        ChannelPipeline pipeline = context.pipeline();
        if (ByteBufUtil.equals(in, in.readerIndex(), HTTP2_START, 0, length)) {
            addHttp2(pipeline);
        } else {
            pipeline.addLast(
                    new HttpServerCodec(), new HttpServerExpectContinueHandler(), new JsonGateway(connection, false));
        }
        closeLaterUnless(context.channel(), connection::wasAuthenticated);
        pipeline.remove(this);
    }

    private void addHttp2(ChannelPipeline pipeline) {
        pipeline.addLast(
                new IdleStateHandler(TIMEOUT_SECONDS, 0, 0),
                new FlushConsolidationHandler(MAX_UNFLUSHED, true),
                Http2FrameCodecBuilder.forServer()
                        .initialSettings(Http2Settings.defaultSettings().maxConcurrentStreams(MAX_STREAMS))
                        // The Go client resets a stream after each wait for a lock. The memory of a call stays counted
                        // until its command has ended, which limits what resets can start.
                        .decoderEnforceMaxRstFramesPerWindow(0, 0)
                        .encoderEnforceMaxRstFramesPerWindow(0, 0)
                        .gracefulShutdownTimeoutMillis(0)
                        .build(),
                new Http2MultiplexHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel stream) {
                        connection.limits().add(STREAM_BYTES);
                        var unused = stream.closeFuture()
                                .addListener(closed -> connection.limits().add(-STREAM_BYTES));
                        stream.pipeline().addLast(new GrpcStream(connection, largeRequests));
                    }
                }),
                new Pings());
        var unusedWindow = pipeline.writeAndFlush(new DefaultHttp2WindowUpdateFrame(CONNECTION_WINDOW_BYTES));
        // The first GOAWAY still allows the calls that are on their way. They arrive before the answer to the ping.
        var unused = connection.whenStopping(() -> {
            var unusedGoAway = pipeline.write(
                    new DefaultHttp2GoAwayFrame(Http2Error.NO_ERROR).setExtraStreamIds(Integer.MAX_VALUE));
            var unusedPing = pipeline.writeAndFlush(new DefaultHttp2PingFrame(LAST_PING));
        });
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var unused = context.close();
    }

    /** Pings a silent client, and closes its connection if it stays silent or breaks the protocol. */
    private static final class Pings extends ChannelInboundHandlerAdapter {
        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof IdleStateEvent idle) {
                var unused = idle.isFirst() ? context.writeAndFlush(new DefaultHttp2PingFrame(0)) : context.close();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object frame) {
            if (frame instanceof Http2PingFrame ping && ping.ack() && ping.content() == LAST_PING) {
                // Sends the final GOAWAY, and closes the connection after its last call.
                context.pipeline()
                        .get(Http2FrameCodec.class)
                        .gracefulShutdownTimeoutMillis(TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
                var unused = context.close();
            }
            ReferenceCountUtil.release(frame);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var unused = context.close();
        }
    }
}
