package io.holdfast.etcd.keyspace;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.holdfast.etcd.v1.HistoryRecord;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a request names. A key is a string with one byte in each character, so strings sort like bytes.
 *
 * @param start the first key
 * @param end the first key after the range; null if the range has no end
 */
public record KeyRange(String start, @Nullable String end) {
    /** {@return the range of a request: one key without {@code rangeEnd}, and no end if that is a zero byte} */
    public static KeyRange of(ByteString key, ByteString rangeEnd) {
        String end = latin1(rangeEnd);
        return end.isEmpty() ? only(latin1(key)) : new KeyRange(latin1(key), end.equals("\0") ? null : end);
    }

    /** {@return the range with this key alone} */
    public static KeyRange only(String key) {
        return new KeyRange(key, key + '\0');
    }

    /** {@return all keys that start with a prefix} */
    public static KeyRange prefix(String prefix) {
        for (int i = prefix.length() - 1; i >= 0; i--) {
            if (prefix.charAt(i) < 0xff) {
                return new KeyRange(prefix, prefix.substring(0, i) + (char) (prefix.charAt(i) + 1));
            }
        }
        return new KeyRange(prefix, null);
    }

    /** {@return a string with one byte in each character} */
    public static String latin1(ByteString key) {
        return key.toString(ISO_8859_1);
    }

    /** {@return a key as bytes} */
    public static ByteString bytes(String key) {
        return ByteString.copyFrom(key, ISO_8859_1);
    }

    public boolean isEmpty() {
        return end != null && start.compareTo(end) >= 0;
    }

    /** {@return whether the range is its first key alone} */
    public boolean isOneKey() {
        return end != null && end.length() == start.length() + 1 && end.endsWith("\0") && end.startsWith(start);
    }

    public boolean contains(String key) {
        return start.compareTo(key) <= 0 && (end == null || key.compareTo(end) < 0);
    }

    public boolean contains(KeyRange other) {
        return contains(other.start) && (end == null || (other.end != null && other.end.compareTo(end) <= 0));
    }

    /** {@return whether a revision whose events are not stored can have changed a key of this range} */
    public boolean lacksEventsOf(HistoryRecord revision) {
        return !revision.getLastOmitted().isEmpty()
                && start.compareTo(latin1(revision.getLastOmitted())) <= 0
                && (end == null || latin1(revision.getFirstOmitted()).compareTo(end) < 0);
    }

    /** {@return a view of the entries in this range} */
    <V> SortedMap<String, V> in(NavigableMap<String, V> all) {
        if (isEmpty()) {
            return Collections.emptySortedMap();
        }
        return end == null ? all.tailMap(start) : all.subMap(start, end);
    }
}
