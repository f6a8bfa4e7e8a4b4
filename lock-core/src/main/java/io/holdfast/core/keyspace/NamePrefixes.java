package io.holdfast.core.keyspace;

import io.holdfast.core.model.Bytes;
import java.util.List;

/**
 * Compares keys and paths with the name prefixes that a caller has a permission for. Both have one byte in each
 * character, because a key need not be valid UTF-8.
 */
public final class NamePrefixes {
    private NamePrefixes() {}

    /** {@return prefixes that are text, as bytes of UTF-8} */
    public static List<String> encode(List<String> texts) {
        return texts.stream().map(Bytes::encodeUtf8).toList();
    }

    /** {@return whether the name that begins at an offset of a key has one of the prefixes} */
    public static boolean cover(List<String> prefixes, String key, int offset) {
        for (String prefix : prefixes) {
            if (key.startsWith(prefix, offset)) {
                return true;
            }
        }
        return false;
    }

    /** {@return the bytes that {@link #cover} compares at most, plus a fixed number for each prefix} */
    public static int cost(List<String> prefixes, int bytesPerPrefix) {
        int bytes = 0;
        for (String prefix : prefixes) {
            bytes += bytesPerPrefix + prefix.length();
        }
        return bytes;
    }
}
