package io.holdfast.cli.training;

import java.io.IOException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Uses the Lock service of etcd as jetcd does, and sometimes sends the requests of the Go client's mutex. The numbers
 * are those of the fields in etcd's messages. The requests are so small that flow control does not apply.
 */
final class EtcdTraining extends TrainingClient {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int WINDOW_UPDATE = 8;

    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;
    private static final int WINDOW_BYTES = 1 << 30;
    private static final int TTL_SECONDS = 30;
    private static final int LOCKS_PER_MUTEX = 8;

    private final long lease = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    private final String own = "mutex-" + Long.toHexString(lease);
    private int lastStream = -1;
    private long locks;

    EtcdTraining(int port) throws IOException {
        super(port);
    }

    @Override
    public void lockAndUnlock(String name) throws IOException {
        if (lastStream < 0) {
            send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
                    + frame(SETTINGS, 0, 0, "\0\4" + int32(WINDOW_BYTES))
                    + frame(WINDOW_UPDATE, 0, 0, int32(WINDOW_BYTES)));
            call("/etcdserverpb.Lease/LeaseGrant", number(1, TTL_SECONDS) + number(2, lease));
            start("/etcdserverpb.Watch/Watch", bytes(1, bytes(1, own + "/") + bytes(2, own + "0")), 0);
        }
        call("/v3lockpb.Lock/Lock", bytes(1, name) + number(2, lease));
        call("/v3lockpb.Lock/Unlock", bytes(1, name + "/" + Long.toHexString(lease)));
        if (locks++ % LOCKS_PER_MUTEX == 0) {
            useMutex(own);
        }
    }

    private void useMutex(String name) throws IOException {
        String key = name + "/" + Long.toHexString(lease);
        String oldest = bytes(1, name + "/") + bytes(2, name + "0") + number(3, 1) + number(5, 1) + number(6, 2);
        String isAbsent = number(2, 1) + bytes(3, key) + number(5, 0);
        String put = bytes(1, key) + number(3, lease);
        call("/etcdserverpb.KV/Txn", bytes(1, isAbsent) + bytes(2, bytes(2, put)) + bytes(2, bytes(1, oldest)));
        call("/etcdserverpb.KV/Range", oldest);
        call("/etcdserverpb.KV/DeleteRange", bytes(1, key));
        call("/etcdserverpb.Lease/LeaseKeepAlive", number(1, lease));
    }

    /** Makes a call, and skips the frames of other streams. */
    private void call(String method, String request) throws IOException {
        start(method, request, END_STREAM);
        boolean hasResponse = false;
        for (boolean hasEnded = false; !hasEnded; ) {
            int lengthAndType = input.readInt();
            int type = lengthAndType & 0xff;
            int flags = input.readUnsignedByte();
            int stream = input.readInt();
            input.skipNBytes(lengthAndType >>> 8);
            if (type == SETTINGS && flags != ACK) {
                send(frame(SETTINGS, ACK, 0, ""));
            } else if (stream == lastStream) {
                hasResponse |= type == DATA;
                hasEnded = type == RESET || (flags & END_STREAM) != 0;
            }
        }
        if (!hasResponse) {
            throw new IOException(method + " failed");
        }
    }

    private void start(String method, String request, int flags) throws IOException {
        lastStream += 2;
        String headers = header(":method", "POST")
                + header(":scheme", "http")
                + header(":path", method)
                + header(":authority", "127.0.0.1")
                + header("content-type", "application/grpc")
                + header("te", "trailers");
        send(frame(HEADERS, END_HEADERS, lastStream, headers)
                + frame(DATA, flags, lastStream, "\0" + int32(request.length()) + request));
    }

    private static String frame(int type, int flags, int stream, String payload) {
        return int32(payload.length() << 8 | type) + (char) flags + int32(stream) + payload;
    }

    private static String header(String name, String value) {
        return "\0" + (char) name.length() + name + (char) value.length() + value;
    }

    private static String number(int field, long value) {
        return varint(field * 8L) + varint(value);
    }

    private static String bytes(int field, String value) {
        return varint(field * 8L + 2) + varint(value.length()) + value;
    }

    private static String varint(long value) {
        return value < 0x80 ? String.valueOf((char) value) : (char) ((value & 0x7f) | 0x80) + varint(value >>> 7);
    }
}
