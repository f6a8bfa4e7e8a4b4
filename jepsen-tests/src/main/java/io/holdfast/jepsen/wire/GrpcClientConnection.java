package io.holdfast.jepsen.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A connection to a gRPC port, with the least part of HTTP/2 that calls need. It obeys the node's limits for streams
 * and flow control, and sets none itself. An answer is the beginning of the first message of a call that has ended. A
 * call that ends without a message counts as refused.
 */
public final class GrpcClientConnection extends PipelinedConnection {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GO_AWAY = 7;
    private static final int WINDOW_UPDATE = 8;

    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    private static final int MAX_STREAMS = 3;
    private static final int INITIAL_WINDOW = 4;

    private static final int FIRST_WINDOW = 65_535;
    private static final int LARGE_WINDOW = 1 << 30;
    private static final int FRAME_BYTES = 16 << 10;
    private static final int MESSAGE_PREFIX_BYTES = 5;
    private static final Duration WINDOW_TIMEOUT = Duration.ofMinutes(1);

    /** The thread that reads must also write. */
    private final ReentrantLock writing = new ReentrantLock();

    /** The bytes that may still be sent: of each open stream, and of the connection as stream 0. */
    private final Map<Integer, Integer> windows = new ConcurrentHashMap<>(Map.of(0, FIRST_WINDOW));

    private volatile int initialWindow = FIRST_WINDOW;
    private volatile int maxStreams = Integer.MAX_VALUE;
    private volatile boolean hasSettings;
    private int nextStream = 1;
    private WireCredentials credentials = WireCredentials.PLAIN;

    // Only for the thread that reads.
    private final Map<Integer, ByteString> beginnings = new HashMap<>();
    private int unacknowledgedBytes;

    /** Does not connect yet. */
    public GrpcClientConnection(Traffic traffic) {
        super(traffic);
    }

    /** {@return a call of a method such as {@code holdfast.v1.LockService/Acquire}} */
    public static WireRequest request(String method, List<? extends MessageLite> messages) {
        ByteString bytes = ByteString.EMPTY;
        for (MessageLite message : messages) {
            ByteBuffer prefix = ByteBuffer.allocate(MESSAGE_PREFIX_BYTES).putInt(1, message.getSerializedSize());
            bytes = bytes.concat(ByteString.copyFrom(prefix).concat(message.toByteString()));
        }
        return new WireRequest("/" + method, bytes, false);
    }

    @Override
    List<String> applicationProtocols() {
        return List.of("h2");
    }

    @Override
    void greet(WireCredentials credentials, Duration timeout) throws IOException {
        this.credentials = credentials;
        output().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        ByteBuffer setting =
                ByteBuffer.allocate(6).putShort((short) INITIAL_WINDOW).putInt(LARGE_WINDOW);
        frame(SETTINGS, 0, 0, ByteString.copyFrom(setting.flip()));
        frame(WINDOW_UPDATE, 0, 0, number(LARGE_WINDOW));
        flush();
        await(() -> hasSettings, timeout);
    }

    @Override
    void write(WireRequest request) throws IOException {
        if (windows.size() > maxStreams) {
            flush();
            await(() -> windows.size() <= maxStreams, WINDOW_TIMEOUT);
        }
        int stream = nextStream;
        nextStream += 2;
        windows.put(stream, initialWindow);
        frame(HEADERS, END_HEADERS, stream, headers(request.path()));
        ByteString rest = request.bytes();
        while (!rest.isEmpty()) {
            if (window(stream) <= 0) {
                flush();
                await(() -> window(stream) > 0, WINDOW_TIMEOUT);
            }
            int length = Math.min(Math.min(rest.size(), FRAME_BYTES), window(stream));
            addToWindow(0, -length);
            addToWindow(stream, -length);
            boolean isLast = length == rest.size() && !request.isLeftOpen();
            frame(DATA, isLast ? END_STREAM : 0, stream, rest.substring(0, length));
            rest = windows.containsKey(stream) ? rest.substring(length) : ByteString.EMPTY;
        }
    }

