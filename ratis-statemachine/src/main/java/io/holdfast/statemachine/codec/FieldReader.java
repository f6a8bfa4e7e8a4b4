package io.holdfast.statemachine.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;
import io.holdfast.core.model.Bytes;
import java.nio.ByteBuffer;

/**
 * Reads fields in the wire format of protobuf. The caller asks for them in the order of their numbers, in which all
 * versions write them. A field that is not the next one is absent and has its default value. {@link #end} rejects what
 * remains, so no field is ignored.
 *
 * <p>Each method throws {@link IllegalArgumentException} if the bytes are invalid.
 */
final class FieldReader {
    /** The lowest bits of a tag contain the wire type, and the others the number of the field. */
    static final int TYPE_BITS = 3;

    private static final int MAX_DEPTH = 8;
    private static final char REPLACEMENT = '\ufffd';

    private final byte[] bytes;
    private int position;
    private int limit;
    /** The limits of the enclosing messages. */
    private final int[] limits = new int[MAX_DEPTH];

    private int depth;

    /** Reads a part of an array. */
    FieldReader(byte[] bytes, int position, int limit) {
        this.bytes = bytes;
        this.position = position;
        this.limit = limit;
    }

    /** {@return the number of the next field; 0 at the end of the message} */
    int nextField() {
        int start = position;
        int field = position == limit ? 0 : (int) (varint() >>> TYPE_BITS);
        position = start;
        return field;
    }

    /** Reads an {@code int64}. */
    long number(int field) {
        return takeTag(field, WireFormat.WIRETYPE_VARINT) ? varint() : 0;
    }

    /** Reads an {@code int32}, a {@code uint32} or an enum. */
    int smallNumber(int field) {
        return (int) number(field);
    }

    boolean flag(int field) {
        return number(field) != 0;
    }

    long fixed64(int field) {
        return takeTag(field, WireFormat.WIRETYPE_FIXED64) ? lowestFirst(Long.BYTES) : 0;
    }

    int fixed32(int field) {
        return takeTag(field, WireFormat.WIRETYPE_FIXED32) ? (int) lowestFirst(Integer.BYTES) : 0;
    }

    String text(int field) {
        int length = length(field);
        if (length == 0) {
            return "";
        }
        int start = take(length);
        String text = new String(bytes, start, length, UTF_8);
        // The constructor replaces invalid bytes.
        if (text.indexOf(REPLACEMENT) >= 0
                && !ByteString.copyFrom(bytes, start, length).isValidUtf8()) {
            throw new IllegalArgumentException("the text in field " + field + " is not UTF-8");
        }
        return text;
    }

    Bytes bytes(int field) {
        int length = length(field);
        return new Bytes(new String(bytes, take(length), length, ISO_8859_1));
    }

    /** {@return whether the next field is this one, and is a text or a message} */
    boolean has(int field) {
        int start = position;
        boolean isNext = takeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        position = start;
        return isNext;
    }

    /** Starts to read a message, until {@link #end}. An absent one is empty. */
    FieldReader begin(int field) {
        int length = length(field);
        limits[depth++] = limit;
        limit = position + length;
        return this;
    }

    /** {@return the bytes of a field, without a copy} */
    ByteBuffer buffer(int field) {
        int length = length(field);
        return ByteBuffer.wrap(bytes, take(length), length);
    }

    /**
     * Ends a message. A node that ignored a field would get another state than the others.
     *
     * @param message its name, for the error
     * @param result what was read from it
     * @return the result
     */
    <T> T end(String message, T result) {
        requireEnd(message);
        limit = limits[--depth];
        return result;
    }

    /** Rejects further fields in the message. */
    void requireEnd(String message) {
        if (position < limit) {
            throw new IllegalArgumentException(message + " has an unknown field " + nextField());
        }
    }

    private boolean takeTag(int field, int wireType) {
        int start = position;
        if (position < limit && varint() == ((field << TYPE_BITS) | wireType)) {
            return true;
        }
        position = start;
        return false;
    }

    private int length(int field) {
        long length = takeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED) ? varint() : 0;
        if (length < 0 || length > limit - position) {
            throw endsTooEarly();
        }
        return (int) length;
    }

    private long varint() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE - 1; shift += 7) {
            byte next = bytes[take(1)];
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        // Only the sign is left. Writers produce no other byte, and protobuf would read it differently.
        int tenth = Byte.toUnsignedInt(bytes[take(1)]);
        if (tenth != 1) {
            throw new IllegalArgumentException("the tenth byte of a number is " + tenth + ", but must be 1");
        }
        return value | Long.MIN_VALUE;
    }

    private long lowestFirst(int count) {
        int start = take(count);
        long value = 0;
        for (int i = 0; i < count; i++) {
            value |= (bytes[start + i] & 0xFFL) << (Byte.SIZE * i);
        }
        return value;
    }

    /** {@return the index of the first of the next bytes, which then count as read} */
    private int take(int count) {
        if (count > limit - position) {
            throw endsTooEarly();
        }
        position += count;
        return position - count;
    }

    private static IllegalArgumentException endsTooEarly() {
        return new IllegalArgumentException("a message ends within a field");
    }
}
