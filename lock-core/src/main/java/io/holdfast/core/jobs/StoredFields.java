package io.holdfast.core.jobs;

import io.holdfast.core.model.Bytes;
import java.util.Iterator;
import java.util.List;
import java.util.StringJoiner;

/**
 * Reads the stored form of commands and records about jobs: UTF-8 with one field in each line. No field can contain a
 * control character.
 */
final class StoredFields {
    private final Iterator<String> fields;

    StoredFields(String stored) {
        fields = List.of(Bytes.decodeUtf8(stored).split("\n", -1)).iterator();
    }

    boolean hasNext() {
        return fields.hasNext();
    }

    String text() {
        if (!fields.hasNext()) {
            throw new IllegalArgumentException("a field of a job is missing");
        }
        return fields.next();
    }

    long number() {
        return Long.parseLong(text());
    }

    /** Writes the fields in the order in which they are read. */
    static final class Writer {
        private final StringJoiner fields = new StringJoiner("\n");

        Writer add(String text) {
            fields.add(text);
            return this;
        }

        Writer add(long number) {
            return add(Long.toString(number));
        }

        /** {@return the bytes, one in each character} */
        String stored() {
            return Bytes.encodeUtf8(fields.toString());
        }
    }
}