    private int window(int stream) {
        return Math.min(windows.getOrDefault(0, 0), windows.getOrDefault(stream, FRAME_BYTES));
    }

    private void addToWindow(int stream, int bytes) {
        windows.computeIfPresent(stream, (id, window) -> window + bytes);
    }

    /** Literal fields, which need no table of HPACK. Each text must be shorter than 127 bytes. */
    private ByteString headers(String path) {
        StringBuilder block = new StringBuilder();
        for (String field : List.of(
                ":method POST",
                credentials.tls().isPresent() ? ":scheme https" : ":scheme http",
                ":path " + path,
                ":authority localhost",
                "content-type application/grpc",
                "te trailers",
                "authorization Bearer " + credentials.token())) {
            block.append('\0');
            for (String text : field.split(" ", 2)) {
                block.append((char) text.length()).append(text);
            }
        }
        return ByteString.copyFrom(block.toString(), US_ASCII);
    }

    private static ByteString number(int value) {
        return ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES).putInt(0, value));
    }

    private void frame(int type, int flags, int stream, ByteString body) throws IOException {
        writing.lock();
        try {
            output().writeInt(body.size() << Byte.SIZE | type);
            output().writeByte(flags);
            output().writeInt(stream);
            body.writeTo(output());
        } finally {
            writing.unlock();
        }
    }

    /** Uses another thread: reading must continue while the node does not read. */
    private void reply(int type, int flags, ByteString body) {
        var unused = Thread.startVirtualThread(() -> {
            try {
                frame(type, flags, 0, body);
                flush();
            } catch (IOException e) {
                close();
            }
        });
    }

    @Override
    void read(DataInputStream input) throws IOException {
        int lengthAndType = input.readInt();
        int length = lengthAndType >>> Byte.SIZE;
        int type = lengthAndType & 0xff;
        int flags = input.readUnsignedByte();
        int stream = input.readInt();
        ByteString body = beginning(input, length);
        switch (type) {
            case DATA -> receive(stream, body, length);
            case SETTINGS -> {
                if (flags != ACK) {
                    apply(body.asReadOnlyByteBuffer());
                }
            }
            case PING -> reply(PING, ACK, body);
            case WINDOW_UPDATE ->
                change(() -> addToWindow(stream, body.asReadOnlyByteBuffer().getInt()));
            case GO_AWAY -> throw new IOException("the node has sent GOAWAY");
            default -> {}
        }
        boolean isEnd = type == RESET || ((type == DATA || type == HEADERS) && (flags & END_STREAM) != 0);
        if (isEnd && windows.remove(stream) != null) {
            ByteString first = beginnings.remove(stream);
            if (first == null) {
                answer(true, body);
            } else {
                answer(false, first.substring(Math.min(MESSAGE_PREFIX_BYTES, first.size())));
            }
        }
    }

    private void receive(int stream, ByteString body, int length) {
        beginnings.merge(stream, body, (first, next) -> first.size() < KEPT_BYTES ? first.concat(next) : first);
        unacknowledgedBytes += length;
        if (unacknowledgedBytes > LARGE_WINDOW / 2) {
            reply(WINDOW_UPDATE, 0, number(unacknowledgedBytes));
            unacknowledgedBytes = 0;
        }
    }

    private void apply(ByteBuffer settings) {
        while (settings.hasRemaining()) {
            int id = settings.getShort();
            int value = settings.getInt();
            if (id == MAX_STREAMS) {
                maxStreams = value < 0 ? Integer.MAX_VALUE : value;
            } else if (id == INITIAL_WINDOW) {
                initialWindow = value;
            }
        }
        reply(SETTINGS, ACK, ByteString.EMPTY);
        change(() -> hasSettings = true);
    }
}
