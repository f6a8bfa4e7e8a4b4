package io.holdfast.zookeeper.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a record in ZooKeeper's encoding, Jute. Each method throws {@link IllegalArgumentException} if
 * the record is too short, before it allocates anything.
 */
public final class JuteReader {
    private final String bytes;
    private int position;

    /** Starts at the first byte of a record. */
    public JuteReader(String bytes) {
        this.bytes = bytes;
    }

    /** {@return whether any byte is unread} */
    public boolean hasMore() {
        return position < bytes.length();
    }

    private int skip(int count) {
        if (count < 0 || count > bytes.length() - position) {
            throw new IllegalArgumentException(
                    "a field has " + count + " bytes, but " + (bytes.length() - position) + " are left");
        }
        position += count;
        return position - count;
    }

    public int readByte() {
        return bytes.charAt(skip(1));
    }

    public boolean readBoolean() {
        return readByte() != 0;
    }

    public int readInt() {
        int at = skip(Integer.BYTES);
        return bytes.charAt(at) << 24 | bytes.charAt(at + 1) << 16 | bytes.charAt(at + 2) << 8 | bytes.charAt(at + 3);
    }

    public long readLong() {
        return (long) readInt() << 32 | Integer.toUnsignedLong(readInt());
    }

    /** {@return the data of a node, for which null and empty differ} */
    public @Nullable String readData() {
        int length = readInt();
        return length == -1 ? null : bytes.substring(skip(length), position);
    }

    /** {@return a string; empty for null} */
    public String readString() {
        String text = readData();
        return text == null ? "" : text;
    }

    /** {@return a list; empty for null} */
    public <T> List<T> readList(Function<JuteReader, T> element) {
        List<T> list = new ArrayList<>();
        for (int left = readInt(); left > 0; left--) {
            list.add(element.apply(this));
        }
        return list;
    }

    /** {@return all unread bytes} */
    public String readRest() {
        return bytes.substring(skip(bytes.length() - position));
    }
}
