package io.holdfast.statemachine.ratis.wire;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;

/** Reads and writes the messages on a connection between nodes: four bytes with the length, then the message. */
final class Frames {
    /** Ratis sends log entries of up to 4 MiB and pieces of snapshots of up to 1 MiB. A longer message is invalid. */
    static final int LONGEST = 64 << 20;

    private static final int FIRST_PART = 128 << 10;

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

    /**
     * Waits for the next message and reads it.
     *
     * @param limit the length that it can have, at most {@link #LONGEST}
     * @return its bytes
     * @throws EOFException if the connection ends first
     * @throws ProtocolException if it is longer
     */
    static byte[] read(DataInputStream from, int limit) throws IOException {
        int length = from.readInt();
        if (length < 0 || length > limit) {
            throw new ProtocolException(
                    "a message cannot have " + Integer.toUnsignedString(length) + " bytes: the limit is " + limit);
        }
        // The array grows with the bytes that arrive, so that a length alone cannot use much memory.
        byte[] message = new byte[Math.min(length, FIRST_PART)];
        int count = from.readNBytes(message, 0, message.length);
        while (count == message.length && count < length) {
            message = Arrays.copyOf(message, Math.min(length, 2 * count));
            count += from.readNBytes(message, count, message.length - count);
        }
        if (count < length) {
            throw new EOFException("the connection was closed within a message");
        }
        return message;
    }
}
