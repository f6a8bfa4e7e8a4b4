package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.flow.RequestSize;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;

/**
 * Reads and writes the messages on a connection between nodes: four bytes with the length, then the message.
 *
 * <p>A sender cannot see whether its bytes move, because buffers on the way take them at once. So while a large request
 * arrives slowly, its receiver sends <em>progress notes</em>, which are empty messages. The request asks for them with
 * a field at its beginning, right after the tag and length that name its kind.
 */
final class Frames {
    /** Requests with log entries or a piece of a snapshot have up to 4 MiB. A longer message is invalid. */
    static final int LONGEST = 64 << 20;

    /** A request of this size asks for progress notes. */
    static final int LARGE = 4 << 10;

    static final byte[] PROGRESS_NOTE = new byte[Integer.BYTES];

    private static final int FIRST_PART = 128 << 10;

    /** The protobuf field 1005 with the value 1. {@link PeerHeader} has the other fields that Ratis does not define. */
    private static final byte[] WANTS_NOTES = {(byte) 0xe8, 0x3e, 0x01};

    /** Is told about a message that takes long to arrive. */
    interface SlowArrival {
        /** Reports that further bytes have arrived, at most once in {@link RequestSize#SLOW_ARRIVAL}. */
        void continues(boolean wantsNotes) throws IOException;
    }

    private Frames() {}

    /** Writes a message with a single system call, usually in one packet. With TLS, each 16 KiB need a call. */
    static void write(OutputStream to, MessageLite message) throws IOException {
        to.write(of(message));
    }

    /** {@return the bytes of a message with its length} */
    static byte[] of(MessageLite message) throws IOException {
        int length = message.getSerializedSize();
        byte[] frame = new byte[Integer.BYTES + length];
        ByteBuffer.wrap(frame).putInt(length);
        CodedOutputStream body = CodedOutputStream.newInstance(frame, Integer.BYTES, length);
        message.writeTo(body);
        body.checkNoSpaceLeft();
        return frame;
    }

    /** {@return the same for a request, whose sender must expect progress notes before the reply} */
    static byte[] ofRequest(RaftNettyServerRequestProto request) throws IOException {
        if (request.getSerializedSize() < LARGE) {
            return of(request);
        }
        byte[] plain = request.toByteArray();
        CodedInputStream head = CodedInputStream.newInstance(plain);
        int kind = head.readTag();
        int innerLength = head.readUInt32() + WANTS_NOTES.length;
        int rest = plain.length - head.getTotalBytesRead();
        int length = CodedOutputStream.computeUInt32SizeNoTag(kind)
                + CodedOutputStream.computeUInt32SizeNoTag(innerLength)
                + WANTS_NOTES.length
                + rest;
        byte[] frame = new byte[Integer.BYTES + length];
        ByteBuffer.wrap(frame).putInt(length);
        CodedOutputStream body = CodedOutputStream.newInstance(frame, Integer.BYTES, length);
        body.writeUInt32NoTag(kind);
        body.writeUInt32NoTag(innerLength);
        body.writeRawBytes(WANTS_NOTES);
        body.writeRawBytes(plain, head.getTotalBytesRead(), rest);
        body.checkNoSpaceLeft();
        return frame;
    }

    /** {@return whether the part of a request that has arrived asks for progress notes} */
    private static boolean wantsNotes(byte[] part, int length) {
        CodedInputStream head = CodedInputStream.newInstance(part, 0, length);
        try {
            head.readTag();
            head.readUInt32();
            return Arrays.equals(head.readRawBytes(WANTS_NOTES.length), WANTS_NOTES);
        } catch (IOException e) {
            return false; // too few bytes have arrived, or the complete message will be refused
        }
    }

    /**
     * Waits for the next message and reads it.
     *
     * @param limit the length that it can have, at most {@link #LONGEST}
     * @return its bytes
     * @throws EOFException if the connection ends first
     * @throws ProtocolException if it is longer
     */
    static byte[] read(DataInputStream from, int limit) throws IOException {
        return read(from, limit, wantsNotes -> {});
    }

    /** Does the same, and reports a slow arrival. */
    static byte[] read(DataInputStream from, int limit, SlowArrival slow) throws IOException {
        int length = from.readInt();
        if (length < 0 || length > limit) {
            throw new ProtocolException(
                    "a message cannot have " + Integer.toUnsignedString(length) + " bytes: the limit is " + limit);
        }
        // The array grows with the bytes that arrive, so that a length alone cannot use much memory.
        byte[] message = new byte[Math.min(length, FIRST_PART)];
        long reportedNanos = System.nanoTime();
        int count = 0;
        while (count < length) {
            if (count == message.length) {
                message = Arrays.copyOf(message, Math.min(length, 2 * count));
            }
            int part = from.read(message, count, message.length - count);
            if (part < 0) {
                throw new EOFException("the connection was closed within a message");
            }
            count += part;
            if (length >= LARGE && System.nanoTime() - reportedNanos >= RequestSize.SLOW_ARRIVAL.toNanos()) {
                reportedNanos = System.nanoTime();
                slow.continues(wantsNotes(message, count));
            }
        }
        return message;
    }
}
