package io.holdfast.zookeeper.protocol;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Writes the fields of a record in ZooKeeper's encoding, Jute. {@link #toString} returns the record. */
public final class JuteWriter {
    private final StringBuilder bytes = new StringBuilder(128);

    public JuteWriter addByte(int value) {
        bytes.append((char) (value & 0xFF));
        return this;
    }

    public JuteWriter addBoolean(boolean value) {
        return addByte(value ? 1 : 0);
    }

    public JuteWriter addInt(int value) {
        return addByte(value >> 24).addByte(value >> 16).addByte(value >> 8).addByte(value);
    }

    public JuteWriter addLong(long value) {
        return addInt((int) (value >> 32)).addInt((int) value);
    }

    public JuteWriter addString(@Nullable String value) {
        return value == null ? addInt(-1) : addInt(value.length()).addRaw(value);
    }

    public JuteWriter addStrings(Collection<String> values) {
        addInt(values.size());
        values.forEach(this::addString);
        return this;
    }

    /** Adds bytes without their length. */
    public JuteWriter addRaw(String value) {
        bytes.append(value);
        return this;
    }

    @Override
    public String toString() {
        return bytes.toString();
    }
}
