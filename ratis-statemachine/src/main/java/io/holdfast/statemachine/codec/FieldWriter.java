package io.holdfast.statemachine.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * Writes fields in the wire format of protobuf, or only counts their bytes. Like protobuf, it leaves out a field that
 * has its default value.
 */
final class FieldWriter {
    private static final int MAX_DEPTH = 8;

    private final byte @Nullable [] bytes;
    private int size;
    /** For each open message, the index of its first byte. One byte before it is reserved for its length. */
    private final int[] starts = new int[MAX_DEPTH];

    private int depth;

    private FieldWriter(byte @Nullable [] bytes) {
        this.bytes = bytes;
    }

    static FieldWriter counting() {
        return new FieldWriter(null);
    }

    /** {@return a writer that fills an array, which must have the size that counting gave} */
    static FieldWriter into(byte[] bytes) {
        return new FieldWriter(bytes);
    }

    int size() {
        return size;
    }

    /** Writes an {@code int64}, an {@code int32} or an enum. */
    FieldWriter number(int field, long value) {
        return value == 0 ? this : tag(field, WireFormat.WIRETYPE_VARINT).varint(value);
    }

    FieldWriter flag(int field, boolean value) {
        return number(field, value ? 1 : 0);
    }

    FieldWriter fixed64(int field, long value) {
        return value == 0 ? this : tag(field, WireFormat.WIRETYPE_FIXED64).lowestFirst(value, Long.BYTES);
    }

    /** Writes a {@code fixed32}, also if it is 0, so that the size does not depend on the value. */
    FieldWriter fixed32(int field, int value) {
        return tag(field, WireFormat.WIRETYPE_FIXED32).lowestFirst(value, Integer.BYTES);
    }

    /**
     * Writes a {@code string}.
     *
     * @throws IllegalArgumentException if the text has an unpaired surrogate, so that a reader would get another text
     */
    FieldWriter text(int field, String value) {
        if (bytes != null) {
            return value.isEmpty() ? this : bytes(field, value.getBytes(UTF_8));
        }
        int length = Bounds.utf8Length(value);
        if (length < 0) {
            throw new IllegalArgumentException("the text in field " + field + " has an unpaired surrogate");
        }
        return skip(field, length);
    }

    FieldWriter bytes(int field, Bytes value) {
        return bytes == null ? skip(field, value.length()) : bytes(field, value.toArray());
    }

    FieldWriter bytes(int field, byte[] value) {
        skip(field, value.length);
        if (bytes != null) {
            System.arraycopy(value, 0, bytes, size - value.length, value.length);
        }
        return this;
    }

    private FieldWriter skip(int field, int length) {
        header(field, length);
        size += length;
        return this;
    }

    /** Writes the beginning of a field whose content has a known length. The caller then writes the content. */
    FieldWriter header(int field, int length) {
        return length == 0
                ? this
                : tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED).varint(length);
    }

    /** Starts a message. The following fields belong to it, until {@link #end}. */
    FieldWriter begin(int field) {
        tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        starts[depth++] = ++size;
        return this;
    }

    /** Ends a message, and moves it if its length needs more than the reserved byte. */
    FieldWriter end() {
        int start = starts[--depth];
        int length = size - start;
        int more = CodedOutputStream.computeUInt32SizeNoTag(length) - 1;
        if (bytes != null && more > 0) {
            System.arraycopy(bytes, start, bytes, start + more, length);
        }
        size = start - 1;
        varint(length);
        size += length;
        return this;
    }

    private FieldWriter tag(int field, int wireType) {
        return varint((field << FieldReader.TYPE_BITS) | wireType);
    }

    private FieldWriter varint(long value) {
        if (bytes == null) {
            size += CodedOutputStream.computeUInt64SizeNoTag(value);
            return this;
        }
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
        return this;
    }

    private FieldWriter lowestFirst(long value, int count) {
        if (bytes != null) {
            for (int i = 0; i < count; i++) {
                bytes[size + i] = (byte) (value >>> (Byte.SIZE * i));
            }
        }
        size += count;
        return this;
    }
}
