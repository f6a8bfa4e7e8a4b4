package io.holdfast.bench.system;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersDecoder;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;

/**
 * A gRPC call as the bytes of a whole HTTP/2 connection. Sending them costs little. A gRPC client would encode the
 * request each time, and its work would delay the measured callers in the same process.
 *
 * <p>It ignores flow control, so the request must fit into the initial flow-control window of the server. That is 1 MiB
 * for a node.
 */
final class EncodedGrpcCall {
    private static final int STREAM = 1;

    private final byte[] bytes;

    EncodedGrpcCall(MethodDescriptor<?, ?> method, Message request) {
        ByteBuf out = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        Http2CodecUtil.writeFrameHeader(out, 0, Http2FrameTypes.SETTINGS, new Http2Flags(), 0);
        Http2CodecUtil.writeFrameHeader(out, 0, Http2FrameTypes.SETTINGS, new Http2Flags().ack(true), 0);
        writeFrame(out, Http2FrameTypes.HEADERS, new Http2Flags().endOfHeaders(true), headers(method));
        ByteBuf body = Unpooled.buffer()
                .writeByte(0) // not compressed
                .writeInt(request.getSerializedSize())
                .writeBytes(request.toByteArray());
        while (body.isReadable()) {
            ByteBuf part = body.readSlice(Math.min(body.readableBytes(), Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE));
            writeFrame(out, Http2FrameTypes.DATA, new Http2Flags().endOfStream(!body.isReadable()), part);
        }
        bytes = ByteBufUtil.getBytes(out);
    }

    private static ByteBuf headers(MethodDescriptor<?, ?> method) {
        Http2Headers headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .authority("localhost")
                .path("/" + method.getFullMethodName())
                .add("content-type", "application/grpc")
                .add("te", "trailers");
        ByteBuf block = Unpooled.buffer();
        try {
            new DefaultHttp2HeadersEncoder().encodeHeaders(STREAM, headers, block);
        } catch (Http2Exception e) {
            throw new IllegalStateException("cannot encode the headers of " + method.getFullMethodName(), e);
        }
        return block;
    }

    private static void writeFrame(ByteBuf out, byte type, Http2Flags flags, ByteBuf payload) {
        Http2CodecUtil.writeFrameHeader(out, payload.readableBytes(), type, flags, STREAM);
        out.writeBytes(payload);
    }

    /**
     * Sends the call on a new connection, and waits for its status.
     *
     * @throws IOException if the connection ends first
     */
    Status.Code send(Socket socket) throws IOException, Http2Exception {
        socket.getOutputStream().write(bytes);
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        Http2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
        while (true) {
            ByteBuf head = read(in, Http2CodecUtil.FRAME_HEADER_LENGTH);
            ByteBuf payload = read(in, head.readUnsignedMedium());
            if (head.readByte() == Http2FrameTypes.HEADERS) {
                Integer status = decoder.decodeHeaders(STREAM, payload).getInt("grpc-status");
                if (status != null) {
                    return Status.fromCodeValue(status).getCode();
                }
            }
        }
    }

    private static ByteBuf read(DataInputStream in, int length) throws IOException {
        byte[] read = new byte[length];
        in.readFully(read);
        return Unpooled.wrappedBuffer(read);
    }
}
