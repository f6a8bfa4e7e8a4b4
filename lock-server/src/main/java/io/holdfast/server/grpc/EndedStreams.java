package io.holdfast.server.grpc;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Resets the streams of one connection that the node has ended but their client has not. gRPC would keep them and their
 * headers for ever, and no account counts them (invariant I8). Used only by the thread of the connection.
 */
final class EndedStreams extends Http2ConnectionAdapter {
    /** The client usually ends its side a moment later, and needs no reset. */
    static final int MAX_KEPT = 16;

    private final ChannelHandlerContext context;
    private final Http2ConnectionHandler http2;
    private final SequencedSet<Integer> ended = new LinkedHashSet<>();

    private EndedStreams(ChannelHandlerContext context, Http2ConnectionHandler http2) {
        this.context = context;
        this.http2 = http2;
    }

    /** Starts to watch the streams of the handler of HTTP/2 that has this context. */
    static void watch(ChannelHandlerContext ofHttp2) {
        Http2ConnectionHandler http2 = (Http2ConnectionHandler) ofHttp2.handler();
        http2.connection().addListener(new EndedStreams(ofHttp2, http2));
    }

    @Override
    public void onStreamHalfClosed(Http2Stream stream) {
        if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL
                && ended.add(stream.id())
                && ended.size() > MAX_KEPT) {
            int oldest = ended.removeFirst();
            // Later, because the handler is in the middle of a write.
            context.executor().execute(() -> reset(oldest));
        }
    }

    private void reset(int stream) {
        if (http2.connection().stream(stream) != null) {
            var unused = http2.resetStream(context, stream, Http2Error.NO_ERROR.code(), context.newPromise());
            context.flush();
        }
    }

    @Override
    public void onStreamClosed(Http2Stream stream) {
        ended.remove(stream.id());
    }
}
