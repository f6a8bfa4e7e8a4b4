package io.holdfast.acceptance.languages;

import static io.netty.handler.codec.http2.Http2CodecUtil.FRAME_HEADER_LENGTH;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.LockServiceGrpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/** Finds the requests to acquire a lock in the bytes that a gRPC client sends on one connection without TLS. */
final class GrpcAcquires {
    /** The first bytes of a client of HTTP/2. */
    static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    private static final String ACQUIRE = LockServiceGrpc.getAcquireMethod().getFullMethodName();

    /** The stream that concurrent calls share. */
    private static final String SHARED = CallServiceGrpc.getCarryCallsMethod().getFullMethodName();

    /** A flag for compression, and the length. */
    private static final int MESSAGE_HEADER_LENGTH = 5;

    private record OpenCall(String method, ByteBuf unread) {}

    private final DefaultHttp2HeadersDecoder headers = new DefaultHttp2HeadersDecoder();
    private final ByteBuf unread = Unpooled.buffer();
    private final Map<Integer, OpenCall> callsByStream = new HashMap<>();
    private final Consumer<AcquireRequest> listener;
    private int bytesToSkip = PREFACE.length();

    GrpcAcquires(Consumer<AcquireRequest> listener) {
        this.listener = listener;
    }

    /** Reads the next bytes of the connection. The first call must contain the whole preface. */
    void read(byte[] bytes) throws IOException {
        unread.writeBytes(bytes).skipBytes(bytesToSkip);
        bytesToSkip = 0;
        while (unread.readableBytes() >= FRAME_HEADER_LENGTH
                && unread.readableBytes() >= FRAME_HEADER_LENGTH + unread.getUnsignedMedium(unread.readerIndex())) {
            int length = unread.readUnsignedMedium();
            byte type = unread.readByte();
            int stream = unread.skipBytes(1).readInt(); // the client uses no flag that changes the payload
            ByteBuf payload = unread.readSlice(length);
            if (type == Http2FrameTypes.HEADERS) {
                readHeaders(stream, payload);
            } else if (type == Http2FrameTypes.DATA) {
                readData(stream, payload);
            }
        }
        unread.discardReadBytes();
    }

    private void readHeaders(int stream, ByteBuf payload) throws IOException {
        try {
            String method =
                    headers.decodeHeaders(stream, payload).path().toString().substring(1);
            if (method.equals(ACQUIRE) || method.equals(SHARED)) {
                callsByStream.put(stream, new OpenCall(method, Unpooled.buffer()));
            }
        } catch (Http2Exception e) {
            throw new IOException(e);
        }
    }

    private void readData(int stream, ByteBuf payload) throws InvalidProtocolBufferException {
        OpenCall call = callsByStream.get(stream);
        if (call == null) {
            return;
        }
        ByteBuf data = call.unread().writeBytes(payload);
        while (data.readableBytes() >= MESSAGE_HEADER_LENGTH
                && data.readableBytes() >= MESSAGE_HEADER_LENGTH + data.getInt(data.readerIndex() + 1)) {
            int length = data.skipBytes(1).readInt();
            readMessage(
                    call.method(), ByteString.copyFrom(data.readSlice(length).nioBuffer()));
        }
        data.discardReadBytes();
    }

    private void readMessage(String method, ByteString message) throws InvalidProtocolBufferException {
        if (method.equals(ACQUIRE)) {
            listener.accept(AcquireRequest.parseFrom(message));
        } else if (method.equals(SHARED)) {
            for (Calls.Call call : Calls.parseFrom(message).getCallsList()) {
                readMessage(call.getMethod(), call.getRequest());
            }
        }
    }
}
