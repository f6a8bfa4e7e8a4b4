package io.holdfast.zookeeper.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

/** The rules for the paths of nodes. */
public final class ZnodePaths {
    public static final String ROOT = "/";

    /** The most bytes of a path. */
    public static final int MAX_BYTES = 4_096;

    private ZnodePaths() {}

    /** {@return whether a node can have this path} */
    public static boolean isValid(String path) {
        if (path.equals(ROOT)) {
            return true;
        }
        if (!path.startsWith("/") || path.length() > MAX_BYTES) {
            return false;
        }
        String closed = path + "/";
        if (closed.contains("//") || closed.contains("/./") || closed.contains("/../")) {
            return false;
        }
        String text = toText(path);
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            // Invalid UTF-8 is decoded as U+FFFD, which is in the last range.
            if (Character.isISOControl(c) || (c >= 0xD800 && c <= 0xF8FF) || c >= 0xFFF0) {
                return false;
            }
        }
        return true;
    }

    /** {@return the path before the last slash; the root if that is empty} */
    public static String parentOf(String path) {
        int slash = path.lastIndexOf('/');
        return slash <= 0 ? ROOT : path.substring(0, slash);
    }

    /** {@return the path after the last slash} */
    public static String nameOf(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /** {@return the text that these bytes of UTF-8 stand for} */
    public static String toText(String bytes) {
        return new String(bytes.getBytes(ISO_8859_1), UTF_8);
    }

    /** {@return a text as bytes of UTF-8} */
    public static String toBytes(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }
}
