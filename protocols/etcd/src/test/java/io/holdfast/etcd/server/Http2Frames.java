package io.holdfast.etcd.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.Message;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Makes one gRPC call frame by frame, for what a library would not send or would not show. */
final class Http2Frames implements AutoCloseable {
    private final Socket socket;
    private final DataInputStream input;
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();

    Http2Frames(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(60_000);
        input = new DataInputStream(socket.getInputStream());
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        send(Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
    }

    static byte[] framed(Message request) {
        int size = request.getSerializedSize();
        return ByteBuffer.allocate(5 + size)
                .put((byte) 0)
                .putInt(size)
                .put(request.toByteArray())
                .array();
    }

    /** Sends a whole call. Each name of a header is followed by its value. */
    void call(String path, byte[] body, String... headers) throws IOException {
        sendHeaders(path, headers);
        send(Http2FrameTypes.DATA, Http2Flags.END_STREAM, 1, body);
    }

    /** Sends only the first two frames of a request. */
    void begin(String path, byte[] body, String... headers) throws IOException {
        sendHeaders(path, headers);
        send(Http2FrameTypes.DATA, 0, 1, Arrays.copyOfRange(body, 0, 1000));
        send(Http2FrameTypes.DATA, 0, 1, Arrays.copyOfRange(body, 1000, 2000));
    }

    private void sendHeaders(String path, String... headers) throws IOException {
        List<String> all = new ArrayList<>(
                List.of(":method", "POST", ":scheme", "http", ":path", path, "content-type", "application/grpc"));
        all.addAll(List.of(headers));
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        for (int i = 0; i < all.size(); i++) {
            if (i % 2 == 0) {
                block.write(0); // a literal name follows
            }
            block.write(all.get(i).length());
            block.writeBytes(all.get(i).getBytes(US_ASCII));
        }
        send(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, 1, block.toByteArray());
    }

    private void send(byte type, int flags, int stream, byte[] payload) throws IOException {
        ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
        frame.putInt((payload.length << 8) | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload);
        socket.getOutputStream().write(frame.array());
    }

    /** Skips to the next frame of a type, and returns its payload. */
    byte[] await(byte type) throws IOException {
        while (true) {
            int lengthAndType = input.readInt();
            input.skipNBytes(5);
            byte[] payload = input.readNBytes(lengthAndType >>> 8);
            if ((byte) lengthAndType == type) {
                return payload;
            }
        }
    }

    /** {@return the status with which the call ends} */
    String status() throws IOException {
        try {
            CharSequence status = null;
            while (status == null) {
                status = decoder.decodeHeaders(1, Unpooled.wrappedBuffer(await(Http2FrameTypes.HEADERS)))
                        .get("grpc-status");
            }
            return status.toString();
        } catch (Http2Exception e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
